#!/bin/bash
# pre-stop.sh SECONDS SERVICE: delays the node's stop while that would interrupt writes, and waiting can help. A StatefulSet
# whose pods start in parallel may restart one while another is down.
set -uo pipefail

while [ "$SECONDS" -lt "$1" ]; do
  # Without a response from the cluster, this node keeps nothing alive.
  reason=$(millrace node can-stop "$NODE_ID" --timeout 5s --output json 2>/dev/null | jq --raw-output '.items[0].reasons[0].message // empty')
  [ -n "$reason" ] || break
  # In a healthy cluster the reason stays, such as a topic with one replica.
  ! millrace cluster health --timeout 5s &>/dev/null || break
  # helm uninstall has deleted the Service.
  getent hosts "$2" >/dev/null || break
  echo "millrace: the stop waits for up to $(($1 - SECONDS)) s: $reason" >/proc/1/fd/2
  sleep 5
done
