# Part of aws-node: when the node signals success. That signal lets CloudFormation launch the next node, or with
# a template of 0.4.0 replace it.
# shellcheck shell=bash

# Records on this instance that nodes 1 to 3 of the stack have never served together. A stack of an older release has
# only the parameter $FORMED, and a stack on the volumes of an earlier one has that from the start.
note_if_cluster_is_new() {
  local formed restored served
  [ "$NODE" -le 3 ] && [ ! -e "$STATE/signalled-SUCCESS" ] || return 0
  formed=$(parameter "$FORMED")
  restored=$(parameter "$RESTORED")
  served=$(parameter "$HAS_SERVED")
  [ -z "$served" ] || return 0
  [ -n "$formed" ] || touch "$STATE/cluster-is-new"
  [ -z "$restored" ] || touch "$STATE/cluster-is-new" "$STATE/cluster-is-restored"
}

# In a new cluster nodes 1 and 2 cannot wait for the others: CloudFormation launches or corrects the next node only after
# their signal. Node 3 waits, and so decides for the stack.
signal_if_cluster_is_new() {
  [ "$NODE" -ge 3 ] || [ ! -e "$STATE/cluster-is-new" ] || send_signal SUCCESS
}

# Prints the reason; nothing if this node and nodes 1 to 3 all serve.
why_not_serving() {
  local answer
  answer=$(unresolved_name)
  if [ -n "$answer" ]; then
    echo "$answer"
  elif ! answer=$(curl --silent --show-error --fail-with-body --noproxy '*' --max-time 5 "http://$ADDRESS:9644/readyz" 2>&1); then
    echo "node $NODE is not ready: $answer"
  # During its first seconds, a quorum reports a voter that never started as recently seen.
  elif [ "$(ask_cluster "$NAME:9094" node list | jq '[.items[] | select(.node_id <= 3 and .fenced == false)] | length')" != 3 ]; then
    echo "nodes 1 to 3 do not all serve"
  elif [ "$(ask_cluster "$NAME:9094" quorum describe | jq '[.items[].voters[]] | length >= 3')" != true ]; then
    echo "the quorum has no leader, or fewer than three voters"
  # The cluster counts a full disk only once a write has failed.
  elif [ "$(used_percent)" -ge 99 ]; then
    echo "volume $VOLUME is full"
  fi
}

why_not_healthy() {
  local answer
  answer=$(ask_cluster "$NAME:9094" cluster health)
  jq -r 'select(.items[0].healthy != true) | .items[0].reasons[0].message // .errors[0].message // "no answer"' <<<"${answer:-null}"
}

wait_for_health() {
  local missing
  for (( ; ; )); do
    missing=$(why_not_serving)
    if [ -z "$missing" ]; then
      [ -n "${SERVING_NOTED:-}" ] || put_once "$HAS_SERVED" "$CLUSTER_ID"
      SERVING_NOTED=yes
      missing=$(why_not_healthy)
      [ -n "$missing" ] || return 0
      # The other nodes of a restored cluster are launched only after this signal.
      [ ! -e "$STATE/cluster-is-restored" ] || send_signal SUCCESS
    fi
    # After the signal no update waits for this instance any more.
    if [ "$SECONDS" -ge "$SIGNAL_SECONDS" ] && [ ! -e "$STATE/signalled-SUCCESS" ]; then
      refuse "the cluster is not healthy, so no update may go on to the next node: $missing"
    fi
    report_wait "$missing"
    sleep "$PAUSE_SECONDS"
  done
}
