"""The Lambda function behind the stack's custom resources. Each resource chooses at its creation and keeps the
choice in its physical id, so that no update changes it."""

import re

import boto3
import cfnresponse

IMAGES = "/aws/service/debian/release/13/latest/"


def stack_of(event: dict) -> dict:
    return boto3.client("cloudformation").describe_stacks(StackName=event["StackId"])["Stacks"][0]


def image(event: dict, chosen: str) -> tuple[str, dict]:
    chosen = chosen or ",".join(boto3.client("ssm").get_parameter(Name=IMAGES + each)["Parameter"]["Value"] for each in ("amd64", "arm64"))
    found = boto3.client("ec2").describe_instance_types(InstanceTypes=[event["ResourceProperties"]["InstanceType"]])
    is_arm = "arm64" in found["InstanceTypes"][0]["ProcessorInfo"]["SupportedArchitectures"]
    return chosen, {"Id": chosen.split(",")[is_arm]}


def zones(event: dict, chosen: str) -> tuple[str, dict]:
    if not chosen:
        [kind] = [each["ParameterValue"] for each in stack_of(event)["Parameters"] if each["ParameterKey"] == "InstanceType"]
        offers = boto3.client("ec2").describe_instance_type_offerings(LocationType="availability-zone", Filters=[{"Name": "instance-type", "Values": [kind]}])
        region = event["StackId"].split(":")[3]
        names = sorted(each["Location"] for each in offers["InstanceTypeOfferings"] if each["Location"][:-1] == region)
        if len(names) < 3:
            raise ValueError(f"{len(names)} zones of {region} offer {kind}, and 3 are needed; choose another InstanceType or region")
        chosen = ",".join(names[:3])
    return chosen, dict(zip("ABC", chosen.split(",")))


def used_bucket(event: dict, first: str) -> tuple[str, dict]:
    name = event["ResourceProperties"]["Name"]
    # A rollback may return to the stack's first bucket. Any other bucket of its own is new.
    if first not in ("", name) and not event["ResourceProperties"].get("Existing"):
        raise ValueError("the nodes would get a new, empty bucket; keep the value of ExistingBucket")
    return first or name, {"Name": name}


def delete_node_records(event: dict) -> None:
    # The rollback of an update may delete this resource, too, while the nodes run.
    if stack_of(event)["StackStatus"] not in ("DELETE_IN_PROGRESS", "ROLLBACK_IN_PROGRESS"):
        return
    route53, zone = boto3.client("route53"), event["ResourceProperties"]["Zone"]
    try:
        records = route53.list_resource_record_sets(HostedZoneId=zone)["ResourceRecordSets"]
    except Exception as error:
        if "NoSuchHostedZone" in str(error):
            return
        raise
    changes = [{"Action": "DELETE", "ResourceRecordSet": each} for each in records if each["Type"] == "A" and re.match(r"b\d+\.", each["Name"])]
    if changes:
        route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": changes})


def handler(event: dict, context: object) -> None:
    chosen, kind = event.get("PhysicalResourceId", "").removeprefix("none"), event["ResourceType"]
    data: dict = {}
    status, reason = cfnresponse.SUCCESS, None
    try:
        if kind == "Custom::NodeRecords":
            if event["RequestType"] == "Delete":
                delete_node_records(event)
        elif event["RequestType"] != "Delete":
            chosen, data = {"Custom::Image": image, "Custom::Zones": zones, "Custom::UsedBucket": used_bucket}[kind](event, chosen)
    except Exception as error:  # CloudFormation shows the reason
        status, reason = cfnresponse.FAILED, str(error)[:1000]
    cfnresponse.send(event, context, status, data, chosen or "none", reason=reason)
