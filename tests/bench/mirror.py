"""./dev bench mirror: a mirror and MirrorMaker 2 by turns, from one node of Apache Kafka into one node of Millrace.

CPU and memory are those of the target node plus those of MirrorMaker 2. The time of a catch-up runs from the first tenth
of the records at the target to the last record, so it leaves out the start of the JVM. The source keeps its data in /dev/shm, as if it
were another machine: on the target's disk, the writeback of its pages delays the target's syncs by hundreds of milliseconds.
"""

import argparse
import collections.abc
import contextlib
import os
import pathlib
import random
import statistics
import subprocess
import tempfile
import time

import confluent_kafka
from compare import clients, machine, systems

PARTITIONS = 12
RECORD_BYTES = 1024
LIVE_RECORDS_PER_SECOND = 10_000
WARM_UP_SECONDS = 20
WAIT_SECONDS = 600
# The settings of the producer that fills the source, and the MiB that it writes.
BACKLOGS = {"zstd": ({"compression.type": "zstd", "linger.ms": 50}, 2048), "single": ({"batch.num.messages": 1, "linger.ms": 0}, 256)}
DISTINCT_RECORDS = 20_011  # far more than a batch has
Figures = dict[str, float]


class Copier:
    """A target node, and what copies one topic into it."""

    def __init__(self, name: str, source: systems.Node, target: systems.Node, topic: str) -> None:
        self.name, self.source, self.target, self.topic = name, source, target, topic
        self.idle_mb = target.resident_mb()
        self.jvm: subprocess.Popen[str] | None = None

    def start(self, stack: contextlib.ExitStack) -> None:
        if self.name == "mirror":
            (self.target.directory / "source.properties").write_text(f"bootstrap.servers={self.source.address}\n")
            self.target.millrace("mirror", "create", "source", "--topics", self.topic)
            return
        internal = ["", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage."]
        settings = {"clusters": "a, b", "a.bootstrap.servers": self.source.address, "b.bootstrap.servers": self.target.address,
                    "a->b.enabled": "true", "b->a.enabled": "false", "topics": self.topic, "tasks.max": 2, "plugin.discovery": "service_load",
                    "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                    "emit.heartbeats.enabled": "false", "emit.checkpoints.enabled": "false", **{f"{name}replication.factor": 1 for name in internal},
                    # Without these it would store the records uncompressed, in batches of 16 KiB.
                    **({"b.producer.compression.type": "zstd"} if self.topic == "zstd" else {}), "b.producer.batch.size": 512 << 10}
        file = self.target.directory / "mm2.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        jars = systems.fetch.directory("java", systems.ROOT / "tests" / "ecosystem")
        self.jvm = stack.enter_context(clients.started(
            ["java", *systems.JVM_OPTIONS[:-1], "-Dlog4j2.level=OFF", "-cp", f"{jars}/*", "org.apache.kafka.connect.mirror.MirrorMaker", file]))

    def cpu_seconds(self) -> float:
        fields = pathlib.Path(f"/proc/{self.jvm.pid}/stat").read_text().rsplit(")", 1)[1].split() if self.jvm else ["0"] * 13
        return float(self.target.cpu_seconds() + (int(fields[11]) + int(fields[12])) / machine.TICKS)

    def added_mb(self) -> float:
        pages = int(pathlib.Path(f"/proc/{self.jvm.pid}/statm").read_text().split()[1]) if self.jvm else 0
        return float(self.target.resident_peak_mb() - self.idle_mb + pages * os.sysconf("SC_PAGE_SIZE") / 1e6)

    def wait_for_records(self, count: int) -> int:
        """Returns the number of records at the target once it is at least `count`."""
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.target.address, "group.id": "unused", "log_level": 0})

        def total() -> int:
            if not systems.metadata_is_served(self.target.ports[0], self.topic):
                return 0
            ends = consumer.offsets_for_times([confluent_kafka.TopicPartition(self.topic, index, -1) for index in range(PARTITIONS)], 30)
            return sum(max(0, end.offset) for end in ends)

        deadline = time.monotonic() + WAIT_SECONDS
        while (found := total()) < count:
            if time.monotonic() > deadline or self.jvm and self.jvm.poll() is not None:
                raise SystemExit(f"{self.name} has copied {found} of {count} records")
            time.sleep(0.05)
        consumer.close()
        return found


def order_lines(draw: random.Random) -> bytes:
    """Returns one record of JSON lines, which compress as events do."""
    lines = (f'{{"order":{draw.randrange(10**9)},"customer":"{draw.getrandbits(48):012x}","currency":"EUR","quantity":{draw.randrange(20)},'
             f'"status":"{draw.choice(("created", "paid", "shipped"))}","cents":{draw.randrange(10**5)}}}\n' for _ in range(12))
    return "".join(lines).encode()[:RECORD_BYTES]


def fill(source: systems.Node, topic: str) -> int:
    """Writes the backlog, and returns its number of records."""
    settings, mebibytes = BACKLOGS[topic]
    source.create_topic(topic, PARTITIONS)
    draw = random.Random(1)
    values = [order_lines(draw) for _ in range(DISTINCT_RECORDS)]
    producer = confluent_kafka.Producer({"bootstrap.servers": source.address, "enable.idempotence": True, "log_level": 0, **settings})
    records = (mebibytes << 20) // RECORD_BYTES
    for number in range(records):
        while len(producer) > DISTINCT_RECORDS:
            producer.poll(0.01)
        producer.produce(topic, values[number % DISTINCT_RECORDS], partition=number % PARTITIONS)
    producer.flush(WAIT_SECONDS)
    stored = sum(file.stat().st_size for file in source.directory.glob(f"**/{topic}-*/*.log"))
    print(f"{topic}: {records} records of {RECORD_BYTES} bytes take {stored / 1e6:.0f} MB at the source", flush=True)
    return records


@contextlib.contextmanager
def copying(name: str, source: systems.Node, topic: str) -> collections.abc.Iterator[Copier]:
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=systems.ROOT / ".local" / "bench"))) / "target"
        target = systems.Node(systems.DURABLE, directory, {"millrace.mirror.sources.dir": str(directory)})
        stack.callback(target.remove)
        target.start()
        copier = Copier(name, source, target, topic)
        copier.start(stack)
        yield copier


def catch_up(name: str, source: systems.Node, topic: str, records: int) -> Figures:
    with copying(name, source, topic) as copier:
        first = copier.wait_for_records(records // 10)
        begin, cpu = time.monotonic(), copier.cpu_seconds()
        megabytes = (copier.wait_for_records(records) - first) * RECORD_BYTES / 1e6
        return {f"{topic}: MB/s": megabytes / (time.monotonic() - begin), f"{topic}: CPU-s/GB": (copier.cpu_seconds() - cpu) / megabytes * 1000}


def follow(name: str, source: systems.Node, topic: str, seconds: int) -> Figures:
    source.create_topic(topic, PARTITIONS)
    load = {"partitions": PARTITIONS, "record_bytes": RECORD_BYTES, "rate": LIVE_RECORDS_PER_SECOND}
    with copying(name, source, topic) as copier:
        copier.wait_for_records(clients.rdkafka(source, "produce", topic, seconds=1, **load)["records"])
        clients.rdkafka(source, "latency", topic, seconds=WARM_UP_SECONDS, consumer_address=copier.target.address, **load)
        done = clients.rdkafka(source, "latency", topic, seconds=seconds, consumer_address=copier.target.address, **load)
        figures = {"10 MB/s: ms p50": done["p50_ms"], "10 MB/s: ms p99": done["p99_ms"], "10 MB/s: ms p99 of Kafka's acks": done["acks"]["p99_ms"],
                   "10 MB/s: MB more memory": copier.added_mb()}
    source.millrace("topic", "delete", topic, "--yes")
    return figures


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="./dev bench mirror", description=__doc__)
    parser.add_argument("--repeats", type=int, default=3, help="runs of each copier")
    parser.add_argument("--only", choices=[*BACKLOGS, "live"], action="append", help="the workloads to run")
    options = parser.parse_args(arguments)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev checks the options before it builds
        return
    if missing := systems.missing():
        raise SystemExit(missing[0])
    systems.fetch.fetch("java", systems.ROOT / "tests" / "ecosystem")
    results: dict[str, dict[str, list[float]]] = {}
    (systems.ROOT / ".local" / "bench").mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        source = systems.Node(systems.KAFKA, directory / "source", {})
        stack.callback(source.remove)
        source.start()
        for workload in options.only or [*BACKLOGS, "live"]:
            records = fill(source, workload) if workload in BACKLOGS else 0
            for turn, name in enumerate(["mirror", "MirrorMaker 2"] * options.repeats):
                os.sync()
                figures = catch_up(name, source, workload, records) if workload in BACKLOGS else follow(name, source, f"live{turn}", 20)
                print(name, {figure: round(value, 1) for figure, value in figures.items()}, flush=True)
                for figure, value in figures.items():
                    results.setdefault(figure, {}).setdefault(name, []).append(value)
    print("\n| figure | mirror | MirrorMaker 2 |\n|---|---|---|")
    for figure, by_name in results.items():
        print("|", figure, *(f"| {statistics.median(values):.1f} ({min(values):.1f} to {max(values):.1f})" for values in by_name.values()), "|")
