# Part of aws-node: the map from subnets to racks, by which consumers without client.rack read in their own zone.
# shellcheck shell=bash

# Prints millrace.client.racks for all subnets of the VPC in the nodes' zones. A rack is a zone id, as in broker.rack.
# The setting belongs in the file, which each release writes for itself, because 0.3.0 does not know it. A node starts
# without the map if its template names no VPC, or if EC2 does not list the subnets.
client_racks_setting() {
  local racks
  [[ -n ${VPC:-} && -n ${ZONES:-} ]] || return 0
  racks=$(aws ec2 describe-subnets --filters "Name=vpc-id,Values=$VPC" --output json 2>/dev/null | jq -r --arg zones "$ZONES" '
    [.Subnets[] | select(.CidrBlock and .AvailabilityZoneId and (.AvailabilityZone | IN($zones | split(",")[])))
     | "\(.CidrBlock)=\(.AvailabilityZoneId)"] | select(length <= 256) | sort | join(",")' 2>/dev/null) || racks=''
  if [ -n "$racks" ]; then
    echo "millrace.client.racks=$racks"
  else
    say "the subnets of $VPC cannot be listed, or are more than 256, so consumers without client.rack read across zones;" \
      "allow ec2:DescribeSubnets, or set millrace.client.racks"
  fi
}
