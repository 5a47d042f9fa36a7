# The Lambda function behind the stack's custom resources. A resource that chooses at its creation keeps the choice in its
# physical id, so that no update changes it. The template has this file without its comments and empty lines, and
# each byte counts there.

import base64
import json
import re
import time
from collections.abc import Callable

import boto3
import cfnresponse

IMAGES = "/aws/service/debian/release/13/latest/"
# The defaults of stack.yaml that are not empty.
DEFAULTS = {"DomainName": "millrace.internal", "VpcCidr": "10.90.0.0/16", "InstanceType": "m7i.large",
            "VolumeGiB": "500", "VolumeMiBps": "125", "VolumeIops": "3000", "VolumeGiBMax": "0", "LogDays": "0"}
FIXED = ("DomainName", "VpcCidr", "VpcId", "ZoneA", "ZoneB", "ZoneC")
VOLUME = {"VolumeGiB": "Size", "VolumeMiBps": "Throughput", "VolumeIops": "Iops"}
aws = boto3.client


class Request:
    def __init__(self, event: dict):
        self.event, self.stack, self.new = event, event["StackId"], event["ResourceProperties"]
        self.id = event.get("PhysicalResourceId", "").removeprefix("none")
        _, self.name, self.uuid = self.stack.split("/")

    def described(self) -> dict:
        return aws("cloudformation").describe_stacks(StackName=self.stack)["Stacks"][0]

    def parameter(self, name: str) -> str:
        return next(each["ParameterValue"] for each in self.described()["Parameters"] if each["ParameterKey"] == name)

    def path(self, kind: str, rest: str = "") -> str:
        return f"/millrace/{self.name}/{kind}/{self.uuid}{rest}"

    def read(self, kind: str, rest: str = "") -> dict:
        found = unless("ParameterNotFound", aws("ssm").get_parameter, Name=self.path(kind, rest))
        return unless("Expecting|Extra data|Unterminated", json.loads, s=found["Parameter"]["Value"]) if found else {}


def unless(errors: str, call: Callable[..., dict], **arguments: object) -> dict:
    try:
        return call(**arguments)
    except Exception as error:
        if re.search(errors, str(error)):
            return {}
        raise


def image(request: Request) -> dict:
    request.id = request.id or ",".join(aws("ssm").get_parameter(Name=IMAGES + each)["Parameter"]["Value"] for each in ("amd64", "arm64"))
    [kind] = aws("ec2").describe_instance_types(InstanceTypes=[request.new["InstanceType"]])["InstanceTypes"]
    return {"Id": request.id.split(",")["arm64" in kind["ProcessorInfo"]["SupportedArchitectures"]]}


def zones(request: Request) -> dict:
    if not request.id:
        kind, region = request.parameter("InstanceType"), request.stack.split(":")[3]
        offers = aws("ec2").describe_instance_type_offerings(LocationType="availability-zone", Filters=[{"Name": "instance-type", "Values": [kind]}])
        names = sorted(each["Location"] for each in offers["InstanceTypeOfferings"] if each["Location"][:-1] == region)
        if len(names) < 3:
            raise ValueError(f"{len(names)} zones of {region} offer {kind}, and 3 are needed; choose another InstanceType or region")
        request.id = ",".join(names[:3])
    return dict(zip("ABC", request.id.split(",")))


def usedbucket(request: Request) -> dict:
    name = request.new["Name"]
    # A rollback may return to the stack's first bucket. Any other bucket of its own is new.
    if request.id not in ("", name) and not request.new.get("Existing"):
        raise ValueError("the nodes would get a new, empty bucket; keep the value of ExistingBucket")
    request.id = request.id or name
    return {"Name": name}


def common(request: Request) -> dict:
    return {name: request.new[name] for name in ("Image", "Start", "End")}


def access(request: Request) -> None:
    old, new = request.event.get("OldResourceProperties", {}), request.new
    for key in ("Port9092", "Port9644", "Vpcs"):
        before, after = (set(each.get(key, "").split(",")) - {""} for each in (old, new))
        for item in [*(before - after), *(after - before)]:
            if key == "Vpcs":
                region, _, vpc = item.rpartition(":")
                call = aws("route53").associate_vpc_with_hosted_zone if item in after else aws("route53").disassociate_vpc_from_hosted_zone
                # A conflict with this very zone means that the association exists.
                unless("ConflictingDomainExists.*" + new["Zone"] + "|VPCAssociationNotFound", call,
                       HostedZoneId=new["Zone"], VPC={"VPCRegion": region or request.stack.split(":")[3], "VPCId": vpc})
            else:
                call = aws("ec2").authorize_security_group_ingress if item in after else aws("ec2").revoke_security_group_ingress
                unless("InvalidPermission.(Duplicate|NotFound)", call, GroupId=new["Group"], IpProtocol="tcp", FromPort=int(key[4:]), ToPort=int(key[4:]), CidrIp=item)


def volumes_of(ids: dict) -> list:
    return aws("ec2").describe_volumes(Filters=[{"Name": "volume-id", "Values": [id for name, id in ids.items() if name.startswith("Volume")] or ["none"]}])["Volumes"]


# A template of 0.4.0 or older has stored no values, so they come from its resources.
def values_in_use(ids: dict, new: dict) -> dict:
    old = {name: new.get(name, "") for name in FIXED}
    for node in [name[8:] for name in ids if name.startswith("Template")]:
        [version] = aws("ec2").describe_launch_template_versions(LaunchTemplateId=ids["Template" + node], Versions=["$Latest"])["LaunchTemplateVersions"]
        data = version["LaunchTemplateData"]
        told = dict(re.findall(r"(?m)^(\w+)=(.*)", base64.b64decode(data["UserData"]).decode()))
        old.update(DomainName=told["DOMAIN"], RoleIssuers=told.get("ROLE_ISSUERS", ""), RoleAudience=told.get("ROLE_AUDIENCE", ""))
        if "Vpc" not in ids:
            old["VpcId"] = told.get("VPC", old["VpcId"])
        if "Volume" + node not in ids:
            old["ExistingVolume" + node] = told["VOLUME"]
        for name in ("InstanceType", "ImageId")[:1 if "Image" in ids else 2]:
            if not new.get(name + node) and data[name] != DEFAULTS.get(name):
                old[name] = data[name]
    for volume in volumes_of(ids):
        old.update({name: str(volume[key]) for name, key in VOLUME.items()})
        if "Zones" not in ids:
            node = next(name for name in ids if ids[name] == volume["VolumeId"])[6:]
            old["Zone" + "CAB"[int(node) % 3]] = volume["AvailabilityZone"]
    if "Vpc" in ids:
        old["VpcCidr"] = aws("ec2").describe_vpcs(VpcIds=[ids["Vpc"]])["Vpcs"][0]["CidrBlock"]
    elif "S3Endpoint" in ids:
        old["S3EndpointRouteTableIds"] = "rtb-..."
    old["NodePolicyArns"] = ",".join(each["PolicyArn"] for each in aws("iam").list_attached_role_policies(RoleName=ids["Role"])["AttachedPolicies"])
    return old


# CloudFormation gives an omitted parameter its default, and does not tell whether it was omitted. But `deploy` omits none.
# After a refusal without a rollback, it would repeat the refused values.
def find_resets(request: Request, old: dict, new: dict, refused: list) -> list:
    changes = aws("cloudformation").list_change_sets(StackName=request.stack)["Summaries"]
    is_deploy = any(each["ExecutionStatus"] == "EXECUTE_IN_PROGRESS" and each["ChangeSetName"].startswith("awscli-") for each in changes)
    return [name for name, value in new.items() if value == DEFAULTS.get(name, "") != old.get(name, value)
            and name not in ["ResetParameters", *new["ResetParameters"].split(",")] and (not is_deploy or name in refused or "Existing" in name)]


# The nodes report each minute which nodes have replicas, so an earlier report may predate a rebalancing.
def check_drained(request: Request, removed: set) -> None:
    time.sleep(80)
    for _ in range(4):
        status = max((request.read("status", f"/{node}") for node in "123"), key=lambda each: each.get("time", 0) * ("occupied" in each))
        occupied = removed & set(status.get("occupied", removed)) if status.get("time", 0) > time.time() - 7200 else removed
        if not occupied:
            return
        time.sleep(10)
    raise ValueError(f"the update would remove nodes {sorted(occupied)}, which may have replicas; keep --nodes-per-az, or shrink with millrace aws update")


def guard(request: Request) -> dict:
    new = dict(line.split("=", 1) for line in request.new["Values"].splitlines()) | {"Settings": request.new["Settings"]}
    count = len(request.new["Nodes"])
    for node, values in enumerate(request.new["Nodes"], 1):
        new.update(zip((f"{name}{node}" for name in ("ExistingVolume", "PackageUrl", "ImageId", "InstanceType")), values.split(",")))
    pages = aws("cloudformation").get_paginator("list_stack_resources").paginate(StackName=request.stack)
    ids = {each["LogicalResourceId"]: each["PhysicalResourceId"] for page in pages for each in page["StackResourceSummaries"]
           if re.match("CREATE_COMPLETE|UPDATE_", each["ResourceStatus"])}
    record = request.read("accepted")
    old = DEFAULTS | record.get("values", {})

    def store(**changes: object) -> None:
        aws("ssm").put_parameter(Name=request.path("accepted"), Type="String", Overwrite=True, Tier="Intelligent-Tiering", Value=json.dumps(record | changes))
    # A creation that has failed may be corrected freely, and a rollback must never fail.
    if "Node3" in ids and "ROLLBACK" not in request.described()["StackStatus"]:
        if request.event["RequestType"] == "Create" or "values" not in record:
            old = values_in_use(ids, new)
        for name in FIXED:
            if new.get(name, "") != old.get(name, "") and name in new:
                raise ValueError(f"{name} cannot change; give {name}={old.get(name, '')}")
        if resets := find_resets(request, old, new, record.get("refused", [])):
            store(refused=resets)
            raise ValueError(f"the update would reset {', '.join(f'{name}={old[name]}' for name in resets)}; give the value again, or name it in ResetParameters")
        # EBS may have refused the recorded size.
        size_min = min([int(old.get("VolumeGiB", 0)), *(each["Size"] for each in volumes_of(ids))])
        if int(new["VolumeGiB"]) < size_min:
            raise ValueError(f"volumes cannot shrink; give VolumeGiB={size_min}")
        if removed := {int(name[4:]) for name in ids if re.fullmatch(r"Node\d+", name)} - set(range(count + 1)):
            check_drained(request, removed)
    # A volume may have grown by itself. Its size is read only when it is modified anyway, because EBS limits modifications.
    if any(new[name] != old.get(name) for name in VOLUME):
        record["sizes"] = {each["VolumeId"]: each["Size"] for each in volumes_of(ids)}
    # Without a rollback, CloudFormation sends the old properties again after a refusal, and keeps the new parameters.
    store(values={name: value if name in FIXED or len(value) < 80 else value[:70] + "(truncated)" for name, value in new.items() if value},
          refused=[name for name in record.get("refused", []) if name in new and request.parameter(name) != new[name]])
    return {f"Size{node}": str(max(int(new["VolumeGiB"]), record.get("sizes", {}).get(ids.get(f"Volume{node}"), 0))) for node in range(1, count + 1)}


# An instance without its volume does not serve, and may be unable to replace itself. In a stack whose nodes are all of 0.4.0 or
# older, it replaces one, which then replaces the others in turns.
def rollout(request: Request) -> None:
    filters = [{"Name": "tag:millrace:cluster", "Values": [request.name]}, {"Name": "instance-state-name", "Values": ["running"]}]
    outdated: list = []
    doomed: list = []
    serving, takes_turns = set(), False
    for each in [each for found in aws("ec2").describe_instances(Filters=filters)["Reservations"] for each in found["Instances"]]:
        tags, id = {tag["Key"]: tag["Value"] for tag in each["Tags"]}, each["InstanceId"]
        node, has_volume = int(tags.get("millrace:node", 0)), any(device["DeviceName"] == "/dev/sdf" for device in each["BlockDeviceMappings"])
        if 0 < node <= len(request.new["Versions"]):
            takes_turns |= request.read("status", f"/{node}").get("instance") == id
            serving |= {node} if has_volume else set()
            if tags.get("aws:ec2launchtemplate:version") != request.new["Versions"][node - 1]:
                # A rollback to the old template begins at node 1. Later, the youngest instance is the likeliest to be down.
                (outdated if has_volume else doomed).append((-node if request.event["RequestType"] == "Create" else each["LaunchTime"], id))
    terminate = aws("autoscaling").terminate_instance_in_auto_scaling_group
    if outdated and not takes_turns and not doomed and len(serving) == len(request.new["Versions"]) and request.described()["StackStatus"] == "UPDATE_IN_PROGRESS":
        terminate(InstanceId=max(outdated)[1], ShouldDecrementDesiredCapacity=False)
    for _, id in doomed:
        unless("ScalingActivityInProgress|not found", terminate, InstanceId=id, ShouldDecrementDesiredCapacity=False)


def noderecords(request: Request) -> None:
    # The rollback of an update may delete this resource, too, while the nodes run.
    if request.event["RequestType"] == "Delete" and request.described()["StackStatus"] in ("DELETE_IN_PROGRESS", "ROLLBACK_IN_PROGRESS"):
        route53, zone = aws("route53"), request.new["Zone"]
        records = unless("NoSuchHostedZone", route53.list_resource_record_sets, HostedZoneId=zone).get("ResourceRecordSets", [])
        if changes := [{"Action": "DELETE", "ResourceRecordSet": each} for each in records if each["Type"] == "A" and re.match(r"b\d+\.", each["Name"])]:
            route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": changes})


def handler(event: dict, context: object) -> None:
    request, kind = Request(event), event["ResourceType"][8:].lower()
    data, reason = None, None
    # A policy that this very update has changed takes a while to be in force.
    for _ in range(6 if event["RequestType"] != "Delete" or kind == "noderecords" else 0):
        try:
            data, reason = globals()[kind](request), None
        except Exception as error:
            reason = str(error)[:1000] or repr(error)  # CloudFormation shows it
        if not re.search("AccessDenied|UnauthorizedOperation|ScalingActivityInProgress", reason or ""):
            break
        time.sleep(10)
    cfnresponse.send(event, context, cfnresponse.FAILED if reason else cfnresponse.SUCCESS, data or {}, request.id or "none", reason=reason)
