#!/usr/bin/env python3
"""Planned changes of leader lose no record, also none that acks=1 has acknowledged.

Nodes shut down cleanly, preferred leaders are elected and partitions are reassigned while a producer writes with acks=1: a
follower that leads next may lack the newest records, unless it gets them first.
"""

import contextlib
import threading
import unittest

import confluent_kafka
import harness
from harness.quorum_cluster import QuorumCluster

TOPIC = "changes"
PARTITIONS = 6
IN_FLIGHT_MAX = 500
RECORDS_BETWEEN_PAUSES = 100
PAUSE_SECONDS = 0.05


class Writer(threading.Thread):
    """Writes unique values with acks=1 and notes where each was acknowledged.

    It writes at full speed inside full_speed(), and always in the long variant. Otherwise it leaves the cores to other
    tests.
    """

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.producer = confluent_kafka.Producer({
            "bootstrap.servers": addresses, "acks": 1, "linger.ms": 1, "delivery.timeout.ms": 60000, "retry.backoff.ms": 50,
            "reconnect.backoff.max.ms": 200, "log_level": 0})
        self.acked = []  # position and value: the offset of a lost record is acknowledged again
        self.errors = []
        self.ends = threading.Event()
        self.paced = not harness.LONG

    def on_delivery(self, error, message):
        if error is not None:
            self.errors.append(str(error))
        else:
            self.acked.append(((message.partition(), message.offset()), message.value().decode()))

    def run(self):
        count = 0
        while not self.ends.is_set():
            if len(self.producer) >= IN_FLIGHT_MAX:
                self.producer.poll(0.01)
                continue
            self.producer.produce(TOPIC, partition=count % PARTITIONS, value=f"{count}".rjust(100, "-"), on_delivery=self.on_delivery)
            count += 1
            self.producer.poll(0)
            if self.paced and count % RECORDS_BETWEEN_PAUSES == 0:
                self.ends.wait(PAUSE_SECONDS)
        self.producer.flush(60)

    @contextlib.contextmanager
    def full_speed(self):
        was_paced, self.paced = self.paced, False
        self.wait_for_progress()
        yield
        self.wait_for_progress()
        self.paced = was_paced

    def wait_for_progress(self):
        before = len(self.acked)
        harness.wait_until(lambda: len(self.acked) >= before + 2000, "2,000 more acks", 60)


class LeaderChangesTest(unittest.TestCase):
    def setUp(self):
        self.cluster = QuorumCluster(self, 3)
        self.cluster.start()
        self.cluster.millrace(self.cluster.addresses(), "topic", "create", TOPIC, "-p", str(PARTITIONS), "-r", "3")
        self.cluster.wait_for_replicas(TOPIC)
        self.writer = Writer(self.cluster.addresses())
        self.writer.start()
        self.writer.wait_for_progress()

    def recover(self):
        self.cluster.wait_for_replicas(TOPIC)
        self.writer.wait_for_progress()

    def leaders(self):
        return [row["leader_id"] for row in self.cluster.partitions(TOPIC)]

    def check(self):
        self.writer.ends.set()
        self.writer.join(90)
        self.assertEqual(self.writer.errors[:5], [])
        stored = {}
        for partition in range(PARTITIONS):
            text = harness.run(["kcat", "-C", "-b", self.cluster.addresses(), "-t", TOPIC, "-p", str(partition), "-o", "beginning",
                                "-e", "-q", "-f", "%o %s\n"]).stdout
            stored.update({(partition, int(offset)): value for offset, value in (line.split(" ") for line in text.splitlines())})
        lost = [place for place, value in self.writer.acked if stored.get(place) != value]
        print(f"\nleader changes: {len(self.writer.acked)} records acknowledged with acks=1, {len(lost)} lost")
        self.assertEqual(lost[:5], [], f"{len(lost)} of {len(self.writer.acked)}")

    def test_nodes_that_stop_in_order(self):
        for node in self.cluster.nodes:
            with self.writer.full_speed():
                self.assertEqual(node.stop(), 0, node.log_tail())
            node.start()
            self.recover()
        self.check()

    def test_elections_and_moves(self):
        """Each reassignment removes the leader's replica, so that another replica leads."""
        orders = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
        for first, *others in orders if harness.LONG else orders[:1]:
            with self.writer.full_speed():
                for partition in range(PARTITIONS):
                    self.move(partition, others)
                harness.wait_until(lambda first=first: first not in self.leaders(), f"node {first} to lead nothing")
            for partition in range(PARTITIONS):
                self.move(partition, [first, *others])
            self.recover()
            with self.writer.full_speed():
                self.cluster.millrace(self.cluster.addresses(), "partition", "elect", TOPIC)
                harness.wait_until(lambda first=first: set(self.leaders()) == {first}, f"node {first} to lead everything")
        self.check()

    def move(self, partition, replicas):
        self.cluster.millrace(self.cluster.addresses(), "partition", "move", TOPIC, str(partition), "--replicas", ",".join(map(str, replicas)))


class CoordinatorChangeTest(unittest.TestCase):
    """docs/decisions/0062-a-coordinator-moves.md"""

    def test_librdkafka_gets_its_offsets_although_it_asks_the_former_coordinator(self):
        cluster = QuorumCluster(self, 3)
        for node in cluster.nodes:
            node.settings["offsets.topic.num.partitions"] = "1"
        cluster.start()
        cluster.millrace(cluster.addresses(), "topic", "create", TOPIC, "-p", "2")
        for partition in "01":
            harness.run([harness.BIN / "millrace", "-b", cluster.addresses(), "produce", TOPIC, "-p", partition], stdin="read\nunread\n")
        settings = {"bootstrap.servers": cluster.addresses(), "group.id": "readers", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
        # The second assignment changes while its request is in flight.
        for assignments in ([[0, 1]], [[0], [1]]):
            with self.subTest(assignments), contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
                consumer.commit(offsets=[confluent_kafka.TopicPartition(TOPIC, number, 1) for number in (0, 1)], asynchronous=False)
                self.move_coordinator(cluster)
                for numbers in assignments:
                    consumer.incremental_assign([confluent_kafka.TopicPartition(TOPIC, number) for number in numbers])
                values = []

                def has_read_both(consumer=consumer, values=values):
                    values += [each.value() for each in consumer.consume(2, 0.2) if not each.error()]
                    return len(values) >= 2
                harness.wait_until(has_read_both, "a record of each partition", 30)
                self.assertEqual(values, [b"unread"] * 2)

    @staticmethod
    def move_coordinator(cluster):
        def coordinator():
            return cluster.partitions("__consumer_offsets")[0]["leader_id"]
        former = coordinator()
        others = ",".join(str(number) for number in (1, 2, 3) if number != former)
        cluster.millrace(cluster.addresses(), "partition", "move", "__consumer_offsets", "0", "--replicas", others, "--wait", "60s")
        harness.wait_until(lambda: coordinator() != former, "another coordinator")


if __name__ == "__main__":
    unittest.main()
