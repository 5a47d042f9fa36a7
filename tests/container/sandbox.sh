#!/bin/bash
# The part of sandbox.py that enters cgroups and namespaces. FOLDER/cgroups has a line "HIERARCHY PATH" for each cgroup.
#   sandbox.sh start FOLDER UNPACKED ADDRESS   prints "ready", and lasts until its standard input ends
#   sandbox.sh run FOLDER [NAME=VALUE]... COMMAND...
set -euo pipefail

action=$1 folder=$2
shift 2
namespaces=(--net --mount --pid --uts --ipc --cgroup)

join_cgroups() {
  local path
  while read -r _ path; do echo $$ >"$path/cgroup.procs"; done <"$folder/cgroups"
}

# Afterwards /sys is read-only, and shows only the sandbox's own cgroups.
confine_sys() {
  local hierarchy path
  mount --mkdir -t tmpfs tmpfs "$folder/cgroup"
  while read -r hierarchy path; do mount --mkdir --bind "$path" "$folder/cgroup/$hierarchy"; done <"$folder/cgroups"
  umount --recursive --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount --move "$folder/cgroup" /sys/fs/cgroup
}

# Only the settings of the network namespace stay writable. The kubelet insists on six others, and gets plain files.
confine_kernel_settings() {
  local name
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  mkdir /run/sysctl
  for name in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat "/proc/sys/$name" >"/run/sysctl/${name//\//.}"
    mount --bind "/run/sysctl/${name//\//.}" "/proc/sys/$name"
  done
}

# confine_files UNPACKED: replaces the folders in which engines and kubelets keep their state.
confine_files() {
  local path
  for path in /run /dev/shm; do mount -t tmpfs tmpfs "$path"; done
  mkdir "$folder"/{etc,etc.work}
  mount -t overlay -o "lowerdir=/etc,upperdir=$folder/etc,workdir=$folder/etc.work" overlay /etc
  mount -t overlay -o "lowerdir=$1/usr:/usr" overlay /usr
  for path in /var/{cache,lib,log}; do
    mkdir -p "$folder$path"
    mount --bind "$folder$path" "$path"
  done
}

# set_up_network ADDRESS: no device leads out of the namespace.
set_up_network() {
  hostname sandbox
  rm -f /etc/hosts /etc/resolv.conf
  echo "127.0.0.1 localhost sandbox" >/etc/hosts
  echo "nameserver $1" >/etc/resolv.conf
  ip link set lo up
  ip address add "$1/32" dev lo
}

case $action in
  start)
    join_cgroups
    exec unshare "${namespaces[@]}" --fork --kill-child --mount-proc "$0" init "$folder" "$@"
    ;;
  init)
    [ $$ -eq 1 ] || { echo "sandbox.sh: init would change this machine's mounts; use start" >&2 && exit 2; }
    confine_files "$1"
    confine_sys
    confine_kernel_settings
    set_up_network "$2"
    ln -s "$folder" /run/sandbox
    echo ready
    # It reaps orphans. When it ends, the kernel kills all processes of the sandbox.
    exec catatonit -- cat
    ;;
  run)
    init=$(<"$folder/pid")
    [ "$(readlink "/proc/$init/root/run/sandbox")" = "$folder" ] ||
      { echo "sandbox.sh: the sandbox in $folder has ended; start a new one" >&2 && exit 2; }
    join_cgroups
    # nsenter forks, so its child must end when the caller kills nsenter.
    exec nsenter "${namespaces[@]}" --target "$init" setpriv --pdeathsig TERM env --ignore-environment --chdir "$PWD" \
      HOME="$folder/home" TMPDIR="$folder/tmp" PATH="$folder/bin:/usr/sbin:/usr/bin" LANG=C.UTF-8 \
      AWS_EC2_METADATA_DISABLED=true "$@"
    ;;
esac
