# Part of aws-node: the right to stop a node. From millrace.version 6 on the cluster grants it. Below that, a lock in
# Parameter Store does: docs/decisions/0051-nodes-take-turns.md.
# shellcheck shell=bash

# The reason of each turn that this script takes begins so. It returns no other turn.
readonly OWN_REASON='aws-node: '
readonly LOCK_ENTRIES_KEPT=8

read_version_level() {
  VERSION_LEVEL=$(ask_cluster "$(first_nodes 9094)" feature list | jq -r '.items[] | select(.name == "millrace.version") | .level')
}

# Sets BROKERS to the cluster's list of nodes, TURN to its turn, and CONDITION to what this node does. Both a probe and the
# cluster have to show that the node is down: the failure of one, on all nodes, must not let them all stop.
read_cluster() {
  local signs=0
  BROKERS='[]' TURN=null
  if [ -e "$CLIENT_CONFIG" ]; then
    BROKERS=$(ask_cluster "$(first_nodes 9094)" node list | jq -cs '.[0].items // []')
    [ "$BROKERS" = '[]' ] || TURN=$(ask_cluster "$(first_nodes 9094)" maintenance status | jq -cs '.[0].items[0]')
  fi
  [ "$(jq --argjson node "$NODE" 'any(.node_id == $node and .fenced == false)' <<<"$BROKERS")" = false ] || signs=$((signs + 1))
  ! curl --silent --fail --noproxy '*' --max-time 5 -o /dev/null "http://$(instance_fact local-ipv4):9644/readyz" || signs=$((signs + 1))
  [ "$signs" -eq 0 ] || rm -f "$STATE/down-since"
  [ "$signs" -gt 0 ] || [ -e "$STATE/down-since" ] || touch "$STATE/down-since"
  if [ ! -e "$STARTED" ]; then
    CONDITION=boots
  elif [ "$signs" -eq 2 ]; then
    CONDITION=serves
  elif [ "$signs" -eq 0 ] && [ "$(age_of "$STATE/down-since")" -ge "$DOWN_SECONDS" ]; then
    CONDITION=down
  else
    CONDITION=starts
  fi
}

# The lock is the parameter with the highest number: "NODE INSTANCE", or "free". Only one node can write the next number.
read_lock() {
  local entry
  entry=$(call_aws ssm get-parameters-by-path --path "/millrace/$STACK/turns/$UUID" --output json |
    jq -r '[.Parameters[] | {number: (.Name | split("/")[-1] | tonumber), Value}] | max_by(.number) // {number: 0, Value: "free"} | "\(.number) \(.Value)"')
  read -r LOCK_NUMBER LOCK_NODE LOCK_INSTANCE <<<"$entry"
}

# write_lock VALUE: the caller has to read the lock afterwards, because another node may have been faster.
write_lock() {
  put_once "turns/$UUID/$((LOCK_NUMBER + 1))" "$1"
  ((LOCK_NUMBER < LOCK_ENTRIES_KEPT)) ||
    try_aws ParameterNotFound ssm delete-parameter --name "/millrace/$STACK/turns/$UUID/$((LOCK_NUMBER + 1 - LOCK_ENTRIES_KEPT))"
}

# lock_obstacle NODE: an instance that is gone holds no lock. Its successor may be of 0.4.0, which would not free it; the
# check of the cluster shows whether that one is in sync.
lock_obstacle() {
  [ "$LOCK_NODE" != free ] && [ "$LOCK_NODE" != "$1" ] || return 0
  read_groups
  [[ $NODE_GROUPS != *"\"$LOCK_INSTANCE\""* ]] || echo "node $LOCK_NODE holds the turn"
}

# --accept-downtime would also accept a quorum of two, which a node with a new volume leaves for a while.
quorum_obstacle() {
  jq -r --argjson node "$1" '[.[] | select(.role == "voter" or .role == "leader") | .node_id]
    | select(length < 3 and index($node)) | "the quorum has fewer than three voters"' <<<"$BROKERS"
}

# An operator who has taken the turn expects the node to be left alone, unless the turn is forced.
operator_obstacle() {
  jq -r --argjson node "$1" --arg reason "$OWN_REASON" 'select(.node_id == $node and (.reason | startswith($reason) | not))
    | "an operator holds the turn for node \($node)"' <<<"$TURN"
}

# take_turn NODE INSTANCE REASON: prints why the node may not stop; nothing if it has the turn now. Topics with too few
# replicas are no obstacle, or one of them would hold off all updates for ever. Each kind of turn is checked again after
# the other was taken, because millrace.version may be raised in between.
take_turn() {
  local obstacle
  read_version_level
  read_lock
  obstacle=$(lock_obstacle "$1")
  if [ "$(jq .forced <<<"$TURN")" != true ]; then
    [ -n "$obstacle" ] || obstacle=$(operator_obstacle "$1")
    [ -n "$obstacle" ] || obstacle=$(quorum_obstacle "$1")
  fi
  if [ -n "$obstacle" ] || [ -z "$VERSION_LEVEL" ]; then
    echo "${obstacle:-the cluster does not respond}"
  elif [ "$VERSION_LEVEL" -ge 6 ]; then
    take_cluster_turn "$1" "$3"
  else
    take_lock "$1" "$2"
  fi
}

take_cluster_turn() {
  local obstacle
  obstacle=$(cluster_refusal maintenance begin "$1" --accept-downtime --reason "$OWN_REASON$2")
  if [[ $obstacle =~ (node\ [0-9]+)\ (has\ held|holds)\ the\ turn ]]; then
    echo "${BASH_REMATCH[1]} holds the turn"
  elif [ -n "$obstacle" ]; then
    echo "${obstacle#*does not get the turn: }; only if that cannot be fixed, stop this node regardless: millrace maintenance begin $1 --force"
  else
    read_lock
    lock_obstacle "$1"
  fi
}

take_lock() {
  local obstacle number=$((LOCK_NUMBER + 1))
  obstacle=$(cluster_refusal maintenance begin "$1" --accept-downtime --dry-run)
  if [ -n "$obstacle" ]; then
    echo "${obstacle#*does not get the turn: }; only if that cannot be fixed, stop this node regardless: terminate $2"
    return
  fi
  [ "$1" != "$NODE" ] || touch "$STATE/holds-lock"
  write_lock "$1 $2"
  read_lock
  read_version_level
  # Of two nodes that replace the same instance, both may go on.
  [ "$LOCK_NUMBER $LOCK_NODE $LOCK_INSTANCE" = "$number $1 $2" ] || echo "another node was faster"
  [ "${VERSION_LEVEL:-6}" -lt 6 ] || echo "millrace.version has just been raised"
}

holds_turn() {
  [ -e "$STATE/holds-lock" ] ||
    [ "$(jq --argjson node "$NODE" --arg reason "$OWN_REASON" '.node_id == $node and (.reason | startswith($reason))' <<<"$TURN")" = true ]
}

# Prints why the node keeps its turn; nothing if it has returned it.
return_turn() {
  local obstacle
  obstacle=$(cluster_refusal maintenance end "$NODE" --dry-run)
  [ -n "$obstacle" ] || sleep "$SETTLE_SECONDS"
  [ -n "$obstacle" ] || [ "$TURN" = null ] || obstacle=$(cluster_refusal maintenance end "$NODE")
  if [ -z "$obstacle" ] && [ -e "$STATE/holds-lock" ]; then
    read_lock
    [ "$LOCK_INSTANCE" != "$INSTANCE" ] || write_lock free
    rm "$STATE/holds-lock"
  fi
  echo "${obstacle#*keeps the turn: }"
}
