# Part of aws-node: sends the journal of the node and of this script to CloudWatch Logs.
# shellcheck shell=bash

# A request takes 1 MiB, and events of 24 hours. An entry of the journal is longer than its event.
readonly LOG_BATCH_BYTES=900000 LOG_BATCHES_MAX=10

# Prints the events of the next request, and the cursor after them.
read_log_batch() {
  local cursor
  cursor=$(content_of "$STATE/log-cursor")
  { journalctl --unit 'millrace*' --all --output json --output-fields MESSAGE ${cursor:+--after-cursor "$cursor"} || true; } |
    head -c "$LOG_BATCH_BYTES" | jq -Rnc '[inputs | fromjson? | {cursor: .__CURSOR, timestamp: (.__REALTIME_TIMESTAMP | tonumber / 1000 | floor),
        message: (.MESSAGE | if type == "array" then implode else . end | if . == null or . == "" then " " else . end)}]
      | .[0].timestamp as $first | .[:map((.timestamp - $first | fabs) > 43000000) | index(true)]
      | select(length > 0) | {cursor: .[-1].cursor, events: (map(del(.cursor)) | sort_by(.timestamp))}'
}

# After a failure the next run sends the same lines again.
send_logs() {
  local group stream=node-$NODE/$INSTANCE batch
  group=$(wish log_group)
  [ -n "$group" ] || return 0
  if [ "$group" != "$(content_of "$STATE/log-group")" ]; then
    try_aws ResourceAlreadyExistsException logs create-log-stream --log-group-name "$group" --log-stream-name "$stream"
    echo "$group" >"$STATE/log-group"
  fi
  for ((batch = 0; batch < LOG_BATCHES_MAX; ++batch)); do
    read_log_batch >"$SCRATCH/batch"
    [ -s "$SCRATCH/batch" ] || return 0
    jq -ac .events "$SCRATCH/batch" >"$SCRATCH/events"
    call_aws logs put-log-events --log-group-name "$group" --log-stream-name "$stream" --log-events "file://$SCRATCH/events" >/dev/null
    jq -r .cursor "$SCRATCH/batch" >"$STATE/log-cursor"
    # A short batch was the last. Lines that came meanwhile wait for the next run.
    [ "$(stat -c %s "$SCRATCH/events")" -gt $((LOG_BATCH_BYTES / 10)) ] || return 0
  done
}
