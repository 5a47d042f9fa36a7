# Part of aws-node: logging, and calls to AWS.
# shellcheck shell=bash

export AWS_PAGER='' AWS_RETRY_MODE=standard AWS_MAX_ATTEMPTS=8

# One line in the journal and in the instance's console log. The last one is kept for the node's status.
say() {
  local line
  line=$(tr -s '\n ' ' ' <<<"$*" | sed 's/ $//')
  printf 'millrace: %s\n' "$line" >&2
  [ -z "${SCRATCH:-}" ] || echo "$line" >"$SCRATCH/said"
}
fail() {
  say "$*"
  exit 1
}
refuse() {
  say "refused: $*"
  exit 2
}

# report_wait TEXT: for a loop that waits. The console log is all that an operator sees of a node that does not come up.
report_wait() {
  [ "$SECONDS" -ge $((${REPORTED_AT:-0} + REPORT_SECONDS)) ] || return 0
  REPORTED_AT=$SECONDS
  say "node $NODE waits: $*"
}

# Prints the seconds since the file was changed; a missing file is very old.
age_of() { echo $(($(date +%s) - $(stat -c %Y "$1" 2>/dev/null || echo 0))); }
# Prints nothing for a missing file.
content_of() { cat "$1" 2>/dev/null || true; }

instance_fact() {
  local url=http://169.254.169.254/latest token options=(--fail --silent --show-error --noproxy '*' --max-time 5 --retry 5)
  token=$(curl "${options[@]}" -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$url/api/token")
  curl "${options[@]}" -H "X-aws-ec2-metadata-token: $token" "$url/meta-data/$1"
}

# try_aws ERRORS SERVICE OPERATION ARGUMENT...: prints the response, or nothing after an error that the pattern ERRORS
# matches. Any other error ends the script, so that "no answer" is never taken for "not there".
try_aws() {
  local error action
  aws "${@:2}" 2>"$SCRATCH/aws-error" && return 0
  error=$(<"$SCRATCH/aws-error")
  [[ -n $1 && $error =~ \(($1)\) ]] && return 0
  action=$2:$(sed -E 's/(^|-)(.)/\U\2/g' <<<"$3")
  case $error in
    *CustomerKeyHasBeenRevoked*) refuse_for_volume_key ;;
    *AccessDenied* | *UnauthorizedOperation*)
      refuse "this instance lacks the right $action; compare its role with millrace aws template, and look for policies of the account that deny it"
      ;;
    *) fail "$action failed: $error" ;;
  esac
}
call_aws() { try_aws '' "$@"; }

# Prints nothing if the parameter does not exist.
parameter() { try_aws ParameterNotFound ssm get-parameter --name "/millrace/$STACK/$1" --query Parameter.Value --output text; }
# The first writer wins.
put_once() { try_aws ParameterAlreadyExists ssm put-parameter --name "/millrace/$STACK/$1" --type String --no-overwrite --value="$2" >/dev/null; }

publish_name() {
  local change status
  ADDRESS=$(instance_fact local-ipv4)
  change=$(jq -nc --arg name "$NAME" --arg address "$ADDRESS" \
    '{Changes: [{Action: "UPSERT", ResourceRecordSet: {Name: $name, Type: "A", TTL: 10, ResourceRecords: [{Value: $address}]}}]}')
  change=$(call_aws route53 change-resource-record-sets --hosted-zone-id "$HOSTED_ZONE" --change-batch "$change" --query ChangeInfo.Id --output text)
  # A resolver that is asked too early remembers the name as missing for 15 minutes. The role of 0.4.0 may not ask.
  while [ -n "${TAKES_TURNS:-}" ]; do
    status=$(call_aws route53 get-change --id "$change" --query ChangeInfo.Status --output text)
    [ "$status" != INSYNC ] || break
    report_wait "Route 53 has not yet spread $NAME"
    sleep "$PAUSE_SECONDS"
  done
}

# Prints a message about the first name of nodes 1 to 3 that does not resolve; nothing if all resolve.
unresolved_name() {
  local number
  for number in 1 2 3; do
    getent hosts "b$number.$DOMAIN" >/dev/null && continue
    echo "b$number.$DOMAIN does not resolve; if node $number has started, check that the VPC has DNS support and DNS host names," \
      "and that its DHCP options name Amazon's resolver or one that forwards $DOMAIN to it"
    return
  done
}

# Sends each status once, and nothing after SUCCESS: an instance that keeps refusing to start must not fail the update
# that replaces it. CloudFormation returns a ValidationError if it is not waiting for a signal.
send_signal() {
  [ ! -e "$STATE/signalled-$1" ] && [ ! -e "$STATE/signalled-SUCCESS" ] || return 0
  try_aws ValidationError cloudformation signal-resource --stack-name "$STACK_ID" --logical-resource-id "Node$NODE" \
    --unique-id "$INSTANCE" --status "$1"
  touch "$STATE/signalled-$1"
}

# Debian's images lack the Session Manager agent, which is the only way to get a shell. The node does not depend on it.
install_session_manager() {
  local url=https://s3.$AWS_DEFAULT_REGION.amazonaws.com/amazon-ssm-$AWS_DEFAULT_REGION/latest
  command -v amazon-ssm-agent >/dev/null && return 0
  curl --fail --silent --max-time 120 --retry 3 -o "$SCRATCH/agent.deb" "$url/debian_$(dpkg --print-architecture)/amazon-ssm-agent.deb" &&
    apt-get -o DPkg::Lock::Timeout=300 install -y "$SCRATCH/agent.deb" && return 0
  say "the agent of Session Manager cannot be installed, so nobody can log in to this instance"
}
