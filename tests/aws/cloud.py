"""The state of a stand-in AWS account, without machines: an instance here takes its name and signals success at once.

Cloud.settle models what the nodes then do, for tests of the commands and of the template. account.py adds machines that
run the real boot step. cloudformation.py runs stacks on either.
"""

import itertools
import json
import pathlib
import re
import tempfile
import time
import uuid

import fake_tools
import scaling
from fake_tools import REGION
from stack_template import harness

PASSWORD = "firstPassword0123"
STACK = "events"
DEBIAN_IMAGES = "/aws/service/debian/release/13/latest/"
FOREIGN_IMAGE = "ami-0f0f"  # another Linux: it has aws, and no apt-get


def zone_of(node):
    return REGION + "abc"[(node - 1) % 3]


class Instance:
    numbers = itertools.cycle(range(10, 250))

    def __init__(self, account, node, zone, kind, tags):
        self.account, self.node, self.number = account, node, next(self.numbers)
        self.id, self.address = f"i-{self.number}", f"{account.network}.{self.number}"
        self.told, self.has_failed = {}, False  # of an instance without a machine: the variables of its user data
        account.instances[self.id] = self
        with account.state() as state:
            state["instances"][self.id] = {"instance-id": self.id, "instance-type": kind, "local-ipv4": self.address, "Tags": list(tags), "runs": True,
                                           "launched": fake_tools.now_text(), "ami-id": "ami-13a1", "events/maintenance/scheduled": "[]",
                                           "placement/availability-zone": zone, "placement/availability-zone-id": zone.replace("-1", "-az")}

    def console(self):
        said = "cannot install the package" if self.has_failed else f"node {self.node} serves, and the cluster is healthy"
        return f"[    9.1] cloud-init[512]: millrace: {said}\r\n" * 5 + "login:"

    def serves(self):
        return not self.has_failed

    def signal(self):
        with self.account.state() as state:
            return state["signals"].get(self.id, [None, None])[1]

    def terminate(self):
        with self.account.state() as state:
            state["instances"][self.id]["runs"] = False
            for volume in state["volumes"].values():
                volume["Attachments"] = [each for each in volume["Attachments"] if each["InstanceId"] != self.id]


class Cloud:
    network = "10.78.0"

    def __init__(self, test):
        self.test = test
        self.instances, self.subnet_zones = {}, {}
        self.fails = lambda node, launch_data: False  # whether an instance without a machine signals failure
        self.is_sold_out = lambda node, launch_data: False
        self.drained = set()  # for settle()
        self.scaling = scaling.AutoScaling(self)
        self.directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(prefix="millrace-aws-", dir="/tmp")))
        self.prepare_directory()
        (self.directory / "hosts").touch(0o644)
        empty = ("volumes", "instances", "names", "zones", "signals", "secrets", "keys", "objects", "buckets", "bucket_tags", "versions", "launch_templates",
                 "groups", "parameter_versions", "stack_statuses", "logs")
        (self.directory / "state.json").write_text(json.dumps({
            **{name: {} for name in empty}, "parameters": {DEBIAN_IMAGES + "amd64": "ami-13a1", DEBIAN_IMAGES + "arm64": "ami-13b1"},
            "dns_status": "INSYNC", "rights": [], "outages": [], "updates": False, "resolves_names": True, "undoes_attachments": False, "bucket_has_customer_key": False,
            "offering_zones": [REGION + each for each in ("-local-1a", "d", "c", "b", "a")]}))

    def prepare_directory(self):
        pass

    def state(self):
        return fake_tools.account_state(self.directory)

    def read(self, name):
        with self.state() as state:
            return state[name]

    def set(self, **values):
        with self.state() as state:
            state.update(values)

    def create_key(self):
        key = str(uuid.uuid4())
        harness.run(["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", self.directory / key])
        return key

    def create_volume(self, node, **facts):
        volume = f"vol-{uuid.uuid4().hex[:17]}"
        tags = [{"Key": "millrace:cluster", "Value": STACK}, {"Key": "millrace:node", "Value": str(node)}]
        with self.state() as state:
            state["volumes"][volume] = {"VolumeId": volume, "State": "available", "Size": 500, "CreateTime": "2026-12-01T10:00:00+00:00", "SnapshotId": "",
                                        "AvailabilityZone": zone_of(node), "Attachments": [], "Throughput": 125, "Tags": tags, **facts}
        return volume

    def start_instance(self, node, zone, launch_data, tags):
        instance = Instance(self, node, zone, launch_data["InstanceType"], tags)
        told = instance.told = dict(re.findall(r"^(\w+)=(.*)", launch_data["UserData"], re.MULTILINE))
        instance.has_failed = self.fails(node, launch_data)
        name = f"b{node}.{told['DOMAIN']}"
        with self.state() as state:
            state["signals"][instance.id] = [f"Node{node}", "FAILURE" if instance.has_failed else "SUCCESS"]
            if not instance.has_failed:
                state["zones"][told["HOSTED_ZONE"]]["records"][name] = {"Name": name, "Type": "A", "TTL": 10, "ResourceRecords": [{"Value": instance.address}]}
                state["volumes"][told["VOLUME"]]["Attachments"] = [{"InstanceId": instance.id, "State": "attached"}]
                state["parameters"][f"/millrace/{told['STACK']}/volumes/{told['VOLUME']}"] = str(node)
        return instance

    def pause(self, seconds):
        """In place of time.sleep in the stack's function."""

    def settle(self):
        """Replaces the outdated instances in turns, and writes the nodes' reports."""
        self.scaling.step()
        for name, group in self.read("groups").items():
            instances = [self.scaling.instances[name], *self.scaling.siblings(name)]
            agents = [each for each in instances if each and each.serves() and "TAKES_TURNS" in each.told]
            if agents and all(each and each.serves() for each in instances) and self.read("stack_statuses")[agents[0].told["STACK_ID"]].endswith("_COMPLETE"):
                versions = self.read("launch_templates")[group["LaunchTemplate"]["LaunchTemplateId"]]
                if versions[int(group["Instances"][0]["LaunchTemplate"]["Version"]) - 1] != versions[int(group["LaunchTemplate"]["Version"]) - 1]:
                    self.scaling.terminate(name)
                    self.scaling.step()
        for name, instance in self.scaling.instances.items():
            if instance and instance.serves() and "TAKES_TURNS" in instance.told:
                self._report(name, instance)

    def _report(self, name, instance):
        prefix, stack = f"/millrace/{instance.told['STACK']}", instance.told["STACK_ID"].rpartition("/")[2]
        with self.state() as state:
            token, action, *nodes = state["parameters"].get(f"{prefix}/resize/{stack}", "0 none").split()
            self.drained |= {int(each) for each in nodes if action == "drain"}
            fake_tools.put_parameter(state, f"{prefix}/status/{stack}/{instance.node}", json.dumps({
                "instance": instance.id, "instance_type": state["instances"][instance.id]["instance-type"], "time": int(time.time()), "launch_version": state["groups"][name]["LaunchTemplate"]["Version"],
                "wanted_version": str(state["parameter_versions"].get(f"{prefix}/wanted")), "resize": {"token": token},
                "restart": state["parameters"].get(f"{prefix}/restart/{stack}/{instance.node}", ""),
                "occupied": sorted(set(range(1, len(self.scaling.siblings(name)) + 2)) - self.drained)}))
