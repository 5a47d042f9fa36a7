#!/usr/bin/python3
"""Templates for 1 to 3 nodes in a zone: cfn-lint, and what it does not see."""

import os
import pathlib
import tempfile
import unittest

import stack_template
from stack_template import harness

SIZES = (1, 2, 3)
DIRECT_UPLOAD_BYTES_MAX = 51_200


def of_type(template, kind):
    return {name: each for name, each in template["Resources"].items() if each["Type"] == f"AWS::{kind}"}


class TemplateTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.templates = {size: stack_template.load(size) for size in SIZES}

    def test_cfn_lint(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for size in SIZES:
            (directory / f"{size}.yaml").write_text(stack_template.printed(size))
        self.assertLess(len(stack_template.printed(SIZES[-1])), DIRECT_UPLOAD_BYTES_MAX)
        harness.fetch.fetch("python", pathlib.Path(__file__).parent)
        tools = harness.fetch.directory("python", pathlib.Path(__file__).parent)
        harness.run(["/usr/bin/python3", tools / "bin" / "cfn-lint", *directory.iterdir()], env={**os.environ, "PYTHONPATH": str(tools)})

    def test_growth_changes_nothing_that_exists(self):
        for size in SIZES[:-1]:
            for section in ("Parameters", "Conditions", "Resources", "Outputs"):
                before, after = self.templates[size][section], self.templates[size + 1][section]
                self.assertEqual({name: after[name] for name in before}, before)

    def test_nodes_are_replaced_one_by_one_in_the_zones_of_their_volumes(self):
        for size, template in self.templates.items():
            groups = of_type(template, "AutoScaling::AutoScalingGroup")
            self.assertEqual(list(groups), [f"Node{n}" for n in range(1, 3 * size + 1)])
            self.assertEqual([group["DependsOn"] for group in groups.values()][1:], list(groups)[:-1])
            for group, volume, zone in zip(groups.values(), of_type(template, "EC2::Volume").values(), "ABC" * size, strict=True):
                properties, update = group["Properties"], group["UpdatePolicy"]["AutoScalingRollingUpdate"]
                self.assertEqual((properties["VPCZoneIdentifier"], volume["Properties"]["AvailabilityZone"]), ([{"Ref": f"Subnet{zone}"}], {"Ref": f"Zone{zone}"}))
                self.assertEqual((properties["MinSize"], properties["MaxSize"], properties["HealthCheckType"]), ("1", "1", "EC2"))
                # CloudFormation refuses more than an hour, and as many instances in service as there may be.
                self.assertEqual((update["MinInstancesInService"], update["PauseTime"], update["WaitOnResourceSignals"]), (0, "PT1H", True))
                self.assertNotIn("CreationPolicy", group, "node 1 would wait for a cluster whose other nodes wait for it")

    def test_ports_are_open_to_named_groups_only(self):
        for template in self.templates.values():
            rules = [rule for group in of_type(template, "EC2::SecurityGroup").values() for rule in group["Properties"]["SecurityGroupIngress"]]
            rules += [each["Properties"] for each in of_type(template, "EC2::SecurityGroupIngress").values()]
            self.assertEqual(sorted((rule["FromPort"], rule["ToPort"], rule["SourceSecurityGroupId"]["Ref"]) for rule in rules),
                             [(9092, 9092, "ClientSecurityGroupId"), (9093, 9094, "NodeGroup"), (9644, 9644, "MonitoringSecurityGroupId")])

    def test_data_outlives_the_stack_and_no_node_may_detach_or_delete(self):
        for size, template in self.templates.items():
            kept = [each for kind in ("EC2::Volume", "KMS::Key", "Route53::HostedZone", "SecretsManager::Secret") for each in of_type(template, kind).values()]
            self.assertEqual([(each["DeletionPolicy"], each["UpdateReplacePolicy"]) for each in kept], [("RetainExceptOnCreate", "Retain")] * (3 * size + 3))
            self.assertNotRegex(" ".join(stack_template.allowed_actions(template)), r"Detach|Delete|\*")


if __name__ == "__main__":
    unittest.main()
