#!/usr/bin/python3 -S
"""What an instance of the tests has in place of aws, the metadata service (curl), systemctl and apt-get; chosen by the name
that it is called by. FAKE_ACCOUNT is the directory of the account, FAKE_INSTANCE the id of the instance."""

import base64
import contextlib
import fcntl
import json
import os
import pathlib
import subprocess
import sys

HOSTS_BYTES = 2048


@contextlib.contextmanager
def account_state(directory):
    with open(directory / "state.json", "r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        state = json.load(file)
        yield state
        file.seek(0)
        file.write(json.dumps(state).ljust(os.fstat(file.fileno()).st_size))


def write_hosts(directory, names):
    """In place and always as long: every namespace has this file as its /etc/hosts."""
    with open(directory / "hosts", "r+") as file:
        file.write("".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **names}.items()).ljust(HOSTS_BYTES, "\n"))


class AwsError(Exception):
    pass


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
        volume["Attachments"] = [{"InstanceId": instance_id, "State": "attached"}]
        os.symlink(volume["loop"], f"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_{volume_id.replace('-', '')}")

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
        write_hosts(self.directory, self.state["names"])

    def kms_get_public_key(self, key_id, query, output):
        return self._openssl("pkey", "-in", self.directory / key_id, "-pubout", "-outform", "DER")

    def kms_sign(self, key_id, signing_algorithm, message_type, message, query, output):
        assert (signing_algorithm, message_type) == ("ECDSA_SHA_256", "DIGEST")
        return self._openssl("pkeyutl", "-sign", "-inkey", self.directory / key_id, "-pkeyopt", "digest:sha256", "-in", message.removeprefix("fileb://"))

    def secretsmanager_get_secret_value(self, secret_id, query, output):
        return self.state["secrets"][secret_id]

    def cloudformation_signal_resource(self, stack_name, logical_resource_id, unique_id, status):
        self.state["signals"][unique_id] = [logical_resource_id, status]
        if not self.state["updates"]:
            raise AwsError("ValidationError")

    @staticmethod
    def _openssl(*arguments):
        return base64.b64encode(subprocess.check_output(["openssl", *arguments])).decode()


def flags_of(words):
    flags = {}
    while words:
        name, has_value, value = words.pop(0).removeprefix("--").partition("=")
        flags[name.replace("-", "_")] = value if has_value or name.startswith("no-") else words.pop(0)
    return flags


def aws(directory, service, operation, *words):
    action = "s3:GetObject" if service == "s3" else f"{service}:{operation.title().replace('-', '')}"
    with account_state(directory) as state:
        try:
            if action not in state["rights"]:
                raise AwsError("UnauthorizedOperation" if service == "ec2" else "AccessDeniedException")
            if action in state["outages"]:
                raise AwsError("InternalFailure")
            if service == "s3":
                return subprocess.call(["cp", state["objects"][words[0]], words[1]])
            answer = getattr(Aws(directory, state), f"{service}_{operation}".replace("-", "_"))(**flags_of(list(words)))
        except AwsError as error:
            print(f"\nAn error occurred ({error}) when calling the {action.partition(':')[2]} operation", file=sys.stderr)
            return 254
    if answer is not None:
        print(answer)
    return 0


def curl(directory, *words):
    path = words[-1].removeprefix("http://169.254.169.254/latest/")
    if path.startswith("https://"):
        return 22  # the agent of Session Manager is not to be had
    if path == words[-1]:
        os.execv("/usr/bin/curl", ["curl", *words])
    if path == "api/token" and "PUT" in words:
        print("token", end="")
        return 0
    if "X-aws-ec2-metadata-token: token" not in words:
        return 22
    with account_state(directory) as state:
        print(state["instances"][os.environ["FAKE_INSTANCE"]][path.removeprefix("meta-data/")], end="")
    return 0


def systemctl(directory, *words):
    """The real one edits the links of units. Only the node is started here: the tests run the boot step themselves."""
    if "start" not in words:
        return subprocess.call(["/bin/systemctl", "--root=/", "--quiet", *words])
    if "millrace.service" not in words or os.path.exists("/run/millraced.pid"):
        return 0
    if os.path.realpath("/etc/systemd/system/millrace.service") == "/dev/null":
        return "Unit millrace.service is masked."
    command = pathlib.Path("/lib/systemd/system/millrace.service").read_text().partition("ExecStart=")[2].splitlines()[0].split()
    with open(directory / os.environ["FAKE_INSTANCE"] / "node.log", "ab") as log:
        node = subprocess.Popen(command, user="millrace", group="millrace", extra_groups=[], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    pathlib.Path("/run/millraced.pid").write_text(str(node.pid))
    return 0


def apt_get(directory, *words):
    """Everything but the package is on this machine already."""
    return subprocess.call(["dpkg", "--force-unsafe-io", "--no-triggers", "--install", words[-1]]) if words[-1].endswith(".deb") else 0


if __name__ == "__main__":
    tool = {"aws": aws, "curl": curl, "systemctl": systemctl, "apt-get": apt_get}[os.path.basename(sys.argv[0])]
    sys.exit(tool(pathlib.Path(os.environ["FAKE_ACCOUNT"]), *sys.argv[1:]))
