"""Three nodes in three racks, each on a device of its own."""

import contextlib
import dataclasses
import pathlib
import time

from compare import clusters, systems

from . import counters
from .device import Device
from .producer import Producer

JOURNAL_BYTES = "millrace.journal.bytes"
# The defaults of these depend on the machine.
MILLRACE_SETTINGS = {"millrace.loops": "2", JOURNAL_BYTES: str(128 << 20)}
# Kafka's periodic writes would outweigh those of the small cases.
KAFKA_SETTINGS = {"metadata.max.idle.interval.ms": "0", "replica.high.watermark.checkpoint.interval.ms": "3600000"}


class Testbed:
    """A running cluster below `directory`, until `stack` closes. Only Millrace has TLS between its nodes."""

    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, device_bytes: int, is_kafka: bool,
                 settings: dict[str, str]) -> None:
        self._stack = stack
        self.is_kafka = is_kafka
        self.devices = [Device(stack, directory / f"device-{rack}", device_bytes) for rack in clusters.RACKS]
        system = clusters.KAFKA if is_kafka else clusters.TLS
        self.settings = {**dict(system.settings), **(KAFKA_SETTINGS if is_kafka else MILLRACE_SETTINGS), **settings}
        self.cluster = clusters.Cluster(dataclasses.replace(system, settings=tuple(self.settings.items())), directory / "cluster",
                                        warm_seconds=0, round_trip_ms=0, node_directories=[device.path / "node" for device in self.devices])
        stack.callback(self.cluster.stop)
        self.nodes = self.cluster.members
        for number, node in enumerate(self.nodes, 1):
            node.log = directory / f"node{number}.log"  # not on the device whose writes are counted
        self.cluster.start()

    @property
    def journal_file_bytes(self) -> int:
        return int(self.settings[JOURNAL_BYTES])

    def create_topic(self, name: str, partitions: int, configs: dict[str, str]) -> Producer:
        self.cluster.create_topic(name, partitions, {"min.insync.replicas": "2", **configs})
        producer = Producer(self._stack, self.cluster, name)
        systems.harness.wait_until(producer.try_write_to_all_partitions, f"all partitions of {name} to accept a record", 120, pause=0.5)
        return producer

    def require_stable(self, producer: Producer) -> None:
        if producer.have_leaders_changed() or not systems.metadata_is_served(self.nodes[0].ports[0], producer.topic, len(self.nodes)):
            raise AssertionError("leaders or in-sync replicas changed, so the counts are invalid; stop other programs and try again")

    def set_disk_bandwidth(self, bytes_per_second: int) -> None:
        """Changes what Millrace assumes of its disk, not the device. 0 means unknown."""
        if not self.is_kafka:
            self.nodes[0].millrace("config", "set", f"millrace.capacity.disk.bytes.per.second={bytes_per_second}")

    def storage_counts(self) -> counters.Counts:
        """Returns the sums of the devices' writes, after a write-back, and of Millrace's metrics."""
        for device in self.devices:
            device.write_back()
        return counters.total([*(device.writes() for device in self.devices), *map(counters.metrics, [] if self.is_kafka else self.nodes)])

    def process_counts(self) -> counters.Counts:
        """Returns the sums that can be read without a request to a node."""
        return counters.total([{"seconds": time.monotonic(), "cpu_seconds": self.cluster.cpu_seconds()},
                               counters.traffic_between(self.nodes), *map(counters.context_switches, self.nodes)])
