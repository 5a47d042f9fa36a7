"""./dev bench share: share groups on three nodes of Apache Kafka and of Millrace by turns, with the same Java client.

drain: members accept records of 100 bytes as fast as they can. single: one member polls one record and commits it. work: each
record takes 5 ms, and one in 1,000 takes 10 s; the ideal rate keeps every member busy. failover: a node is killed while a producer
writes. Times and CPU count from the first record on.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator

import confluent_kafka
from compare import clients, clusters, machine, systems

RECORD_BYTES = 100
RANDOM_LINES = rf"tr '\n' x < /dev/urandom | fold --bytes --width {RECORD_BYTES}"  # replication cannot compress them
BATCH_BYTES = 16_384  # the Java producer's default
WARM_UP_SECONDS = 40
MEMORY = dataclasses.replace(clusters.DURABLE, name="memory", settings=(("millrace.durability", "memory"),))
SYSTEMS = {each.name: each for each in (clusters.KAFKA, clusters.DURABLE, MEMORY)}
Figures = dict[str, float]


class Members:
    """One JVM for all runs on a cluster. A new JVM would spend much of each run on compiling."""

    def __init__(self, classes: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.errors = stack.enter_context(tempfile.TemporaryFile("w+"))
        command = [*systems.ENDS_WITH_US, *clients.TOOL_JVM, "-cp", f"{classes}:{systems.classpath()}", "ShareLoad"]
        self.process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors, text=True))
        stack.callback(self.process.kill)

    def start(self, *arguments: object) -> None:
        """Returns at the first record."""
        print(*arguments, file=self.process.stdin, flush=True)
        self.next_line()

    def next_line(self) -> str:
        if line := self.process.stdout.readline():
            return line
        self.errors.seek(0)
        raise clients.ClientFailed(clients.one_line(self.errors.read()))


class Bench:
    """One running cluster."""

    def __init__(self, cluster: clusters.Cluster, members: Members, options: argparse.Namespace) -> None:
        self.cluster, self.members, self.options = cluster, members, options
        self.producer = confluent_kafka.Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True, "log_level": 0})
        self.topics: set[str] = set()
        self.group_count = 0

    def filled(self, partitions: int) -> str:
        topic = f"jobs-{partitions}"
        if topic not in self.topics:
            self.topics.add(topic)
            self.cluster.create_topic(topic, partitions)
            clients.run(["sh", "-c", f"{RANDOM_LINES} | head -n {self.options.records} | kcat -P -b {self.cluster.address} -t {topic} "
                                     f"-X batch.size={BATCH_BYTES} -X enable.idempotence=true"], self.cluster)
            machine.drain()
        return topic

    def consume(self, topic: str, workload: str, members: int, seconds: int, records: int, began: Callable[[], None] = lambda: None,
                poll_records: int = 0) -> Figures:
        self.group_count += 1
        group = f"workers-{self.group_count}"
        self.cluster.members[0].millrace("config", "set", "share.auto.offset.reset=earliest", "--group", group)
        self.members.start(self.cluster.address, group, topic, workload, members, seconds, records, poll_records)
        before = self.cluster.cpu_seconds()
        began()
        result = json.loads(self.members.next_line())
        return {**result, "cpu_seconds": 0 if workload == "failover" else self.cluster.cpu_seconds() - before}

    def warm_up(self) -> None:
        """The JVMs of the client and of Kafka compile their code."""
        self.consume(self.filled(12), "drain", 12, WARM_UP_SECONDS, self.options.records)
        self.consume(self.filled(1), "work", 12, WARM_UP_SECONDS // 2, self.options.records, poll_records=1)

    def drain(self) -> Iterator[tuple[str, float]]:
        for partitions, members in self.options.shapes:
            result = self.consume(self.filled(partitions), "drain", members, self.options.seconds, self.options.records)
            yield f"drain, {partitions} partitions, {members} members: 1,000 records/s", result["records"] / result["seconds"] / 1e3
            yield f"drain, {partitions} partitions, {members} members: node CPU s per million", result["cpu_seconds"] / result["records"] * 1e6

    def single(self) -> Iterator[tuple[str, float]]:
        result = self.consume(self.filled(1), "single", 1, self.options.seconds, self.options.records, poll_records=1)
        yield "single: median ms of commitSync", result["p50_ms"]
        yield "single: p99 ms of commitSync", result["p99_ms"]

    def work(self) -> Iterator[tuple[str, float]]:
        members = 12
        for poll_records in (1, 50):
            result = self.consume(self.filled(1), "work", members, 2 * self.options.seconds, self.options.records, poll_records=poll_records)
            yield f"work, {poll_records} in a poll: % of the ideal rate", 100 * result["busy_ms"] / (members * 2_000 * self.options.seconds)

    def failover(self) -> Iterator[tuple[str, float]]:
        """The cluster has one node less afterwards."""
        self.cluster.create_topic("live", 3)
        records, stopped = 1_000 * self.options.seconds, threading.Event()

        def produce() -> None:
            for number in range(records):
                self.producer.produce("live", os.urandom(RECORD_BYTES), partition=number % 3)
                if number % 10 == 0 and stopped.wait(0.01):
                    return
            self.producer.flush(120)

        for partition in range(3):
            self.producer.produce("live", os.urandom(RECORD_BYTES), partition=partition)
        writer, killer = threading.Thread(target=produce), threading.Timer(5, self.cluster.members[2].kill)

        def begin() -> None:
            writer.start()
            killer.start()

        try:
            result = self.consume("live", "failover", 3, 120, records + 3, begin)
        finally:
            stopped.set()
            killer.cancel()
        yield "failover: longest pause of a partition, ms", result["pause_ms"]
        yield "failover: duplicates", result["duplicates"]
        yield "failover: lost", records + 3 - result["records"]


WORKLOADS = {"drain": Bench.drain, "single": Bench.single, "work": Bench.work, "failover": Bench.failover}


def shape(text: str) -> tuple[int, int]:
    partitions, members = text.split("x")
    return int(partitions), int(members)


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="./dev bench share", description=__doc__)
    parser.add_argument("--repeats", type=int, default=3, help="clusters of each system")
    parser.add_argument("--only", choices=WORKLOADS, action="append", help="the workloads to run")
    parser.add_argument("--system", choices=SYSTEMS, action="append", help="the systems to run")
    parser.add_argument("--records", type=int, default=10_000_000, help="in each topic")
    parser.add_argument("--seconds", type=int, default=20, help="of each run, unless the records end earlier; work runs twice as long")
    parser.add_argument("--shapes", type=shape, nargs="+", default=[(p, m) for p in (1, 12) for m in (1, 12, 100)], metavar="PARTITIONSxMEMBERS")
    options = parser.parse_args(arguments)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev checks the options before it builds
        return
    if missing := systems.missing():
        raise SystemExit(missing[0])
    if not shutil.which("kcat"):
        raise SystemExit("kcat, which fills the topics, is missing: apt-get install kcat")
    names = options.system or list(SYSTEMS)
    results: dict[str, dict[str, list[float]]] = {}
    (systems.ROOT / ".local" / "bench").mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=systems.ROOT / ".local" / "bench") as directory:
        classes = pathlib.Path(directory) / "classes"
        systems.harness.javac([pathlib.Path(__file__).parent / "compare" / "ShareLoad.java"], classes)
        for name in names * options.repeats:
            with contextlib.ExitStack() as stack:
                cluster = clusters.Cluster(SYSTEMS[name], pathlib.Path(directory) / name, 0, 0)
                stack.callback(cluster.remove)
                cluster.start()
                bench = Bench(cluster, Members(classes, stack), options)
                bench.warm_up()
                for workload in (each for each in WORKLOADS if each in (options.only or WORKLOADS)):
                    for figure, value in WORKLOADS[workload](bench):
                        print(f"{name}: {figure}: {value:.2f}", flush=True)
                        results.setdefault(figure, {}).setdefault(name, []).append(value)
    print("\n| figure |", " | ".join(names), "|\n|---|" + "---|" * len(names))
    for figure, by_name in results.items():
        print("|", figure, *(f"| {statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})" for values in by_name.values()), "|")
