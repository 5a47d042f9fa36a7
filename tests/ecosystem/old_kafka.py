"""A mirror copies from old releases of Apache Kafka: the oldest source, the first with topic ids, and the last with ZooKeeper."""

import unittest

from support import HERE, Program, Run, free_ports, harness, jars, properties, require
from zookeeper_server import start_zookeeper

from harness import mirrors  # isort: skip  (support makes it importable)

RELEASES = ("2.1.1", "2.8.2", "3.9.1")


def check(run: Run) -> None:
    [zookeeper] = free_ports(1)
    start_zookeeper(run, zookeeper)
    for release in RELEASES:
        address = f"127.0.0.1:{free_ports(1)[0]}"
        kafka = start_release(run, release, address, zookeeper)
        applications = unittest.TestCase()  # owns the producers and consumers
        try:
            migrate(run, applications, kafka, address, "kafka" + release.replace(".", "-"))
        finally:
            applications.doCleanups()
        kafka.kill()


def start_release(run: Run, release: str, address: str, zookeeper: int) -> Program:
    config = properties(run.directory / f"server-{release}.properties", {
        "broker.id": 1, "listeners": f"PLAINTEXT://{address}", "log.dirs": run.directory / release,
        "zookeeper.connect": f"127.0.0.1:{zookeeper}/{release}", "zookeeper.connection.timeout.ms": 60_000,
        "zookeeper.session.timeout.ms": 30_000, "group.initial.rebalance.delay.ms": 0,
        "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1, "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1, "transaction.state.log.num.partitions": 1,
        "log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 4 << 20})
    log4j = properties(run.directory / "log4j.properties", {"log4j.rootLogger": "WARN, out", "log4j.appender.out": "org.apache.log4j.ConsoleAppender",
                                                            "log4j.appender.out.layout": "org.apache.log4j.SimpleLayout"})
    command = ["java", "-Xmx512m", *harness.SHORT_JVM, f"-Dlog4j.configuration=file:{log4j}",
               "-cp", f"{jars(HERE / 'kafka_releases' / release)}/*", "kafka.Kafka", str(config)]
    kafka = run.program(f"kafka-{release}", command).start()
    wait_until_serving(kafka, address)
    return kafka


def wait_until_serving(kafka: Program, address: str) -> None:
    kafka.wait_until(lambda: "1 brokers" in harness.run(["kcat", "-L", "-m", "1", "-b", address], check=False).stdout, kafka.name)


def migrate(run: Run, applications: unittest.TestCase, kafka: Program, address: str, name: str) -> None:
    there, here = {"bootstrap.servers": address}, {"bootstrap.servers": run.node.address}
    plain, compacted, transactional = (f"{name}-{kind}" for kind in ("plain", "compacted", "transactional"))
    run.millrace("-b", address, "topic", "create", plain, transactional, "-p", str(mirrors.PARTITIONS), "-r", "1")
    run.millrace("-b", address, "topic", "create", compacted, "-p", str(mirrors.PARTITIONS), "-r", "1", "-c", "cleanup.policy=compact",
                 "-c", "segment.ms=1000", "-c", "min.cleanable.dirty.ratio=0.01")
    writers = {plain: mirrors.Writer(applications, {**there, "compression.type": "zstd"}, plain),
               compacted: mirrors.Writer(applications, there, compacted),
               transactional: mirrors.Writer(applications, {**there, "transactional.id": name}, transactional)}
    seen: list[mirrors.Position] = []
    reader = mirrors.Reader(applications, {**there, "group.id": name}, plain, seen)
    reader.wait_for_progress()
    reader.stop()
    kafka.wait_until(lambda: writers[compacted].count > len(mirrors.read_all(there, compacted, "read_uncommitted")), "Kafka to compact")

    mirrors.write_source_file(run.directory, name, address)
    run.millrace("mirror", "create", name, "--topics", f"{name}-.*", "--groups", name)
    kafka.stop()
    wait_until_serving(kafka.start(), address)
    for writer in writers.values():
        writer.wait_for_progress()
        writer.stop()
    run.millrace("mirror", "promote", name)

    for topic, isolation in ((plain, "read_uncommitted"), (transactional, "read_uncommitted"), (transactional, "read_committed")):
        require(mirrors.read_all(here, topic, isolation) == mirrors.read_all(there, topic, isolation), f"{topic} differs with {isolation}")
    # Each cluster compacts on its own.
    require(last_records(here, compacted) == last_records(there, compacted), f"the last record of a key differs in {compacted}")
    written = sorted(writers[plain].acknowledged)
    reader = mirrors.Reader(applications, {**here, "group.id": name}, plain, seen)
    harness.wait_until(lambda: len(seen) >= len(written), "the group to read the rest")
    reader.stop()
    require(sorted(seen) == written, "the group has not read each record once")
    run.millrace("mirror", "delete", name)
    run.say(f"{name}: three topics are equal, and a group has read each of {len(written)} records once")


def last_records(settings: mirrors.Settings, topic: str) -> dict[bytes | None, tuple[mirrors.Position, mirrors.Record]]:
    """Returns the last record of each key that is not deleted."""
    last = {record[0]: (position, record) for position, record in sorted(mirrors.read_all(settings, topic, "read_uncommitted").items())}
    return {key: found for key, found in last.items() if found[1][1] is not None}
