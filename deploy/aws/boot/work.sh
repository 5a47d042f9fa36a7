# Part of aws-node: finds what is outdated, and restarts, reboots or replaces it in a turn. `note` collects the status.
# shellcheck shell=bash

restart_node() {
  systemctl reset-failed millrace.service || true # systemd refuses a unit that has just failed too often
  systemctl restart --no-block millrace.service
  touch "$STATE/down-since"
  CONDITION=starts
}

# The instance may still shut down after an error, so it never returns its turn, and repeats the request.
terminate_instance() {
  [ "$1" != "$INSTANCE" ] || touch "$STATE/terminates"
  try_aws ScalingActivityInProgress autoscaling terminate-instance-in-auto-scaling-group --instance-id "$1" \
    --no-should-decrement-desired-capacity >/dev/null
}

reboot_instance() {
  cp /proc/sys/kernel/random/boot_id "$STATE/reboots"
  systemctl reboot
}

is_going_down() { [ -e "$STATE/terminates" ] || cmp -s /proc/sys/kernel/random/boot_id "$STATE/reboots"; }

# The first request may have failed, and the cluster may have changed since.
repeat_request_to_go_down() {
  local action=reboot obstacle=''
  if [ -e "$STATE/terminates" ]; then
    action=replace
    note activity "replaces its instance"
    [ "$(group_fact "$NODE" "(.instances[] | select(.id == \$self) | .state)")" = InService ] || return 0
  else
    note activity reboots
  fi
  [ "$CONDITION" != serves ] || obstacle=$(take_turn "$NODE" "$INSTANCE" "$action, in another attempt")
  if [ -n "$obstacle" ]; then
    note activity "waits to $action, in another attempt: $obstacle"
  elif [ "$action" = replace ]; then
    terminate_instance "$INSTANCE"
  else
    systemctl reboot
  fi
}

# Prints why the stack's settings are no work for this node; nothing if they are.
refusal_of_wanted_settings() {
  local refusal digest
  render_stack_settings
  refusal=$(settings_refusal "$SCRATCH/settings")
  digest=$(sha256sum <"$SCRATCH/settings")
  [ -n "$refusal" ] || refusal=$(read_reports | jq -r --arg digest "$digest" 'map(select(.failed_settings == $digest))[0] // empty
    | "node \(.node) has not served with them"')
  echo "${refusal:+keeps its last good settings, because it refuses the new ones: $refusal}"
}

# Sets ACTION to replace, reboot, restart or nothing, REASON, and IS_URGENT. A refusal is noted as the node's problem.
find_work() {
  local window event outdated refusal
  ACTION='' REASON='' IS_URGENT='' NEW_SETTINGS=$STATE/settings
  window=$(wish window)
  event=$(scheduled_event)
  note scheduled_event "$event"
  outdated=$(outdated_instance "$NODE")
  if [ -n "$event" ] && is_event_due "$event" "$window"; then
    ACTION=replace REASON="the event $event" IS_URGENT=yes
  elif [ "$outdated" = "$INSTANCE" ]; then
    ACTION=replace REASON="a new launch template"
  elif [ -n "$event" ]; then
    note deferred "the event, until the window $window"
  fi
  [ -z "$ACTION" ] && [ "$CONDITION" != boots ] || return 0
  [ "$(sha256sum <"$SCRATCH/settings")" = "$(content_of "$STATE/failed-settings")" ] || rm -f "$STATE/failed-settings"
  if ! cmp -s "$SCRATCH/settings" "$STATE/settings"; then
    refusal=$(refusal_of_wanted_settings)
    note problem "$refusal"
    [ -n "$refusal" ] || ACTION=restart REASON="new settings" NEW_SETTINGS=$SCRATCH/settings
  fi
  [ "$RESTART_REQUEST" = "$(content_of "$STATE/restarted-for")" ] || ACTION=restart REASON=${REASON:-an operator}
  [ -z "$ACTION" ] && needs_reboot || return 0
  if is_in_window "$window"; then
    ACTION=reboot REASON="security updates"
  else
    note deferred "a reboot for security updates, until ${window:+the window }${window:-MaintenanceWindow is set}"
  fi
}

carry_out_work() {
  say "node $NODE begins to $ACTION for $REASON"
  note activity "begins to $ACTION for $REASON"
  case $ACTION in
    replace) terminate_instance "$INSTANCE" ;;
    reboot) reboot_instance ;;
    restart)
      render_stack_settings
      cmp -s "$NEW_SETTINGS" "$STATE/settings" || touch "$STATE/settings-on-trial"
      install_settings "$NEW_SETTINGS"
      restart_node
      echo "$RESTART_REQUEST" >"$STATE/restarted-for"
      ;;
  esac
}

# The previous holder of the turn may have failed with the settings since this run has read the reports. It forgets that
# when the settings change.
has_previous_holder_failed() {
  rm -f "$SCRATCH/reports"
  [ -n "$(refusal_of_wanted_settings)" ] || [ -n "$(change_obstacle)" ]
}

# A node that has never been started, or has been down for long, needs no turn: the work may be what brings it up.
try_work() {
  local obstacle='' refusal
  [ "$CONDITION" = boots ] || obstacle=$(stack_obstacle)
  # EC2 does not wait until an operator has corrected a failed update.
  [[ -z $IS_URGENT || $obstacle != *_FAILED ]] || obstacle=''
  if [ -z "$obstacle" ] && [ "$ACTION" = replace ]; then
    refusal=$(package_refusal)
    note problem "${refusal:+keeps its instance: $refusal}"
    [ -z "$refusal" ] || return 0
  fi
  if [ "$CONDITION" = boots ]; then
    systemctl stop millrace-aws.service millrace.service
    [ ! -e "$STARTED" ] || { systemctl start --no-block millrace-aws.service && return 0; }
  elif [ -z "$obstacle" ] && [ "$CONDITION" != down ]; then
    obstacle=$(take_turn "$NODE" "$INSTANCE" "$ACTION for $REASON")
  fi
  if [ -n "$obstacle" ]; then
    note activity "waits to $ACTION for $REASON: $obstacle"
  elif [ "$REASON" = "new settings" ] && has_previous_holder_failed; then
    note activity "returns the turn"
  else
    carry_out_work
  fi
}

# An outdated instance that makes no report is of 0.4.0 or older, and cannot replace itself.
replace_an_older_instance() {
  local node instance reports obstacle
  for node in $(jq -r --argjson self "$NODE" '.[] | select(.node != $self and .version != .instances[0].version) | .node' <<<"$NODE_GROUPS"); do
    instance=$(outdated_instance "$node")
    [ -n "$instance" ] || continue
    reports=$(read_reports)
    [[ $reports != *"\"instance\":\"$instance\""* ]] || continue
    obstacle=$(stack_obstacle)
    [ -n "$obstacle" ] || obstacle=$(take_turn "$node" "$instance" "replace for a new launch template")
    if [ -z "$obstacle" ]; then
      say "node $NODE replaces the instance of node $node, which is of an older release"
      terminate_instance "$instance"
      return
    fi
    note activity "waits to replace node $node: $obstacle"
  done
}

# Pending work, or settings that the boot step has not tried yet, may still be the remedy.
note_why_node_is_down() {
  if [ "$CONDITION" = down ]; then
    note problem "has not served for $((DOWN_SECONDS / 60)) minutes; millrace aws logs says why"
  elif [ "$CONDITION" = boots ] && [[ $(content_of "$STATE/refused-version") =~ ^($WANTED_VERSION|)$ ]]; then
    note problem "$(content_of "$STATE/refusal")"
  fi
}

do_pending_work() {
  local obstacle
  if is_going_down; then
    repeat_request_to_go_down
    return
  fi
  judge_settings_on_trial
  if [ "$CONDITION" != serves ]; then
    note activity "does not serve yet"
  elif holds_turn; then
    obstacle=$(return_turn)
    note activity "${obstacle:+catches up: $obstacle}"
  fi
  find_work
  if [ -n "$ACTION" ]; then try_work; else note_why_node_is_down; fi
  [ "$CONDITION" != serves ] || is_going_down || [ -e "$SCRATCH/notes/problem" ] || replace_an_older_instance
}
