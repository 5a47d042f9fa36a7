"""Transactions of Kafka's Java producer and of Kafka Streams on three nodes, with transaction.version 2 on both sides."""

import contextlib
import functools
import json
import pathlib
import time

from . import clients, clusters, run, systems, workloads

LOAD = pathlib.Path(__file__).with_name("TransactionLoad.java")
RECORD_BYTES = 100
ECOSYSTEM = systems.ROOT / "tests" / "ecosystem"
WORDS = 1000
WORDS_IN_LINE = 10
LINES_PER_SECOND = 20_000  # input lines for each second of the load's duration; about the rate at which the program counts
COUNT_SECONDS = 300


def commit(current: run.Run, system: systems.Kafka | systems.Millrace, producers: int, records: int,
           period_ms: int) -> dict[str, float]:
    with current.node(system) as cluster:
        cluster.create_topic("t", workloads.PARTITIONS)

        def load(seconds: float) -> dict[str, float]:
            said = clients.run([*clients.TOOL_JVM, "-cp", systems.classpath(), LOAD, cluster.address, producers, records,
                                RECORD_BYTES, period_ms, seconds], cluster)
            return json.loads(said.splitlines()[-1])

        load(max(current.sizes.seconds, current.warm_up_seconds(system)))  # also creates __transaction_state
        usage = workloads.Usage(cluster)
        done = load(1.5 * current.sizes.seconds)
        commits = done.pop("all")
        cost = usage.per_record({"records": commits, "bytes": commits * records * RECORD_BYTES})
        return {**done, "commits_per_cpu_s": cost["records_per_cpu_s"]}


def word_count(current: run.Run, system: systems.Kafka | systems.Millrace) -> dict[str, float]:
    """From the first line that is written until a reader with read_committed has the exact count of all words."""
    import confluent_kafka

    systems.fetch.fetch("java", ECOSYSTEM)
    lines = int(LINES_PER_SECOND * current.sizes.seconds)
    with current.node(system) as cluster:
        for topic in ("lines", "counts"):
            cluster.create_topic(topic, workloads.PARTITIONS)
        common = {"bootstrap.servers": cluster.address, "log_level": 0}
        producer = confluent_kafka.Producer({**common, "enable.idempotence": True, "queue.buffering.max.messages": lines})
        reader = confluent_kafka.Consumer({**common, "group.id": "reader", "enable.auto.commit": False, "isolation.level": "read_committed"})
        reader.assign([confluent_kafka.TopicPartition("counts", partition, 0) for partition in range(workloads.PARTITIONS)])
        counts: dict[bytes, int] = {}

        def count_round(number: int) -> float:
            begin, wanted = time.monotonic(), number * lines * WORDS_IN_LINE
            texts = [" ".join(f"word{(first + i) % WORDS}" for i in range(WORDS_IN_LINE)) for first in range(WORDS)]
            for line in range(lines):
                producer.produce("lines", texts[line % WORDS], partition=line % workloads.PARTITIONS)
            producer.flush(COUNT_SECONDS)
            while sum(counts.values()) < wanted and time.monotonic() < begin + COUNT_SECONDS:
                counts.update((each.key(), int(each.value())) for each in reader.consume(WORDS, 0.02) if not each.error())
            if set(counts.values()) != {wanted // WORDS} or len(counts) != WORDS:
                raise clients.ClientFailed(f"WordCount.java has not counted each of {WORDS} words {wanted // WORDS} times")
            return time.monotonic() - begin

        with contextlib.closing(reader), clients.started([*clients.TOOL_JVM, "-cp", systems.fetch.directory("java", ECOSYSTEM) / "*",
                                                         ECOSYSTEM / "WordCount.java", cluster.address, cluster.directory / "state",
                                                         "exactly_once_v2"]):
            count_round(1)  # the group forms, and the JVMs compile
            usage = workloads.Usage(cluster)
            seconds = count_round(2)
            cost = usage.per_record({"records": lines * WORDS_IN_LINE, "bytes": 0})
        return {"records_s": lines * WORDS_IN_LINE / seconds, "records_per_cpu_s": cost["records_per_cpu_s"]}


def all_workloads() -> list[workloads.Workload]:
    def workload(name: str, about: str, **parameters: int) -> workloads.Workload:
        return workloads.Workload(name, about, {**parameters, "record_bytes": RECORD_BYTES}, functools.partial(commit, **parameters),
                                  2 << 30, in_quick=False, nodes=clusters.NODES, needs_full_cache=False, warms_up_itself=True)
    return [
        *(workload(f"transactions-{records}", f"one transaction after the other, records in each: {records:,}", producers=1,
                   records=records, period_ms=0) for records in (1, 100, 10_000)),
        workload("transactions-at-rate", "50 producers that commit every 100 ms", producers=50, records=10, period_ms=100),
        workloads.Workload("word-count", "Kafka Streams with exactly_once_v2; a record is a word", {"words": WORDS}, word_count, 2 << 30,
                           False, in_quick=False, nodes=clusters.NODES, needs_full_cache=False),
    ]
