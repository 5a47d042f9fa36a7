# Part of aws-node: what this instance and its volume sustain, for the read throttle, the alert CapacityAbove80Percent
# and the size of the journal.
# shellcheck shell=bash

# listed_baseline TYPE NAME: prints a baseline from the list of instance types that millrace capacity plan uses.
listed_baseline() { millrace capacity prices | awk -F= -v key="instance.$1.$2" '$1 == key { print $2 }'; }

# Prints the two settings. EC2 is asked first, but the aws command of Debian 12 does not show the network's baseline, and
# the role of an older template may not ask at all. Neither keeps the node from starting.
capacity_settings() {
  local type facts settings
  type=$(instance_fact instance-type)
  facts=$(aws ec2 describe-instance-types --instance-types "$type" --output json 2>/dev/null | jq -ce objects 2>/dev/null) || true
  settings=$(jq -r --arg volume "$(volume_fact .Throughput)" --arg ebs "$(listed_baseline "$type" ebs_mb_per_second)" \
    --arg network "$(listed_baseline "$type" network_gbit_per_second)" '
    def number: (tonumber? // null);
    .InstanceTypes[0] as $type
    | ($type.EbsInfo.EbsOptimizedInfo.BaselineThroughputInMBps // ($ebs | number)) as $ebs_mb
    | ($type.NetworkInfo.NetworkCards[0].BaselineBandwidthInGbps // ($network | number)
       // ($type.NetworkInfo.NetworkPerformance // "" | rtrimstr(" Gigabit") | number) // 0) as $gbit
    | ([($volume | number | values * 1048576), ($ebs_mb | values * 1e6)] | min // 0) as $disk
    | "millrace.capacity.disk.bytes.per.second=\($disk | round)",
      "millrace.capacity.network.bytes.per.second=\($gbit * 1e9 / 8 | round)"' <<<"${facts:-null}")
  [[ $settings != *=0 ]] || say "the network baseline of $type is not known, so no alert watches it; set millrace.capacity.network.bytes.per.second"
  echo "$settings"
}

# The node reads its file only at a start, so a new speed of the volume becomes a setting of this node in the cluster. A
# value that an operator has set stays.
refresh_disk_capacity() {
  local key=millrace.capacity.disk.bytes.per.second own=$MOUNT/disk-capacity wanted shown
  setting() { ask_cluster "$NAME:9094" config show "$key" --node "$NODE" | jq -r '.items[] | "\(.source) \(.value)"'; }
  read_volume
  wanted=$(capacity_settings 2>/dev/null | sed -n "s/^$key=//p")
  shown=$(setting)
  if [ "$shown" = "node $(content_of "$own")" ]; then
    ask_cluster "$NAME:9094" config unset "$key" --node "$NODE" >/dev/null
    shown=$(setting)
  fi
  [[ $shown == "file "* && $shown != "file $wanted" ]] && ! grep -qs "^$key=" "$STATE/settings" || return 0
  echo "$wanted" >"$own"
  ask_cluster "$NAME:9094" config set "$key=$wanted" --node "$NODE" >/dev/null
}

# Prints the setting for two journal files of 1 GiB, which make checkpoints rare. Both are preallocated, and a start after
# a crash reads both into memory, so a small instance or a small or full volume keeps the default. The kernel of an
# instance with 8 GiB reports less than that. cli/capacity/plan.cc assumes this rule.
journal_setting() {
  local free_bytes memory_bytes
  free_bytes=$(df --block-size=1 --output=avail "$MOUNT" | tail -n 1)
  memory_bytes=$(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE)))
  ((free_bytes >= 20 << 30 && memory_bytes >= 7 << 30)) || return 0
  echo "millrace.journal.bytes=$((1 << 30))"
}
