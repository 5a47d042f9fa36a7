#!/usr/bin/env python3
"""Updates of a stack whose instances run the real boot step and its timer, while a producer writes."""

import json
import os
import ssl
import time
import unittest
import urllib.request

import packages
import stack_template
from account import DOMAIN, Account
from cloud import FOREIGN_IMAGE
from cloudformation import fail_once_at
from stack_template import harness
from watch import Watch
from workstation import EXISTING_VPC, Workstation, documented

from harness import namespaces  # found through stack_template

ON_A_NODE = "millrace --command-config /etc/millrace/node-client.properties"
RELEASED_TEMPLATE = (harness.ROOT / "tests" / "golden" / "aws" / "464a0ae.yaml").read_text()


@namespaces.required
class TurnsTest(unittest.TestCase):
    def setUp(self):
        self.account = Account(self)
        self.workstation = Workstation(self.account)
        self.deploy, self.shell = self.workstation.deploy, self.workstation.run
        self.template = stack_template.printed(1)

    def create(self, template=None, package="current", **parameters):
        self.stack = self.deploy(template or self.template, **EXISTING_VPC, DomainName=DOMAIN, PackageUrl=f"s3://bucket/{package}.deb", **parameters)
        self.watch = Watch(self, self.account, self.stack)

    def aws(self, command, flags="", check=True):
        done = self.shell(f"millrace aws {command} events {flags} {'' if command == 'logs' else '--stall-timeout 100s'}", check=False)
        consoles = [f"{each.id}:\n{each.console()[-1500:]}" for each in self.account.instances.values()]
        self.assertEqual(done.returncode == 0, check, "\n".join([done.stdout, done.stderr, *consoles]))
        return done

    def status(self, field):
        return [each[field] for each in json.loads(self.shell("millrace aws status events -o json", check=False).stdout)["items"]]

    def wait_for_status(self, field, condition):
        harness.wait_until(lambda: condition(self.status(field)), f"another {field}", 100, pause=1)

    def on_node(self, arguments, node=1):
        return self.stack.instance(node).run(f"{ON_A_NODE} {arguments}")

    def values_of(self, setting):
        return [each["value"] for each in self.account.items("config", "show", setting)]

    def set_instance(self, node, values):
        with self.account.state() as state:
            state["instances"][self.stack.instance(node).id].update(values)

    def test_an_ordinary_week(self):
        self.create(LogDays=7)
        instances = self.status("instance")
        set_it, unset_it = documented("Change a setting on AWS")[0].splitlines()
        self.aws("update", set_it.removeprefix("millrace aws update events") + " --setting 'super.users=User:admin;User:ops'")
        self.assertEqual((sorted(self.watch.stopped_nodes()), self.values_of("transaction.max.timeout.ms")), ([1, 2, 3], ["3600000"]))
        self.check_refused_settings_stop_no_node()
        self.check_security_updates_wait_for_the_window()
        self.assertEqual(self.status("instance"), instances)
        self.check_a_retirement_is_anticipated()
        self.assertIn(f"node-3/{instances[2]} ", self.aws("logs", "--node 3").stdout)
        self.check_the_console_has_a_login()
        if harness.LONG:
            self.shell(unset_it)
            self.assertEqual(self.values_of("transaction.max.timeout.ms"), ["900000"])
        self.watch.finish()

    def check_refused_settings_stop_no_node(self):
        said = self.aws("update", "--setting listener.name.clients.ssl.keystore.location=/none.pem", check=False).stderr
        self.assertRegex(said, "keeps its last good settings, because it refuses the new ones: .*/none.pem")
        self.assertEqual(self.watch.stopped_nodes(), [])

    def check_security_updates_wait_for_the_window(self):
        self.stack.instance(2).run("touch /run/reboot-required")
        self.wait_for_status("deferred", lambda each: each == [None, "a reboot for security updates, until MaintenanceWindow is set", None])
        self.deploy(self.template, MaintenanceWindow="00:00-00:00")
        harness.wait_until(lambda: "begins to reboot" in self.stack.instance(2).console(), "node 2 to reboot", 60, pause=0.5)

    def check_a_retirement_is_anticipated(self):
        """The new instance meets the refused settings too."""
        retired = self.stack.instance(3)
        event = {"Code": "instance-retirement", "State": "active", "NotBefore": time.strftime("%d %b %Y %H:%M:%S GMT", time.gmtime(time.time() + 14 * 86400))}
        self.set_instance(3, {"events/maintenance/scheduled": json.dumps([event])})
        self.wait_for_status("release", lambda each: self.stack.instance(3) not in (None, retired) and all(each) and self.stack.instance(3).serves())
        self.assertIn("starts with its last good settings", self.stack.instance(3).console())
        self.aws("update", "--unset-setting listener.name.clients.ssl.keystore.location")
        self.assertEqual((self.watch.stopped_nodes(), self.values_of("transaction.max.timeout.ms")), ([2, 3], ["3600000"]))

    def check_the_console_has_a_login(self):
        context = ssl.create_default_context(cafile=self.account.admin().ca)
        request = urllib.request.Request(f"https://b1.{DOMAIN}:9644/api/v1/session", method="POST", headers={"Authorization": self.account.basic_login()})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
        with opener.open(request, timeout=30) as response:
            self.assertEqual(response.status, 200)
        tunnel = f"/usr/bin/curl -s -o /dev/null -w '%{{http_code}}' -X POST -H 'Authorization: {self.account.basic_login()}' http://localhost:9644/api/v1/session"
        self.assertEqual(self.stack.instance(1).run(tunnel), "200")

    def check_an_update_that_fails_at(self, failing):
        """The node has no capacity, so it is down while the update is taken back."""
        self.account.is_sold_out = lambda node, data: node == failing and data["InstanceType"] == "m7i.2xlarge"
        self.assertIn(f"node {failing}: gets no instance", self.aws("update", "--set InstanceType=m7i.2xlarge", check=False).stderr)
        self.assertIn(f"node {failing} has held the turn", self.account.millrace("cluster", "health", "-o", "json", check=False).stdout)
        for flags, reverse in (((), False), ((), True), (("--disable-rollback",), False)):
            self.stack.after_resource, self.stack.rolls_back_in_reverse = fail_once_at("Rollout"), reverse
            self.deploy(self.template, *flags, InstanceType="m7i.2xlarge", RoleAudience="other", check=False)
        self.aws("update", "--set InstanceType=m7i.large --set RoleAudience=")
        self.assertEqual((failing in self.watch.stopped_nodes(), self.status("instance_type")), (True, ["m7i.large"] * 3))

    @harness.long_only
    def test_a_node_without_capacity_is_the_only_one_that_is_down(self):
        self.create()
        self.assertIn("is for the processor s390x", self.aws("update", "--package s3://bucket/foreign.deb", check=False).stderr)
        self.aws("update", "--package s3://bucket/current.deb")
        self.assertEqual(self.watch.stopped_nodes(), [])
        for node in (1, 2, 3):
            self.check_an_update_that_fails_at(node)
        self.watch.finish()

    def check_a_rollback_during_a_run_of_the_timer(self):
        """The node reads its new launch template, and the stack's status only after the rollback."""
        instance, fail = self.stack.instance(1), fail_once_at("Node1")
        with self.account.hold_calls("describe-stacks") as is_waiting:
            def fail_when_seen(name):
                if name == "Node1":
                    harness.wait_until(is_waiting, "a node to ask for the stack's status", 60)
                fail(name)
            self.stack.after_resource = fail_when_seen
            self.deploy(self.template, InstanceType="m7i.xlarge", check=False)
        instance.run("flock /run/millrace-aws.lock true")  # waits for the end of that run
        self.assertNotIn("begins to replace", instance.console())

    @harness.long_only
    def test_a_cancelled_update_stops_no_node(self):
        self.create()
        self.check_a_rollback_during_a_run_of_the_timer()
        for resource, reverse in (("Node1", False), ("Node2", True), ("Node3", False), ("Rollout", True)):
            fail = fail_once_at(resource)

            def fail_slowly(name, resource=resource, fail=fail):
                if name == resource:
                    harness.wait_until(lambda: "waits to replace" in str(self.account.read("parameters")), "a node to see its new launch template", 60, pause=0.5)
                fail(name)
            self.stack.after_resource, self.stack.rolls_back_in_reverse = fail_slowly, reverse
            self.deploy(self.template, InstanceType="m7i.xlarge", check=False)
            self.aws("status", "--wait")
            self.assertEqual((self.stack.status, self.watch.stopped_nodes()), ("UPDATE_ROLLBACK_COMPLETE", []))
        self.watch.finish()

    @harness.long_only
    def test_a_wrong_image_and_settings_that_fail_only_at_the_start_cost_one_node(self):
        self.create()
        self.assertIn("cannot install", self.aws("update", f"--image {FOREIGN_IMAGE}", check=False).stderr)
        self.aws("update", "--set ImageId=")
        self.assertEqual(len(self.watch.stopped_nodes()), 1)
        for node in (1, 2, 3):
            self.stack.instance(node).run("echo DOWN_SECONDS=20 >>/etc/millrace-aws.conf")
        self.assertIn("not served with them", self.aws("update", "--setting millrace.journal.bytes=1GiB", check=False).stderr)
        self.aws("update", "--unset-setting millrace.journal.bytes")
        self.assertEqual(len(set(self.watch.stopped_nodes())), 1, [self.stack.instance(node).console()[-400:] for node in (1, 2, 3)])
        self.watch.finish()

    @harness.long_only
    def test_an_unhealthy_cluster_and_a_vanished_holder_stop_the_turns_until_an_operator_acts(self):
        self.create()
        self.on_node("maintenance begin 3 --reason 'by hand'")
        self.aws("restart", "--node 1 --no-wait")
        self.wait_for_status("activity", lambda each: each[0] == "waits to restart for an operator: node 3 holds the turn")
        self.stack.instance(3).stop_node()
        self.on_node("maintenance end 3 --force")
        self.wait_for_status("activity", lambda each: each[0].endswith("stop this node regardless: millrace maintenance begin 1 --force"))
        self.assertEqual(self.watch.stopped_nodes(), [3])
        self.aws("restart", "--node 3")
        self.assertEqual(self.watch.stopped_nodes(), [3, 1])
        self.on_node("maintenance begin 2")
        self.aws("restart", "--node 2 --no-wait")
        self.wait_for_status("activity", lambda each: (each[1] or "").endswith("an operator holds the turn for node 2"))
        self.assertEqual(self.watch.stopped_nodes(), [])
        self.watch.finish()

    @harness.long_only
    def test_the_stack_grows_shrinks_and_survives_a_lost_volume(self):
        self.create(VolumeGiBMax=600)
        self.aws("update", "--nodes-per-az 2")
        harness.wait_until(lambda: not self.account.items("partition", "moves"), "the rebalancing", 100, pause=1)
        self.assertGreater(sum(each["replica_count"] for each in self.account.items("node", "list")[3:]), 0)
        self.deploy(self.template, check=False)
        self.assertEqual(self.stack.status, "UPDATE_ROLLBACK_COMPLETE")
        self.aws("update", "--nodes-per-az 1")
        registered = [each["node_id"] for each in self.account.items("node", "list") if each["fenced"] is not None]
        self.assertEqual((registered, self.watch.stopped_nodes()), ([1, 2, 3], []))
        self.stack.instance(2).stop_node()
        self.on_node("quorum remove-voter --node 2 --force")
        self.aws("update", f"--set ExistingVolume2={self.account.create_volume(2, Size=1)}")
        self.check_a_full_volume_grows(self.stack.instance(2), self.stack.parameters["ExistingVolume2"])
        self.watch.finish()

    def check_a_full_volume_grows(self, instance, volume):
        space = os.statvfs(instance.path("/var/lib/millrace"))
        instance.run(f"fallocate -l {(space.f_bavail - space.f_blocks // 5) * space.f_frsize} /var/lib/millrace/filler")
        harness.wait_until(lambda: self.account.read("volumes")[volume]["Size"] == 2, "the volume to grow", 60, pause=0.5)
        instance.run("rm /var/lib/millrace/filler")

    @harness.long_only
    def test_the_upgrade_from_0_4_0_and_both_ways_back_replace_one_node_at_a_time(self):
        self.account.set(objects={**self.account.read("objects"), "s3://bucket/released.deb": packages.released(self.account.directory)})
        self.create(RELEASED_TEMPLATE, "released")

        def check_all_run(release):
            self.assertEqual(sorted(self.watch.stopped_nodes()), [1, 2, 3])
            self.assertEqual({self.stack.instance(node).run("millraced --version").split()[1] for node in (1, 2, 3)}, {release})
        current = harness.run([harness.BIN / "millraced", "--version"]).stdout.split()[1]
        self.deploy(self.template, PackageUrl="s3://bucket/current.deb")
        self.aws("status", "--wait")
        check_all_run(current)
        self.aws("restart")  # below millrace.version 6
        check_all_run(current)
        self.aws("update", "--package s3://bucket/released.deb")
        check_all_run("0.4.0")
        self.aws("update", "--package s3://bucket/current.deb")
        check_all_run(current)
        self.deploy(RELEASED_TEMPLATE, "--disable-rollback", PackageUrl="s3://bucket/released.deb")
        check_all_run("0.4.0")
        upgrade, raise_version = documented("Upgrade from 0.4.0")[0].splitlines()[-2:]
        self.shell(upgrade.replace('"$PACKAGE"', "s3://bucket/current.deb"))
        check_all_run(current)
        self.on_node(raise_version.removeprefix("millrace ").partition("#")[0])
        self.assertIn("keeps its instance: s3://bucket/released.deb: ", self.aws("update", "--package s3://bucket/released.deb", check=False).stderr)
        self.assertEqual(self.watch.stopped_nodes(), [])
        self.watch.finish()


if __name__ == "__main__":
    namespaces.main()
