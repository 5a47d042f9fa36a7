#!/usr/bin/env python3
"""A librdkafka consumer goes on when the follower that it reads from becomes the leader.

The client has a race there, which loses few partitions, so the topic has many.
"""

import contextlib
import unittest

import harness
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness.compression import sum_of_series
from harness.quorum_cluster import QuorumCluster

PARTITIONS = 200
CONSUMERS = 4
ROUNDS = 3


class FollowerReadsTest(unittest.TestCase):
    def setUp(self):
        self.cluster = QuorumCluster(self, 3)
        self.cluster.start()
        self.cluster.node(1).millrace("config", "set", "millrace.client.racks=127.0.0.0/8=az-b")
        self.client = {"bootstrap.servers": self.cluster.addresses(), "log_level": 0}
        admin = AdminClient(self.client)
        admin.create_topics([NewTopic("orders", PARTITIONS, replica_assignment=[[1, 2, 3]] * PARTITIONS)])["orders"].result()
        self.cluster.wait_for_replicas("orders")
        self.consumers = [self.enterContext(contextlib.closing(Consumer(self.client | {"group.id": "none", "enable.auto.commit": False})))
                          for _ in range(CONSUMERS)]
        for consumer in self.consumers:
            consumer.assign([TopicPartition("orders", number, OFFSET_BEGINNING) for number in range(PARTITIONS)])

    def write_and_read_all_partitions(self):
        producer = Producer(self.client | {"enable.idempotence": True})
        for number in range(PARTITIONS):
            producer.produce("orders", b"x", partition=number)
        self.assertEqual(producer.flush(harness.READY_SECONDS), 0)
        for consumer in self.consumers:
            unread = set(range(PARTITIONS))
            while unread:
                record = consumer.poll(harness.READY_SECONDS)
                self.assertIsNotNone(record, f"the consumer does not read partitions {sorted(unread)}")
                if not record.error():
                    unread.remove(record.partition())

    def leaders(self):
        return {each["leader_id"] for each in self.cluster.partitions("orders")}

    def test_consumers_read_on_while_the_old_leader_is_stopped(self):
        old_leader = self.cluster.node(1)
        for _ in range(ROUNDS):
            self.write_and_read_all_partitions()
            self.assertEqual(sum_of_series(old_leader.metrics(), "millrace_fetched_by_az_bytes_total{"), 0)
            old_leader.stop()
            self.write_and_read_all_partitions()
            self.assertIn(2, self.leaders())
            old_leader.start()
            self.cluster.wait_for_replicas("orders")
            old_leader.millrace("partition", "elect")
            harness.wait_until(lambda: self.leaders() == {1}, "the preferred leader")


if __name__ == "__main__":
    unittest.main()
