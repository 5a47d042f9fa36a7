#!/usr/bin/env bash
# ./dev package --try runs it, as root: tests a package's life cycle on a bare Debian, first without systemd, then as a machine that
# has booted. The machine is a folder with namespaces of its own, and has no network once everything is downloaded.
#
#   tests/package/trial.sh RELEASE ROOT PACKAGE NEWER_PACKAGE
set -euo pipefail
release=$1 root=$2 package=$3 newer=$4
# shellcheck source=tests/package/machine.sh
. "$(dirname "$0")/machine.sh"
trap shut_down EXIT

step "a bare root of Debian $release"
rm -rf "$root"
debootstrap --variant=minbase "$release" "$root" >"$root.log"
echo "127.0.0.1 localhost" >"$root/etc/hosts" # an installer's job
mkdir "$root/packages"
cp "$package" "$newer" "$root/packages/"

step "install $(basename "$package"), without systemd"
in_root apt-get -qq update
in_root apt-get -qq -y --no-install-recommends install "/packages/$(basename "$package")" >>"$root.log" 2>&1 || fail "see $root.log"
has_not /lib/systemd/systemd
in_root sh -c 'id millrace; ls -ld /var/lib/millrace /etc/millrace/millrace.properties; millraced --version'

step "start it by hand; create a topic, produce, consume"
# shellcheck disable=SC2016
isolated bash -euc '
  runuser -u millrace -- millraced --config /etc/millrace/millrace.properties & node=$!
  millrace cluster health --wait 30s
  millrace topic create orders --partitions 3
  seq 1000 | millrace produce orders
  test "$(millrace consume orders --exit-at-end | wc -l)" = 1000
  kill $(pgrep -x millraced 2>/dev/null || cat /proc/$node/task/$node/children)
  wait $node'

step "boot it with systemd: the service starts by itself, with the data"
in_root apt-get -qq -y --no-install-recommends install systemd systemd-sysv >>"$root.log" 2>&1 || fail "see $root.log"
boot
wait_for "the service" in_machine systemctl is-active --quiet millrace
in_machine systemctl status --no-pager --lines=3 millrace
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

decode_in_console

step "install $(basename "$newer") over it: configuration and data stay, the new program runs"
echo "num.partitions=7" >>"$root/etc/millrace/millrace.properties"
before=$(in_machine systemctl show --property=MainPID millrace)
in_machine dpkg --install "/packages/$(basename "$newer")"
[ "$before" != "$(in_machine systemctl show --property=MainPID millrace)" ] || fail "the old program still runs"
in_machine systemctl is-active millrace
in_machine tail -n 1 /etc/millrace/millrace.properties | grep -x num.partitions=7
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

step "remove it: it stops; configuration and data stay"
in_machine dpkg --remove millrace
in_machine journalctl --no-pager --quiet --unit millrace --lines 4
! in_machine systemctl is-active --quiet millrace || fail "it still runs"
has_not /usr/bin/millraced
has /etc/millrace/millrace.properties
has /var/lib/millrace/data/meta.properties

step "purge it: the data stays"
in_machine dpkg --purge millrace
has_not /etc/millrace/millrace.properties
has /var/lib/millrace/data/meta.properties

step "install it again: it finds the data"
in_machine dpkg --install "/packages/$(basename "$newer")"
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

step "all well on Debian $release"
