#!/usr/bin/python3
"""The commands of docs/operations/aws.md as they are written, on stacks whose instances run the real boot step."""

import json
import shutil
import unittest

import packages
import stack_template
from account import DOMAIN, Account
from cloud import FOREIGN_IMAGE
from stack_template import harness
from workstation import EXISTING_VPC, Workstation, documented

from harness import namespaces  # found through stack_template

ON_A_NODE = "millrace --command-config /etc/millrace/node-client.properties"


@namespaces.required
class TrialTest(unittest.TestCase):
    def setUp(self):
        self.account = Account(self)
        self.workstation = Workstation(self.account)
        self.deploy, self.shell = self.workstation.deploy, self.workstation.run
        self.template = stack_template.printed(1)
        built = packages.built()
        self.account.set(buckets={"my-bucket": "own"}, objects={f"s3://my-bucket/{name}.deb": built[kind]
                                                                for name, kind in (("OLD", "current"), ("NEW", "newer"), ("WRONG", "foreign"))})

    def create(self, *flags, package="OLD", **options):
        return self.deploy(self.template, *flags, **EXISTING_VPC, DomainName=DOMAIN, PackageUrl=f"s3://my-bucket/{package}.deb", **options)

    def on_node(self, stack, arguments, node=1):
        return stack.instance(node).run(f"{ON_A_NODE} {arguments}")

    def write_a_record(self, stack):
        self.on_node(stack, "topic create orders")
        self.on_node(stack, "produce orders <<<'a book'")

    def follow(self, stack, script):
        """Runs commands of the page as the administrator, with the page's function `update`."""
        self.account.authority = stack.resources["Authority"].id
        update = documented("Upgrade, new image, larger machines")[0].splitlines()[0]
        flags = " ".join(self.account.admin().flags())
        login = f'millrace() {{ command millrace -b {self.account.address} {flags} "$@"; }}'
        return self.shell(f"{update}\n{login}\n{script}")

    def test_the_trial_and_its_removal(self):
        package = shutil.copy(packages.built()["current"], self.workstation.directory / "millrace_1.0+deb13_amd64.deb")
        (self.workstation.directory / "dev").write_text(f'#!/bin/sh\n[ "$*" = "package --release trixie --arch amd64" ] && echo {package}\n')
        (self.workstation.directory / "dev").chmod(0o755)
        [trial], [removal] = documented("A trial"), documented("Remove the trial")
        create, shell, *on_the_node = trial.splitlines(keepends=True)
        self.assertLessEqual(len(trial.splitlines()), 5)
        self.assertIn("nodes 1 to 3 are ready", self.shell(create).stderr)
        self.assertEqual(self.shell(shell, stdin="".join(on_the_node)).stdout.splitlines()[-1], "hello")

        code, shown = self.workstation.run_at_terminal(removal.replace("trial-bucket-...", self.workstation.stacks[0].outputs["Bucket"]), "y\n")
        self.assertEqual(code, 0, shown)
        self.assertIn("(3 volumes with all records)? [y/N]", shown)
        self.assertEqual([self.account.read(name) for name in ("volumes", "buckets")], [{}, {"my-bucket": "own"}])
        # Account created these itself.
        self.assertEqual((list(self.account.read("zones")), list(self.account.read("secrets"))), (["Z1"], ["secret"]))
        self.assertEqual([name for name in self.account.read("parameters") if name.startswith("/millrace")], [])
        self.assertEqual([name for name, each in self.account.read("instances").items() if each["runs"]], [])

    def test_a_wrong_package_or_image_fails_the_creation_and_one_update_corrects_it(self):
        stack = self.create("--disable-rollback", package="WRONG", check=False)
        self.assertEqual((stack.status, stack.events[-1]["LogicalResourceId"]), ("CREATE_FAILED", "Node1"))
        self.assertIn("millrace: cannot install s3://my-bucket/WRONG.deb on Debian", stack.instance(1).console())
        self.create("--disable-rollback", ImageId=FOREIGN_IMAGE, check=False)
        self.assertEqual((stack.status, stack.events[-1]["LogicalResourceId"]), ("UPDATE_FAILED", "Node1"))
        self.create("--disable-rollback", ImageId="")
        self.on_node(stack, "cluster health")

    @harness.long_only
    def test_one_update_corrects_a_stack_of_e795e9a_that_never_formed(self):
        self.template, current = (harness.ROOT / "tests" / "golden" / "aws" / "e795e9a.yaml").read_text(), self.template
        stack = self.create(package="WRONG", ImageId="ami-12")
        self.deploy(current, "--disable-rollback", PackageUrl="s3://my-bucket/OLD.deb")
        self.on_node(stack, "cluster health")

    @harness.long_only
    def test_a_new_stack_on_the_volumes_of_a_deleted_one(self):
        """The stack has six nodes: 4 to 6 are launched only after the signal of node 3, and the cluster is not healthy without them."""
        self.template = stack_template.printed(2)
        stack = self.create()
        harness.wait_until(lambda: all(stack.instance(node).signal() for node in (4, 5, 6)), "nodes 4 to 6", 120, pause=0.5)
        self.write_a_record(stack)
        self.shell("aws cloudformation delete-stack --stack-name events")
        stack = self.create(**{f"ExistingVolume{node}": stack.resources[f"Volume{node}"].id for node in range(1, 7)})
        self.on_node(stack, "cluster health --wait 80s")
        self.assertEqual(self.on_node(stack, "consume orders --exit-at-end"), "a book\n")
        stack.instance(3).stop_node()  # from now on, node 1 signals only for a healthy cluster
        self.account.boot_settings = {"SIGNAL_SECONDS": 10}
        stack.returns_failed_resources = False
        self.deploy(self.template, "--disable-rollback", InstanceType="m7i.xlarge", check=False)
        self.assertEqual((stack.status, stack.events[-1]["LogicalResourceId"]), ("UPDATE_FAILED", "Node1"))

    def write_records_to_copy(self, stack):
        self.on_node(stack, "topic create orders")
        stack.instance(1).run(f"head -c 40M /dev/urandom | base64 --wrap 10000 | {ON_A_NODE} produce orders")

    def slow_down_new_instances_of(self, slow_node):
        start = self.account.start_instance

        def start_behind_a_slow_link(node, *arguments):
            instance = start(node, *arguments)
            if node == slow_node:
                harness.run(["tc", "qdisc", "add", "dev", instance.id, "root", "tbf", "rate", "2mbit", "burst", "128k", "latency", "50ms"])
            return instance
        self.account.start_instance = start_behind_a_slow_link

    @harness.long_only
    def test_an_update_stops_at_node_1_while_node_3_of_a_restored_cluster_copies(self):
        """The cluster has never been healthy in this stack, but it serves, so nodes 1 and 2 may no longer signal early."""
        stack = self.create()
        self.write_records_to_copy(stack)
        self.shell("aws cloudformation delete-stack --stack-name events")
        self.slow_down_new_instances_of(3)
        parameters = {**EXISTING_VPC, "DomainName": DOMAIN, **{f"ExistingVolume{node}": stack.resources[f"Volume{node}"].id for node in (1, 2)}}
        restore = "millrace aws create events --package s3://my-bucket/OLD.deb " + " ".join(f"--set {name}={value}" for name, value in parameters.items())
        self.shell(restore, check=False)
        stack = self.workstation.stacks[-1]
        self.on_node(stack, "quorum remove-voter --node 3 --force")
        stack.instance(3).power_off()
        self.shell(restore)
        second = stack.instance(2)
        self.account.boot_settings, stack.returns_failed_resources = {"SIGNAL_SECONDS": 20}, False
        self.deploy(self.template, "--disable-rollback", InstanceType1="m7i.xlarge", InstanceType2="m7i.xlarge", check=False)
        self.assertEqual((stack.status, stack.events[-1]["LogicalResourceId"]), ("UPDATE_FAILED", "Node1"))
        self.assertIs(stack.instance(2), second)

    @harness.long_only
    def test_an_update_for_a_lost_volume_does_not_wait_for_the_copy(self):
        stack = self.create()
        self.write_records_to_copy(stack)
        self.slow_down_new_instances_of(2)
        stack.instance(2).stop_node()
        self.on_node(stack, "quorum remove-voter --node 2 --force")
        self.deploy(self.template, "--disable-rollback", ExistingVolume2=self.account.create_volume(2))
        harness.wait_until(lambda: "serves on its new volume and copies its records" in stack.instance(2).console(), "node 2 to say that it copies")
        self.assertFalse(json.loads(self.on_node(stack, "cluster health -o json || true"))["items"][0]["healthy"])
        third = stack.instance(3)
        self.deploy(self.template, "--disable-rollback", InstanceType2="m7i.xlarge")  # another instance knows that the volume is being filled
        self.account.boot_settings, stack.returns_failed_resources = {"SIGNAL_SECONDS": 25}, False
        self.deploy(self.template, "--disable-rollback", InstanceType2="m7i.2xlarge", InstanceType3="m7i.xlarge", check=False)
        self.assertIn("this update replaces further nodes", stack.instance(2).console())
        self.assertIs(stack.instance(3), third)
        harness.run(["tc", "qdisc", "del", "dev", stack.instance(2).id, "root"])
        harness.wait_until(lambda: not stack.instance(2).path("/var/lib/millrace/copying").exists(), "the end of the copy", 90, pause=0.5)
        self.on_node(stack, "cluster health")

    @harness.long_only
    def test_the_steps_after_the_rollback_of_an_upgrade(self):
        stack = self.create()
        self.write_a_record(stack)
        self.fail_at_node_2(stack, PackageUrl="s3://my-bucket/NEW.deb")
        self.assertEqual(stack.status, "UPDATE_ROLLBACK_FAILED")
        self.follow(stack, documented("An update fails")[1].replace("i-...", stack.instance(1).id))
        self.assertEqual(stack.status, "UPDATE_ROLLBACK_COMPLETE")
        self.assertEqual(self.on_node(stack, "consume orders --exit-at-end"), "a book\n")

    def fail_at_node_2(self, stack, *flags, **change):
        """The new instance of node 2 runs on its volume, and then signals failure."""
        start = self.account.start_instance

        def start_once_without_time(node, *arguments):
            if node == 2:
                self.account.start_instance, self.account.boot_settings = start, {"SIGNAL_SECONDS": 0}
            instance = start(node, *arguments)
            if node == 2:
                self.account.boot_settings = {}
                harness.wait_until(lambda: instance.signal() and "msg=ready" in (instance.directory / "node.log").read_text(), "node 2 to use its volume", 100, pause=0.2)
            return instance
        self.account.start_instance = start_once_without_time
        self.deploy(self.template, *flags, check=False, **change)

    def check_versions_and_record(self, stack):
        for node in (1, 2, 3):
            self.assertIn(packages.NEWER_VERSION, stack.instance(node).run("millraced --version"))
        self.on_node(stack, "cluster health")
        self.assertEqual(self.on_node(stack, "consume orders --exit-at-end"), "a book\n")

    def check_the_steps_after_a_failed_update(self, returns_failed_resources):
        stack = self.create()
        stack.returns_failed_resources = returns_failed_resources
        self.write_a_record(stack)
        self.fail_at_node_2(stack, "--disable-rollback", PackageUrl="s3://my-bucket/NEW.deb")
        self.assertEqual((stack.status, f"install {packages.NEWER_VERSION} or newer" in stack.instance(2).console()), ("UPDATE_FAILED", returns_failed_resources))
        first = stack.instance(1)
        self.follow(stack, "update --parameter-overrides PackageUrl=s3://my-bucket/NEW.deb")
        self.assertIs(stack.instance(1), first)
        self.check_versions_and_record(stack)
        self.fail_at_node_2(stack, "--disable-rollback", InstanceType="m7i.2xlarge")
        for line, replaced in zip(documented("An update fails")[0].splitlines(), ([2, 3], [1]), strict=True):
            before = {node: stack.instance(node) for node in (1, 2, 3)}
            self.follow(stack, line)
            self.assertEqual([node for node in before if stack.instance(node) is not before[node]], replaced)
        self.assertEqual([each["instance-type"] for each in self.account.read("instances").values() if each["runs"]], ["m7i.xlarge"] * 3)

    @harness.long_only
    def test_an_update_fails_and_aws_returns_the_node_to_its_old_state(self):
        self.check_the_steps_after_a_failed_update(returns_failed_resources=True)

    @harness.long_only
    def test_an_update_fails_and_aws_leaves_the_node_alone(self):
        self.check_the_steps_after_a_failed_update(returns_failed_resources=False)


if __name__ == "__main__":
    namespaces.main()
