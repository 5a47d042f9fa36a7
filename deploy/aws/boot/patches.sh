# Part of aws-node: the work that Debian's security updates and EC2's scheduled events cause.
# shellcheck shell=bash

# An event that is further away waits for the window, which comes at least once a week.
readonly EVENT_URGENCY_DAYS=8

# Debian's own images have it already. It installs security updates each day, and restarts nothing.
install_unattended_upgrades() {
  command -v unattended-upgrade >/dev/null || apt-get -o DPkg::Lock::Timeout=300 install -y unattended-upgrades ||
    say "unattended-upgrades cannot be installed, so this instance gets no security updates"
}

# Succeeds if an update has asked for a reboot, or has replaced a library of the running node.
needs_reboot() {
  local pid
  [ ! -e /run/reboot-required ] || return 0
  pid=$(systemctl show --property MainPID --value millrace.service)
  grep -qsE '/lib.*\.so[.0-9]* \(deleted\)$' "/proc/${pid:-0}/maps"
}

# is_in_window WINDOW [SECONDS_SINCE_1970]: a window that ends before it begins lasts into the next day.
is_in_window() {
  [[ $1 =~ ^(([a-z]{3}):)?(..):(..)-(..):(..)$ ]] || return 1
  local day=${BASH_REMATCH[2]} now=${2:-$(date +%s)} start end began
  start=$((10#${BASH_REMATCH[3]} * 3600 + 10#${BASH_REMATCH[4]} * 60))
  end=$((10#${BASH_REMATCH[5]} * 3600 + 10#${BASH_REMATCH[6]} * 60))
  began=$((now - (now - start) % 86400))
  ((now - began <= (end - start + 86399) % 86400)) && [[ -z $day || $day == "$(LC_ALL=C date -u -d "@$began" +%a | tr '[:upper:]' '[:lower:]')" ]]
}

# Prints the next event as "CODE TIME"; nothing if there is none.
scheduled_event() {
  { instance_fact events/maintenance/scheduled 2>/dev/null || true; } |
    jq -r 'map(select(.State == "active") | {Code, time: (.NotBefore | strptime("%d %b %Y %H:%M:%S GMT") | mktime)})
      | min_by(.time) // empty | "\(.Code) \(.time | todate)"'
}

# is_event_due EVENT WINDOW
is_event_due() {
  [ -z "$2" ] || is_in_window "$2" || (($(date -d "${1#* }" +%s) - $(date +%s) < EVENT_URGENCY_DAYS * 86400))
}
