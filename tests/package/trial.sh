#!/usr/bin/env bash
# ./dev package --try runs it, as root: tests a package's life cycle on a bare Debian, first without systemd, then as a machine that
# has booted. The machine is a folder with namespaces of its own, and has no network once everything is downloaded.
#
#   tests/package/trial.sh RELEASE ROOT PACKAGE NEWER_PACKAGE
set -euo pipefail
release=$1 root=$2 package=$3 newer=$4
machine=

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
}
trap shut_down EXIT

# isolated COMMAND...: with /proc, /dev and a loopback interface of its own; all processes end with the command.
isolated() {
  # shellcheck disable=SC2016
  unshare --mount --pid --fork --kill-child --net --uts --ipc --cgroup bash -euc '
    root=$1
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount -t sysfs sysfs "$root/sys"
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
  isolated /lib/systemd/systemd --system </dev/null >"$root.console" 2>&1 &
  local shell=$!
  wait_for "the machine" first_process "$shell"
  machine=$(first_process "$shell")
  wait_for "the service" in_machine systemctl is-active --quiet millrace
}

step "a bare root of Debian $release"
rm -rf "$root"
debootstrap --variant=minbase "$release" "$root" >"$root.log"
echo "127.0.0.1 localhost" >"$root/etc/hosts" # an installer's job
mkdir "$root/packages"
cp "$package" "$newer" "$root/packages/"

step "install $(basename "$package"), without systemd"
in_root apt-get -qq update
in_root apt-get -qq -y --no-install-recommends install "/packages/$(basename "$package")" >>"$root.log" 2>&1 || fail "see $root.log"
has_not /lib/systemd/systemd
in_root sh -c 'id millrace; ls -ld /var/lib/millrace /etc/millrace/millrace.properties; millraced --version'

step "start it by hand; create a topic, produce, consume"
# shellcheck disable=SC2016
isolated bash -euc '
  runuser -u millrace -- millraced --config /etc/millrace/millrace.properties & node=$!
  millrace cluster health --wait 30s
  millrace topic create orders --partitions 3
  seq 1000 | millrace produce orders
  test "$(millrace consume orders --exit-at-end | wc -l)" = 1000
  kill $(pgrep -x millraced 2>/dev/null || cat /proc/$node/task/$node/children)
  wait $node'

step "boot it with systemd: the service starts by itself, with the data"
in_root apt-get -qq -y --no-install-recommends install systemd systemd-sysv >>"$root.log" 2>&1 || fail "see $root.log"
boot
in_machine systemctl status --no-pager --lines=3 millrace
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

step "install $(basename "$newer") over it: configuration and data stay, the new program runs"
echo "num.partitions=7" >>"$root/etc/millrace/millrace.properties"
before=$(in_machine systemctl show --property=MainPID millrace)
in_machine dpkg --install "/packages/$(basename "$newer")"
[ "$before" != "$(in_machine systemctl show --property=MainPID millrace)" ] || fail "the old program still runs"
in_machine systemctl is-active millrace
in_machine tail -n 1 /etc/millrace/millrace.properties | grep -x num.partitions=7
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

step "remove it: it stops; configuration and data stay"
in_machine dpkg --remove millrace
in_machine journalctl --no-pager --quiet --unit millrace --lines 4
! in_machine systemctl is-active --quiet millrace || fail "it still runs"
has_not /usr/bin/millraced
has /etc/millrace/millrace.properties
has /var/lib/millrace/data/meta.properties

step "purge it: the data stays"
in_machine dpkg --purge millrace
has_not /etc/millrace/millrace.properties
has /var/lib/millrace/data/meta.properties

step "install it again: it finds the data"
in_machine dpkg --install "/packages/$(basename "$newer")"
test "$(in_machine millrace consume orders --exit-at-end | wc -l)" = 1000

step "all well on Debian $release"
