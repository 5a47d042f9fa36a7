"""MirrorMaker 2 between Apache Kafka and Millrace, both ways: records, topic settings, and group offsets."""

import collections.abc
import contextlib
import json
import sys

from support import HERE, Run, harness, java, properties, require

sys.path.insert(0, str(HERE.parent / "bench"))
from compare import systems  # noqa: E402  (the path above makes it importable)

RECORDS = 3000
PARTITIONS = 3
RETENTION_MS = "123456789"
WAIT_SECONDS = 120


@contextlib.contextmanager
def start_kafka(run: Run) -> collections.abc.Iterator[str]:
    """Runs one node of Apache Kafka, and yields its address."""
    harness.fetch.fetch("java", systems.KAFKA_PINS)
    kafka = systems.Node(systems.KAFKA, run.directory / "kafka", {})
    try:
        kafka.start()
        yield kafka.address
    finally:
        kafka.stop()


def check(run: Run) -> None:
    harness.fetch.fetch("java")  # Kafka's console consumer is among the test clients
    with start_kafka(run) as kafka:
        addresses = {"kafka": kafka, "millrace": run.node.address}
        mirror(run, addresses, "kafka", "millrace", "orders")
        mirror(run, addresses, "millrace", "kafka", "payments")


def settings(addresses: dict[str, str], source: str, target: str, topic: str) -> dict[str, object]:
    # One node on each side has room for one replica.
    topics = ["", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage."]
    return {
        "clusters": "kafka, millrace",
        **{f"{name}.bootstrap.servers": address for name, address in addresses.items()},
        f"{source}->{target}.enabled": "true", f"{target}->{source}.enabled": "false",
        "topics": topic, "groups": group_of(topic),
        "sync.group.offsets.enabled": "true", "sync.group.offsets.interval.seconds": 1, "emit.checkpoints.interval.seconds": 1,
        "refresh.groups.interval.seconds": 5, "refresh.topics.interval.seconds": 5,
        "offset.lag.max": 0,  # an offset is translated exactly if the group has read everything
        **{f"{name}replication.factor": 1 for name in topics},
        "plugin.discovery": "service_load",
    }


def mirror(run: Run, addresses: dict[str, str], source: str, target: str, topic: str) -> None:
    mirrored, group = f"{source}.{topic}", group_of(topic)

    def produce(numbers: range) -> None:
        run.millrace("-b", addresses[source], "produce", topic, "--key-delimiter", ":", stdin="".join(f"{n}:{n} of {topic}\n" for n in numbers))

    def wanted(numbers: range) -> list[str]:
        return sorted(f"{n} of {topic}" for n in numbers)

    run.millrace("-b", addresses[source], "topic", "create", topic, "--partitions", str(PARTITIONS), "--replication-factor", "1",
                 "--config", f"retention.ms={RETENTION_MS}")
    produce(range(RECORDS))
    require(read(addresses[source], topic, group) == wanted(range(RECORDS)), f"{source} does not give the group what it has")
    read_to = committed(run, addresses[source], topic, group)

    program = run.program(f"mirror-maker-to-{target}", java("org.apache.kafka.connect.mirror.MirrorMaker", properties(
        run.directory / f"to-{target}.properties", settings(addresses, source, target, topic)), heap="512m")).start()
    program.wait_until(lambda: committed(run, addresses[target], mirrored, group) == read_to,
                       f"the group's offsets {read_to} in {mirrored}", WAIT_SECONDS)

    [found] = run.items("-b", addresses[target], "topic", "describe", mirrored)
    require(found["configs"].get("retention.ms") == RETENTION_MS, f"the settings of {mirrored} are {found['configs']}")
    require(len(found["partitions"]) == PARTITIONS, f"{mirrored} has {len(found['partitions'])} partitions and not {PARTITIONS}")

    # The group migrates: on the target it reads only the records produced after it stopped.
    produce(range(RECORDS, 2 * RECORDS))
    require(read(addresses[target], mirrored, group) == wanted(range(RECORDS, 2 * RECORDS)),
            f"at {target} the group did not get exactly the records that it had not read at {source}")
    records = run.millrace("-b", addresses[target], "consume", mirrored, "--exit-at-end").splitlines()
    require(sorted(records) == wanted(range(2 * RECORDS)), f"{mirrored} does not have each of {2 * RECORDS} records once: it has {len(records)}")
    program.stop()
    run.say(f"{source} to {target}: {2 * RECORDS} records, retention.ms and {PARTITIONS} partitions arrived in {mirrored}; "
            "a group went on at the record at which it had stopped")


def group_of(topic: str) -> str:
    return f"readers-of-{topic}"


def read(address: str, topic: str, group: str) -> list[str]:
    """The next records for the group, by Kafka's own console consumer, which commits them."""
    done = harness.java_tool("consumer.ConsoleConsumer", "--bootstrap-server", address, "--topic", topic, "--group", group,
                             "--from-beginning", "--max-messages", str(RECORDS), "--timeout-ms", "60000")
    return sorted(done.stdout.splitlines())


def committed(run: Run, address: str, topic: str, group: str) -> dict[int, int]:
    done = run.node.millrace("-b", address, "group", "describe", group, "-o", "json", check=False)  # there may be no group yet
    return {row["partition"]: row["committed_offset"] for item in json.loads(done.stdout)["items"] for row in item["partitions"]
            if row["topic"] == topic}
