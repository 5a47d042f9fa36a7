# Part of aws-node: the node's properties file. It has the stack's lines, and the user's from the parameter Settings.
# shellcheck shell=bash

# The user's lines with which the node has last served. They are on the volume, so that a new instance has them too.
readonly GOOD_SETTINGS=$MOUNT/settings.good

# Prints nothing with a template of 0.3.0 or older. The prefix is the same in all stacks, so that a new stack finds the
# backups of a lost one; the role in stack.yaml names it, too.
bucket_settings() {
  [ -n "${BUCKET:-}" ] || return 0
  echo remote.log.storage.system.enable=true
  echo "millrace.s3.url=s3://$BUCKET/millrace"
  echo "millrace.s3.region=$AWS_DEFAULT_REGION"
}

stack_settings() {
  local zone_id capacity journal client_racks votes=false
  [ -n "${VOLUME_JSON:-}" ] || read_volume
  zone_id=$(instance_fact placement/availability-zone-id)
  capacity=$(capacity_settings)
  journal=$(journal_setting)
  client_racks=$(client_racks_setting)
  [ "$NODE" -gt 3 ] || votes=true
  cat <<END
node.id=$NODE
broker.rack=$zone_id
log.dirs=$DATA
default.replication.factor=3
min.insync.replicas=2
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
millrace.http.listener=0.0.0.0:9644
millrace.http.tls.enable=true
millrace.mirror.sources.dir=$MOUNT/mirrors
$capacity
$journal
$client_racks
$(bucket_settings)

listeners=CLIENTS://:9092,CONTROLLER://:9093,NODES://:9094
advertised.listeners=CLIENTS://$NAME:9092,CONTROLLER://$NAME:9093,NODES://$NAME:9094
listener.security.protocol.map=CLIENTS:SASL_SSL,CONTROLLER:SSL,NODES:SSL
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=$(first_nodes 9093)
controller.quorum.auto.join.enable=$votes
millrace.peer.tls.certificate.file=$TLS/node.pem
millrace.peer.tls.key.file=$TLS/node.pem
millrace.peer.tls.ca.file=$TLS/ca.crt

ssl.keystore.location=$TLS/node.pem
$(sasl_settings)
listener.name.nodes.ssl.client.auth=required
listener.name.nodes.ssl.truststore.location=$TLS/ca.crt
ssl.principal.mapping.rules=RULE:^CN=millrace node [0-9]+\$/millrace-node/
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;User:millrace-node
END
}

# Prints a line for each NAME=VALUE of the parameter Settings, which is on standard input. cli/aws/stack_settings.cc
# splits it in the same way.
split_settings() {
  sed -E 's/[[:space:]]+([a-z][A-Za-z0-9_-]*(\.[A-Za-z0-9_-]+)+=)/\n\1/g' | sed -E 's/^[[:space:]]+//; s/[[:space:]]+$//; /^$/d'
}

# merge_settings STACK_FILE USER_FILE: the user's lines replace those of the stack, but keep what this script needs.
merge_settings() {
  echo "# Written by $SELF; millrace aws update --setting changes it. What millrace config set changes goes before this file."
  awk -F= 'FILENAME == ARGV[1] { replaced[$1]; next } !($1 in replaced)' "$2" "$1"
  sed -E '/^super\.users=/ s/;?$/;User:millrace-node/; /^millrace\.http\.public\.paths=/ { /readyz/! s/=/=\/readyz,/; s/,$//; }' "$2"
}

# config_refusal FILE [PROGRAM]: prints why the node would not start with the file; nothing if it would.
config_refusal() {
  local error
  error=$(runuser -u millrace -- "${2:-millraced}" --config "$1" --check 2>&1) || echo "${error#millraced: }"
}

# Writes $SCRATCH/stack.properties, once in a run.
render_stack_settings() {
  [ ! -e "$SCRATCH/stack.properties" ] || return 0
  stack_settings >"$SCRATCH/stack.properties.new"
  mv "$SCRATCH/stack.properties.new" "$SCRATCH/stack.properties"
}

# settings_refusal USER_FILE: prints why the node would not start with these lines; nothing if it would.
settings_refusal() {
  local line candidate=$CONFIG.$$
  if line=$(grep -m 1 -Ev '^[A-Za-z0-9_.-]+=' "$1"); then
    echo "'$line' is not NAME=VALUE"
  elif [ "$(sha256sum <"$1")" = "$(content_of "$STATE/failed-settings")" ]; then
    echo "the node has not served with them, and has returned to the previous ones; millrace aws logs says why. For another attempt, unset them and set them again"
  else
    merge_settings "$SCRATCH/stack.properties" "$1" >"$candidate"
    config_refusal "$candidate" | sed "s,${candidate}[:0-9]* *,,g"
    rm "$candidate"
  fi
}

# install_settings USER_FILE: for the node's next start. $STATE/settings has the user's lines that are in the file.
install_settings() {
  local new=$CONFIG.$$
  merge_settings "$SCRATCH/stack.properties" "$1" >"$new"
  mv "$new" "$CONFIG" # the node may be starting
  [ "$1" -ef "$STATE/settings" ] || cp "$1" "$STATE/settings"
}

# Once the node has been started, only a turn changes the user's lines.
choose_first_settings() {
  local refusal
  render_stack_settings
  touch "$STATE/settings"
  if [ -e "$STARTED" ] || [ -z "${TAKES_TURNS:-}" ]; then
    install_settings "$STATE/settings"
    return
  fi
  read_wishes
  echo "$RESTART_REQUEST" >"$STATE/restarted-for"
  refusal=$([ ! -s "$SCRATCH/settings" ] || [ ! -f "$DATA/meta.properties" ] || settings_refusal "$SCRATCH/settings")
  if [ -n "$refusal" ]; then
    say "node $NODE starts with its last good settings, because it refuses the stack's: $refusal"
    content_of "$GOOD_SETTINGS" >"$SCRATCH/settings"
  fi
  install_settings "$SCRATCH/settings"
  [ ! -f "$DATA/meta.properties" ] || cmp -s "$SCRATCH/settings" <(content_of "$GOOD_SETTINGS") || touch "$STATE/settings-on-trial"
}

# A file can pass the check, and still keep the node from serving.
judge_settings_on_trial() {
  if [ "$CONDITION" = serves ]; then
    [ -e "$STATE/settings-on-trial" ] || [ ! -e "$STATE/settings-kept" ] || return 0
    timeout 20 install -m 644 "$STATE/settings" "$GOOD_SETTINGS"
    touch "$STATE/settings-kept"
    rm -f "$STATE/settings-on-trial"
  elif [ -e "$STATE/settings-on-trial" ] && [ -e "$STARTED" ]; then
    systemctl --quiet is-failed millrace.service || [ "$(age_of "$STATE/settings-on-trial")" -ge "$DOWN_SECONDS" ] || return 0
    say "node $NODE does not serve with the new settings, and returns to its last good ones"
    sha256sum <"$STATE/settings" >"$STATE/failed-settings"
    content_of "$GOOD_SETTINGS" >"$SCRATCH/good"
    render_stack_settings
    install_settings "$SCRATCH/good"
    rm "$STATE/settings-on-trial"
    restart_node
  fi
}
