# Part of aws-node: what the stack wants of its nodes. The parameters are described in docs/formats/aws-parameters.md.
# shellcheck shell=bash

# Reads the parameter "wanted" into $STATE/wanted and $SCRATCH/settings, and the requests of the millrace command.
read_wishes() {
  local response prefix=/millrace/$STACK
  response=$(call_aws ssm get-parameters --names "$prefix/wanted" "$prefix/restart/$UUID/$NODE" "$prefix/resize/$UUID" --output json)
  fact() { jq -r --arg name "$prefix/$1" ".Parameters[] | select(.Name == \$name) | .$2" <<<"$response"; }
  WANTED_VERSION=$(fact wanted Version)
  [ -n "$WANTED_VERSION" ] || fail "the parameter $prefix/wanted does not exist"
  RESTART_REQUEST=$(fact "restart/$UUID/$NODE" Value)
  RESIZE_REQUEST=$(fact "resize/$UUID" Value)
  fact wanted Value >"$SCRATCH/wanted"
  sed '1,/^$/d' "$SCRATCH/wanted" | split_settings >"$SCRATCH/settings"
  sed '/^$/q' "$SCRATCH/wanted" | install -m 644 /dev/stdin "$STATE/wanted.$$"
  mv "$STATE/wanted.$$" "$STATE/wanted"
}
# wish NAME: prints a value of "wanted", as it was last read.
wish() { content_of "$STATE/wanted" | sed -n "s/^$1=//p"; }

# Sets NODE_GROUPS to a list with an object for each node.
read_groups() {
  NODE_GROUPS=$(call_aws autoscaling describe-auto-scaling-groups --filters "Name=tag:millrace:cluster,Values=$STACK" --output json |
    jq -c '[.AutoScalingGroups[] | {node: (.Tags | from_entries | ."millrace:node" | tonumber?), template: .LaunchTemplate.LaunchTemplateId,
      version: .LaunchTemplate.Version, instances: [.Instances[] | {id: .InstanceId, state: .LifecycleState, version: .LaunchTemplate.Version}]}]
      | sort_by(.node)')
}
# group_fact NODE FILTER
group_fact() { jq -r --argjson node "$1" --arg self "$INSTANCE" ".[] | select(.node == \$node) | $2 // empty" <<<"$NODE_GROUPS"; }

# launch_data NODE VERSION: prints nothing for a version that was deleted. Versions never change, so they are kept.
launch_data() {
  local template file
  template=$(group_fact "$1" .template)
  file=$STATE/$template-$2.json
  if [ ! -s "$file" ]; then
    try_aws 'InvalidLaunchTemplateId.VersionNotFound' ec2 describe-launch-template-versions --launch-template-id "$template" --versions "$2" --output json |
      jq -cS '.LaunchTemplateVersions[0].LaunchTemplateData // empty' >"$SCRATCH/launch-data"
    cp "$SCRATCH/launch-data" "$file"
  fi
  cat "$file"
}

# outdated_instance NODE: prints the node's instance if its group would launch a different one. A rollback makes a new
# version of the launch template with the old content, so the numbers alone do not tell.
outdated_instance() {
  local instance version wanted old='' new
  read -r instance version < <(group_fact "$1" '(.instances[] | select(.state == "InService") | "\(.id) \(.version // "")")') || return 0
  wanted=$(group_fact "$1" .version)
  [ "$version" != "$wanted" ] || return 0
  [ -z "$version" ] || old=$(launch_data "$1" "$version")
  new=$(launch_data "$1" "$wanted")
  [ "$old" = "$new" ] || echo "$instance"
}

# Prints an obstacle if the settings or a launch template have another version than this run has read.
change_obstacle() {
  local version groups=$NODE_GROUPS
  version=$(call_aws ssm get-parameters --names "/millrace/$STACK/wanted" --output json | jq -r '.Parameters[0].Version')
  read_groups
  [ "$version $(jq -c 'map(.version)' <<<"$NODE_GROUPS")" = "$WANTED_VERSION $(jq -c 'map(.version)' <<<"$groups")" ] ||
    echo "the stack has just changed"
}

# Prints why no node may change now; nothing if the stack's latest operation has succeeded or was rolled back. A rollback
# may have ended since this run has read the stack's wishes.
stack_obstacle() {
  local status
  status=$(call_aws cloudformation describe-stacks --stack-name "$STACK_ID" --query 'Stacks[0].StackStatus' --output text)
  if [[ $status == *_COMPLETE ]]; then change_obstacle; else echo "the stack has the status $status"; fi
}

# Prints why the next instance of this node would not come up with its package; nothing if that cannot be told.
package_refusal() {
  local own new package file=$SCRATCH/package.deb error
  own=$(launch_data "$NODE" "$(group_fact "$NODE" "((.instances[] | select(.id == \$self) | .version) // .version)")")
  new=$(launch_data "$NODE" "$(group_fact "$NODE" .version)")
  package=$(jq -r '.UserData | @base64d' <<<"$new" | sed -n 's/^PACKAGE=//p')
  if ! error=$(aws s3 cp "$package" "$file" 2>&1 >/dev/null); then
    echo "cannot download $package: $error"
  elif [ "$(dpkg-deb --field "$file" Package 2>/dev/null)" != millrace ]; then
    echo "$package is no Debian package of millrace"
  elif [ "$package" = "$PACKAGE" ] || [ "$(jq .ImageId <<<"$own")" != "$(jq .ImageId <<<"$new")" ]; then
    return 0
  elif [[ ! $(dpkg-deb --field "$file" Architecture) =~ ^(all|$(dpkg --print-architecture))$ ]]; then
    echo "$package is for the processor $(dpkg-deb --field "$file" Architecture)"
  elif ! error=$(apt-get --simulate --allow-downgrades install "$file" 2>&1); then
    echo "$package cannot be installed on this image: $(tail -n 3 <<<"$error")"
  elif [ -e "$STARTED" ]; then
    data_refusal "$file" | sed "s,^,$package: ,"
  fi
}

# data_refusal PACKAGE_FILE: prints why the package's node would not open this volume. /run allows no programs.
data_refusal() {
  local folder=$STATE/package
  rm -rf "$folder"
  dpkg-deb --extract "$1" "$folder"
  # It may need libraries that only its installation brings.
  if "$folder/usr/bin/millraced" --version >/dev/null 2>&1; then
    render_stack_settings
    install -m 644 "$SCRATCH/stack.properties" "$folder/stack.properties"
    config_refusal "$folder/stack.properties" "$folder/usr/bin/millraced"
  fi
  rm -rf "$folder"
}
