#!/usr/bin/env python3
"""Unmodified consumers use the group protocol of KIP-848 while members crash, nodes are killed and the protocol changes.

Every record is read, and none below an acknowledged commit; no partition has two owners.
"""

import pathlib
import signal
import sys
import unittest

import harness
from harness import java_peers
from harness.members import CLIENTS, Load, Members
from harness.quorum_cluster import QuorumCluster

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "bench"))
import group_wire  # noqa: E402
import wire  # noqa: E402

TIMES = {"group.consumer.session.timeout.ms": "8000", "group.consumer.heartbeat.interval.ms": "300",
         "group.consumer.assignment.interval.ms": "100"}


class ConsumerGroupsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = QuorumCluster(cls, 3)
        for node in cls.cluster.nodes:
            node.settings.update(TIMES)
        cls.cluster.start()

    addCleanup = classmethod(lambda cls, *what, **options: cls.addClassCleanup(*what, **options))

    def setUp(self):
        self.cluster.elect_preferred_leaders()

    def members(self, client, group, load, count, **how):
        members = Members(self, self.cluster, client, group, load)
        for _ in range(count):
            members.start(**how)
        return members

    def kill_coordinator_of(self, members):
        killed = self.cluster.node(members.described()["coordinator_id"])
        killed.kill()
        return killed

    def stop_all(self, members):
        while members.running:
            members.stop_oldest()

    def test_every_client_reads_while_members_crash_and_nodes_are_killed(self):
        load = Load(self, self.cluster, "crashes", 6)
        groups = [self.members(client, client, load, 2) for client in CLIENTS]
        for members in groups:
            members.wait_for_shares()
            members.wait_for_commit()
            self.assertEqual({member["type"] for member in members.described()["members"]}, {"consumer"})
        for members in groups:
            members.stop_oldest(crashes=True)
            members.start()
        for coordinated in groups if harness.LONG else groups[:1]:
            killed = self.kill_coordinator_of(coordinated)
            coordinated.start()
            for members in groups:
                members.wait_for_commit()
            killed.start()
            self.cluster.wait_for_replicas("__consumer_offsets")
            self.cluster.wait_for_replicas(load.topic)
        for members in groups:
            members.wait_for_shares()
            members.stop_oldest()
            members.wait_for_shares()
        written = load.finish()
        again = {members.client: members.check_all_are_read(written) for members in groups}
        print(f"\nconsumer groups: {len(written)} records, read again: {again}")
        for members in groups:
            self.stop_all(members)

    def roll(self, client, count):
        """Each member is restarted into the new protocol, and then each back."""
        load = Load(self, self.cluster, f"rolled-{client}", 2 * count)
        members = self.members(client, load.topic, load, count - 1, protocol="classic")
        members.wait_for_shares()
        members.start("classic")  # after a second rebalance librdkafka's assignments have user data
        members.wait_for_shares()
        members.fewest_owned, members.lost = load.partitions, 0
        for protocol in ("consumer", "classic"):
            for _ in range(count):
                members.stop_oldest()
                members.start(protocol)
                members.wait_for_shares()
            members.wait_until(lambda protocol=protocol: members.described()["type"] == protocol, f"to be a {protocol} group")
            members.wait_for_commit()
        written = load.finish()
        again = members.check_all_are_read(written)
        print(f"\nconsumer groups: {count} members of {client} restarted twice; at least {members.fewest_owned} of {load.partitions} "
              f"partitions had an owner at every moment; {again} of {len(written)} records read again")
        self.assertGreaterEqual(members.fewest_owned, load.partitions // 2)
        self.assertEqual(members.lost, 0)
        self.stop_all(members)

    def test_librdkafka_members_change_their_protocol_one_by_one(self):
        self.roll("confluent-kafka", 20 if harness.LONG else 4)

    def test_java_members_change_their_protocol_one_by_one(self):
        self.roll("java", 4 if harness.LONG else 3)
        decoded = harness.run([*java_peers.command("GroupRecords"), self.cluster.addresses()]).stdout
        self.assertRegex(decoded, r"groupId='rolled-java'.*subscribedTopicNames=\[rolled-java\].*name='cooperative-sticky'")
        self.assertRegex(decoded, r"groupId='rolled-java'.*ConsumerGroupCurrentMemberAssignmentValue.*assignmentEpochs=\[\d+")

    def test_librdkafka_revokes_partitions_after_its_heartbeats_have_timed_out(self):
        """A paused follower delays the response with the new assignment, and librdkafka repeats the same partial heartbeat."""
        load = Load(self, self.cluster, "delayed", 2)
        members = self.members("confluent-kafka", "delayed", load, 1)
        members.wait_for_commit()
        members.check_all_are_read(load.finish())
        members.wait_until(lambda: members.described()["state"] == "Stable", "to be stable")
        coordinator = self.cluster.node(members.described()["coordinator_id"])
        follower = next(node for node in self.cluster.nodes if node.number not in (coordinator.number, self.cluster.leader()))
        members.fewest_owned = load.partitions

        def has_revoked():
            return members.fewest_owned < load.partitions
        with wire.Connection(coordinator.address) as connection:
            follower.process.send_signal(signal.SIGSTOP)
            try:
                group_wire.Consumer(connection, "delayed", "newcomer", load.topic).begin_heartbeat()
                members.wait_until(lambda: "Timed out ConsumerGroupHeartbeat" in members.errors.read_text() or has_revoked(), "to log a timeout")
            finally:
                follower.process.send_signal(signal.SIGCONT)
        members.wait_until(has_revoked, "to revoke a partition")
        self.assertEqual(members.lost, 0)
        self.stop_all(members)
        self.cluster.wait_for_replicas(load.topic)

    def test_patterns_find_topics_that_come_later(self):
        clients = ("java", "confluent-kafka")
        self.cluster.millrace(self.cluster.addresses(), "topic", "create", "not-later-1", "-p", "8")
        groups = [Members(self, self.cluster, client, f"pattern-{client}", None) for client in clients]
        for members in groups:
            members.start(subscription="^later-[0-9]+")
        for members in groups:
            describe = [self.cluster.addresses(), "group", "describe", members.group]
            harness.wait_until(lambda describe=describe: "Stable, 1 member" in self.cluster.millrace(*describe, check=False).stdout,
                               f"{members.group} to form", 60, pause=0.2)
        load = Load(self, self.cluster, "later-1", 3)
        for members in groups:
            members.load = load
            members.wait_for_commit()
        written = load.finish()
        for members in groups:
            self.assertEqual(members.check_all_are_read(written), 0)
            self.assertEqual({row["topic"] for row in members.described()["partitions"]}, {"later-1"})
            self.stop_all(members)

    def test_describe_names_the_member_that_holds_up_a_rebalance(self):
        self.cluster.millrace(self.cluster.addresses(), "topic", "create", group_wire.TOPIC, "-p", "2")
        with wire.Connection(group_wire.locate([node.address for node in self.cluster.nodes], ["held"])["held"]) as connection:
            members = [group_wire.Consumer(connection, "held", name) for name in ("holder", "waiter")]

            def describe(*options):
                return self.cluster.millrace(self.cluster.addresses(), "group", "describe", "held", *options).stdout

            def holder_is_told():
                for member in members:
                    member.owned = None if member.epoch else member.owned  # the member never reports that it has revoked partitions
                    member.begin_heartbeat()
                    member.end_heartbeat()
                return "holder (bench): epoch 1; has to revoke offsets-of-1" in describe()
            harness.wait_until(holder_is_told, "a partition to be revoked")
            holder_is_told()
            self.assertRegex(describe("-o", "wide"), r"offsets-of +1 .* holder +waiter +- +-\n")
            self.assertRegex(describe(), r"(?s)Reconciling, 2 members, group epoch 2, .*waiter \(bench\): epoch 2; will be assigned offsets-of-1")

    def test_commands_describe_reset_and_delete(self):
        load = Load(self, self.cluster, "operated", 4)
        members = self.members("confluent-kafka", "operated", load, 2)
        members.wait_for_shares()
        members.check_all_are_read(load.finish())
        members.wait_until(lambda: members.described()["state"] == "Stable", "to be stable")
        ours = members.described()
        self.assertEqual({member["member_epoch"] for member in ours["members"]}, {ours["group_epoch"]})
        self.assertEqual([(len(member["target"]), member["to_revoke"]) for member in ours["members"]], [(2, []), (2, [])])
        self.assertEqual([row["member_id"] for row in ours["partitions"]], [row["target_member_id"] for row in ours["partitions"]])
        listed = self.cluster.items(self.cluster.addresses(), "group", "list")
        self.assertIn(("operated", "consumer"), [(item["name"], item["type"]) for item in listed])

        def kafkas(*arguments):
            done = harness.java_tool("consumer.group.ConsumerGroupCommand", "--bootstrap-server", self.cluster.addresses(), *arguments, check=False)
            return done.stdout + done.stderr
        self.assertRegex(kafkas("--list", "--type", "consumer"), r"operated +Consumer")
        self.assertEqual(kafkas("--describe", "--group", "operated").count(" operated "), load.partitions)
        self.assertRegex(kafkas("--describe", "--group", "operated", "--state", "--verbose"), rf"uniform +Stable +{ours['group_epoch']} ")
        self.assertIn("not empty", kafkas("--delete", "--group", "operated"))
        settings = ["org.apache.kafka.tools.ConfigCommand", "--bootstrap-server", self.cluster.addresses(), "--entity-type", "groups", "--entity-name", "operated"]
        harness.java(*settings, "--alter", "--add-config", "consumer.session.timeout.ms=20000")
        self.assertIn("consumer.session.timeout.ms=20000", harness.java(*settings, "--describe").stdout)
        self.stop_all(members)
        kafkas("--group", "operated", "--reset-offsets", "--to-earliest", "--topic", "operated", "--execute")
        self.assertEqual([row["committed_offset"] for row in members.described()["partitions"]], [0] * load.partitions)
        self.assertIn("successful", kafkas("--delete", "--group", "operated"))
        self.assertNotIn("operated", [item["name"] for item in self.cluster.items(self.cluster.addresses(), "group", "list")])


if __name__ == "__main__":
    unittest.main()
