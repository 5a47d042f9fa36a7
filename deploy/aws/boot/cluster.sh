# Part of aws-node: the node's membership in the cluster. Nodes 1 to 3 form the cluster; the parameter $FORMED records
# that they have, and holds the cluster id.
# shellcheck shell=bash

id_of_hex() { tr -d - <<<"${1^^}" | basenc -d --base16 | basenc --base64url | tr -d =; }
# first_nodes PORT
first_nodes() { echo "b1.$DOMAIN:$1,b2.$DOMAIN:$1,b3.$DOMAIN:$1"; }
# ask_cluster ADDRESSES ARGUMENT...
ask_cluster() { millrace --command-config "$CLIENT_CONFIG" -b "$@" -o json 2>/dev/null || true; }
# cluster_refusal ARGUMENT...: runs the command on any node, and prints why it has failed; nothing if it has succeeded.
cluster_refusal() {
  local output
  output=$(millrace --command-config "$CLIENT_CONFIG" "$@" -o json 2>/dev/null) && return
  jq -r '.errors[0].message // "the cluster does not respond"' <<<"${output:-null}"
}

# A new cluster requires three empty volumes: two empty ones would form a majority against a third that has the data of
# an earlier stack.
wait_until_formed_or_all_empty() {
  local number empty
  note_if_cluster_is_new
  signal_if_cluster_is_new
  for (( ; ; )); do
    FORMED_ID=$(parameter "$FORMED")
    [ -z "$FORMED_ID" ] || return 0
    if [ "$NODE" -le 3 ]; then
      [ -n "${empty+asked}" ] || put_once "$EMPTY/$NODE" "$NODE"
      empty=$(for number in 1 2 3; do parameter "$EMPTY/$number"; done)
      [ "$(wc -w <<<"$empty")" -lt 3 ] || return 0
    fi
    [ "$SECONDS" -lt "$SIGNAL_SECONDS" ] || refuse "nodes 1 to 3 have not formed the cluster; their console logs say why"
    report_wait "a new cluster needs all of nodes 1 to 3"
    sleep "$PAUSE_SECONDS"
  done
}

choose_cluster_id() {
  local of_stack
  of_stack=$(id_of_hex "$UUID")
  if [ ! -f "$DATA/meta.properties" ]; then
    wait_until_formed_or_all_empty
    CLUSTER_ID=${FORMED_ID:-$of_stack}
    return 0
  fi
  CLUSTER_ID=$(on_disk cluster.id)
  FORMED_ID=$(parameter "$FORMED")
  if [ -z "$FORMED_ID" ] && [ "$CLUSTER_ID" != "$of_stack" ]; then # a volume of an earlier stack
    put_once "$RESTORED" "$CLUSTER_ID"
    put_once "$FORMED" "$CLUSTER_ID"
    FORMED_ID=$(parameter "$FORMED")
  fi
  if [ "${FORMED_ID:-$CLUSTER_ID}" != "$CLUSTER_ID" ]; then
    refuse "volume $VOLUME holds data of cluster $CLUSTER_ID, and this is cluster $FORMED_ID; give node $NODE its own volume"
  fi
}

# Prepares what this instance needs to query the cluster: the cluster id, certificates and a client configuration.
prepare_identity() {
  choose_cluster_id
  fetch_authority
  renew_certificate
  cat >"$CLIENT_CONFIG" <<END
# For root on this node: millrace --command-config $CLIENT_CONFIG cluster health
bootstrap.servers=$(first_nodes 9094)
security.protocol=SSL
ssl.ca.location=$TLS/ca.crt
ssl.certificate.location=$TLS/node.pem
ssl.key.location=$TLS/node.pem
END
}

# Runs before the volume is formatted. A new cluster needs its first password. In an existing cluster, a voter that
# returns with an empty volume has lost its votes and its records: removing it from the voters confirms that this is
# intended.
prepare_empty_start() {
  local voters
  prepare_identity
  if [ -z "$FORMED_ID" ]; then
    ADMIN_PASSWORD=$(call_aws secretsmanager get-secret-value --secret-id "$ADMIN_SECRET" --query SecretString --output text)
    return
  fi
  voters=$(ask_cluster "$(first_nodes 9094)" quorum describe | jq -r '.items[].voters[].node_id')
  [ -n "$voters" ] || fail "volume $VOLUME is empty, and the cluster does not answer whether node $NODE votes; nothing was formatted. $(unresolved_name)"
  if grep -qx "$NODE" <<<"$voters"; then
    refuse "node $NODE votes, and its volume $VOLUME is empty; nothing was formatted; if its data is lost for good," \
      "run millrace quorum remove-voter --node $NODE --force"
  fi
}

format_storage() {
  local error
  error=$(runuser -u millrace -- millrace storage format --cluster-id="$CLUSTER_ID" -c "$CONFIG" "$@" 2>&1 >/dev/null) || refuse "${error#millrace: }"
}

format_as_first_voter() {
  local number list=''
  for number in 1 2 3; do list+=,$number@b$number.$DOMAIN:9093; done
  format_storage --automatic --initial-controllers "${list#,}" --add-scram 'SCRAM-SHA-256=[name=admin]' --password-file - <<<"$ADMIN_PASSWORD"
}

format_if_new() {
  if [ ! -f "$DATA/meta.properties" ]; then
    prepare_empty_start
    if [ -z "$FORMED_ID" ]; then
      format_as_first_voter
    else
      format_storage --no-initial-controllers
    fi
  fi
  [ -n "$VOLUME_NODE" ] || put_once "volumes/$VOLUME" "$NODE"
}

start_node() {
  local error
  # Refuses, among other things, a program that is older than the data.
  error=$(config_refusal "$CONFIG")
  [ -z "$error" ] || refuse "$error"
  systemctl --quiet unmask millrace.service
  systemctl --quiet disable millrace.service # the node has to wait for its volume at the next boot too
  systemctl start --no-block millrace.service
}
