"""A three-node cluster with the interface of a single node, so that workloads run on either."""

import dataclasses
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

from . import clients, machine, profiler, systems

NODES = 3
RACKS = "abc"
COMMAND_SECONDS = 120
IN_SYNC_SECONDS = 120
WARM_PARTITIONS = 12


@dataclasses.dataclass(frozen=True)
class Plan:
    """What the nodes of one cluster have to agree on before any of them starts."""

    directory: pathlib.Path
    cluster_id: str
    peers: list[str]  # addresses for each other, by number from 1
    directory_ids: list[str]

    @property
    def voters(self) -> str:
        return ",".join(f"{number}@{peer}:{directory}" for number, (peer, directory) in enumerate(zip(self.peers, self.directory_ids), 1))

    @property
    def bootstrap(self) -> str:
        return ",".join(self.peers)


def new_plan(directory: pathlib.Path) -> Plan:
    peers = [f"127.0.0.1:{port}" for port in systems.harness.free_ports(NODES)]
    return Plan(directory, systems.new_cluster_id(), peers, [systems.new_cluster_id() for _ in peers])


def shared_settings(plan: Plan, number: int, kafka_port: int) -> dict[str, str]:
    """The settings of a cluster node that Kafka and Millrace have in common."""
    return {"node.id": str(number), "broker.rack": f"az-{RACKS[number - 1]}",
            "listeners": f"PLAINTEXT://127.0.0.1:{kafka_port},CONTROLLER://{plan.peers[number - 1]}",
            "controller.listener.names": "CONTROLLER", "controller.quorum.bootstrap.servers": plan.bootstrap}


@dataclasses.dataclass(frozen=True)
class KafkaOfThree(systems.Kafka):
    title: str = "Kafka 4.3, three nodes"
    settings: tuple = (("default.replication.factor", "3"), ("min.insync.replicas", "2"))

    def parameters(self) -> dict:
        return {"nodes": NODES, "replication_factor": NODES, "heap": systems.HEAP, "jvm_options": systems.JVM_OPTIONS[:-1],
                "settings": dict(self.settings)}

    def prepare_member(self, node: systems.Node, settings: dict[str, str], plan: Plan, number: int) -> list[str]:
        return self.formatted(node, {**shared_settings(plan, number, node.ports[0]), **dict(self.settings), **settings},
                              f"--cluster-id={plan.cluster_id}", f"--initial-controllers={plan.voters}")


@dataclasses.dataclass(frozen=True)
class MillraceOfThree(systems.Millrace):
    has_tls: bool = False

    def parameters(self) -> dict:
        return {"nodes": NODES, "replication_factor": NODES, "tls_between_nodes": self.has_tls, "settings": dict(self.settings)}

    def prepare_member(self, node: systems.Node, settings: dict[str, str], plan: Plan, number: int) -> list[str]:
        offline("storage", "format", "--cluster-id", plan.cluster_id, "--log-dir", str(node.directory / "data"),
                "--node-id", str(number), "--initial-controllers", plan.voters)
        return self.command(node, {**shared_settings(plan, number, node.ports[0]), **self.peer_settings(plan, number), **settings})

    def peer_settings(self, plan: Plan, number: int) -> dict[str, str]:
        if not self.has_tls:
            return {"millrace.peer.plaintext": "allow"}
        tls = plan.directory / "tls"
        if not tls.is_dir():
            offline("tls", "init-ca", "--dir", str(tls))
        offline("tls", "issue", "--node", str(number), "--cluster-id", plan.cluster_id, "--dir", str(tls), "--host", "127.0.0.1")
        return {"millrace.peer.tls.certificate.file": f"{tls}/node-{number}.crt",
                "millrace.peer.tls.key.file": f"{tls}/node-{number}.key", "millrace.peer.tls.ca.file": f"{tls}/ca.crt"}


def offline(*arguments: str) -> None:
    done = subprocess.run([str(systems.harness.BIN / "millrace"), *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=COMMAND_SECONDS)
    if done.returncode != 0:
        raise systems.NodeDied(f"millrace {' '.join(arguments[:2])}: {done.stderr.strip()}")


@dataclasses.dataclass(frozen=True)
class Member:
    """The system interface that systems.Node needs, for one node of three."""

    system: KafkaOfThree | MillraceOfThree
    plan: Plan
    number: int

    @property
    def name(self) -> str:
        return f"{self.system.name}'s node {self.number}"

    def prepare(self, node: systems.Node, settings: dict[str, str]) -> list[str]:
        return self.system.prepare_member(node, settings, self.plan, self.number)


class Cluster:
    """Every figure is the sum over the nodes. Owns their processes and directories."""

    def __init__(self, system: KafkaOfThree | MillraceOfThree, directory: pathlib.Path, warm_seconds: int) -> None:
        self.system = system
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True)
        plan = new_plan(self.directory)
        self.members = [systems.Node(Member(system, plan, number), self.directory / f"node{number}", {})
                        for number in range(1, NODES + 1)]
        self.warm_seconds = warm_seconds
        self.profiler: profiler.Profiler | None = None

    @property
    def address(self) -> str:
        return ",".join(member.address for member in self.members)

    def start(self) -> None:
        """No node is ready before a majority runs."""
        for member in self.members:
            member.spawn()
        for member in self.members:
            member.wait_until_served()
        if self.warm_seconds:
            self.warm()

    def warm(self) -> None:
        """Three JVMs compile for tens of seconds on the cores that they share."""
        self.create_topic("warm", WARM_PARTITIONS)
        clients.rdkafka(self, "produce", "warm", partitions=WARM_PARTITIONS, seconds=self.warm_seconds)
        machine.drain()

    def create_topic(self, name: str, partitions: int) -> None:
        self.members[0].create_topic(name, partitions, NODES)
        self.wait_until_in_sync(name)

    def wait_until_in_sync(self, topic: str) -> None:
        """Waits until every node reports every replica as in sync."""
        deadline = time.monotonic() + IN_SYNC_SECONDS
        for member in self.members:
            while not systems.metadata_is_served(member.ports[0], topic, NODES):
                self.require_alive()
                if time.monotonic() > deadline:
                    raise systems.NodeDied(f"{self.system.name}: not every replica of {topic} was in sync after {IN_SYNC_SECONDS} s")
                time.sleep(0.05)  # what is polled is another process, which sends no event

    def running(self) -> Iterator[systems.Node]:
        return (member for member in self.members if member.process is not None)

    def begin_profile(self) -> None:
        if self.profiler:
            self.profiler.begin(",".join(str(member.process.pid) for member in self.running()))

    def end_profile(self) -> None:
        if self.profiler:
            self.profiler.end()

    def require_alive(self) -> None:
        for member in self.running():
            member.require_alive()

    def cpu_seconds(self) -> float:
        return sum(member.cpu_seconds() for member in self.members)

    def forget_resident_peak(self) -> None:
        for member in self.members:
            member.forget_resident_peak()

    def resident_mb(self) -> float:
        return sum(member.resident_mb() for member in self.members)

    def resident_peak_mb(self) -> float:
        return sum(member.resident_peak_mb() for member in self.members)

    def stop(self) -> None:
        """The data is no longer needed, and the last node would have no majority for a controlled shutdown."""
        if self.profiler:
            self.profiler.abandon()
        for member in self.running():
            member.kill()

    def remove(self) -> None:
        try:
            self.stop()
        finally:
            shutil.rmtree(self.directory, ignore_errors=True)


KAFKA = KafkaOfThree()
DURABLE = MillraceOfThree("durable", "Millrace, durable")
TLS = MillraceOfThree("durable-mtls", "Millrace, durable, mTLS between nodes", has_tls=True)
SYSTEMS = (KAFKA, TLS, DURABLE)
