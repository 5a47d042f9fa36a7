"""What the types of resource in the template do in the stand-in account. Other types only get an id."""

import dataclasses
import sys
import types
import unittest.mock
import uuid

import cloud
import stack_template
from fake_tools import INSTANCE_TYPES, AwsError
from stack_template import harness

SIGNAL_SECONDS = 300


class ResourceFailure(Exception):
    pass


@dataclasses.dataclass
class Resource:
    name: str
    definition: dict
    properties: dict
    id: str = ""
    status: str = ""
    attributes: dict = dataclasses.field(default_factory=dict)
    instance: object = None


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
        self.resource.id = self.cloud.create_volume(int(self.resource.name.removeprefix("Volume")), **facts)

    def delete(self):
        with self.cloud.state() as state:
            assert not state["volumes"].pop(self.resource.id)["Attachments"]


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
        self.resource.id = self.resource.name
        self.launch(waits="CreationPolicy" in self.resource.definition)

    def update(self):
        self.delete()
        self.launch(waits=self.resource.definition["UpdatePolicy"]["AutoScalingRollingUpdate"]["WaitOnResourceSignals"])

    def delete(self):
        if self.resource.instance:
            self.resource.instance.terminate()
        self.resource.instance = None

    def launch(self, waits):
        properties = self.resource.properties
        template, version = properties["LaunchTemplate"]["LaunchTemplateId"], properties["LaunchTemplate"]["Version"]
        data = self.cloud.read("launch_templates")[template][int(version) - 1]
        if data["InstanceType"] not in INSTANCE_TYPES:
            raise ResourceFailure(f"Launching EC2 instance failed: no instance type {data['InstanceType']}")
        tags = [{"Key": each["Key"], "Value": each["Value"]} for each in properties["Tags"]]
        tags += [{"Key": "aws:ec2launchtemplate:id", "Value": template}, {"Key": "aws:ec2launchtemplate:version", "Value": version}]
        self.cloud.set(updates=waits)
        zone = self.cloud.subnet_zones[properties["VPCZoneIdentifier"][0]]
        instance = self.resource.instance = self.cloud.start_instance(int(self.resource.name.removeprefix("Node")), zone, data, tags)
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
        assert action in stack_template.allowed_actions(self.stack.template, "FunctionRole"), f"AccessDenied: {action}"

        def call(**arguments):
            with self.stack.cloud.state() as state:
                return getattr(LambdaClient, f"_{operation}")(self, state, **arguments)
        return call

    def _describe_stacks(self, state, StackName):
        assert StackName == self.stack.id
        return {"Stacks": [self.stack.describe()]}

    def _get_parameter(self, state, Name):
        return {"Parameter": {"Value": state["parameters"][Name]}}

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


def invoke_function(source, event, boto3):
    """Runs the function's source as Lambda would; returns its one response."""
    responses = []

    def send(event, context, status, data, physical_id, reason):
        responses.append({"Status": status, "Data": data, "PhysicalResourceId": physical_id, "Reason": reason})
    cfnresponse = types.SimpleNamespace(SUCCESS="SUCCESS", FAILED="FAILED", send=send)
    module = {}
    with unittest.mock.patch.dict(sys.modules, boto3=boto3, cfnresponse=cfnresponse):
        exec(source, module)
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
        boto3 = types.SimpleNamespace(client=lambda service: LambdaClient(self.stack, service))
        response = invoke_function(function.properties["Code"]["ZipFile"], event, boto3)
        assert self.resource.id in ("", response["PhysicalResourceId"]), "a new physical id is a replacement"
        self.resource.id = response["PhysicalResourceId"]
        if response["Status"] != "SUCCESS":
            raise ResourceFailure(response["Reason"])
        self.resource.attributes = response["Data"]


PROVIDERS = {each.__name__: each for each in (Subnet, SecurityGroup, Role, Volume, Key, Secret, Bucket, HostedZone, LaunchTemplate, AutoScalingGroup)}


def provider_of(stack, resource):
    kind = resource.definition["Type"]
    return (Custom if kind.startswith("Custom::") else PROVIDERS.get(kind.split("::")[-1], Provider))(stack, resource)
