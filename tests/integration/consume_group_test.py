#!/usr/bin/env python3
"""millrace consume --group commits what it has printed, and nothing else, and reports a failed join or a deleted topic."""

import signal
import subprocess
import tempfile
import unittest

import confluent_kafka
import harness
from harness.dropping_proxy import DroppingProxy

SASL_AUTHENTICATE = 36
LOGIN = ("-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=ann", "-X", "sasl.password=pencil")


class ConsumeGroupTest(harness.NodeTest):
    settings = {"group.initial.rebalance.delay.ms": "0"}

    def setUp(self):
        self.name = self._testMethodName
        self.node.create_topic(self.name, 3)
        self.values = sorted(map(str, range(100)))
        self.node.millrace("produce", self.name, "--key-delimiter", ":", stdin="".join(f"{each}:{each}\n" for each in self.values))

    def read(self, *flags):
        return self.node.millrace("consume", self.name, "--group", self.name, *flags).stdout.split()

    def test_a_second_run_continues_behind_the_first(self):
        first = self.read("-n", "40")
        self.assertEqual(len(first), 40)
        rest = self.read("-e", "-X", "partition.assignment.strategy=cooperative-sticky")
        self.assertEqual(sorted(first + rest), self.values)
        self.assertEqual(self.read("-e"), [])

    def test_offset_end_holds_only_for_a_new_group(self):
        self.assertEqual(self.read("-e", "--offset", "end"), [])
        self.node.millrace("produce", self.name, stdin="new")
        self.assertEqual(self.read("-e", "--offset", "end"), ["new"])

    def test_records_that_could_not_be_written_are_read_again(self):
        harness.run(["sh", "-c", '"$@" > /dev/full', "-", str(harness.BIN / "millrace"), "-b", self.node.address,
                     "consume", self.name, "--group", self.name, "-e"], check=False)
        self.assertEqual(sorted(self.read("-e")), self.values)

    def test_partitions_and_offsets_are_the_groups(self):
        for flags in (["-p", "0"], ["--offset", "7"]):
            done = self.node.millrace("consume", self.name, "--group", "g", *flags, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)


class TopicDeletionTest(harness.NodeTest):
    settings = {"group.initial.rebalance.delay.ms": "0"}

    def setUp(self):
        """Starts a member that has printed one record, and commits only when it ends."""
        self.name = self._testMethodName
        self.node.create_topic(self.name)
        self.node.millrace("produce", self.name, stdin="old")
        self.member = self.enterContext(subprocess.Popen(
            [harness.BIN / "millrace", "-b", self.node.address, "-X", "auto.commit.interval.ms=3600000",
             "consume", self.name, "--group", self.name], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(self.member.kill)
        self.assertEqual(self.member.stdout.readline(), "old\n")

    def wait_for_failure(self):
        errors = self.member.communicate(timeout=harness.COMMAND_SECONDS)[1]
        self.assertEqual(self.member.returncode, 1, errors)
        return errors

    def recreate_topic_while_member_is_stopped(self):
        self.member.send_signal(signal.SIGSTOP)
        self.node.millrace("topic", "delete", self.name, "--yes")
        self.node.create_topic(self.name)
        self.node.millrace("produce", self.name, stdin="first\nsecond\n")

    def check_recreation_is_reported_without_commit(self):
        self.assertIn("the topic was deleted and recreated", self.wait_for_failure())
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.node.address, "group.id": self.name})
        self.addCleanup(consumer.close)
        committed = consumer.committed([confluent_kafka.TopicPartition(self.name, 0)], harness.COMMAND_SECONDS)
        self.assertEqual(committed[0].offset, confluent_kafka.OFFSET_INVALID)

    def test_a_deletion_ends_the_member(self):
        self.node.millrace("topic", "delete", self.name, "--yes")
        self.assertIn("the topic was deleted", self.wait_for_failure())

    def test_a_recreation_ends_the_member(self):
        self.recreate_topic_while_member_is_stopped()
        self.member.send_signal(signal.SIGCONT)
        self.check_recreation_is_reported_without_commit()

    def test_an_interrupt_after_a_recreation_commits_nothing(self):
        self.recreate_topic_while_member_is_stopped()
        self.member.send_signal(signal.SIGINT)
        self.member.send_signal(signal.SIGCONT)
        self.check_recreation_is_reported_without_commit()


class FaultBeforeJoinTest(unittest.TestCase):
    def setUp(self):
        self.node = harness.Node(self.enterContext(tempfile.TemporaryDirectory()))
        sasl_address = f"127.0.0.1:{harness.free_ports(1)[0]}"
        self.proxy = DroppingProxy(self, sasl_address)
        self.node.settings |= {"listeners": f"PLAINTEXT://{self.node.address},SASL_PLAINTEXT://{sasl_address}",
                               "advertised.listeners": f"PLAINTEXT://{self.node.address},SASL_PLAINTEXT://{self.proxy.address}",
                               "sasl.enabled.mechanisms": "PLAIN"}
        self.addCleanup(self.node.stop)
        self.node.start().create_topic("orders")
        self.node.millrace("produce", "orders", stdin="first")
        self.node.millrace("user", "create", "ann", "--password-file", "-", stdin="pencil")
        self.node.millrace("group", "seek", "readers", "orders", "--to", "0")  # loads the coordinator

    def consume(self, authentication_number, fault, *flags):
        """Runs `fault` while librdkafka authenticates a connection. The second connection goes to the coordinator."""
        self.proxy.drop("millrace-consume", SASL_AUTHENTICATE, authentication_number, fault)
        done = self.node.millrace("-b", self.proxy.address, *LOGIN, "--timeout", "60s", "consume", "orders", "--group", "readers", *flags, check=False)
        self.assertTrue(self.proxy.has_dropped, done.stderr)
        return done

    def test_a_consumer_without_a_group_waits_for_a_node_that_does_not_know_the_topic_yet(self):
        self.proxy.hide("millrace-consume", "orders", requests=3)
        done = self.node.millrace("-b", self.proxy.address, *LOGIN, "consume", "orders", "--exit-at-end")
        self.assertEqual((done.stdout, self.proxy.requests_to_mislead), ("first\n", 0))

    def test_a_deleted_user_gets_an_authentication_failure(self):
        done = self.consume(2, lambda: self.node.millrace("user", "delete", "ann", "--yes"))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("the user may have been deleted", done.stderr)

    def test_a_deleted_topic_is_reported(self):
        done = self.consume(1, lambda: self.node.millrace("topic", "delete", "orders", "--yes"))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, "unknown topic|the topic was deleted")

    def test_the_member_joins_after_a_restart_of_the_node(self):
        def restart():
            self.node.kill()
            self.node.spawn()
        done = self.consume(2, restart, "-n", "1")
        self.assertEqual((done.returncode, done.stdout), (0, "first\n"), done.stderr)


if __name__ == "__main__":
    unittest.main()
