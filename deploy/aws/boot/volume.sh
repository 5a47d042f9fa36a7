# Part of aws-node: the node's volume. Nothing is detached, and only a volume that never held data is formatted. The
# parameter volumes/VOLUME says that a volume has held data, and for which node.
# shellcheck shell=bash

readonly LOST_VOLUME='see "A volume is lost" in /usr/share/doc/millrace/operations/aws.md'

read_volume() {
  VOLUME_JSON=$(try_aws InvalidVolume.NotFound ec2 describe-volumes --volume-ids "$VOLUME" --output json)
  [ -n "$VOLUME_JSON" ] || refuse "volume $VOLUME of node $NODE does not exist; $LOST_VOLUME"
}
volume_fact() { jq -r ".Volumes[0] | $1 // empty" <<<"$VOLUME_JSON"; }
volume_tag() { volume_fact "(.Tags[]? | select(.Key == \"millrace:$1\") | .Value)"; }

check_volume_is_own() {
  local zone
  if [ "$(volume_tag cluster)/$(volume_tag node)" != "$STACK/$NODE" ]; then
    refuse "volume $VOLUME has the tags millrace:cluster=$(volume_tag cluster) and millrace:node=$(volume_tag node)," \
      "and this is node $NODE of $STACK; give each node a volume of its own, and a stack on old volumes their stack's name"
  fi
  VOLUME_NODE=$(parameter "volumes/$VOLUME")
  [ "${VOLUME_NODE:-$NODE}" = "$NODE" ] || refuse "volume $VOLUME holds the data of node $VOLUME_NODE, and this is node $NODE; give it its own volume"
  zone=$(instance_fact placement/availability-zone)
  if [ "$zone" != "$(volume_fact .AvailabilityZone)" ]; then
    refuse "this instance is in $zone, and volume $VOLUME of node $NODE in $(volume_fact .AvailabilityZone); give the node a subnet in the zone of its volume"
  fi
}

refuse_for_volume_key() {
  refuse "this instance cannot use the KMS key $(volume_fact .KmsKeyId) of volume $VOLUME; the key has to be enabled," \
    "and its policy has to allow kms:CreateGrant to the account or to the nodes' role"
}

# The instance that this one replaces may hold the volume for minutes while it shuts down.
attach_volume() {
  local deadline=$((SECONDS + ATTACH_SECONDS)) holder told=''
  read_volume
  check_volume_is_own
  until [ -b "$DEVICE" ]; do
    holder=$(volume_fact "([.Attachments[]? | select(.State != \"detached\") | .InstanceId] | first)")
    if [ -n "$holder" ] && [ "$holder" != "$INSTANCE" ]; then
      [ "$SECONDS" -lt "$deadline" ] || refuse "volume $VOLUME is still attached to $holder; stop or terminate that instance"
      [ "$told" = "$holder" ] || say "waiting for $holder to release volume $VOLUME"
      told=$holder
    elif [ "$SECONDS" -ge "$deadline" ]; then
      # EC2 may accept an attachment and then undo it, when it cannot use the key.
      [[ -n $holder || $(volume_fact .State) != available || -z $(volume_fact .KmsKeyId) ]] || refuse_for_volume_key
      refuse "volume $VOLUME is $(volume_fact .State), and $DEVICE does not appear; the instance type needs the Nitro system"
    elif [ -z "$holder" ]; then
      try_aws 'VolumeInUse|IncorrectState|IncorrectInstanceState' ec2 attach-volume --volume-id "$VOLUME" --instance-id "$INSTANCE" --device /dev/sdf >/dev/null
    fi
    report_wait "volume $VOLUME is not attached yet"
    sleep "$PAUSE_SECONDS"
    read_volume
  done
}

# The volume's contents cannot show this: a new encrypted volume need not read as zeros.
held_data() { [ -n "$VOLUME_NODE" ] || [ -n "$(volume_fact .SnapshotId)" ]; }

ensure_file_system() {
  local found status=0
  # blkid also reports "nothing found" for a device that it cannot read.
  head -c 1M "$DEVICE" >/dev/null || fail "volume $VOLUME cannot be read"
  found=$(blkid --probe --output export "$DEVICE") || status=$?
  if [ "$status" -eq 2 ]; then
    ! held_data || refuse "volume $VOLUME held data, and has no file system now; nothing was formatted; $LOST_VOLUME"
    prepare_empty_start
    say "making a file system on the new volume $VOLUME"
    mkfs.ext4 -q -m 0 -i 65536 -L millrace "$DEVICE"
  elif ! grep -qx LABEL=millrace <<<"$found"; then
    refuse "volume $VOLUME holds something that Millrace did not make; nothing was formatted; give node $NODE an empty volume"
  fi
}

mount_device() { mount -t ext4 -o noatime,nodev,nosuid "$DEVICE" "$MOUNT"; }

mount_volume() {
  local error
  if ! mountpoint -q "$MOUNT"; then
    ensure_file_system
    mkdir -p "$MOUNT"
    error=$(mount_device 2>&1) || refuse "volume $VOLUME cannot be mounted ($error); $LOST_VOLUME"
  fi
  [ "$(mountpoint -d "$MOUNT")" = "$(mountpoint -x "$DEVICE")" ] || refuse "$MOUNT is another disk than volume $VOLUME; unmount it"
}

grow_file_system() {
  local output
  output=$(resize2fs "$DEVICE" 2>&1) || say "the file system does not grow with volume $VOLUME: $output"
}

# EBS allows four modifications a day, so each adds a half.
grow_full_volume() {
  local limit size
  limit=$(wish volume_gib_max)
  [ "${limit:-0}" -gt 0 ] && [ "$CONDITION" != boots ] && [ "$(used_percent)" -ge 75 ] || return 0
  grow_file_system
  read_volume
  size=$(volume_fact .Size)
  # The file system may not have the space of the last modification yet.
  (($(used_percent) >= 75 && size < limit && $(df --block-size=1 --output=size "$MOUNT" | tail -n 1) > (size << 30) * 9 / 10)) || return 0
  size=$((size * 3 / 2 + 1 < limit ? size * 3 / 2 + 1 : limit))
  [ -z "$(try_aws 'IncorrectModificationState|VolumeModificationRateExceeded' ec2 modify-volume --volume-id "$VOLUME" --size "$size" --output json)" ] ||
    say "volume $VOLUME is three quarters full, and grows to $size GiB"
}
used_percent() { df --output=pcent "$MOUNT" | tr -dc 0-9; }

on_disk() { sed -n "s/^$1=//p" "$DATA/meta.properties"; }

check_volume_content() {
  if [ -f "$DATA/meta.properties" ]; then
    [ "$(on_disk node.id)" = "$NODE" ] || refuse "volume $VOLUME holds the data of node $(on_disk node.id), and this is node $NODE; give it its own volume"
  elif held_data; then
    refuse "volume $VOLUME held data, and has no $DATA/meta.properties now; nothing was formatted; $LOST_VOLUME"
  fi
  grow_file_system
  # Another image may give the user another uid. chown changes the top directory last.
  [ "$(stat -c %U:%G "$MOUNT")" = millrace:millrace ] || chown -R millrace:millrace "$MOUNT"
}
