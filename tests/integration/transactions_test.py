#!/usr/bin/env python3
"""Transactions of stock clients on three nodes, and the commands of operators."""

import json
import threading
import unittest

import confluent_kafka
import harness
from harness import overwriter
from harness.compression import sum_of_series
from harness.copiers import Copiers
from harness.quorum_cluster import QuorumCluster

ROUND = 3000 if harness.LONG else 1500  # records


class ExactlyOnceTest(unittest.TestCase):
    def test_records_are_copied_once_while_nodes_and_programs_are_killed(self):
        cluster = QuorumCluster(self, 3)
        for node in cluster.nodes:
            node.settings.update(overwriter.SETTINGS)
        cluster.start()
        copiers = Copiers(self, cluster)
        compacted = overwriter.Overwriter(self, cluster)
        copiers.write(ROUND // 10)
        copiers.wait_for(copiers.written)
        self.assertEqual(sum(copiers.failures.values()), 0, "without any fault")

        def in_the_middle_of_a_round():
            copiers.write(ROUND)
            copiers.wait_for(copiers.written - ROUND + 1)

        # CI kills only the quorum's leader, so that has to be a coordinator with transactions.
        busiest = max(cluster.items(cluster.addresses(), "topic", "offsets", "__transaction_state"), key=lambda each: each["log_end"])
        cluster.lead(cluster.partitions("__transaction_state")[busiest["partition"]]["leader_id"])
        for node in cluster.nodes_to_fail():
            in_the_middle_of_a_round()
            node.kill()
            listed = json.loads(cluster.millrace(cluster.addresses(), "transaction", "list", "-o", "json").stdout)["items"]
            self.assertNotEqual(listed, [])
            in_the_middle_of_a_round()
            node.start()
            cluster.millrace(cluster.addresses(), "cluster", "health", "--wait", "60s")
        in_the_middle_of_a_round()
        copiers.crash()
        in_the_middle_of_a_round()
        for replicas in ("2", "3"):
            for topic in ("java", overwriter.TOPIC):
                cluster.millrace(cluster.addresses(), "topic", "alter", topic, "--replication-factor", replicas, "--wait", "60s")
        compacted.wait_for_readers()
        in_the_middle_of_a_round()
        cluster.kill()
        cluster.start()
        compacted.check()
        copiers.check()
        print(f"\ntransactions: {copiers.written} records copied exactly once by each client; programs that ended at an error: {copiers.failures}; "
              f"{compacted.committed} commits and as many aborts in a compacted topic")


class CoordinatorTest(unittest.TestCase):
    """librdkafka sends offsets while the group's coordinator is stopped."""

    def setUp(self):
        self.cluster = cluster = QuorumCluster(self, 3)
        for node in cluster.nodes:
            node.settings.update({"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1"})
        cluster.start()
        consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.addresses(), "group.id": "copiers", "log_level": 0})
        self.offsets = [confluent_kafka.TopicPartition("in", 0, 7)]
        consumer.committed(self.offsets, 30)  # creates the offsets topic
        self.group = consumer.consumer_group_metadata()
        consumer.close()  # its lookups would be counted
        self.coordinator = cluster.node(cluster.partitions("__consumer_offsets")[0]["leader_id"])
        self.survivors = [node for node in cluster.nodes if node is not self.coordinator]
        cluster.create_on("in", [self.survivors[0].number])
        cluster.create_on("other", [self.survivors[1].number])
        self.coordinator.stop()

    def start_transaction(self, settings):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.survivors[0].address, "transactional.id": "copier", "log_level": 0,
                                             **settings})
        producer.init_transactions(30)
        producer.begin_transaction()
        return producer

    def count_requests(self, name):
        return sum(sum_of_series(node.metrics(), f'kafka_network_requestmetrics_requests_total{{request="{name}"') for node in self.survivors)

    def send_offsets_and_commit(self, producer):
        lookups = self.count_requests("FindCoordinator")
        sending = threading.Thread(target=producer.send_offsets_to_transaction, args=(self.offsets, self.group, 60), daemon=True)
        sending.start()
        harness.wait_until(lambda: self.count_requests("FindCoordinator") >= lookups + 3, "the three lookups after which librdkafka would give up")
        self.coordinator.start()
        sending.join(60)
        self.assertFalse(sending.is_alive(), "the producer hangs")
        producer.commit_transaction(30)
        [described] = self.cluster.items(self.cluster.addresses(), "group", "describe", "copiers")
        self.assertEqual([row["committed_offset"] for row in described["partitions"]], [7])

    def test_librdkafka_sends_offsets_once_the_group_has_a_coordinator_again(self):
        producer = self.start_transaction({})
        producer.produce("in", "copy")
        self.assertEqual(producer.flush(30), 0)
        self.send_offsets_and_commit(producer)

    def test_librdkafka_sends_offsets_after_a_lookup_on_a_new_connection(self):
        statistics = []
        producer = self.start_transaction({"linger.ms": 50_000, "statistics.interval.ms": 200, "stats_cb": statistics.append})
        for topic in ("in", "other"):
            producer.list_topics(topic, 30)

        def are_connections_idle():
            producer.poll(0)
            idle_us = [each["txidle"] for each in json.loads(statistics[-1])["brokers"].values() if each["state"] == "UP"] if statistics else []
            return min(idle_us, default=0) > 2_000_000
        harness.wait_until(are_connections_idle, "idle connections")  # a lookup uses the most recently used one, to the second
        connections = self.count_requests("ApiVersions")
        for topic in ("in", "other"):  # one of the two leaders gets a new connection, and no record before the commit
            producer.produce(topic, "copy")
        harness.wait_until(lambda: self.count_requests("ApiVersions") > connections, "the new connection")
        self.send_offsets_and_commit(producer)
        self.assertIn("a group had no coordinator", "".join(node.log_text() for node in self.survivors))


class OperatorTest(harness.NodeTest):
    def begin(self, name):
        self.node.create_topic(name)
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": name, "log_level": 0,
                                             "transaction.timeout.ms": 600_000})  # Kafka's tools can take minutes on a busy machine
        producer.init_transactions(30)
        producer.begin_transaction()
        producer.produce(name, "hidden")
        self.assertEqual(producer.flush(30), 0)
        self.node.millrace("produce", name, stdin="behind it\n")
        self.assertEqual(self.consume(name), "")
        return producer

    def items(self, *arguments):
        return json.loads(self.node.millrace(*arguments, "-o", "json").stdout)["items"]

    def consume(self, topic):
        return self.node.millrace("consume", topic, "--exit-at-end").stdout

    def kafka_tool(self, *arguments):
        return harness.java_tool("TransactionsCommand", "--bootstrap-server", self.node.address, *arguments).stdout

    def restart_with_longest_timeout(self, milliseconds):
        self.node.kill()
        self.node.settings["transaction.max.timeout.ms"] = str(milliseconds)
        self.node.start()

    def test_our_commands(self):
        producer = self.begin("ours")
        [listed] = [each for each in self.items("transaction", "list", "--open") if each["name"] == "ours"]
        self.assertIn(listed["open_seconds"], range(60))
        [described] = self.items("transaction", "describe", "ours")
        self.assertEqual((described["state"], described["partitions"]), ("Ongoing", [{"topic": "ours", "partition": 0}]))
        self.assertRegex(self.node.millrace("transaction", "abort", "ours", check=False).stderr, r"(?s)not aborting .* add --yes\s*$")
        self.assertEqual(self.node.millrace("transaction", "abort", "ours", "-p", "7", "--yes", check=False).returncode, 2)
        self.assertEqual(self.items("transaction", "abort", "ours", "--yes")[0]["result"], "aborted")
        self.assertEqual(self.consume("ours"), "behind it\n")
        with self.assertRaisesRegex(confluent_kafka.KafkaException, "FENCED"):
            producer.commit_transaction(30)
        self.assertEqual(self.items("transaction", "abort", "ours", "--yes")[0]["result"], "not open")
        self.assertIn("there is no transactional id 'nope'", self.node.millrace("transaction", "describe", "nope", check=False).stderr)

    def test_markers_are_not_records_for_the_command(self):
        self.node.create_topic("marked")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": "marked", "log_level": 0})
        producer.init_transactions(30)
        for value, end in (("a", producer.commit_transaction), ("b", producer.commit_transaction), ("aborted", producer.abort_transaction)):
            producer.begin_transaction()
            producer.produce("marked", value)
            self.assertEqual(producer.flush(30), 0)
            end(30)
        harness.wait_until(lambda: self.items("topic", "offsets", "marked")[0]["log_end"] == 6, "the last marker")
        self.assertEqual(self.node.millrace("consume", "marked", "--offset", "-1", "-e").stdout, "b\n")
        self.assertEqual(self.node.millrace("consume", "marked", "--offset", "-2", "-e").stdout, "a\nb\n")

        for offset, lag in (("1", 5), ("3", 0)):  # after record a, and after record b
            self.node.millrace("group", "seek", "marked", "marked", "--to", offset)
            [group] = self.items("group", "lag", "marked")
            self.assertEqual((group["lag"], group["lag_seconds"] is None), (lag, False))
        self.node.millrace("topic", "delete-records", "marked", "--before", "end", "--yes")
        self.assertNotIn("deleted", self.node.millrace("group", "lag", "marked").stdout)

        producer.begin_transaction()
        for value in "xyz":
            producer.produce("marked", value)
        self.assertEqual(producer.flush(30), 0)
        self.assertEqual(self.node.millrace("consume", "marked", "--offset", "8", "-e").stdout, "")
        producer.abort_transaction(30)

    def test_an_abort_past_the_coordinator(self):
        self.begin("past")
        producer_id = self.items("transaction", "describe", "past")[0]["producer_id"]
        abort = ("transaction", "abort", "--topic", "past", "--producer-id", str(producer_id), "--yes")
        self.assertIn("is in the transaction of 'past'", self.node.millrace(*abort, check=False).stderr)
        self.assertEqual(self.consume("past"), "")
        [aborted] = self.items(*abort, "--force")
        self.assertEqual((aborted["name"], aborted["result"]), ("past-0", "aborted"))
        self.assertEqual(self.consume("past"), "behind it\n")

    def test_an_abort_after_the_longest_timeout_was_lowered(self):
        self.begin("long")
        self.addCleanup(self.restart_with_longest_timeout, 900_000)
        self.restart_with_longest_timeout(5000)
        self.assertEqual(self.items("transaction", "abort", "long", "--yes")[0]["result"], "aborted")

    def test_kafkas_tool(self):
        self.begin("theirs")
        self.assertRegex(self.kafka_tool("list"), r"theirs\s+1\s+\d+\s+Ongoing")
        self.assertIn("theirs-0", self.kafka_tool("describe", "--transactional-id", "theirs"))
        self.assertNotIn("theirs", self.kafka_tool("find-hanging", "--topic", "theirs", "--max-transaction-timeout", "0"))
        self.kafka_tool("abort", "--topic", "theirs", "--partition", "0", "--start-offset", "0")
        self.assertEqual(self.consume("theirs"), "behind it\n")
        harness.wait_for_formatted_record(self.node.address, "__transaction_state", "TransactionLogMessageFormatter",
                                          r'"transactionalId":"theirs".*"topic":"theirs"')


if __name__ == "__main__":
    unittest.main()
