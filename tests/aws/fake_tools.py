"""The part of fake_tools.sh that needs the account's state. The first argument names the function.

FAKE_ACCOUNT is the directory of the account, FAKE_INSTANCE the id of the instance. A test starts this program thousands of
times, so only the functions that use subprocess import it.
"""

import base64
import contextlib
import fcntl
import json
import os
import pathlib
import sys
import time

HOSTS_BYTES = 2048
PARAMETER_BYTES_MAX = 4096
REGION = "test-1"
# As the aws command of Debian 12 shows them: without BaselineBandwidthInGbps.
INSTANCE_TYPES = {
    name: {"ProcessorInfo": {"SupportedArchitectures": [processor]}, "EbsInfo": {"EbsOptimizedInfo": {"BaselineThroughputInMBps": ebs}},
           "NetworkInfo": {"NetworkPerformance": network}}
    for name, processor, ebs, network in [("m7i.large", "x86_64", 81.25, "Up to 12.5 Gigabit"), ("m7i.xlarge", "x86_64", 156.25, "Up to 12.5 Gigabit"),
                                          ("m7i.2xlarge", "x86_64", 312.5, "Up to 12.5 Gigabit"), ("m7g.large", "arm64", 78.75, "Up to 12.5 Gigabit"),
                                          ("c6i.large", "x86_64", 81.25, "Up to 12.5 Gigabit"), ("c6i.8xlarge", "x86_64", 1250, "12.5 Gigabit")]}
INSTANCE_TYPES["c8i.large"] = {**INSTANCE_TYPES["c6i.large"], "NetworkInfo": {"NetworkCards": [{"BaselineBandwidthInGbps": 0.937}]}}  # as a newer command does


@contextlib.contextmanager
def account_state(directory):
    with open(directory / "state.json", "r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        state = json.load(file)
        yield state
        file.seek(0)
        file.write(json.dumps(state).ljust(os.fstat(file.fileno()).st_size))


def write_hosts(directory, names):
    """Writes the file in place and at a fixed length, because every namespace has it as its /etc/hosts."""
    with open(directory / "hosts", "r+") as file:
        file.write("".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **names}.items()).ljust(HOSTS_BYTES, "\n"))


class AwsError(Exception):
    pass


def has_tags(tags, filters):
    """Whether the tags match all tag filters, which are written Name=tag:KEY,Values=VALUE."""
    wanted = [each.removeprefix("Name=tag:").split(",Values=") for each in as_list(filters) if each.startswith("Name=tag:")]
    return all({"Key": key, "Value": value} in tags for key, value in wanted)


def as_list(value):
    return value if isinstance(value, list) else [value]


def put_parameter(state, name, value):
    assert len(value) <= PARAMETER_BYTES_MAX and "{{" not in value, value
    state["parameters"][name] = value
    state["parameter_versions"][name] = state["parameter_versions"].get(name, 0) + 1


def now_text():
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime()) + f".{time.time_ns() % 10**9 // 1000:06}+00:00"


def link_device(volumes, volume_id):
    os.symlink(volumes[volume_id]["loop"], f"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_{volume_id.replace('-', '')}")


class Aws:
    """Each method is an operation, with the flags that it may be given."""

    def __init__(self, directory, state):
        self.directory, self.state = directory, state

    def ec2_describe_volumes(self, volume_ids, output):
        if volume_ids not in self.state["volumes"]:
            raise AwsError("InvalidVolume.NotFound")
        return json.dumps({"Volumes": [self.state["volumes"][volume_ids]]})

    def ec2_attach_volume(self, volume_id, instance_id, device):
        volume = self.state["volumes"][volume_id]
        if volume["Attachments"]:
            raise AwsError("VolumeInUse")
        if volume["AvailabilityZone"] != self.state["instances"][instance_id]["placement/availability-zone"]:
            raise AwsError("InvalidVolume.ZoneMismatch")
        if "KmsKeyId" in volume and "kms:CreateGrant" not in self.state["rights"]:
            if self.state["undoes_attachments"]:
                return
            raise AwsError("CustomerKeyHasBeenRevoked")
        volume["Attachments"] = [{"InstanceId": instance_id, "State": "attached"}]
        link_device(self.state["volumes"], volume_id)

    def ec2_describe_instance_types(self, instance_types, output):
        if instance_types not in INSTANCE_TYPES:
            raise AwsError("InvalidInstanceType")
        return json.dumps({"InstanceTypes": [INSTANCE_TYPES[instance_types]]})

    def ec2_describe_subnets(self, filters, output):
        assert filters.startswith("Name=vpc-id,Values=")
        return json.dumps({"Subnets": [{"CidrBlock": f"10.78.{number}.0/24", "AvailabilityZone": REGION + zone, "AvailabilityZoneId": f"test-az{zone}"}
                                       for number, zone in enumerate("abcd")]})

    def ec2_modify_volume(self, volume_id, size, output):
        self.state["volumes"][volume_id]["Size"] = int(size)
        return json.dumps({"VolumeModification": {"TargetSize": int(size)}})

    def ec2_describe_images(self, image_ids, query, output):
        return "2026-12-01T10:00:00.000Z"

    def ec2_describe_instances(self, filters, output):
        def devices(name):
            has_volume = any(each["InstanceId"] == name for volume in self.state["volumes"].values() for each in volume["Attachments"])
            return [{"DeviceName": each} for each in ("/dev/xvda", "/dev/sdf")[:1 + has_volume]]
        return json.dumps({"Reservations": [{"Instances": [{"InstanceId": name, "Tags": each["Tags"], "LaunchTime": each["launched"], "BlockDeviceMappings": devices(name)}]}
                                            for name, each in self.state["instances"].items() if each["runs"] and has_tags(each["Tags"], filters)]})

    def ec2_describe_launch_templates(self, launch_template_ids, output):
        return json.dumps({"LaunchTemplates": [{"LaunchTemplateId": each, "LatestVersionNumber": len(self.state["launch_templates"][each])}
                                               for each in as_list(launch_template_ids)]})

    def ec2_describe_launch_template_versions(self, launch_template_id, versions, output):
        data = self.state["launch_templates"][launch_template_id][-1 if versions == "$Latest" else int(versions) - 1]
        return json.dumps({"LaunchTemplateVersions": [{"LaunchTemplateData": {**data, "UserData": base64.b64encode(data["UserData"].encode()).decode()}}]})

    def autoscaling_describe_auto_scaling_groups(self, filters, output):
        return json.dumps({"AutoScalingGroups": [each for each in self.state["groups"].values() if has_tags(each["Tags"], filters)]})

    def autoscaling_terminate_instance_in_auto_scaling_group(self, instance_id, no_should_decrement_desired_capacity):
        """scaling.py carries it out."""
        found = [each for group in self.state["groups"].values() for each in group["Instances"] if each["InstanceId"] == instance_id]
        if not found:
            raise AwsError("ValidationError")
        found[0]["LifecycleState"] = "Terminating"

    def cloudformation_describe_stacks(self, stack_name, query, output):
        return self.state["stack_statuses"][stack_name]

    def logs_create_log_stream(self, log_group_name, log_stream_name):
        if log_stream_name in self.state["logs"].setdefault(log_group_name, {}):
            raise AwsError("ResourceAlreadyExistsException")
        self.state["logs"][log_group_name][log_stream_name] = 0

    def logs_put_log_events(self, log_group_name, log_stream_name, log_events):
        """The lines go into a file, because every call reads and writes the state."""
        events = json.loads(pathlib.Path(log_events.removeprefix("file://")).read_text())
        times = [each["timestamp"] for each in events]
        assert times == sorted(times) and times[-1] - times[0] < 86_400_000 and all(each["message"] for each in events)
        self.state["logs"][log_group_name][log_stream_name] += len(events)
        with open(self.directory / "cloudwatch", "a") as file:
            file.writelines(f"{log_stream_name} {each['message']}\n" for each in events)

    def _parameters(self, is_wanted):
        return json.dumps({"Parameters": [{"Name": name, "Value": value, "Version": self.state["parameter_versions"].get(name, 1)}
                                          for name, value in self.state["parameters"].items() if is_wanted(name)]})

    def ssm_get_parameters(self, names, output):
        return self._parameters(lambda name: name in as_list(names))

    def ssm_get_parameters_by_path(self, path, output, recursive=False):
        return self._parameters(lambda name: name.startswith(path + "/") if recursive else name.rpartition("/")[0] == path)

    def ssm_delete_parameter(self, name):
        assert "/turns/" in name, "the role may delete no other"
        if self.state["parameters"].pop(name, None) is None:
            raise AwsError("ParameterNotFound")

    def ssm_get_parameter(self, name, query, output):
        if name not in self.state["parameters"]:
            raise AwsError("ParameterNotFound")
        return self.state["parameters"][name]

    def ssm_put_parameter(self, name, type, value, no_overwrite=False, overwrite=False):
        if overwrite and "/status/" not in name:
            raise AwsError("AccessDeniedException")
        if name in self.state["parameters"] and not overwrite:
            raise AwsError("ParameterAlreadyExists")
        put_parameter(self.state, name, value)

    def route53_change_resource_record_sets(self, hosted_zone_id, change_batch, query=None, output=None):
        record = json.loads(change_batch)["Changes"][0]["ResourceRecordSet"]
        self.state["names"][record["Name"]] = record["ResourceRecords"][0]["Value"]
        self.state["zones"][hosted_zone_id]["records"][record["Name"]] = record
        if self.state["resolves_names"]:
            write_hosts(self.directory, self.state["names"])
        return "/change/C1"

    def route53_get_change(self, id, query, output):
        return self.state["dns_status"]

    def kms_get_public_key(self, key_id, query, output):
        return self._openssl("pkey", "-in", self.directory / key_id, "-pubout", "-outform", "DER")

    def kms_sign(self, key_id, signing_algorithm, message_type, message, query, output):
        assert (signing_algorithm, message_type) == ("ECDSA_SHA_256", "DIGEST")
        return self._openssl("pkeyutl", "-sign", "-inkey", self.directory / key_id, "-pkeyopt", "digest:sha256", "-in", message.removeprefix("fileb://"))

    def secretsmanager_get_secret_value(self, secret_id, query, output):
        return self.state["secrets"][secret_id]

    def cloudformation_signal_resource(self, stack_name, logical_resource_id, unique_id, status):
        self.state["signals"].setdefault(unique_id, [logical_resource_id, status])  # CloudFormation acts on the first
        if not self.state["updates"]:
            raise AwsError("ValidationError")

    @staticmethod
    def _openssl(*arguments):
        import subprocess
        return base64.b64encode(subprocess.check_output(["openssl", *arguments])).decode()


def flags_of(words):
    """A flag without a value is True, one with several a list."""
    flags = {}
    while words:
        name, has_value, value = words.pop(0).removeprefix("--").partition("=")
        values = [value] if has_value else []
        while words and not has_value and not words[0].startswith("--"):
            values.append(words.pop(0))
        flags[name.replace("-", "_")] = values[0] if len(values) == 1 else values or True
    return flags


def real_aws(directory, command, service, operation, *words):
    """Runs the real command, and then does on this machine what its request would cause in AWS."""
    import subprocess
    code = subprocess.call([command, service, operation, *words])
    with account_state(directory) as state:
        if code == 0 and operation == "attach-volume":
            link_device(state["volumes"], flags_of(list(words))["volume_id"])
        elif code == 0 and operation == "change-resource-record-sets":
            Aws(directory, state).route53_change_resource_record_sets("Z1", flags_of(list(words))["change_batch"])
    return code


def pass_gate(directory: pathlib.Path, operation: str) -> None:
    """Waits while Account.hold_calls() holds the operation."""
    with contextlib.suppress(FileNotFoundError), open(directory / f"{operation}.gate", "r+") as gate:
        print("waiting", file=gate, flush=True)
        fcntl.flock(gate, fcntl.LOCK_SH)


def aws(directory, service, operation, *words):
    pass_gate(directory, operation)
    with account_state(directory) as state:
        command = state.get("real_aws")
    if command:
        return real_aws(directory, command, service, operation, *words)
    action = "s3:GetObject" if service == "s3" else f"{service}:{operation.title().replace('-', '')}"
    with account_state(directory) as state:
        try:
            if action not in state["rights"]:
                raise AwsError("UnauthorizedOperation" if service == "ec2" else "AccessDeniedException")
            if action in state["outages"]:
                raise AwsError("InternalFailure")
            if service == "s3":
                if words[0] not in state["objects"]:
                    raise AwsError("404")
                if state["bucket_has_customer_key"] and "kms:Decrypt" not in state["rights"]:
                    raise AwsError("AccessDenied")
                return os.spawnlp(os.P_WAIT, "cp", "cp", state["objects"][words[0]], words[1])
            answer = getattr(Aws(directory, state), f"{service}_{operation}".replace("-", "_"))(**flags_of(list(words)))
        except AwsError as error:
            print(f"\nAn error occurred ({error}) when calling the {action.partition(':')[2]} operation", file=sys.stderr)
            return 254
    if answer is not None:
        print(answer)
    return 0


def print_instance_metadata(directory, path):
    with account_state(directory) as state:
        print(state["instances"][os.environ["FAKE_INSTANCE"]][path], end="")
    return 0


def node_pid():
    """Returns nothing unless the node runs. An ended node stays a zombie until the test waits for it."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        pid = pathlib.Path("/run/millraced.pid").read_text()
        if pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z":
            return int(pid)


def restart_node(directory):
    if pid := node_pid():
        os.kill(pid, 15)
    while node_pid():
        time.sleep(0.05)
    return start_node(directory)


def request_reboot(directory):
    with account_state(directory) as state:
        state["instances"][os.environ["FAKE_INSTANCE"]]["reboots"] = True
    return 0


def print_journal(directory, *words):
    """The node's log, whose line numbers are the cursors."""
    log = directory / os.environ["FAKE_INSTANCE"] / "node.log"
    first = int(words[-1]) + 1 if "--after-cursor" in words else 0
    for number, line in list(enumerate(log.read_text().splitlines() if log.exists() else []))[first:]:
        print(json.dumps({"__CURSOR": str(number), "__REALTIME_TIMESTAMP": str(time.time_ns() // 1000), "MESSAGE": line}))
    return 0


def start_node(directory):
    import subprocess
    if node_pid():
        return 0
    if os.path.realpath("/etc/systemd/system/millrace.service") == "/dev/null":
        return "Unit millrace.service is masked."
    command = pathlib.Path("/lib/systemd/system/millrace.service").read_text().partition("ExecStart=")[2].splitlines()[0].split()
    with account_state(directory) as state:
        address = state["instances"][os.environ["FAKE_INSTANCE"]]["local-ipv4"]
    if address.startswith("127."):  # the instances share one network, so none may listen on all addresses
        subprocess.check_call(["sed", "-i", f"/^listeners=/s,://:,://{address}:,g; /^millrace.http.listener=/s,0.0.0.0,{address},", "/etc/millrace/millrace.properties"])
    with open(directory / os.environ["FAKE_INSTANCE"] / "node.log", "ab") as log:
        node = subprocess.Popen(command, user="millrace", group="millrace", extra_groups=[], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                start_new_session=True)
    pathlib.Path("/run/millraced.pid").write_text(str(node.pid))
    return 0


if __name__ == "__main__":
    tool = {"aws": aws, "metadata": print_instance_metadata, "start-node": start_node, "restart-node": restart_node, "reboot": request_reboot,
            "has-failed": lambda directory: int(not os.path.exists("/run/millraced.pid") or bool(node_pid())), "journal": print_journal}[sys.argv[1]]
    sys.exit(tool(pathlib.Path(os.environ["FAKE_ACCOUNT"]), *sys.argv[2:]))
