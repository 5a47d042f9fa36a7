"""What the types of resource in the template do in the stand-in account. Other types only get an id."""

import dataclasses
import fnmatch
import json
import sys
import time
import types
import unittest.mock
import uuid

import cloud
import stack_template
from fake_tools import INSTANCE_TYPES, Aws, AwsError, put_parameter
from scaling import ResourceFailure
from stack_template import harness

SIGNAL_SECONDS = 300


@dataclasses.dataclass
class Resource:
    name: str
    definition: dict
    properties: dict
    id: str = ""
    status: str = ""
    attributes: dict = dataclasses.field(default_factory=dict)
    old_properties: dict = dataclasses.field(default_factory=dict)


class Provider:
    replaced_by: tuple[str, ...] = ()  # the properties that cannot change in place

    def __init__(self, stack, resource):
        self.stack, self.cloud, self.resource = stack, stack.cloud, resource

    def create(self):
        self.resource.id = f"{self.resource.name}-{uuid.uuid4().hex[:8]}"
        self.update()

    def update(self):
        pass

    def delete(self):
        pass


class Subnet(Provider):
    replaced_by = ("VpcId", "AvailabilityZone", "CidrBlock")

    def update(self):
        self.cloud.subnet_zones[self.resource.id] = self.resource.properties["AvailabilityZone"]


class SecurityGroup(Provider):
    replaced_by = ("VpcId", "GroupDescription")


class Role(Provider):
    def update(self):
        if self.resource.name == "Role":
            self.cloud.set(rights=stack_template.allowed_actions(self.stack.template))


class Volume(Provider):
    replaced_by = ("AvailabilityZone", "Encrypted", "KmsKeyId", "SnapshotId")

    def create(self):
        facts = {name: self.resource.properties[name] for name in ("AvailabilityZone", "Tags")}
        self.resource.id = self.cloud.create_volume(int(self.resource.name.removeprefix("Volume")), **facts, Size=0)
        self.update()

    def update(self):
        wanted = {name: int(self.resource.properties[name]) for name in ("Size", "Throughput", "Iops")}
        with self.cloud.state() as state:
            if wanted["Size"] < state["volumes"][self.resource.id]["Size"]:
                raise ResourceFailure("New size cannot be smaller than existing size")
            state["volumes"][self.resource.id].update(wanted)

    def delete(self):
        with self.cloud.state() as state:
            assert not state["volumes"].pop(self.resource.id)["Attachments"]


class Parameter(Provider):
    replaced_by = ("Name",)

    def update(self):
        with self.cloud.state() as state:
            put_parameter(state, self.resource.properties["Name"], self.resource.properties["Value"])

    def delete(self):
        with self.cloud.state() as state:
            state["parameters"].pop(self.resource.properties["Name"], None)


class VPC(Provider):
    replaced_by = ("CidrBlock",)


class Key(Provider):
    replaced_by = ("KeySpec", "KeyUsage")

    def create(self):
        self.resource.id = self.cloud.create_key()
        with self.cloud.state() as state:
            state["keys"][self.resource.id] = "Enabled"

    def delete(self):
        with self.cloud.state() as state:
            state["keys"][self.resource.id] = "PendingDeletion"


class Secret(Provider):
    replaced_by = ("Name", "GenerateSecretString")  # the second would make a new password

    def update(self):
        with self.cloud.state() as state:
            state["secrets"][self.resource.id] = cloud.PASSWORD

    def delete(self):
        with self.cloud.state() as state:
            del state["secrets"][self.resource.id]


class Bucket(Provider):
    replaced_by = ("BucketName",)

    def create(self):
        name = self.resource.id = f"{self.stack.name.lower()}-bucket-{uuid.uuid4().hex[:12]}"
        with self.cloud.state() as state:
            state["buckets"][name] = self.stack.resolve({"Ref": "AWS::AccountId"})
            state["bucket_tags"][name] = self.resource.properties["Tags"]

    def delete(self):
        with self.cloud.state() as state:
            del state["buckets"][self.resource.id]


def delete_zone(state, zone):
    if state["zones"][zone]["records"]:
        raise AwsError("HostedZoneNotEmpty")
    del state["zones"][zone]


def zone_records(state, zone):
    if zone not in state["zones"]:
        raise AwsError("NoSuchHostedZone")
    own = [{"Name": state["zones"][zone]["name"], "Type": kind} for kind in ("NS", "SOA")]
    return {"ResourceRecordSets": [{**each, "Name": each["Name"] + "."} for each in [*own, *state["zones"][zone]["records"].values()]]}


def delete_records(state, zone, batch):
    for change in batch["Changes"]:
        if change["Action"] != "DELETE" or change["ResourceRecordSet"] not in zone_records(state, zone)["ResourceRecordSets"][2:]:
            raise AwsError("InvalidChangeBatch")
        del state["zones"][zone]["records"][change["ResourceRecordSet"]["Name"][:-1]]


class HostedZone(Provider):
    replaced_by = ("Name",)

    def create(self):
        zone = {"name": self.resource.properties["Name"], "vpcs": self.resource.properties["VPCs"]}
        with self.cloud.state() as state:
            if any((each["name"], each["vpcs"]) == (zone["name"], zone["vpcs"]) for each in state["zones"].values()):
                raise ResourceFailure("ConflictingDomainExists")
            self.resource.id = f"Z{uuid.uuid4().hex[:8].upper()}"
            state["zones"][self.resource.id] = {**zone, "records": {}}

    def delete(self):
        try:
            with self.cloud.state() as state:
                delete_zone(state, self.resource.id)
        except AwsError as error:
            raise ResourceFailure(str(error)) from None


class LaunchTemplate(Provider):
    def update(self):
        with self.cloud.state() as state:
            versions = state["launch_templates"].setdefault(self.resource.id, [])
            versions.append(self.resource.properties["LaunchTemplateData"])  # a rollback, too, makes a new version
        self.resource.attributes["LatestVersionNumber"] = str(len(versions))


class AutoScalingGroup(Provider):
    def create(self):
        self.resource.id = f"{self.stack.name}/{self.resource.name}"
        self.replace(waits="CreationPolicy" in self.resource.definition)

    def update(self):
        """Only the templates of 0.4.0 and older have a rolling update."""
        self.replace(waits=True) if "UpdatePolicy" in self.resource.definition else self.configure()

    def delete(self):
        self.cloud.scaling.terminate(self.resource.id, is_deleted=True)

    def configure(self):
        properties = self.resource.properties
        self.cloud.scaling.configure(self.resource.id, properties["LaunchTemplate"], self.cloud.subnet_zones[properties["VPCZoneIdentifier"][0]],
                                     [{"Key": each["Key"], "Value": each["Value"]} for each in properties["Tags"]])

    def replace(self, waits):
        with self.cloud.scaling.lock:
            self.configure()
            self.cloud.scaling.terminate(self.resource.id)
            self.cloud.set(updates=waits)
            instance = self.cloud.scaling.launch(self.resource.id)
        if not waits:
            return
        try:
            harness.wait_until(instance.signal, f"a signal of {self.resource.name}", SIGNAL_SECONDS, pause=0.2)
        except AssertionError as error:
            raise AssertionError(f"{error}; its console log:\n{instance.console()[-3000:]}") from None
        if instance.signal() != "SUCCESS":
            print(f"{self.resource.name} has signalled failure; its console log:\n{instance.console()[-3000:]}")  # shown if the test fails
            raise ResourceFailure("Received 1 FAILURE signal(s) out of 1")


class LambdaClient:
    """What boto3.client() returns to the stack's function, with the rights of the function's role."""

    def __init__(self, stack, service):
        self.stack, self.service = stack, service

    def __getattr__(self, operation):
        action = f"{self.service}:{operation.title().replace('_', '')}"
        rights = stack_template.allowed_actions(self.stack.template, "FunctionRole")
        assert any(fnmatch.fnmatch(action.lower(), each.lower()) for each in rights), f"AccessDenied: {action}"

        def call(**arguments):
            with self.stack.cloud.state() as state:
                return getattr(LambdaClient, f"_{operation}")(self, state, **arguments)
        return call

    def _describe_stacks(self, state, StackName):
        assert StackName == self.stack.id
        return {"Stacks": [self.stack.describe(state["stack_statuses"][StackName])]}

    def get_paginator(self, operation):
        return types.SimpleNamespace(paginate=lambda **arguments: [getattr(self, operation)(**arguments)])

    def _list_stack_resources(self, state, StackName):
        return {"StackResourceSummaries": self.stack.summaries()}

    def _list_change_sets(self, state, StackName):
        return {"Summaries": [{"ChangeSetName": name, "ExecutionStatus": "EXECUTE_IN_PROGRESS"} for name in self.stack.change_sets]}

    def _get_parameter(self, state, Name):
        return {"Parameter": {"Value": Aws(None, state).ssm_get_parameter(Name, None, None)}}

    def _put_parameter(self, state, Name, Type, Overwrite, Tier, Value):
        put_parameter(state, Name, Value)

    def _describe_volumes(self, state, Filters):
        return {"Volumes": [each for name, each in state["volumes"].items() if name in Filters[0]["Values"]]}

    def _describe_vpcs(self, state, VpcIds):
        return {"Vpcs": [self.stack.resources["Vpc"].properties]}

    def _describe_instances(self, state, Filters):
        return json.loads(Aws(None, state).ec2_describe_instances([f"Name={each['Name']},Values={each['Values'][0]}" for each in Filters], None))

    def _describe_launch_template_versions(self, state, LaunchTemplateId, Versions):
        return json.loads(Aws(None, state).ec2_describe_launch_template_versions(LaunchTemplateId, *Versions, None))

    def _list_attached_role_policies(self, state, RoleName):
        return {"AttachedPolicies": [{"PolicyArn": each} for each in self.stack.resources["Role"].properties.get("ManagedPolicyArns") or []]}

    def _terminate_instance_in_auto_scaling_group(self, state, InstanceId, ShouldDecrementDesiredCapacity):
        Aws(None, state).autoscaling_terminate_instance_in_auto_scaling_group(InstanceId, not ShouldDecrementDesiredCapacity)

    def _associate_vpc_with_hosted_zone(self, state, HostedZoneId, VPC):
        state["zones"][HostedZoneId]["vpcs"].append(VPC)

    def _disassociate_vpc_from_hosted_zone(self, state, HostedZoneId, VPC):
        state["zones"][HostedZoneId]["vpcs"].remove(VPC)

    def _authorize_security_group_ingress(self, state, GroupId, IpProtocol, FromPort, ToPort, CidrIp):
        state.setdefault("ingress", []).append([FromPort, CidrIp])

    def _revoke_security_group_ingress(self, state, GroupId, IpProtocol, FromPort, ToPort, CidrIp):
        state["ingress"].remove([FromPort, CidrIp])

    def _describe_instance_types(self, state, InstanceTypes):
        if InstanceTypes[0] not in INSTANCE_TYPES:
            raise AwsError(f"InvalidInstanceType: {InstanceTypes[0]}")
        return {"InstanceTypes": [INSTANCE_TYPES[InstanceTypes[0]]]}

    def _describe_instance_type_offerings(self, state, LocationType, Filters):
        return {"InstanceTypeOfferings": [{"Location": each} for each in state["offering_zones"] if Filters[0]["Values"][0] in INSTANCE_TYPES]}

    def _list_resource_record_sets(self, state, HostedZoneId):
        return zone_records(state, HostedZoneId)

    def _change_resource_record_sets(self, state, HostedZoneId, ChangeBatch):
        delete_records(state, HostedZoneId, ChangeBatch)


def invoke_function(source, event, boto3, sleep=time.sleep):
    """Runs the function's source as Lambda would; returns its one response."""
    responses = []

    def send(event, context, status, data, physical_id, reason):
        responses.append({"Status": status, "Data": data, "PhysicalResourceId": physical_id, "Reason": reason})
    cfnresponse = types.SimpleNamespace(SUCCESS="SUCCESS", FAILED="FAILED", send=send)
    module = {}
    with unittest.mock.patch.dict(sys.modules, boto3=boto3, cfnresponse=cfnresponse):
        exec(source, module)
    module["time"] = types.SimpleNamespace(time=time.time, sleep=sleep)
    module["handler"](event, None)
    [response] = responses
    return response


class Custom(Provider):
    def create(self):
        self.invoke("Create")

    def update(self):
        self.invoke("Update")

    def delete(self):
        self.invoke("Delete")

    def invoke(self, request):
        function = self.stack.resources["Function"]
        assert not function.status.startswith("DELETE") and self.resource.properties["ServiceToken"] == f"arn:{function.id}"
        event = {"RequestType": request, "StackId": self.stack.id, "ResourceType": self.resource.definition["Type"],
                 "ResourceProperties": self.resource.properties, **({} if request == "Create" else {"PhysicalResourceId": self.resource.id})}
        if request == "Update":
            event["OldResourceProperties"] = self.resource.old_properties
        boto3 = types.SimpleNamespace(client=lambda service: LambdaClient(self.stack, service))
        response = invoke_function(function.properties["Code"]["ZipFile"], event, boto3, self.cloud.pause)
        assert self.resource.id in ("", response["PhysicalResourceId"]), "a new physical id is a replacement"
        self.resource.id = response["PhysicalResourceId"]
        if response["Status"] != "SUCCESS":
            raise ResourceFailure(response["Reason"])
        self.resource.attributes = response["Data"]


PROVIDERS = {each.__name__: each for each in (Subnet, SecurityGroup, Role, Volume, Parameter, VPC, Key, Secret, Bucket, HostedZone, LaunchTemplate, AutoScalingGroup)}


def provider_of(stack, resource):
    kind = resource.definition["Type"]
    return (Custom if kind.startswith("Custom::") else PROVIDERS.get(kind.split("::")[-1], Provider))(stack, resource)
