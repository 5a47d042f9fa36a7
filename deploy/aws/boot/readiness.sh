# Part of aws-node: when the node signals success. That signal lets CloudFormation launch or replace the next node.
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
  elif [ "$(df --output=pcent "$MOUNT" | tr -dc 0-9)" -ge 99 ]; then
    echo "volume $VOLUME is full"
  fi
}

why_not_healthy() {
  local answer
  answer=$(ask_cluster "$NAME:9094" cluster health)
  jq -r 'select(.items[0].healthy != true) | .items[0].reasons[0].message // .errors[0].message // "no answer"' <<<"${answer:-null}"
}

# Succeeds when every later node runs the newest version of its launch template. CloudFormation updates all launch
# templates before it replaces the first node, so it will replace no further one. Fails when AWS does not say.
no_later_node_is_replaced() {
  local instances later ids templates
  instances=$(aws ec2 describe-instances --output json \
    --filters "Name=tag:millrace:cluster,Values=$STACK" Name=instance-state-name,Values=pending,running 2>/dev/null) || return
  later=$(jq -ce --argjson node "$NODE" '[.Reservations[].Instances[].Tags | from_entries | select((."millrace:node" | tonumber) > $node)
    | {id: ."aws:ec2launchtemplate:id", version: ."aws:ec2launchtemplate:version"}]' <<<"${instances:-null}") || return
  mapfile -t ids < <(jq -r '.[].id' <<<"$later")
  [ "${#ids[@]}" -gt 0 ] || return 0
  templates=$(aws ec2 describe-launch-templates --output json --launch-template-ids "${ids[@]}" 2>/dev/null) || return
  jq -e --argjson later "$later" '$later - [.LaunchTemplates[] | {id: .LaunchTemplateId, version: (.LatestVersionNumber | tostring)}] == []' \
    <<<"${templates:-null}" >/dev/null
}

# While nodes 1 to 3 serve and the cluster is not healthy: signals success where waiting for health cannot work.
signal_before_health() {
  if [ -e "$STATE/signalled-SUCCESS" ]; then
    return 0
  # The other nodes of a restored cluster are launched only after this signal.
  elif [ -e "$STATE/cluster-is-restored" ]; then
    send_signal SUCCESS
  # Copying a lost volume can take days, and an update waits an hour. But no other node may go down meanwhile.
  elif [ -e "$COPYING" ] && no_later_node_is_replaced; then
    send_signal SUCCESS
    say "node $NODE serves on its new volume and copies its records; millrace cluster health shows when that is done"
  fi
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
      signal_before_health
      if [ -e "$COPYING" ] && [ ! -e "$STATE/signalled-SUCCESS" ]; then
        missing="node $NODE copies to a new volume, and this update replaces further nodes, or the role lacks ec2:DescribeInstances to tell; $missing"
      fi
    fi
    # After the signal no update waits for this instance any more.
    if [ "$SECONDS" -ge "$SIGNAL_SECONDS" ] && [ ! -e "$STATE/signalled-SUCCESS" ]; then
      refuse "the cluster is not healthy, so no update may go on to the next node: $missing"
    fi
    report_wait "$missing"
    sleep "$PAUSE_SECONDS"
  done
}
