#!/usr/bin/env python3
"""Measures how long three clients stall, by kind of failure, and prints the table of docs/operations/zones.md.

With the settings of that page they must keep its limits. MILLRACE_STALLS=kafka measures Apache Kafka instead, and
MILLRACE_STALLS=tuned leaves out the clients with default settings, which take most of the time.
"""

import contextlib
import itertools
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

import harness
from harness import java_peers, namespaces, zone_network
from harness.kafka_cluster import LOG4J
from harness.quorum_cluster import offsets_partition_of
from harness.zone_cluster import NODES, ZONES, ZoneCluster, ZoneNode, around, zone_of

MODE = os.environ.get("MILLRACE_STALLS", "")
PARTITIONS = 6
FAULT_SECONDS_MIN, FAULT_SECONDS_MAX = 12, 70


def client_commands():
    return {"Java": java_peers.command("StallPeer"),
            "librdkafka": [sys.executable, pathlib.Path(__file__).parent / "peers/stall_peer.py"],
            "franz-go": [harness.require_client("go") / "stall_peer"]}


def documented_settings(client):
    row = re.search(rf"^\| {client} \| (`.*)", (harness.ROOT / "docs/operations/zones.md").read_text(), re.MULTILINE)[1]
    return re.findall(r"`([\w.]+=\w+)`", row)


class KafkaZoneNode(ZoneNode):
    def command(self):
        config = self.directory / "server.properties"
        if not config.exists():
            settings = {name: value for name, value in self.settings.items() if not name.startswith(("millrace.", "controller.quorum."))}
            settings |= {"log.dirs": self.directory / "kafka", "process.roles": "broker,controller", "min.insync.replicas": 2,
                         "controller.quorum.voters": ",".join(f"{n}@{zone_network.address_of(n)}:9093" for n in ZONES),
                         "log.cleaner.dedupe.buffer.size": 4 << 20, "leader.imbalance.check.interval.seconds": 5}
            if self.number not in ZONES:
                settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://{self.address}"}
            config.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
            harness.java("kafka.tools.StorageTool", "format", "--config", str(config), "--cluster-id", "c3RhbGxzLW9mLWthZmthLg")
        return [*zone_network.inside(self.number), "java", "-Xmx512m", *harness.SHORT_JVM, f"-Dlog4j2.configurationFile={LOG4J}",
                "-cp", f"{harness.require_client('java')}/*", "kafka.Kafka", str(config)]

    def is_ready(self):
        return harness.run(["kcat", "-L", "-m", "1", "-b", self.address], check=False).returncode == 0


class KafkaZoneCluster(ZoneCluster):
    node_class = KafkaZoneNode


class Probe:
    """One stall_peer."""

    def __init__(self, stack, path, command):
        self.times = {(kind, partition): [] for kind in ("acked", "read") for partition in range(PARTITIONS)}
        with open(path, "wb") as output:
            process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.DEVNULL))
        stack.callback(process.kill)
        self.output = stack.enter_context(path.open())

    def works_since(self, moment):
        for kind, partition, ms in re.findall(r"^(acked|read) (\d) (\d+)\n", self.output.read(), re.MULTILINE):
            self.times[kind, int(partition)].append(int(ms) / 1000)
        return all(times and times[-1] > moment for times in self.times.values())

    def stall(self, kind, began, ended):
        """The longest time in which one partition had no event of this kind."""
        self.works_since(began)
        return max(later - earlier for partition in range(PARTITIONS)
                   for earlier, later in itertools.pairwise([began, *(at for at in self.times[kind, partition] if began < at < ended), ended]))


@namespaces.required
class StallsTest(unittest.TestCase):
    def setUp(self):
        zone_network.build(NODES)
        self.cluster = (KafkaZoneCluster if MODE == "kafka" else ZoneCluster)(self)
        self.cluster.start()
        self.cluster.node(1).millrace("topic", "create", "t", "-p", str(PARTITIONS), "-r", "3")
        self.cluster.node(1).millrace("consume", "t", "--group", "first", "--exit-at-end")
        self.group_names = (f"group-{number}" for number in itertools.count())

    @contextlib.contextmanager
    def killed(self, zone):
        self.cluster.node(zone).kill()
        yield
        self.cluster.node(zone).start()

    def test_stalls(self):
        def vanished(zone):
            return zone_network.cut(around(zone, with_clients=True))

        def cut_off(zone):
            return zone_network.cut(around(zone))

        for name, fault, leads_quorum, limit in (("a process is killed", self.killed, False, 3),
                                                 ("a zone is cut off from the other nodes", cut_off, False, 10),
                                                 ("the same, and it led the quorum", cut_off, True, 15),
                                                 ("a zone vanishes", vanished, False, 10),
                                                 ("the same, and it led the quorum", vanished, True, 15)):
            harness.wait_until(self.is_at_rest, "full ISRs and preferred leaders", 120)
            stalls = self.measure(fault, zone_of(self.cluster.leader() + (0 if leads_quorum else 1)))
            for settings, of_clients in stalls.items():
                print(f"| {name} | {settings} |", " | ".join(f"{acked:.1f} / {read:.1f}" for acked, read in of_clients), "|", flush=True)
            if MODE != "kafka":
                with self.subTest(name):
                    self.assertLessEqual(max(map(max, stalls["tuned"])), limit)

    def is_at_rest(self):
        with contextlib.suppress(AssertionError):  # a node that has just returned does not know the leaders yet
            return all(len(row["isr"]) == 3 and row["leader_id"] == row["replicas"][0] for topic in ("t", "__consumer_offsets")
                       for zone in ZONES for row in self.cluster.partitions(topic, self.cluster.node(zone).address))
        return False

    def group_coordinated_by(self, node):
        leaders = [row["leader_id"] for row in self.cluster.partitions("__consumer_offsets")]
        for name in itertools.islice(self.group_names, 1000):
            if leaders[offsets_partition_of(name, len(leaders))] == node:
                return name
        raise AssertionError(f"node {node} coordinates no group")

    def start_probes(self, stack, zone, settings):
        probes = []
        for client, command in client_commands().items():
            group = self.group_coordinated_by(zone)
            arguments = [self.cluster.address, "t", group, *(documented_settings(client) if settings == "tuned" else [])]
            probes.append(Probe(stack, pathlib.Path(self.cluster.directory) / group, [*command, *arguments]))
        return probes

    def measure(self, fault, zone):
        with contextlib.ExitStack() as stack:
            probes = {settings: self.start_probes(stack, zone, settings) for settings in (["tuned"] if MODE == "tuned" else ["default", "tuned"])}

            def all_work_since(moment):
                return all(probe.works_since(moment) for probe in itertools.chain(*probes.values()))

            harness.wait_until(lambda: all_work_since(0), "the clients to start", 90)
            with fault(zone):
                began = time.time()
                harness.wait_until(lambda: all_work_since(began + FAULT_SECONDS_MIN) or time.time() > began + FAULT_SECONDS_MAX, "the clients", 90, pause=0.5)
                ended = time.time()
            return {settings: [(probe.stall("acked", began, ended), probe.stall("read", began, ended)) for probe in each] for settings, each in probes.items()}


if __name__ == "__main__":
    namespaces.main()
