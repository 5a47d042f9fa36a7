"""The applications of production.py. Each runs in a thread until it is stopped, and fails with an exception."""

import collections
import contextlib
import datetime
import itertools
import json
import random
import threading
import time
import traceback
import typing
import zlib

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

WAIT_SECONDS = 180
BATCH_RECORDS = 5
CODECS = ("none", "lz4", "zstd", "gzip", "snappy")


def numbered_value(partition, number):
    sku = zlib.crc32(f"{partition}{number}".encode())
    return json.dumps({"number": number, "items": [{"sku": sku * item % 10**9, "state": "packed"} for item in range(8)]}).encode()


def number_in(record):
    number = json.loads(record.value())["number"]
    assert record.value() == numbered_value(partition_of(record), number), f"{partition_of(record)}@{record.offset()} has changed"
    return number


def partition_of(record):
    return record.topic(), record.partition()


def all_records(client, partitions):
    """Yields the committed records of the partitions."""
    settings = client | {"group.id": "none", "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True}
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.assign([TopicPartition(*each, OFFSET_BEGINNING) for each in partitions])
        unread = set(partitions)
        while unread:
            record = consumer.poll(WAIT_SECONDS)
            assert record is not None, f"{len(unread)} partitions cannot be read to their ends, among them {min(unread)}"
            if not record.error():
                yield record
            elif record.error().code() == KafkaError._PARTITION_EOF:
                unread.discard(partition_of(record))


class Delay(typing.NamedTuple):
    """How long one record has waited, and when its wait began, in seconds since 1970."""

    seconds: float = 0.0
    partition: str = ""
    since: float = 0.0

    def __str__(self):
        since = datetime.datetime.fromtimestamp(self.since).time().isoformat("milliseconds")
        return f"{self.seconds:.1f} s" + (f" ({self.partition}, since {since})" if self.partition else "")


class LongestDelay:
    longest = Delay()

    def add(self, record, waits_since=None):
        since = waits_since or record.timestamp()[1] / 1000
        if (seconds := time.time() - since) > self.longest.seconds:
            self.longest = Delay(seconds, f"{record.topic()}-{record.partition()}", since)

    def take(self):
        longest, self.longest = self.longest, Delay()
        return longest


def require_delivery(error, record):
    assert error is None, f"{partition_of(record)}: {error}"


def poll_and_wake(producer):
    """After a leader has moved, librdkafka can leave a retry unsent for a second (docs/limits.md). flush() wakes its threads."""
    producer.poll(0)
    if len(producer):
        producer.flush(0)


class Application(threading.Thread):
    def __init__(self, client, report):
        """`report` gets the text of a failure."""
        super().__init__(daemon=True)
        self.client, self.report, self.stopping = client, report, threading.Event()

    def run(self):
        try:
            self.work()
        except Exception:
            self.report(f"{type(self).__name__}: {traceback.format_exc()}")

    def lasts(self, seconds):
        """Returns a function that is true for this long, or until the application is stopped."""
        end = time.monotonic() + seconds
        return lambda: time.monotonic() < end and not self.stopping.is_set()

    def stop(self):
        self.stopping.set()
        self.join(WAIT_SECONDS)
        assert not self.is_alive(), f"a {type(self).__name__} hangs"


class NumberWriter(Application):
    """Writes to the partitions in turn. Each record has its own offset as its number. Each producer lives for a minute.

    One producer for all partitions is the hard case: it has five requests in flight to a node, each for one partition.
    """

    def __init__(self, client, report, partitions, records_per_second):
        super().__init__(client, report)
        self.ends, self.records_per_second, self.delay = dict.fromkeys(partitions, 0), records_per_second, LongestDelay()

    def on_delivery(self, error, record):
        require_delivery(error, record)
        self.delay.add(record)

    def write(self, producer, partition, on_delivery):
        topic, index = partition
        producer.produce(topic, numbered_value(partition, self.ends[partition]), partition=index, on_delivery=on_delivery)
        self.ends[partition] += 1

    def work(self):
        turns, codecs = itertools.cycle(sorted(list(self.ends) * BATCH_RECORDS)), itertools.cycle(CODECS)
        while not self.stopping.is_set():
            producer = Producer(self.client | {"enable.idempotence": True, "compression.type": next(codecs), "socket.timeout.ms": 15_000})
            # librdkafka asks for its connections and its producer id on timers, which would count as a stall.
            self.write(producer, next(turns), require_delivery)
            assert producer.flush(WAIT_SECONDS) == 0, "the first record is not acknowledged"
            is_alive = self.lasts(60)
            while is_alive():
                for partition in itertools.islice(turns, self.records_per_second // 5):
                    self.write(producer, partition, self.on_delivery)
                self.stopping.wait(0.2)
                poll_and_wake(producer)
            assert producer.flush(WAIT_SECONDS) == 0, "records are not acknowledged"

    def check(self, client):
        """The client's cluster has each record once."""
        ends = collections.Counter()
        for record in all_records(client, self.ends):
            partition = partition_of(record)
            assert number_in(record) == record.offset() == ends[partition], f"{partition}@{record.offset()} has record {number_in(record)}"
            ends[partition] += 1
        assert ends == collections.Counter(self.ends), f"records are lost: {collections.Counter(self.ends) - ends}"


class SmallProducers(Application):
    """Many long-lived producers write single records with random keys. One consumer, which is never replaced, checks their order."""

    TOPIC = "clicks"
    PARTITIONS = 30
    PRODUCERS = 20
    RECORDS_PER_SECOND = 20  # enough for each producer to reconnect to a restarted node before its next restart

    def __init__(self, client, report):
        super().__init__(client, report)
        self.write_delay, self.read_delay = LongestDelay(), LongestDelay()
        self.sent, self.read, self.last_numbers = 0, 0, {}
        self.acknowledged_at = {}  # of the unread clicks, by number

    def on_delivery(self, error, record):
        require_delivery(error, record)
        self.write_delay.add(record)
        number = int(record.value())
        if number > self.last_numbers.get((number % self.PRODUCERS, record.partition()), -1):
            self.acknowledged_at[number] = time.time()

    def poll(self, consumer, seconds):
        end = time.monotonic() + seconds
        while (record := consumer.poll(max(0, end - time.monotonic()))) is not None:
            if not record.error():
                number = int(record.value())
                source = number % self.PRODUCERS, record.partition()
                assert number > self.last_numbers.get(source, -1), f"click {number} is doubled or out of order"
                self.last_numbers[source] = number
                self.read += 1
                # The time before the acknowledgement is the producer's stall, and not the consumer's.
                if acknowledged_at := self.acknowledged_at.pop(number, None):
                    self.read_delay.add(record, acknowledged_at)

    def work(self):
        settings = self.client | {"socket.timeout.ms": 15_000}
        producers = [Producer(settings | {"enable.idempotence": True, "client.id": f"web-{number}"}) for number in range(self.PRODUCERS)]
        with contextlib.closing(Consumer(settings | {"group.id": "none", "enable.auto.commit": False, "auto.offset.reset": "error"})) as consumer:
            consumer.assign([TopicPartition(self.TOPIC, number, OFFSET_BEGINNING) for number in range(self.PARTITIONS)])
            while not self.stopping.is_set():
                producers[self.sent % self.PRODUCERS].produce(self.TOPIC, b"%d" % self.sent, random.randbytes(8), on_delivery=self.on_delivery)
                self.sent += 1
                self.poll(consumer, 1 / self.RECORDS_PER_SECOND)
                for producer in producers:
                    poll_and_wake(producer)
            assert not any(producer.flush(WAIT_SECONDS) for producer in producers), "clicks are not acknowledged"
            deadline = time.monotonic() + WAIT_SECONDS / 2
            while self.read < self.sent and time.monotonic() < deadline:
                self.poll(consumer, 1)
        assert self.read == self.sent, f"{self.read} of {self.sent} clicks are read"


class FailingJobs(Application):
    """Writes jobs that fail for a few seconds to a share group with a backoff."""

    NAME = "retries"  # of the topic and the group
    BACKOFF_SECONDS = 2
    FAILING_SECONDS = 5

    def __init__(self, client, report, queue):
        super().__init__(client, report)
        self.queue, self.failing_until = queue, {}  # by partition and offset

    def work(self):
        producer = Producer(self.client | {"enable.idempotence": True, "socket.timeout.ms": 15_000})
        while not self.stopping.wait(2):
            offset, partition = divmod(self.queue.produced, self.queue.partitions)
            self.queue.produced += 1
            self.failing_until[partition, offset] = until = time.time() + self.FAILING_SECONDS
            producer.produce(self.NAME, f"until {int(until * 1000)}", partition=partition, on_delivery=require_delivery)
            producer.poll(0)
        assert producer.flush(WAIT_SECONDS) == 0, "jobs are not acknowledged"

    def check(self, faults):
        self.stop()
        self.queue.wait_for_no_lag(WAIT_SECONDS)
        deliveries = self.queue.deliveries
        given_up = [record for record, until in self.failing_until.items() if max(deliveries[record], default=0) < until]
        assert not given_up, f"{len(given_up)} jobs were given up while they failed: {given_up[:5]}"
        waits = [later - earlier for times in deliveries.values() for earlier, later in itertools.pairwise(times)]
        assert len(waits) > len(deliveries) / 2, "most jobs were never retried"
        # A new leader delivers at once what the old one had delivered without getting an acknowledgement.
        early = sum(wait < self.BACKOFF_SECONDS / 2 for wait in waits)
        assert early <= faults, f"{early} of {len(waits)} retries came before their backoff"


class StreamsOrders(Application):
    """Writes the input of a Kafka Streams application."""

    def __init__(self, client, report, application):
        super().__init__(client, report)
        self.application = application

    def work(self):
        producer = Producer(self.client | {"enable.idempotence": True, "socket.timeout.ms": 15_000})
        while not self.stopping.wait(1):
            for key, value in self.application.next_orders(10):
                producer.produce("orders", value, key, on_delivery=require_delivery)
            producer.poll(0)
        assert producer.flush(WAIT_SECONDS) == 0, "orders are not acknowledged"

    def check(self):
        self.stop()
        self.application.wait_for_exact_totals()
        self.application.stop()


class KeyWriter(Application):
    """Writes values and tombstones to a compacted topic. Some keys change all the time, and many only once."""

    TOPIC = "profiles"
    PARTITIONS = 2

    def __init__(self, client, report):
        super().__init__(client, report)
        self.values, self.written = {}, 0

    def work(self):
        producer = Producer(self.client | {"enable.idempotence": True, "socket.timeout.ms": 15_000})
        while not self.stopping.wait(0.5):
            for _ in range(20):
                key = b"%d" % 10**random.uniform(0, 5)
                self.values[key] = b"%d" % self.written if self.written % 7 else None
                producer.produce(self.TOPIC, self.values[key], key, on_delivery=require_delivery)
                self.written += 1
            producer.poll(0)
        assert producer.flush(WAIT_SECONDS) == 0, "records are not acknowledged"

    def is_compacted(self):
        """Also checks the last value of each key."""
        records = [(each.key(), each.value()) for each in all_records(self.client, [(self.TOPIC, number) for number in range(self.PARTITIONS)])]
        stored = dict(records)
        wrong = [(key, stored.get(key), value) for key, value in self.values.items() if stored.get(key) != value]
        assert not wrong, f"{len(wrong)} keys have wrong values: {wrong[:5]}"
        return len(records) < self.written


class GroupProgress:
    """What the members of one group have read and committed of a NumberWriter's records."""

    def __init__(self):
        self.read, self.committed, self.lock = collections.Counter(), collections.Counter(), threading.Lock()
        self.delay = LongestDelay()

    def on_read(self, record, committed_before_assignment):
        partition, offset = partition_of(record), number_in(record)
        with self.lock:
            assert offset <= self.read[partition], f"the group skips from {self.read[partition]} to {offset} in {partition}"
            assert offset >= committed_before_assignment, f"the group reads {partition}@{offset} after it has committed {committed_before_assignment}"
            if offset == self.read[partition]:
                self.read[partition] += 1
                self.delay.add(record)


class GroupMember(Application):
    """A member with group.protocol=consumer, which a new one replaces every few minutes."""

    def __init__(self, client, report, pattern, progress):
        super().__init__(client, report)
        self.pattern, self.progress, self.floors = pattern, progress, {}

    def on_assign(self, _, assigned):
        self.floors |= {(each.topic, each.partition): self.progress.committed[each.topic, each.partition] for each in assigned}

    def on_commit(self, error, offsets):
        for each in offsets:
            if error is None and each.error is None and each.offset >= 0:
                self.progress.committed[each.topic, each.partition] = each.offset

    def work(self):
        settings = self.client | {"group.id": "analysts", "group.protocol": "consumer", "auto.offset.reset": "earliest", "on_commit": self.on_commit,
                                  "fetch.min.bytes": 100_000, "fetch.wait.max.ms": 1000, "socket.timeout.ms": 15_000}
        while not self.stopping.is_set():
            with contextlib.closing(Consumer(settings)) as consumer:
                consumer.subscribe([self.pattern], on_assign=self.on_assign)
                is_alive = self.lasts(random.uniform(60, 300))
                while is_alive():
                    if (record := consumer.poll(0.5)) is not None and not record.error():
                        self.progress.on_read(record, self.floors[partition_of(record)])


class ShortJobs(Application):
    """Each job has its own topic, transactional id and group. Its topic is deleted a few jobs later; the others have to expire."""

    KEPT_TOPICS = 5
    VALUES = [str(number).encode() for number in range(20)]
    completed = 0

    def run_job(self, name):
        producer = Producer(self.client | {"transactional.id": name})
        producer.init_transactions(30)
        producer.begin_transaction()
        for value in self.VALUES:
            producer.produce(name, value, partition=0)
        producer.commit_transaction(30)
        settings = {"group.id": name, "group.protocol": random.choice(["classic", "consumer"]), "auto.offset.reset": "earliest"}
        with contextlib.closing(Consumer(self.client | settings)) as consumer:
            consumer.subscribe([name])
            read = {}
            while len(read) < len(self.VALUES):
                record = consumer.poll(WAIT_SECONDS)
                assert record is not None, f"group {name} gets only {len(read)} records"
                if not record.error():
                    read[record.offset()] = record.value()
        assert list(read.values()) == self.VALUES, f"{name} has {read}"

    def work(self):
        admin = AdminClient(self.client)
        for name in (f"job-{number:06}" for number in itertools.count()):
            with contextlib.suppress(KafkaException):  # a job may fail during a fault
                admin.create_topics([NewTopic(name, 2, 3)])[name].result()
                self.run_job(name)
                for old in sorted(each for each in admin.list_topics(timeout=30).topics if each.startswith("job-"))[:-self.KEPT_TOPICS]:
                    admin.delete_topics([old])[old].result()
                self.completed += 1
            if self.stopping.wait(5):
                break


class GreedyWriter(Application):
    """Writes as fast as its quota allows, and also tries a topic that an ACL denies."""

    NAME = "greedy"  # of the topic and the client
    DENIED_TOPIC = "denied"
    QUOTA = 100_000
    RECORD_BYTES = 20_000
    acknowledged = denied = 0

    def on_delivery(self, error, _):
        self.acknowledged += error is None

    def try_denied_topic(self):
        errors, producer = [], Producer(self.client | {"log_level": 0})
        with contextlib.suppress(KafkaException):
            producer.produce(self.DENIED_TOPIC, b"", on_delivery=lambda error, _: errors.append(error))
        producer.flush(5)
        assert all(errors), "a denied record is acknowledged"
        self.denied += sum(error.code() == KafkaError.TOPIC_AUTHORIZATION_FAILED for error in errors)

    def work(self):
        began, producer = time.monotonic(), Producer(self.client | {"client.id": self.NAME})
        while not self.stopping.is_set():
            self.try_denied_topic()
            has_time_left = self.lasts(20)
            while has_time_left():
                producer.produce(self.NAME, random.randbytes(self.RECORD_BYTES), on_delivery=self.on_delivery)
                producer.flush(5)
        rate = self.acknowledged * self.RECORD_BYTES / (time.monotonic() - began)
        # Faults stall the producer, and each new leader allows a burst.
        assert self.QUOTA / 4 < rate < 2 * self.QUOTA, f"{rate:.0f} bytes a second with a quota of {self.QUOTA}"
        assert self.denied, "no record was denied"
