# Part of aws-node: node 1 carries out what millrace aws update needs of the cluster when the number of nodes changes.
# shellcheck shell=bash

# count_nodes FILTER ID...: prints how many of these nodes the filter selects.
count_nodes() { jq --argjson ids "[$(tr ' ' , <<<"${*:2}")]" "map(select(.node_id | IN(\$ids[])) | select($1)) | length" <<<"$BROKERS"; }
count_moves() { ask_cluster "$(first_nodes 9094)" partition moves | jq -s '.[0].items | length'; }

# Each of these notes what it waits for, or why it has failed, and nothing when it is done.
resize_drain() {
  local moves registered
  registered=$(jq -r --argjson ids "[$(tr ' ' , <<<"$*")]" '.[].node_id | select(IN($ids[]))' <<<"$BROKERS")
  [ "$(count_nodes '.replica_count > 0 or (.cordoned | not)' "$@")" -gt 0 ] || return 0
  moves=$(count_moves)
  note resize_activity "draining nodes $*: $moves partitions are moving"
  # shellcheck disable=SC2086 # a list of numbers
  [ "$moves" -gt 0 ] || note resize_problem "$(cluster_refusal node drain $registered --cordon)"
}

resize_remove() {
  local node
  for node; do
    # The list shows an unregistered node for a while, as an observer of the quorum.
    [ "$(count_nodes '.fenced != null' "$node")" -gt 0 ] || continue
    if [ -n "$(group_fact "$node" .node)" ] || [ "$(count_nodes .fenced "$node")" -eq 0 ] || [ -n "$(cluster_refusal node remove "$node")" ]; then
      note resize_activity "waiting to unregister node $node"
    fi
  done
}

resize_rebalance() {
  if [ "$(jq --argjson count "$1" 'map(select(.node_id <= $count and .fenced == false)) | length' <<<"$BROKERS")" -lt "$1" ]; then
    note resize_activity "waiting until all $1 nodes serve"
  else
    note resize_problem "$(cluster_refusal cluster rebalance)"
  fi
}

# A request is carried out once, also by a later instance, so its token is on the volume.
do_requested_resize() {
  local token action arguments
  [ "$NODE" = 1 ] && [ "$CONDITION" = serves ] && [[ $RESIZE_REQUEST =~ ^[0-9]+\ (drain|remove|rebalance)(\ [0-9]+)+$ ]] || return 0
  read -r token action arguments <<<"$RESIZE_REQUEST"
  if [ "$(content_of "$MOUNT/resized-for" | head -n 1)" != "$token" ]; then
    # shellcheck disable=SC2086 # a list of numbers
    "resize_$action" $arguments
    [ -e "$SCRATCH/notes/resize_activity" ] && [ ! -e "$SCRATCH/notes/resize_problem" ] ||
      printf '%s\n%s\n' "$token" "$(content_of "$SCRATCH/notes/resize_problem")" >"$MOUNT/resized-for"
  else
    note resize_problem "$(sed 1d "$MOUNT/resized-for")"
  fi
  note resize_token "$token"
}
