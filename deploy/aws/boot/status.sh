# Part of aws-node: the node's report for millrace aws status, in the format of docs/formats/aws-parameters.md.
# shellcheck shell=bash

# A parameter holds 4,096 bytes.
readonly NOTE_BYTES_MAX=700

# note NAME TEXT: sets a field of the report, unless the text is empty. The steps run in subshells, hence the files.
note() {
  mkdir -p "$SCRATCH/notes"
  [ -z "$2" ] || printf %s "${2:0:NOTE_BYTES_MAX}" | tr -s '\n' ' ' >"$SCRATCH/notes/$1"
}

# Prints the reports of all nodes as a list.
read_reports() {
  if [ ! -e "$SCRATCH/reports" ]; then
    call_aws ssm get-parameters-by-path --path "/millrace/$STACK/status/$UUID" --output json | jq -c '[.Parameters[].Value | fromjson?]' >"$SCRATCH/reports.new"
    mv "$SCRATCH/reports.new" "$SCRATCH/reports"
  fi
  cat "$SCRATCH/reports"
}

note_instance_facts() {
  local expiry
  if [ ! -e "$STATE/image-date" ]; then
    (call_aws ec2 describe-images --image-ids "$(instance_fact ami-id)" --query 'Images[0].CreationDate' --output text 2>/dev/null || true) |
      grep -Eo '^[0-9-]{10}' >"$STATE/image-date" || true
  fi
  note image_date "$(<"$STATE/image-date")"
  note instance_type "$(instance_fact instance-type)"
  note release "$(millraced --version | cut -d ' ' -f 2)"
  ! expiry=$(openssl x509 -in "$TLS/node.pem" -noout -enddate 2>/dev/null) || note certificate_expires "$(date -u -d "${expiry#*=}" +%F)"
}

# Writes the report when it has changed, and once an hour.
publish_status() {
  local file report fields=()
  note_instance_facts
  note instance "$INSTANCE"
  note launch_version "$(group_fact "$NODE" .version)"
  note wanted_version "$WANTED_VERSION"
  note restart "$RESTART_REQUEST"
  note failed_settings "$(content_of "$STATE/failed-settings")"
  [ -e "$SCRATCH/notes/activity" ] || note activity "${FAILED_STEP:+tries again: $FAILED_STEP}"
  [[ ${FAILED_STEP:-} != refused* ]] || note problem "$FAILED_STEP"
  for file in "$SCRATCH"/notes/*; do fields+=(--rawfile "${file##*/}" "$file"); done
  report=$(jq -nac "${fields[@]}" --argjson node "$NODE" --argjson nodes "$BROKERS" '$ARGS.named | del(.nodes)
    | if $nodes == [] then . else .occupied = [$nodes[] | select(.replica_count > 0) | .node_id] end
    | if .resize_token then .resize = ({token: .resize_token, activity: .resize_activity, problem: .resize_problem} | del(.[] | nulls)) else . end
    | del(.resize_token, .resize_activity, .resize_problem)')
  [ "$report" != "$(content_of "$STATE/report")" ] || [ "$(age_of "$STATE/report")" -ge 3600 ] || return 0
  # Parameter Store refuses a value with {{.
  call_aws ssm put-parameter --name "/millrace/$STACK/status/$UUID/$NODE" --type String --overwrite \
    --value="$(jq -ac '.time = (now | floor)' <<<"$report" | sed ':a;s/{{/{ {/;ta')" >/dev/null
  echo "$report" >"$STATE/report"
}
