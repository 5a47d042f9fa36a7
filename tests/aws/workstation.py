"""The machine of the person who deploys: a shell with millrace, and an aws command that works on the stand-in account."""

import itertools
import json
import os
import pathlib
import re
import shutil
import socketserver
import subprocess
import threading
import traceback
import uuid

import deployer
import resources
import stack_template
from cloud import zone_of
from cloudformation import ACCOUNT_ID, Stack, invalid
from fake_tools import REGION, Aws, AwsError, as_list, flags_of, has_tags
from stack_template import harness

DIRECT_UPLOAD_BYTES_MAX = 51_200
VERSIONS_PER_REQUEST_MAX = 1000
BUCKET = f"millrace-{ACCOUNT_ID}-{REGION}"
EXISTING_VPC = {"VpcId": "vpc-1", "ClientSecurityGroupId": "sg-1", "MonitoringSecurityGroupId": "sg-2",
                **{f"Subnet{zone}": f"subnet-{zone}" for zone in "ABC"}, **{f"Zone{zone}": zone_of(node) for node, zone in enumerate("ABC", 1)}}


def documented(heading):
    """The blocks of commands in a section of docs/operations/aws.md."""
    page = (harness.ROOT / "docs" / "operations" / "aws.md").read_text()
    section = re.split(r"\n##+ ", re.split(rf"\n##+ {heading}\n", page)[1])[0]
    return re.findall(r"```console\n(.*?)```", section, re.DOTALL)


class Operations:
    """Each method is an operation of the aws command, with the flags that it may be given."""

    def __init__(self, cloud, stacks, request):
        self.cloud, self.stacks, self.request = cloud, stacks, request

    def find(self, name):
        return next((each for each in self.stacks if name == each.id or (name == each.name and each.status != "DELETE_COMPLETE")), None)

    def stack(self, name):
        if not self.find(name):
            raise invalid(f"Stack with id {name} does not exist")
        return self.find(name)

    def template(self, body, url):
        if url:
            bucket, key = re.fullmatch(rf"https://(.*)\.s3\.{REGION}\.amazonaws\.com/(.*)", url).groups()
            return stack_template.parse(pathlib.Path(self.cloud.read("objects")[f"s3://{bucket}/{key}"]).read_text())
        if len(body) > DIRECT_UPLOAD_BYTES_MAX:
            raise invalid("templateBody is too long")
        return stack_template.parse(body)

    def cloudformation_create_stack(self, stack_name, parameters, capabilities, disable_rollback=False, template_body=None, template_url=None):
        if self.find(stack_name):
            raise AwsError("AlreadyExistsException")
        stack = Stack(self.cloud, stack_name)
        stack.create(self.template(template_body, template_url), {each["ParameterKey"]: each["ParameterValue"] for each in json.loads(parameters)}, not disable_rollback)
        self.stacks.append(stack)
        return {"StackId": stack.id}

    def cloudformation_update_stack(self, stack_name, parameters, capabilities, disable_rollback=False, template_body=None, template_url=None):
        stack = self.stack(stack_name)
        stack.update(self.template(template_body, template_url), {each["ParameterKey"]: each["ParameterValue"] for each in json.loads(parameters)}, not disable_rollback)
        return {"StackId": stack.id}

    def cloudformation_deploy(self, stack_name, template_file, capabilities, parameter_overrides=(), disable_rollback=False):
        body = pathlib.Path(self.request["cwd"], template_file).read_text()
        earlier = self.find(stack_name)
        given = {**(earlier.parameters if earlier else {}), **dict(each.split("=", 1) for each in as_list(parameter_overrides or []))}
        parameters = [{"ParameterKey": key, "ParameterValue": value} for key, value in given.items() if key in stack_template.parse(body)["Parameters"]]
        (self.cloudformation_update_stack if earlier else self.cloudformation_create_stack)(stack_name, json.dumps(parameters), capabilities, disable_rollback, body)
        if self.stack(stack_name).status not in ("CREATE_COMPLETE", "UPDATE_COMPLETE"):
            raise AwsError("Failed to create/update the stack")

    def cloudformation_continue_update_rollback(self, stack_name):
        self.stack(stack_name).roll_back_update()

    def cloudformation_delete_stack(self, stack_name):
        self.stack(stack_name).delete()

    def cloudformation_wait(self, what, stack_name):
        assert what == "stack-delete-complete"
        if self.find(stack_name):
            raise AwsError("Waiter StackDeleteComplete failed")

    def cloudformation_describe_stacks(self, stack_name=None):
        return {"Stacks": [each.describe() for each in ([self.stack(stack_name)] if stack_name else self.stacks) if stack_name or each.status != "DELETE_COMPLETE"]}

    def cloudformation_describe_stack_events(self, stack_name):
        return {"StackEvents": self.stack(stack_name).events[::-1]}

    def cloudformation_list_stacks(self, stack_status_filter):
        return {"StackSummaries": [each.describe() for each in self.stacks if each.status == stack_status_filter]}

    def cloudformation_list_stack_resources(self, stack_name):
        return {"StackResourceSummaries": [{"LogicalResourceId": name, "PhysicalResourceId": each.id, "ResourceStatus": each.status}
                                           for name, each in self.stack(stack_name).resources.items()]}

    def sts_get_caller_identity(self):
        return {"Account": ACCOUNT_ID}

    def ec2_describe_availability_zones(self):
        return {"AvailabilityZones": [{"RegionName": REGION, "ZoneName": zone_of(1)}]}

    def ec2_describe_volumes(self, filters):
        return {"Volumes": [each for each in self.cloud.read("volumes").values() if has_tags(each["Tags"], filters)]}

    def ec2_delete_volume(self, volume_id):
        with self.cloud.state() as state:
            if state["volumes"].pop(volume_id)["Attachments"]:
                raise AwsError("VolumeInUse")  # which leaves the state as it was

    def ec2_describe_instances(self, filters):
        with self.cloud.state() as state:
            return json.loads(Aws(self.cloud.directory, state).ec2_describe_instances(filters, "json"))

    def ec2_terminate_instances(self, instance_ids):
        """The instance's Auto Scaling group launches another."""
        [(stack, group)] = [(stack, each) for stack in self.stacks for each in stack.resources.values() if each.instance and each.instance.id == instance_ids]
        resources.provider_of(stack, group).delete()
        resources.provider_of(stack, group).launch(waits=False)

    def ec2_get_console_output(self, latest, instance_id):
        return {"Output": self.cloud.instances[instance_id].console()}

    def ssm_start_session(self, target):
        return self.cloud.instances[target].inside("exec sh -e")

    def ssm_get_parameters_by_path(self, path, recursive):
        return {"Parameters": [{"Name": name} for name in self.cloud.read("parameters") if name.startswith(path + "/")]}

    def ssm_delete_parameters(self, names):
        if len(as_list(names)) > 10:
            raise AwsError("ValidationException")
        self.cloud.set(parameters={name: value for name, value in self.cloud.read("parameters").items() if name not in as_list(names)})

    def secretsmanager_describe_secret(self, secret_id):
        if secret_id not in self.cloud.read("secrets"):
            raise AwsError("ResourceNotFoundException")
        return {"ARN": secret_id}

    def secretsmanager_delete_secret(self, secret_id):
        with self.cloud.state() as state:
            del state["secrets"][secret_id]

    def kms_describe_key(self, key_id):
        return {"KeyMetadata": {"KeyState": self.cloud.read("keys")[key_id]}}

    def kms_schedule_key_deletion(self, key_id):
        with self.cloud.state() as state:
            state["keys"][key_id] = "PendingDeletion"

    def route53_list_resource_record_sets(self, hosted_zone_id):
        with self.cloud.state() as state:
            return resources.zone_records(state, hosted_zone_id)

    def route53_change_resource_record_sets(self, hosted_zone_id, change_batch):
        with self.cloud.state() as state:
            resources.delete_records(state, hosted_zone_id, json.loads(change_batch))

    def route53_delete_hosted_zone(self, id):
        with self.cloud.state() as state:
            resources.delete_zone(state, id)

    def s3_mb(self, url):
        with self.cloud.state() as state:
            state["buckets"][url.removeprefix("s3://")] = ACCOUNT_ID

    def s3_cp(self, source, url):
        copy = self.cloud.directory / f"{uuid.uuid4()}.deb"
        with self.cloud.state() as state:
            if url.split("/")[2] not in state["buckets"]:
                raise AwsError("NoSuchBucket")
            copy.write_text(self.request["input"]) if source == "-" else shutil.copy(state["objects"].get(source, source), copy)
            state["objects"][url] = str(copy)

    def s3_rm(self, url):
        self.cloud.set(objects={name: path for name, path in self.cloud.read("objects").items() if name != url})

    def s3api_head_bucket(self, bucket, expected_bucket_owner=ACCOUNT_ID):
        if self.cloud.read("buckets").get(bucket) != expected_bucket_owner:
            raise AwsError("403" if bucket in self.cloud.read("buckets") else "404")

    def s3api_head_object(self, bucket, key):
        if f"s3://{bucket}/{key}" not in self.cloud.read("objects"):
            raise AwsError("404")

    def s3api_list_objects_v2(self, bucket):
        keys = [name.split("/", 3)[3] for name in self.cloud.read("objects") if name.split("/")[2] == bucket]
        return {"Contents": [{"Key": key} for key in keys]} if keys else None

    def s3api_get_bucket_tagging(self, bucket, expected_bucket_owner):
        if self.cloud.read("buckets").get(bucket) != expected_bucket_owner:
            raise AwsError("AccessDenied" if bucket in self.cloud.read("buckets") else "NoSuchBucket")
        if bucket not in self.cloud.read("bucket_tags"):
            raise AwsError("NoSuchTagSet")
        return {"TagSet": self.cloud.read("bucket_tags")[bucket]}

    def s3api_list_object_versions(self, bucket, no_paginate):
        page = {}
        for kind, key, version in self.cloud.read("versions").get(bucket, [])[:VERSIONS_PER_REQUEST_MAX]:
            page.setdefault(kind, []).append({"Key": key, "VersionId": version})
        return page

    def s3api_delete_objects(self, bucket, delete):
        named = {(each["Key"], each["VersionId"]) for each in json.loads(self.request["input"])["Objects"]}
        if not 0 < len(named) <= VERSIONS_PER_REQUEST_MAX:
            raise AwsError("MalformedXML")
        with self.cloud.state() as state:
            state["versions"][bucket] = [each for each in state["versions"][bucket] if tuple(each[1:]) not in named]

    def s3api_delete_bucket(self, bucket):
        if self.s3api_list_objects_v2(bucket) or self.cloud.read("versions").get(bucket):
            raise AwsError("BucketNotEmpty")
        with self.cloud.state() as state:
            del state["buckets"][bucket]


class Workstation:
    def __init__(self, cloud):
        self.cloud, self.stacks, self.calls, self.denied = cloud, [], [], set()
        self.before_request = lambda operation: None
        self.canned_output = {}  # by operation: what the aws command prints in place of its response
        cloud.subnet_zones.update({f"subnet-{zone}": zone_of(node) for node, zone in enumerate("ABC", 1)})
        self.directory = cloud.directory / "workstation"
        (self.directory / "bin").mkdir(parents=True)
        (self.directory / "bin" / "aws").symlink_to(deployer.__file__)
        (self.directory / "bin" / "millrace").symlink_to(harness.BIN / "millrace")
        self.environment = {"PATH": f"{self.directory}/bin:/usr/bin:/bin", "FAKE_WORKSTATION": str(self.directory / "socket")}
        respond = self.respond

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                self.wfile.write(json.dumps(respond(json.loads(self.rfile.readline()))).encode() + b"\n")
        server = cloud.test.enterContext(socketserver.UnixStreamServer(self.environment["FAKE_WORKSTATION"], Handler))
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        cloud.test.addCleanup(server.shutdown)

    def respond(self, request):
        self.calls.append(request["words"])
        service, operation, *words = request["words"]
        arguments = list(itertools.takewhile(lambda word: not word.startswith("--"), words))
        flags = {name: value for name, value in flags_of(words[len(arguments):]).items() if name not in ("output", "region", "profile")}
        try:
            self.before_request(operation)
            if operation in self.denied:
                raise AwsError("AccessDenied")
            if operation in self.canned_output:
                return {"out": self.canned_output[operation], "err": ""}
            response = getattr(Operations(self.cloud, self.stacks, request), f"{service}_{operation}".replace("-", "_"))(*arguments, **flags)
        except AwsError as error:
            return {"out": "", "err": f"\nAn error occurred ({error.args[0]}) when calling the {operation} operation: {error.args[-1]}\n"}
        except Exception:
            return {"out": "", "err": traceback.format_exc()}
        return {"exec": response} if operation == "start-session" else {"out": json.dumps(response) if response else "", "err": ""}

    def run(self, script, **options):
        return harness.run(["bash", "-ec", f"cd {self.directory}\n{script}"], env=self.environment, seconds=600, **options)

    def run_at_terminal(self, script, typed):
        """Returns the exit code and all that the terminal has shown."""
        terminal, inside = os.openpty()
        os.write(terminal, typed.encode())
        with open(terminal, "rb", buffering=0) as screen:
            with open(inside, "wb") as attached:
                code = subprocess.run(["bash", "-ec", script], cwd=self.directory, env=self.environment, stdin=attached, stdout=attached, stderr=attached, timeout=300).returncode
                os.write(inside, b"\0")
                shown = b""
                while not shown.endswith(b"\0"):
                    shown += screen.read(4096)
        return code, shown[:-1].decode()

    def deploy(self, template, *flags, check=True, **parameters):
        """aws cloudformation deploy, of the stack "events"; returns that stack."""
        (self.directory / "millrace.yaml").write_text(template)
        overrides = " ".join(f"{key}={value}" for key, value in parameters.items())
        done = self.run(f"aws cloudformation deploy --stack-name events --template-file millrace.yaml --capabilities CAPABILITY_IAM {' '.join(flags)} "
                        f"{'--parameter-overrides' if overrides else ''} {overrides}", check=check)
        assert "Traceback" not in done.stderr, done.stderr
        self.refusal = done.stderr
        return self.stacks[-1] if self.stacks else None
