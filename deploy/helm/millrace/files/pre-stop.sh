#!/bin/bash
# pre-stop.sh SECONDS SERVICE: delays the node's stop while that would interrupt writes, and waiting can help. A StatefulSet
# whose pods start in parallel may restart one while another is down, and scales down all at once.
set -uo pipefail

readonly TURN_SECONDS=5 SILENCE_SECONDS_MAX=30

query() { millrace "$@" --timeout 5s --output json 2>/dev/null; }

# DNS works, and helm uninstall has deleted the Service.
is_uninstalled() { ! getent hosts "$1" >/dev/null && getent hosts kubernetes.default.svc >/dev/null && ! getent hosts "$1" >/dev/null; }

# Waiting cannot help then, as with a topic that has one replica.
has_all_replicas() {
  [ "$(query cluster health | jq '[.items[] | any(.reasons[].kind; IN("under_replicated", "no_margin", "writes_refused"))] == [false]')" = true ]
}

# Pods that check at the same moment would count on each other, so the zones take turns by the clock.
wait_for_turn() {
  local place zones
  read -r place zones < <(query node list |
    jq --raw-output --arg zone "$(</identity/zone)" '[.items[].rack // empty, $zone] | unique | "\(index($zone)) \(length)"')
  local period=$((${zones:-1} * TURN_SECONDS))
  sleep $((period - (EPOCHSECONDS - ${place:-0} * TURN_SECONDS) % period))
}

responded_at=0
# A short silence may be an election. After a long one, this node keeps nothing alive.
while [ "$SECONDS" -lt "$1" ] && [ $((SECONDS - responded_at)) -lt "$SILENCE_SECONDS_MAX" ] && ! is_uninstalled "$2"; do
  wait_for_turn
  response=$(query node can-stop "$NODE_ID") && break
  reason=$(jq --raw-output '.items[0].reasons[0].message // empty' <<<"$response")
  [ -n "$reason" ] || continue
  [[ $response == *'"no_majority"'* ]] || ! has_all_replicas || break
  responded_at=$SECONDS
  echo "millrace: the stop waits for up to $(($1 - SECONDS)) s: $reason" >/proc/1/fd/2
done
exit 0
