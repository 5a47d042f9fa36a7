#!/usr/bin/env bash
# ./dev package --portable --try runs it, as root: the tarball on a bare Debian 11, which has an older glibc, no OpenSSL 3 and no CAs.
# MILLRACE_DEBIAN_11_MIRROR replaces debootstrap's mirror, which drops a release some time after its end of life.
#
#   tests/package/portable_trial.sh TARBALL
set -euo pipefail
tarball=$1 here=$(dirname "$0") work=$(mktemp -d -t millrace-portable-XXXXXX)
root=$work/root
# shellcheck source=tests/package/machine.sh
. "$here/machine.sh"
trap 'shut_down || true; rm -rf --one-file-system "$work"' EXIT

step "a bare root of Debian 11, with systemd"
debootstrap --variant=minbase --include=systemd bullseye "$root" ${MILLRACE_DEBIAN_11_MIRROR:+"$MILLRACE_DEBIAN_11_MIRROR"} >"$root.log" ||
  fail "debootstrap failed: $(tail -n 3 "$root.log")"
echo "127.0.0.1 localhost node-1 node-2 node-3" >"$root/etc/hosts"
has_not /etc/ssl/certs/ca-certificates.crt
mkdir "$root/trial"
cp "$tarball" "$here/portable_cluster.sh" "$root/trial/"
boot

step "install the service with the commands of docs/operations/installation.md"
commands=$(sed -n '/^tar -x/,/^```/p' "$here/../../docs/operations/installation.md" | sed '$d')
in_machine env -C /trial bash -eux -c "${commands//millrace-VERSION-linux-amd64/$(basename "$tarball" .tar.gz)}"
in_machine systemctl status --no-pager --lines=3 millrace
in_machine /usr/local/bin/millrace topic create kept
seq 1000 | in_machine /usr/local/bin/millrace produce kept
in_machine systemctl restart millrace
test "$(in_machine /usr/local/bin/millrace consume kept --exit-at-end | wc -l)" = 1000

decode_in_console

step "the listeners' certificate, with a key that only OpenSSL's legacy provider decrypts"
(
  cd "$root/trial"
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=trial-ca -keyout public-ca.key -out public-ca.crt
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=nodes -CA public-ca.crt -CAkey public-ca.key -keyout listener.key -out listener.crt \
    -addext basicConstraints=CA:false -addext subjectAltName=DNS:node-1,DNS:node-2,DNS:node-3
  openssl pkcs8 -topk8 -provider legacy -provider default -v1 PBE-MD5-DES -in listener.key -passout pass:secret | cat - listener.crt >listener.pem
) 2>"$root.log" || fail "openssl failed: $(tail -n 3 "$root.log")"
in_machine env -C /trial ./portable_cluster.sh

step "the tarball works on Debian 11"
