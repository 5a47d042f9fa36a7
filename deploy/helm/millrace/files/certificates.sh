#!/bin/bash
# The sidecar: issues the node's certificate, and renews it after a third of its lifetime or when the CA changes. No other
# container of the pod has the CA's key.
set -euo pipefail
umask 077
trap exit TERM

# The kubelets get a new Secret at different times. A pod trusts a new CA at once, uses it after this time, and trusts
# the old one for as long again.
GRACE_SECONDS=${GRACE_SECONDS:-180}
# The new CA's certificate, signed by the old CA. It is on the volume, because the old key is gone after a restart.
[ -n "${LINK:-}" ] || LINK="/tmp/link.crt"

# publish NAME: replaces the file with standard input atomically, because the node may read it at any moment.
publish() {
  cat >"/identity/$1.new"
  mv "/identity/$1.new" "/identity/$1"
}

key_of() { openssl x509 -in "$1" -noout -pubkey 2>/dev/null; }
is_root() { openssl verify -check_ss_sig -no_check_time -no-CApath -no-CAstore -CAfile <(openssl x509 -in "$1") "$1" >/dev/null 2>&1; }

# certify CERTIFICATE DAYS OPTION...: prints a CA certificate with the same name and key, signed as the options say.
certify() {
  local key_id
  key_id=$(openssl x509 -in "$1" -noout -ext subjectKeyIdentifier 2>/dev/null | sed -n '2s/ //gp')
  openssl x509 -in "$1" -days "$2" -set_serial "0x$(openssl rand -hex 16)" -clrext "${@:3}" -extfile <(printf '%s\n' \
    basicConstraints=critical,CA:true keyUsage=critical,keyCertSign "subjectKeyIdentifier=${key_id:-hash}" authorityKeyIdentifier=keyid) 2>/dev/null
}
days_left() { echo $((($(date -d "$(openssl x509 -in "$1" -noout -enddate | cut -d = -f 2)" +%s) - $(date +%s)) / 86400)); }

# load FOLDER: copies the Secret to /tmp/next, with the certificate that the nodes trust. For an intermediate CA that is a
# self-signed twin: with its root, every other CA of the company could issue a node's certificate.
load() {
  rm -rf /tmp/next && mkdir /tmp/next && cat "$1/tls.crt" >/tmp/next/chain.crt && cat "$1/tls.key" >/tmp/next/ca.key || return
  openssl x509 -in /tmp/next/chain.crt -out /tmp/next/ca.crt || return
  [ "$(key_of /tmp/next/ca.crt)" = "$(openssl pkey -in /tmp/next/ca.key -pubout)" ] || return
  { [ ! -e "$1/trusted.crt" ] || cat "$1/trusted.crt"; } >/tmp/next/trusted.crt
  if is_root /tmp/next/ca.crt; then
    cp /tmp/next/ca.crt /tmp/next/anchor.crt && : >/tmp/next/chain.crt
  else
    certify /tmp/next/ca.crt "$(($(days_left /tmp/next/ca.crt) + 1))" -signkey /tmp/next/ca.key >/tmp/next/anchor.crt
  fi
}

# trust FILE...: the CAs beside those of the newest Secret.
trust() { awk 1 /tmp/next/anchor.crt "$@" /tmp/next/trusted.crt | publish ca.crt; }

# An operator who changes the CA announces the new one in trusted.crt. cert-manager does not.
is_announced() {
  [ "$(key_of /tmp/next/ca.crt)" = "$(key_of /tmp/used/ca.crt)" ] ||
    openssl verify -no-CApath -no-CAstore -CAfile /tmp/used/trusted.crt /tmp/next/ca.crt >/dev/null 2>&1
}

# Clients that trust only the old root go on connecting until it expires.
link_old_root_to_new_one() {
  [ ! -s /tmp/used/chain.crt ] && [ ! -s /tmp/next/chain.crt ] || return 0
  certify /tmp/next/ca.crt "$(days_left /tmp/used/ca.crt)" -CA /tmp/used/ca.crt -CAkey /tmp/used/ca.key >"$LINK.new" && mv "$LINK.new" "$LINK" || return 0
  echo "millrace: the CA has a new key; give the clients its certificate before the old one expires," \
    "$(openssl x509 -in /tmp/used/ca.crt -noout -enddate)" >&2
}
has_link() { [ "$(key_of "$LINK")" = "$(key_of /tmp/used/ca.crt)" ] && openssl x509 -in "$LINK" -noout -checkend 3600 >/dev/null; }

# Issues with the CA in /tmp/used.
issue() {
  local host options=() chain=()
  for host in $HOSTS; do options+=(--host "$host"); done
  millrace tls issue --force --dir /tmp/used --node "$NODE_ID" --cluster-id="$CLUSTER_ID" --days "$DAYS" "${options[@]}" 2>/tmp/log ||
    { cat /tmp/log >&2 && return 1; }
  ! has_link || chain=("$LINK")
  awk 1 "/tmp/used/node-$NODE_ID.key" "/tmp/used/node-$NODE_ID.crt" "${chain[@]}" /tmp/used/chain.crt | publish node.pem
  is_linked=${#chain[@]}
}

use_next() {
  rm -rf /tmp/used && cp -r /tmp/next /tmp/used && issue
}

# take FOLDER: a new version of the Secret.
take() {
  load "$1" || return
  switch_at='' distrust_at=''
  if [ ! -e /tmp/used/ca.crt ] || is_announced; then
    trust && use_next
  else
    cp /tmp/used/anchor.crt /tmp/old.crt
    link_old_root_to_new_one
    trust /tmp/old.crt
    switch_at=$((SECONDS + GRACE_SECONDS))
  fi
}

is_due() { [ -z "$(find /identity -name node.pem -mmin "-$((DAYS * 24 * 60 / 3))")" ] || { [ "$is_linked" = 1 ] && ! has_link; }; }

step() {
  local secret
  # The kubelet writes each version of the Secret to a new folder.
  secret=$(dirname "$(readlink -f /ca/tls.crt)")
  if [ "$secret" != "$taken" ]; then
    take "$secret" || return
    taken=$secret
  elif [ -n "$switch_at" ] && [ "$SECONDS" -ge "$switch_at" ]; then
    use_next || return
    switch_at='' distrust_at=$((SECONDS + GRACE_SECONDS))
  elif [ -n "$distrust_at" ] && [ "$SECONDS" -ge "$distrust_at" ]; then
    trust && distrust_at=''
  fi
}

taken='' switch_at='' distrust_at='' is_linked=0
for (( ; ; )); do
  has_failed=false
  step || has_failed=true
  [ ! -e /tmp/used/ca.crt ] || ! is_due || issue || has_failed=true
  if "$has_failed"; then
    echo "millrace: no certificate was issued; check tls.crt and tls.key of the CA's Secret" >&2
    # If this container ended in a running pod, a wrong Secret would make all pods unready.
    [ -e /identity/node.pem ] || exit 2
  fi
  sleep "$((GRACE_SECONDS < 10 ? 1 : 10))" &
  wait
done
