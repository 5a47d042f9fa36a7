#!/bin/bash
# The init container: writes the pod's availability zone to a file, for broker.rack.
set -euo pipefail

label=topology.kubernetes.io/zone
if [ -z "$ZONE" ] && [ -e /api/token ]; then
  host=$KUBERNETES_SERVICE_HOST
  [[ $host != *:* ]] || host=[$host]
  ZONE=$(curl --silent --show-error --fail --noproxy '*' --max-time 10 --retry 5 --retry-all-errors --cacert /api/ca.crt \
    --header @<(echo "Authorization: Bearer $(</api/token)") "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$KUBERNETES_NODE" |
    jq --raw-output --arg key "$label" '.metadata.labels[$key] // ""') || true
fi
if [ -z "$ZONE" ]; then
  echo "millrace: this pod's zone is unknown, so replicas could share a zone; give Node $KUBERNETES_NODE the label $label," \
    "and let the pod read it with zoneLookup=true" >&2
  exit 2
fi
echo "$ZONE" >/identity/zone
