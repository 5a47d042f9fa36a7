#!/bin/bash
# Adds what differs between the pods to the chart's settings, and starts the node.
set -euo pipefail
trap exit TERM # a container's first process gets only the signals that it handles

votes=false
[ "$NODE_ID" -gt 3 ] || votes=true
export CONFIG_FILE=/tmp/node.properties
cat /settings/properties - >"$CONFIG_FILE" <<END

node.id=$NODE_ID
broker.rack=$(</identity/zone)
advertised.listeners=$ADVERTISED_LISTENERS
controller.quorum.auto.join.enable=$votes
END

if [ "$MAINTENANCE" = true ]; then
  echo "millrace: the node does not start because of maintenance=true; its settings are in $CONFIG_FILE"
  sleep infinity &
  wait
fi

export STORAGE_FORMAT_ARGS=--no-initial-controllers
[ "$votes" = false ] || STORAGE_FORMAT_ARGS="--initial-controllers $FIRST_VOTERS --add-scram SCRAM-SHA-256=[name=admin] --password-file /admin/password"
exec millrace-entrypoint
