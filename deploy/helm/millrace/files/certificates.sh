#!/bin/bash
# The sidecar: issues the node's certificate, and renews it after a third of its lifetime or when the CA changes. No other
# container of the pod has the CA's key.
set -euo pipefail
umask 077
trap exit TERM

# publish NAME: replaces the file with standard input atomically, because the node may read it at any moment.
publish() {
  cat >"/identity/$1.new"
  mv "/identity/$1.new" "/identity/$1"
}

# issue FOLDER: with the CA in that folder.
issue() {
  local host options=()
  for host in $HOSTS; do options+=(--host "$host"); done
  cat "$1/tls.crt" >/tmp/ca.crt && cat "$1/tls.key" >/tmp/ca.key || return
  millrace tls issue --force --dir /tmp --node "$NODE_ID" --cluster-id="$CLUSTER_ID" --days "$DAYS" "${options[@]}" 2>/tmp/log ||
    { cat /tmp/log >&2 && return 1; }
  { cat /tmp/ca.crt && echo && { [ ! -e "$1/trusted.crt" ] || cat "$1/trusted.crt"; }; } | publish ca.crt
  cat "/tmp/node-$NODE_ID.key" "/tmp/node-$NODE_ID.crt" | publish node.pem
}

issued_with=
for (( ; ; )); do
  # The kubelet writes each version of the Secret to a new folder.
  ca=$(dirname "$(readlink -f /ca/tls.crt)")
  if [ "$ca" != "$issued_with" ] || [ -z "$(find /identity -name node.pem -mmin "-$((DAYS * 24 * 60 / 3))")" ]; then
    if issue "$ca"; then
      issued_with=$ca
    else
      echo "millrace: no certificate was issued; check tls.crt and tls.key of the CA's Secret" >&2
      # If this container ended in a running pod, a wrong Secret would make all pods unready.
      [ -e /identity/node.pem ] || exit 2
    fi
  fi
  sleep 10 &
  wait
done
