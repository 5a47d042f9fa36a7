"""A stand-in for CloudFormation's engine: parameters, conditions, functions, the order of resources, and rollbacks.

resources.py says what each type of resource does.
"""

import graphlib
import json
import re
import uuid

from fake_tools import REGION, AwsError, now_text
from resources import Resource, ResourceFailure, provider_of

ACCOUNT_ID = "111122223333"


def invalid(reason):
    return AwsError("ValidationError", reason)


def fail_once_at(failing):
    """For Stack.after_resource. A cancelled update ends in the same way."""
    failures = [ResourceFailure("Resource update cancelled")]

    def after_resource(name):
        if name == failing and failures:
            raise failures.pop()
    return after_resource


def needs(definition):
    """The names of the resources and parameters that a resource depends on."""
    depends = definition.get("DependsOn", [])
    return {*re.findall(r'(?:"Ref": "|"GetAtt": "|\$\{)(\w+)', json.dumps(definition)), *([depends] if isinstance(depends, str) else depends)}


class Stack:
    def __init__(self, cloud, name):
        self.cloud, self.name = cloud, name
        self.id = f"arn:aws:cloudformation:{REGION}:{ACCOUNT_ID}:stack/{name}/{uuid.uuid4()}"
        self.template, self.parameters, self.status = {}, {}, "REVIEW_IN_PROGRESS"
        self.resources, self.outputs, self.events = {}, {}, []
        self.touched = set()  # the resources that the last update has changed: a rollback changes no others
        # AWS documents this for an update without rollback. False: the failed resource stays as the update left it.
        self.returns_failed_resources = True
        self.rolls_back_in_reverse = False  # AWS documents no order
        self.after_resource = lambda name: None  # may raise ResourceFailure
        self.change_sets, self.changed_at, self.is_protected = [], now_text(), False

    @property
    def status(self):
        return self._status

    @status.setter
    def status(self, value):
        self._status = value
        with self.cloud.state() as state:
            state["stack_statuses"][self.id] = value

    def resolve(self, value):
        if isinstance(value, list):
            return [self.resolve(each) for each in value]
        if not isinstance(value, dict):
            return value
        if len(value) == 1:
            [(name, argument)] = value.items()
            if function := getattr(self, f"_{name.removeprefix('Fn::')}", None):
                return function(argument)
        return {name: self.resolve(each) for name, each in value.items()}

    def _Ref(self, name):
        known = {"AWS::Region": REGION, "AWS::StackName": self.name, "AWS::StackId": self.id, "AWS::Partition": "aws", "AWS::AccountId": ACCOUNT_ID,
                 "AWS::NoValue": None, **self.parameters}
        return known[name] if name in known else self.resources[name].id

    def _GetAtt(self, path):
        name, attribute = path.split(".")
        resource = self.resources[name]
        return {"Arn": f"arn:{resource.id}", **resource.properties, **resource.attributes}[attribute]

    def _Sub(self, argument):
        text, values = argument if isinstance(argument, list) else (argument, {})
        return re.sub(r"\$\{(.*?)\}", lambda found: self.resolve(values.get(found[1], {"GetAtt" if "." in found[1] else "Ref": found[1]})), text)

    def _If(self, argument):
        return self.resolve(argument[1] if self.holds(argument[0]) else argument[2])

    def _Equals(self, argument):
        return self.resolve(argument[0]) == self.resolve(argument[1])

    def _Not(self, argument):
        return not self.resolve(argument[0])

    def _And(self, argument):
        return all(self.resolve(argument))

    def _Or(self, argument):
        return any(self.resolve(argument))

    def _Contains(self, argument):
        return self.resolve(argument[1]) in self.resolve(argument[0])

    def _ValueOf(self, argument):
        return self.cloud.subnet_zones[self.parameters[argument[0]]]

    def _Select(self, argument):
        return self.resolve(argument[1])[argument[0]]

    def _Split(self, argument):
        return self.resolve(argument[1]).split(argument[0])

    def _Cidr(self, argument):
        return [f"part {each} of {self.resolve(argument[0])}" for each in range(argument[1])]

    def _FindInMap(self, argument):
        return self.template["Mappings"][argument[0]][argument[1]][argument[2]]

    def _Base64(self, argument):
        return self.resolve(argument)

    def holds(self, condition):
        return condition is None or self.resolve(self.template["Conditions"][condition])

    def in_order(self):
        """The resources whose conditions hold, each after those that it names. Node groups come as late as they can, as they
        would in AWS, which works on independent resources at the same time."""
        wanted = {name: each for name, each in self.template["Resources"].items() if self.holds(each.get("Condition"))}
        order = graphlib.TopologicalSorter({name: needs(each) & set(wanted) for name, each in wanted.items()}).static_order()
        order = sorted(order, key=lambda name: 2 if name == "Rollout" else bool(re.fullmatch(r"Node\d+", name)))
        if self.rolls_back_in_reverse and "ROLLBACK" in self.status:
            groups = [name for name in order if re.fullmatch(r"Node\d+", name)]
            order = [groups.pop() if re.fullmatch(r"Node\d+", name) else name for name in order]
        return [(name, wanted[name]) for name in order]

    def take(self, template, given):
        """Validates the input, as AWS does before an operation begins."""
        declared, before = template["Parameters"], (self.template, self.parameters)
        if unknown := set(given) - set(declared):
            raise invalid(f"Parameters: {sorted(unknown)} do not exist in the template")
        if missing := [name for name, each in declared.items() if name not in given and "Default" not in each]:
            raise invalid(f"Parameters: {missing} must have values")
        parameters = {name: str(given.get(name, each.get("Default"))) for name, each in declared.items()}
        for name, each in declared.items():
            if not re.fullmatch(each.get("AllowedPattern", ".*"), parameters[name]) or (each["Type"].startswith("AWS::") and not parameters[name]):
                raise invalid(f"Parameter {name} failed to satisfy constraint")
        self.template, self.parameters = template, parameters
        for rule in template["Rules"].values():
            for each in rule["Assertions"] if self.resolve(rule.get("RuleCondition", True)) else []:
                if not self.resolve(each["Assert"]):
                    self.template, self.parameters = before
                    raise invalid(each["AssertDescription"])

    def create(self, template, given, rolls_back):
        self.take(template, given)
        self.status = "CREATE_IN_PROGRESS"
        if self._provision(rolls_back):
            self.status = "CREATE_COMPLETE"
        elif rolls_back:
            self.status = "ROLLBACK_IN_PROGRESS"
            self.status = "ROLLBACK_COMPLETE" if self._delete(self.resources, is_rollback=True) else "ROLLBACK_FAILED"
        else:
            self.status = "CREATE_FAILED"

    def update(self, template, given, rolls_back):
        if self.status not in ("CREATE_COMPLETE", "UPDATE_COMPLETE", "UPDATE_ROLLBACK_COMPLETE") and (rolls_back or self.status not in ("CREATE_FAILED", "UPDATE_FAILED")):
            raise invalid(f"Stack:{self.id} is in {self.status} state and can not be updated.")
        before = self.template, self.parameters
        self.take(template, given)
        if before == (self.template, self.parameters) and self.status.endswith("_COMPLETE"):
            raise invalid("No updates are to be performed.")
        self.status, self.touched, self.changed_at = "UPDATE_IN_PROGRESS", set(), now_text()
        if self._provision(rolls_back):
            self._clean_up("UPDATE_COMPLETE")
        elif rolls_back:
            self.template, self.parameters = before
            self.roll_back_update()
        else:
            self.status = "UPDATE_FAILED"

    def roll_back_update(self):
        self.status = "UPDATE_ROLLBACK_IN_PROGRESS"
        if self._provision(rolls_back=True):
            self._clean_up("UPDATE_ROLLBACK_COMPLETE")
        else:
            self.status = "UPDATE_ROLLBACK_FAILED"

    def delete(self):
        if self.is_protected:
            raise invalid(f"Stack [{self.name}] cannot be deleted while TerminationProtection is enabled")
        self.status = "DELETE_IN_PROGRESS"
        self.status = "DELETE_COMPLETE" if self._delete(self.resources) else "DELETE_FAILED"

    def _clean_up(self, status):
        self.status = f"{status}_CLEANUP_IN_PROGRESS"
        unwanted = set(self.resources) - {name for name, _ in self.in_order()}
        self._delete(unwanted, is_rollback="ROLLBACK" in status)
        self.resources = {name: each for name, each in self.resources.items() if name not in unwanted}
        self.status = status

    def _provision(self, rolls_back):
        for name, definition in self.in_order():
            if name in self.resources and self.resources[name].status == "CREATE_FAILED":
                self._delete([name])
                del self.resources[name]
            properties = self.resolve(definition.get("Properties", {}))
            if not (self._update if name in self.resources else self._create)(name, definition, properties, rolls_back):
                return False
        self.outputs = {name: self.resolve(each["Value"]) for name, each in self.template["Outputs"].items() if self.holds(each.get("Condition"))}
        return True

    def _create(self, name, definition, properties, rolls_back):
        resource = self.resources[name] = Resource(name, definition, properties)
        return self._attempt(resource, "CREATE", provider_of(self, resource).create)

    def _update(self, name, definition, properties, rolls_back):
        resource = self.resources[name]
        resource.definition, before = definition, resource.properties
        if (properties == before and resource.status != "UPDATE_FAILED") or ("ROLLBACK" in self.status and name not in self.touched):
            return True
        self.touched.add(name)
        provider = provider_of(self, resource)
        replacing = [key for key in provider.replaced_by if properties.get(key) != before.get(key)]
        assert not replacing, f"the update would replace {name}, because of {replacing}"
        resource.old_properties, resource.properties = before, properties
        if self._attempt(resource, "UPDATE", provider.update):
            return True
        if not rolls_back and self.returns_failed_resources:
            resource.old_properties, resource.properties = properties, before
            self._attempt(resource, "UPDATE", provider.update)
            resource.status = "UPDATE_FAILED"
        return False

    def _delete(self, names, is_rollback=False):
        for resource in [each for each in reversed(self.resources.values()) if each.name in names and not each.status.startswith(("DELETE_C", "DELETE_S"))]:
            if resource.definition.get("DeletionPolicy") == "RetainExceptOnCreate" and not is_rollback:
                resource.status = "DELETE_SKIPPED"
            elif not self._attempt(resource, "DELETE", provider_of(self, resource).delete):
                return False
        return True

    def _attempt(self, resource, verb, action):
        reason = ""
        try:
            if verb != "DELETE" or resource.id:
                action()
            self.after_resource(resource.name)
        except ResourceFailure as failure:
            reason = str(failure)
        resource.status = f"{verb}_FAILED" if reason else f"{verb}_COMPLETE"
        self.events.append({"EventId": str(len(self.events)), "Timestamp": now_text(), "LogicalResourceId": resource.name, "ResourceType": resource.definition["Type"],
                            "ResourceStatus": resource.status, **({"ResourceStatusReason": reason} if reason else {})})
        return not reason

    def describe(self, status=None):
        return {"StackId": self.id, "StackName": self.name, "StackStatus": status or self.status, "LastUpdatedTime": self.changed_at,
                "Description": self.template["Description"], "TemplateDescription": self.template["Description"],
                "Parameters": [{"ParameterKey": key, "ParameterValue": value} for key, value in self.parameters.items()],
                "Outputs": [{"OutputKey": key, "OutputValue": value} for key, value in self.outputs.items()]}

    def summaries(self):
        return [{"LogicalResourceId": name, "PhysicalResourceId": each.id, "ResourceStatus": each.status} for name, each in self.resources.items()]

    def instance(self, node):
        return self.cloud.scaling.instances[f"{self.name}/Node{node}"]
