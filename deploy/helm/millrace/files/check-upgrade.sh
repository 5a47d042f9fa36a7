#!/bin/bash
# Runs before helm upgrade and helm rollback change anything, and refuses what would harm the running cluster.
set -euo pipefail

refuse() {
  echo "millrace: nothing was changed: $*" >&2
  exit 1
}

# query ARGUMENT...: prints the items of a millrace command.
query() {
  local response
  response=$(millrace --bootstrap-server "$BOOTSTRAP_SERVERS" --output json -X security.protocol=ssl -X ssl.ca.location=/tmp/ca.crt \
    -X ssl.certificate.location=/tmp/node-0.crt -X ssl.key.location=/tmp/node-0.key "$@") ||
    refuse "the cluster cannot be checked: $(jq --raw-output '.errors[0].message' <<<"$response")." \
      "Check tls.caSecret; add --no-hooks only if the cluster is down and this change repairs it"
  jq .items <<<"$response"
}

umask 077
cat /ca/tls.crt >/tmp/ca.crt
cat /ca/tls.key >/tmp/ca.key
# No cluster has this id, so the certificate is of no use between nodes.
millrace tls issue --dir /tmp --node 0 --cluster-id "upgrade check" --days 1 --host localhost &>/tmp/log || refuse "$(</tmp/log)"
for file in /ca/trusted.crt /ca/ca.crt; do # the second is the root of an intermediate CA
  [ ! -e "$file" ] || { echo && cat "$file"; } >>/tmp/ca.crt
done

running_id=$(query cluster info | jq --raw-output '.[0].cluster_id')
[ "$running_id" = "$CLUSTER_ID" ] || refuse "clusterId is $CLUSTER_ID, but the volumes belong to cluster $running_id; set it back"

nodes=$(query node list | jq 'sort_by(.node_id)')
needed=$(jq 'map(select(.replica_count > 0 or .role == "leader" or .role == "voter" or .node_id <= 3) | .node_id)' <<<"$nodes")
removed=$(jq --raw-output --argjson last "$REPLICAS" 'map(select(. > $last)) | join(" ")' <<<"$needed")
[ -z "$removed" ] || refuse "replicas=$REPLICAS would stop nodes that hold replicas or vote; first run millrace node drain $removed --cordon --wait 1h," \
  "and millrace quorum remove-voter for voters among them"

# The last pod restarts first, so it may be down: this change may correct the one that has stopped it.
for node in $(jq --argjson last "$REPLICAS" '.[:-1][] | select(. <= $last)' <<<"$needed"); do
  state=$(curl --silent --show-error --fail-with-body --noproxy '*' --max-time 10 "http://$NAME-$node.$DOMAIN:9644/readyz?rollout" 2>&1) ||
    refuse "pod $NAME-$node is not ready, so a restart of another could interrupt writes. Wait for it, or add --no-hooks if this change repairs it. $state"
done
