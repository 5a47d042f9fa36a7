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

HOSTS_BYTES = 2048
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

    def ec2_describe_instances(self, filters, output):
        return json.dumps({"Reservations": [{"Instances": [{"InstanceId": name, "Tags": each["Tags"]}]}
                                            for name, each in self.state["instances"].items() if each["runs"] and has_tags(each["Tags"], filters)]})

    def ec2_describe_launch_templates(self, launch_template_ids, output):
        return json.dumps({"LaunchTemplates": [{"LaunchTemplateId": each, "LatestVersionNumber": len(self.state["launch_templates"][each])}
                                               for each in as_list(launch_template_ids)]})

    def ssm_get_parameter(self, name, query, output):
        if name not in self.state["parameters"]:
            raise AwsError("ParameterNotFound")
        return self.state["parameters"][name]

    def ssm_put_parameter(self, name, type, no_overwrite, value):
        if name in self.state["parameters"]:
            raise AwsError("ParameterAlreadyExists")
        self.state["parameters"][name] = value

    def route53_change_resource_record_sets(self, hosted_zone_id, change_batch):
        record = json.loads(change_batch)["Changes"][0]["ResourceRecordSet"]
        self.state["names"][record["Name"]] = record["ResourceRecords"][0]["Value"]
        self.state["zones"][hosted_zone_id]["records"][record["Name"]] = record
        if self.state["resolves_names"]:
            write_hosts(self.directory, self.state["names"])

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


def aws(directory, service, operation, *words):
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


def start_node(directory):
    import subprocess
    if os.path.exists("/run/millraced.pid"):
        return 0
    if os.path.realpath("/etc/systemd/system/millrace.service") == "/dev/null":
        return "Unit millrace.service is masked."
    command = pathlib.Path("/lib/systemd/system/millrace.service").read_text().partition("ExecStart=")[2].splitlines()[0].split()
    with account_state(directory) as state:
        address = state["instances"][os.environ["FAKE_INSTANCE"]]["local-ipv4"]
    if address.startswith("127."):  # the instances share one network, so none may listen on all addresses
        subprocess.check_call(["sed", "-i", f"/^listeners=/s,://:,://{address}:,g", "/etc/millrace/millrace.properties"])
    with open(directory / os.environ["FAKE_INSTANCE"] / "node.log", "ab") as log:
        node = subprocess.Popen(command, user="millrace", group="millrace", extra_groups=[], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                start_new_session=True)
    pathlib.Path("/run/millraced.pid").write_text(str(node.pid))
    return 0


if __name__ == "__main__":
    tool = {"aws": aws, "metadata": print_instance_metadata, "start-node": start_node}[sys.argv[1]]
    sys.exit(tool(pathlib.Path(os.environ["FAKE_ACCOUNT"]), *sys.argv[2:]))
