#!/usr/bin/env python3
"""The commands of docs/operations/aws.md as they are written, on stacks whose instances run the real boot step."""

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
                                                                for name, kind in (("OLD", "current"), ("WRONG", "foreign"))})

    def create(self, *flags, package="OLD", **options):
        return self.deploy(self.template, *flags, **EXISTING_VPC, DomainName=DOMAIN, PackageUrl=f"s3://my-bucket/{package}.deb", **options)

    def on_node(self, stack, arguments, node=1):
        return stack.instance(node).run(f"{ON_A_NODE} {arguments}")

    def write_a_record(self, stack):
        self.on_node(stack, "topic create orders")
        self.on_node(stack, "produce orders <<<'a book'")

    def test_the_trial_and_its_removal(self):
        package = shutil.copy(packages.built()["current"], self.workstation.directory / "millrace_1.0+deb13_amd64.deb")
        (self.workstation.directory / "dev").write_text(f'#!/bin/sh\n[ "$*" = "package --release trixie --arch amd64" ] && echo {package}\n')
        (self.workstation.directory / "dev").chmod(0o755)
        [trial], [removal] = documented("Deploy a trial"), documented("Remove the trial")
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

    @harness.long_only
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
        self.shell("millrace aws status events --wait")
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


if __name__ == "__main__":
    namespaces.main()
