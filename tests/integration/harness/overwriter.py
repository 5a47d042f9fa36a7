"""Transactions that overwrite the keys of a compacted topic, and readers with read_committed beside them."""

import concurrent.futures
import threading
import time
import unittest

import confluent_kafka
import harness
from harness.quorum_cluster import QuorumCluster
from peers import client_settings

TOPIC = "overwritten"
KEYS = 12
ABORTED = -1
# For the nodes.
SETTINGS = {"log.cleaner.backoff.ms": "200"}
CONFIGS = ("cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0.01", "delete.retention.ms=1000")
PAUSE_SECONDS = 0.05 if harness.LONG else 0.15
REPEAT_SECONDS = 2
WAIT_SECONDS = 60


class Overwriter:
    """Transaction N commits N as the value of one key. After it, another transaction writes ABORTED to all keys, and aborts."""

    def __init__(self, test: unittest.TestCase, cluster: QuorumCluster, pause_seconds: float = PAUSE_SECONDS) -> None:
        self.test, self.cluster, self.pause_seconds = test, cluster, pause_seconds
        cluster.millrace(cluster.addresses(), "topic", "create", TOPIC, "-p", "3", "-r", "3", *(f"--config={each}" for each in CONFIGS))
        self.common = {"bootstrap.servers": cluster.addresses(), "reconnect.backoff.max.ms": 500, "log_level": 0, **client_settings.inherited()}
        self.committed = 0  # the number of the last transaction whose commit was acknowledged
        self.asked = 0  # the number of the last transaction whose commit was sent
        self.stopping = threading.Event()
        threads = concurrent.futures.ThreadPoolExecutor()
        test.addCleanup(threads.shutdown)
        test.addCleanup(self.stopping.set)
        # The highest value that each reader has seen. One follows the end; the other reads the log again and again, as
        # compaction has left it.
        self.seen = {"following": 0, "repeating": 0}
        self.running = [threads.submit(self.write), *(threads.submit(self.read, name) for name in self.seen)]

    def write(self) -> None:
        while not self.stopping.is_set():
            producer = confluent_kafka.Producer({**self.common, "transactional.id": TOPIC, "transaction.timeout.ms": 10_000})
            try:
                producer.init_transactions(WAIT_SECONDS)
                while not self.stopping.is_set():
                    self.commit(producer, self.committed + 1)
                    self.abort(producer)
            except confluent_kafka.KafkaException:
                continue  # the next producer repeats a transaction whose outcome is unknown

    def send(self, producer: confluent_kafka.Producer, keys: range | list[int], value: int) -> None:
        """The transaction stays open for a while, with its records in the log."""
        producer.begin_transaction()
        for key in keys:
            producer.produce(TOPIC, str(value), str(key))
        producer.flush(WAIT_SECONDS)
        self.stopping.wait(self.pause_seconds)

    def commit(self, producer: confluent_kafka.Producer, number: int) -> None:
        self.send(producer, [number % KEYS], number)
        self.asked = number
        producer.commit_transaction(WAIT_SECONDS)
        self.committed = number

    def abort(self, producer: confluent_kafka.Producer) -> None:
        self.send(producer, range(KEYS), ABORTED)
        producer.abort_transaction(WAIT_SECONDS)

    def read(self, name: str) -> None:
        consumer = confluent_kafka.Consumer({**self.common, "group.id": TOPIC, "enable.auto.commit": False, "isolation.level": "read_committed"})
        again_at = 0.0
        while not self.stopping.is_set():
            if time.monotonic() > again_at:
                consumer.assign([confluent_kafka.TopicPartition(TOPIC, partition, 0) for partition in range(3)])
                again_at = time.monotonic() + REPEAT_SECONDS if name == "repeating" else float("inf")
            if (message := consumer.poll(0.1)) is not None and not message.error():
                value = int(message.value())
                self.test.assertNotEqual(value, ABORTED, f"an aborted record at {message.partition()}:{message.offset()}")
                self.test.assertLessEqual(value, self.asked, f"an open record at {message.partition()}:{message.offset()}")
                self.seen[name] = max(self.seen[name], value)
        consumer.close()

    def wait_for_readers(self) -> None:
        """Waits until both readers see a transaction that begins after this call."""
        wanted = max(self.committed + 2, KEYS)
        harness.wait_until(lambda: min(self.seen.values()) >= wanted or any(each.done() for each in self.running),
                           f"both readers to see transaction {wanted}", WAIT_SECONDS)
        for each in self.running:
            if each.done():
                each.result()

    def records(self, isolation: str) -> list[tuple[int, int]]:
        printed = harness.run(["kcat", "-C", "-b", self.cluster.addresses(), "-t", TOPIC, "-e", "-q", "-f", "%k %s\n",
                               "-X", f"isolation.level={isolation}", *(f"-X{name}={value}" for name, value in client_settings.inherited().items())]).stdout
        return [(int(key), int(value)) for key, value in map(str.split, printed.splitlines())]

    def check(self) -> None:
        """Compaction has removed the aborted records, and every key still has its last committed value."""
        self.wait_for_readers()
        self.stopping.set()
        for each in self.running:
            each.result()
        harness.wait_until(lambda: all(value != ABORTED for _, value in self.records("read_uncommitted")),
                           "compaction to remove the aborted records", WAIT_SECONDS)
        last = range(self.committed - KEYS + 1, self.committed + 1)
        self.test.assertEqual(dict(self.records("read_committed")), {number % KEYS: number for number in last})
