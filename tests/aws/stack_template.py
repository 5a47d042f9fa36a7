"""The template of `millrace aws template`, read as CloudFormation would."""

import pathlib
import re
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
import harness  # noqa: E402  (the path above makes it importable)


class Loader(yaml.CSafeLoader):
    """!Sub X becomes {"Sub": X}."""

    def function(self, name, node):
        return {name: self.construct_scalar(node) if isinstance(node, yaml.ScalarNode) else self.construct_sequence(node, deep=True)}


Loader.add_multi_constructor("!", Loader.function)


def printed(nodes_per_az, *flags):
    return harness.run([harness.BIN / "millrace", "aws", "template", "--nodes-per-az", str(nodes_per_az), *flags]).stdout


def parse(text):
    return yaml.load(text, Loader)


def load(nodes_per_az, *flags):
    return parse(printed(nodes_per_az, *flags))


def user_data(template, node, values):
    def filled(text):
        return re.sub(r"\$\{(.*?)\}", lambda found: values[found[1]], text)
    common = template["Resources"]["Common"]["Properties"]
    values = {**values, "Common.Start": filled(common["Start"]["Sub"]), "Common.End": common["End"]}
    return filled(template["Resources"][f"Template{node}"]["Properties"]["LaunchTemplateData"]["UserData"]["Fn::Base64"]["Sub"][0])


def statements(template, role="Role"):
    """Also those that depend on a condition, and those of separate policies."""
    policies = [*template["Resources"][role]["Properties"]["Policies"],
                *(each["Properties"] for each in template["Resources"].values() if {"Ref": role} in each.get("Properties", {}).get("Roles", []) and each["Type"] == "AWS::IAM::Policy")]
    return [each["If"][1] if "If" in each else each for policy in policies for each in policy["PolicyDocument"]["Statement"]]


def allowed_actions(template, role="Role"):
    actions = [each["Action"] for each in statements(template, role) if each["Effect"] == "Allow"]
    return [name for each in actions for name in ([each] if isinstance(each, str) else each)]
