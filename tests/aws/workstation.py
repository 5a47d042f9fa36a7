"""The machine of the person who deploys: a shell with millrace, and an aws command that works on the stand-in account."""

import itertools
import json
import os
import pathlib
import re
import shlex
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
from fake_tools import INSTANCE_TYPES, REGION, Aws, AwsError, as_list, flags_of, has_tags, put_parameter
from stack_template import harness

DIRECT_UPLOAD_BYTES_MAX = 51_200
VERSIONS_PER_REQUEST_MAX = 1000
BUCKET = f"millrace-{ACCOUNT_ID}-{REGION}"
OPERATIONS_THAT_MOVE_NODES = ("create-stack", "update-stack", "deploy", "put-parameter", "terminate-instances")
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

    def cloudformation_update_stack(self, stack_name, parameters, capabilities, disable_rollback=False, template_body=None, template_url=None,
                                    use_previous_template=False, change_set=None):
        stack = self.stack(stack_name)
        given = {each["ParameterKey"]: stack.parameters[each["ParameterKey"]] if each.get("UsePreviousValue") else each["ParameterValue"] for each in json.loads(parameters)}
        stack.change_sets = [change_set] if change_set else []
        stack.update(stack.template if use_previous_template else self.template(template_body, template_url), given, not disable_rollback)
        return {"StackId": stack.id}

    def cloudformation_deploy(self, stack_name, template_file, capabilities, parameter_overrides=(), disable_rollback=False):
        body = pathlib.Path(self.request["cwd"], template_file).read_text()
        earlier = self.find(stack_name)
        given = {**(earlier.parameters if earlier else {}), **dict(each.split("=", 1) for each in as_list(parameter_overrides or []))}
        declared = stack_template.parse(body)["Parameters"]
        parameters = json.dumps([{"ParameterKey": key, "ParameterValue": value} for key, value in given.items() if key in declared])
        try:
            if earlier:
                self.cloudformation_update_stack(stack_name, parameters, capabilities, disable_rollback, body, change_set="awscli-cloudformation-package-deploy-1")
            else:
                self.cloudformation_create_stack(stack_name, parameters, capabilities, disable_rollback, body)
        except AwsError as error:
            if "No updates" not in error.args[-1]:
                raise
        if self.stack(stack_name).status not in ("CREATE_COMPLETE", "UPDATE_COMPLETE"):
            raise AwsError("Failed to create/update the stack")

    def cloudformation_update_termination_protection(self, stack_name, enable_termination_protection=False, no_enable_termination_protection=False):
        self.stack(stack_name).is_protected = enable_termination_protection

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

    def cloudformation_describe_stack_events(self, stack_name, max_items=None):
        return {"StackEvents": self.stack(stack_name).events[::-1][:max_items and int(max_items)]}

    def cloudformation_list_stacks(self, stack_status_filter):
        return {"StackSummaries": [each.describe() for each in self.stacks if each.status == stack_status_filter]}

    def cloudformation_list_stack_resources(self, stack_name):
        return {"StackResourceSummaries": self.stack(stack_name).summaries()}

    def of_account(self, operation, *arguments):
        """An operation that the nodes use too."""
        with self.cloud.state() as state:
            return json.loads(getattr(Aws(self.cloud.directory, state), operation)(*arguments) or "null")

    def autoscaling_describe_auto_scaling_groups(self, filters):
        return self.of_account("autoscaling_describe_auto_scaling_groups", filters, "json")

    def autoscaling_describe_scaling_activities(self, auto_scaling_group_name, max_items):
        return {"Activities": self.cloud.read("groups")[auto_scaling_group_name]["Activities"]}

    def ec2_describe_instance_type_offerings(self, location_type, filters):
        return {"InstanceTypeOfferings": [{"Location": each} for each in self.cloud.read("offering_zones") if filters.rpartition("=")[2] in INSTANCE_TYPES]}

    def ec2_describe_images(self, image_ids):
        return {"Images": [] if image_ids == "ami-0" else [{"Architecture": "arm64" if image_ids.startswith("ami-13b") else "x86_64"}]}

    def logs_tail(self, group, since, log_stream_name_prefix=""):
        assert group in self.cloud.read("logs")
        return ["grep", "-e", f"^{log_stream_name_prefix}", str(self.cloud.directory / "cloudwatch")]

    def ssm_get_parameter(self, name):
        found = self.of_account("ssm_get_parameters", name, "json")["Parameters"]
        if not found:
            raise AwsError("ParameterNotFound")
        return {"Parameter": found[0]}

    def ssm_put_parameter(self, name, type, overwrite, value):
        with self.cloud.state() as state:
            put_parameter(state, name, value)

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
        return self.of_account("ec2_describe_instances", filters, "json")

    def ec2_terminate_instances(self, instance_ids):
        """The instance's Auto Scaling group launches another."""
        self.of_account("autoscaling_terminate_instance_in_auto_scaling_group", instance_ids, True)

    def ec2_get_console_output(self, latest, instance_id):
        return {"Output": self.cloud.instances[instance_id].console()}

    def ssm_start_session(self, target, document_name=None, parameters=None):
        return ["echo", target, document_name, parameters] if document_name else self.cloud.instances[target].inside("exec sh -e")

    def ssm_get_parameters_by_path(self, path, recursive=False):
        return self.of_account("ssm_get_parameters_by_path", path, "json", recursive)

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
        finally:
            if operation in OPERATIONS_THAT_MOVE_NODES:
                self.cloud.settle()
        return {"exec": response} if operation in ("start-session", "tail") else {"out": json.dumps(response) if response else "", "err": ""}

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
        overrides = " ".join(shlex.quote(f"{key}={value}") for key, value in parameters.items())
        done = self.run(f"aws cloudformation deploy --stack-name events --template-file millrace.yaml --capabilities CAPABILITY_IAM {' '.join(flags)} "
                        f"{'--parameter-overrides' if overrides else ''} {overrides}", check=check)
        assert "Traceback" not in done.stderr, done.stderr
        self.refusal = done.stderr
        return self.stacks[-1] if self.stacks else None
