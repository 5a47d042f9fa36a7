# Sourced by the trials: the folder $root as a machine with namespaces of its own, and without a network.
# shellcheck shell=bash disable=SC2154  # the trial sets $root

machine=
cgroup=

step() { printf '\n== %s\n' "$*"; }
fail() {
  printf 'trial: %s\n' "$*" >&2
  exit 1
}
shut_down() {
  local code=$?
  [ -n "$machine" ] || return "$code"
  [ "$code" = 0 ] || in_machine journalctl --no-pager --quiet --unit millrace --lines 20 || true
  kill -9 "$machine"
  wait
  [ -z "$cgroup" ] || find "$cgroup" -depth -type d -delete
}

# isolated COMMAND...: with /proc, /dev and a loopback interface of its own; all processes end with the command.
isolated() {
  # shellcheck disable=SC2016
  unshare --mount --pid --fork --kill-child --net --uts --ipc --cgroup bash -euc '
    root=$1
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
    mount -t sysfs -o ro sysfs "$root/sys"
    mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
    mount -t tmpfs -o mode=755 tmpfs "$root/run"
    mount -t tmpfs -o mode=755 tmpfs "$root/dev"
    for device in null zero full random urandom tty; do
      touch "$root/dev/$device"
      mount --bind "/dev/$device" "$root/dev/$device"
    done
    mkdir "$root/dev/shm" "$root/dev/pts"
    mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
    ln -s pts/ptmx "$root/dev/ptmx"
    ln -s /proc/self/fd "$root/dev/fd"
    ip link set lo up
    cd "$root"
    mkdir -p old
    pivot_root . old
    umount -l old
    exec env -i container=trial PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"' isolated "$root" "$@"
}

in_root() { chroot "$root" env -i DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
in_machine() { nsenter --all --target "$machine" env -i DEBIAN_FRONTEND=noninteractive PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }

# wait_for WHAT COMMAND...: half a minute at most.
wait_for() {
  local what=$1 tries=0
  shift
  until "$@" >/dev/null 2>&1; do
    [ $((tries += 1)) -lt 60 ] || fail "waited for $what"
    sleep 0.5
  done
}

has() { [ -e "$root$1" ] || fail "$1 is missing"; }
has_not() { [ ! -e "$root$1" ] || fail "$1 is still there"; }

# first_process SHELL: the machine's systemd, below unshare, below the shell that runs isolated().
first_process() { pgrep -x systemd --parent "$(pgrep --parent "$1")"; }

boot() {
  # systemd manages the cgroup in which it starts, so it gets a new one.
  if cgroup=$(findmnt --first-only --noheadings --types cgroup2 --output TARGET); then
    cgroup=$(mktemp -d "$cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/millrace-trial-XXXXXX")
  fi
  {
    [ -z "$cgroup" ] || echo "$BASHPID" >"$cgroup/cgroup.procs"
    isolated /lib/systemd/systemd --system
  } </dev/null >"$root.console" 2>&1 &
  local shell=$!
  wait_for "the machine" first_process "$shell"
  machine=$(first_process "$shell")
  wait_for systemd in_machine systemctl is-active --quiet basic.target
}

# Restarts the service with a schema registry. Its settings file is the same afterwards.
decode_in_console() {
  local settings=$root/etc/millrace/millrace.properties original
  step "the console decodes a record, in a child process of the service"
  original=$(cat "$settings")
  printf '%s\n' millrace.console.records=true millrace.console.schema.registry.url=http://127.0.0.1:8081 >>"$settings"
  in_machine systemctl restart millrace
  cp "$(dirname "${BASH_SOURCE[0]}")/decode_record.sh" "$root/"
  in_machine env PATH=/usr/local/bin:/usr/bin:/bin /decode_record.sh 9644 8081
  printf '%s\n' "$original" >"$settings"
}
