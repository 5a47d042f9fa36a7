"""What the tests of mirrors share: the source's file, the status, and applications that move between clusters."""

import collections.abc
import itertools
import json
import pathlib
import threading
import time
import typing
import unittest

import confluent_kafka
import harness

PARTITIONS = 3
KEYS = 40
PAUSE_SECONDS = 0.02
Position = tuple[int, int]  # partition and offset
Record = tuple[bytes | None, bytes | None, list[tuple[str, bytes]], int]  # key, value, headers and timestamp
Settings = dict[str, typing.Any]


def allow_mirrors(nodes: collections.abc.Iterable[harness.Node], directory: pathlib.Path) -> None:
    """Makes `directory` the place of the sources' files. Requires: the nodes have not started."""
    for node in nodes:
        node.settings["millrace.mirror.sources.dir"] = str(directory)


def write_source_file(directory: pathlib.Path, mirror: str, address: str, settings: dict[str, str] | None = None) -> None:
    lines = {"bootstrap.servers": address, **(settings or {})}
    (directory / f"{mirror}.properties").write_text("".join(f"{key}={value}\n" for key, value in lines.items()))


def status(node: harness.Node, mirror: str) -> dict[str, typing.Any]:
    return dict(json.loads(node.millrace("mirror", "status", mirror, "-o", "json").stdout)["items"][0])


def wait_for_status(node: harness.Node, mirror: str, condition: collections.abc.Callable[[dict[str, typing.Any]], object], what: str) -> None:
    try:
        harness.wait_until(lambda: condition(status(node, mirror)), what, 90, pause=0.2)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{node.millrace('mirror', 'status', mirror).stdout}{node.log_tail()}") from None


def record_of(message: confluent_kafka.Message) -> Record:
    return message.key(), message.value(), message.headers() or [], message.timestamp()[1]


def read_all(settings: Settings, topic: str, isolation: str) -> dict[Position, Record]:
    consumer = confluent_kafka.Consumer({**settings, "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True,
                                         "isolation.level": isolation, "check.crcs": True, "fetch.wait.max.ms": 10})
    consumer.assign([confluent_kafka.TopicPartition(topic, index, confluent_kafka.OFFSET_BEGINNING) for index in range(PARTITIONS)])
    records: dict[Position, Record] = {}
    ended: set[int] = set()
    while len(ended) < PARTITIONS:
        message = consumer.poll(60)
        assert message is not None, f"only partitions {ended} of {topic} have an end"
        if message.error() is None:
            records[message.partition(), message.offset()] = record_of(message)
        elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
            ended.add(message.partition())
    consumer.close()
    return records


def require_equal_copy(test: unittest.TestCase, address: str, source_address: str, topic: str) -> int:
    """Returns the number of committed records, which both clusters must have at the same offsets."""
    copied, original = (read_all({"bootstrap.servers": servers}, topic, "read_committed") for servers in (address, source_address))
    test.assertTrue(original)
    test.assertEqual(copied, original)
    return len(copied)


class Application(threading.Thread):
    """Calls step() until it is stopped."""

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(daemon=True)
        self.stopping = threading.Event()
        self.failure: BaseException | None = None
        self.count = 0  # of the records that it has written or read
        test.addCleanup(self.stopping.set)

    def step(self) -> None:
        raise NotImplementedError

    def finish(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        try:
            while not self.stopping.is_set():
                self.step()
            self.finish()
        except Exception as error:
            self.failure = error

    def wait_for_progress(self) -> None:
        wanted = self.count + 60
        harness.wait_until(lambda: self.failure or self.count >= wanted, f"progress of a {type(self).__name__}", 120)
        assert self.failure is None, self.failure

    def stop(self) -> None:
        self.stopping.set()
        self.join(120)
        assert not self.is_alive() and self.failure is None, self.failure


class Writer(Application):
    """Writes records with headers and old timestamps. The keys repeat, and some values are tombstones."""

    def __init__(self, test: unittest.TestCase, settings: Settings, topic: str) -> None:
        super().__init__(test)
        self.topic = topic
        self.numbers = itertools.count()
        self.acknowledged: dict[Position, tuple[bytes, bytes | None]] = {}
        self.is_transactional = "transactional.id" in settings
        self.producer = confluent_kafka.Producer({**settings, "enable.idempotence": True, "log_level": 0, "reconnect.backoff.max.ms": 500})
        if self.is_transactional:
            self.producer.init_transactions(60)
        self.start()

    def on_delivery(self, error: confluent_kafka.KafkaError | None, message: confluent_kafka.Message) -> None:
        if error is None:
            self.acknowledged[message.partition(), message.offset()] = message.key(), message.value()
            self.count += 1

    def step(self) -> None:
        if self.is_transactional:
            self.producer.begin_transaction()
        for number in itertools.islice(self.numbers, 10):
            self.producer.produce(self.topic, key=f"k{number % KEYS}", value=None if number % 7 == 0 else f"{self.name} {number}",
                                  partition=number % KEYS % PARTITIONS, headers=[("n", str(number))], on_delivery=self.on_delivery,
                                  timestamp=int(time.time() * 1000) - 3_600_000)
        self.producer.flush(90)
        if self.is_transactional:
            self.end_transaction(commits=number % 30 != 9)
        self.stopping.wait(PAUSE_SECONDS)

    def end_transaction(self, commits: bool) -> None:
        try:
            (self.producer.commit_transaction if commits else self.producer.abort_transaction)()
        except confluent_kafka.KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            self.producer.abort_transaction()

    def finish(self) -> None:
        assert self.producer.flush(90) == 0


class Reader(Application):
    """A member of a group. It commits when it stops, and adds the positions that it reads to `seen`."""

    def __init__(self, test: unittest.TestCase, settings: Settings, topic: str, seen: list[Position]) -> None:
        super().__init__(test)
        self.seen = seen
        # The long session prevents a rebalance after a kill, which would repeat records. With automatic storing,
        # close() of librdkafka 2.0 can commit the offset of a transaction marker behind records that it has dropped.
        self.consumer = confluent_kafka.Consumer({**settings, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500, "log_level": 0,
                                                  "session.timeout.ms": 180_000, "enable.auto.offset.store": False, "reconnect.backoff.max.ms": 500})
        self.consumer.subscribe([topic])
        self.start()

    def step(self) -> None:
        message = self.consumer.poll(0.1)
        if message is not None and message.error() is None:
            self.seen.append((message.partition(), message.offset()))
            self.consumer.store_offsets(message)
            self.count += 1

    def finish(self) -> None:
        self.consumer.close()
