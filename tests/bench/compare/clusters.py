"""A three-node cluster with the interface of a single node, so that workloads run on either."""

import dataclasses
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence

from . import clients, machine, network, profiler, systems

from harness import tls_files  # isort: skip  (systems makes it importable)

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
    directory_ids: list[str]
    controllers: list[network.Route]  # by node number from 1; Millrace also replicates over them
    replication: list[network.Route]  # Kafka's listeners for other brokers

    @property
    def voters(self) -> str:
        return ",".join(f"{number}@{route.advertised}:{directory}"
                        for number, (route, directory) in enumerate(zip(self.controllers, self.directory_ids), 1))

    @property
    def bootstrap(self) -> str:
        return ",".join(route.advertised for route in self.controllers)


def new_plan(directory: pathlib.Path, between_nodes: network.Network) -> Plan:
    return Plan(directory, systems.new_cluster_id(), [systems.new_cluster_id() for _ in range(NODES)],
                [between_nodes.new_route() for _ in range(NODES)], [between_nodes.new_route() for _ in range(NODES)])


def shared_settings(plan: Plan, number: int, node: systems.Node, **more_listeners: network.Route) -> dict[str, str]:
    """The settings of a cluster node that Kafka and Millrace have in common."""
    routes = {"PLAINTEXT": network.Route(node.address, node.address), "CONTROLLER": plan.controllers[number - 1], **more_listeners}
    return {"node.id": str(number), "broker.rack": f"az-{RACKS[number - 1]}",
            "listeners": ",".join(f"{name}://{route.bound}" for name, route in routes.items()),
            "advertised.listeners": ",".join(f"{name}://{route.advertised}" for name, route in routes.items()),
            "controller.listener.names": "CONTROLLER", "controller.quorum.bootstrap.servers": plan.bootstrap}


@dataclasses.dataclass(frozen=True)
class KafkaOfThree(systems.Kafka):
    title: str = "Kafka, three nodes"
    settings: tuple = (("default.replication.factor", "3"), ("min.insync.replicas", "2"))
    has_tls: bool = False

    def parameters(self) -> dict:
        return {"nodes": NODES, "replication_factor": NODES, "heap": systems.HEAP, "jvm_options": systems.JVM_OPTIONS[:-1],
                "tls_between_nodes": self.has_tls, "settings": dict(self.settings)}

    def prepare_member(self, node: systems.Node, settings: dict[str, str], plan: Plan, number: int) -> list[str]:
        return self.formatted(node, {**shared_settings(plan, number, node, REPLICATION=plan.replication[number - 1]),
                                     **self.peer_settings(plan), **dict(self.settings), **settings},
                              f"--cluster-id={plan.cluster_id}", f"--initial-controllers={plan.voters}")

    def peer_settings(self, plan: Plan) -> dict[str, str]:
        protocol = "SSL" if self.has_tls else "PLAINTEXT"
        settings = {"inter.broker.listener.name": "REPLICATION",
                    "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,CONTROLLER:{protocol},REPLICATION:{protocol}"}
        if not self.has_tls:
            return settings
        tls = plan.directory / "tls"
        if not tls.is_dir():
            tls_files.Authority(tls).issue("node")
        return {**settings, "ssl.client.auth": "required", "ssl.keystore.type": "PEM", "ssl.keystore.location": f"{tls}/node.pem",
                "ssl.truststore.type": "PEM", "ssl.truststore.location": f"{tls}/ca.pem"}


@dataclasses.dataclass(frozen=True)
class MillraceOfThree(systems.Millrace):
    has_tls: bool = False

    def parameters(self) -> dict:
        return {"nodes": NODES, "replication_factor": NODES, "tls_between_nodes": self.has_tls, "settings": dict(self.settings)}

    def prepare_member(self, node: systems.Node, settings: dict[str, str], plan: Plan, number: int) -> list[str]:
        self.offline("storage", "format", "--cluster-id", plan.cluster_id, "--log-dir", str(node.directory / "data"),
                     "--node-id", str(number), "--initial-controllers", plan.voters)
        return self.command(node, {**shared_settings(plan, number, node), **self.peer_settings(plan, number), **settings})

    def peer_settings(self, plan: Plan, number: int) -> dict[str, str]:
        if not self.has_tls:
            return {"millrace.peer.plaintext": "allow"}
        tls = plan.directory / "tls"
        if not tls.is_dir():
            self.offline("tls", "init-ca", "--dir", str(tls))
        self.offline("tls", "issue", "--node", str(number), "--cluster-id", plan.cluster_id, "--dir", str(tls), "--host", "127.0.0.1")
        return {"millrace.peer.tls.certificate.file": f"{tls}/node-{number}.crt",
                "millrace.peer.tls.key.file": f"{tls}/node-{number}.key", "millrace.peer.tls.ca.file": f"{tls}/ca.crt"}

    def offline(self, *arguments: str) -> None:
        done = subprocess.run([str(self.programs / "millrace"), *arguments], stdin=subprocess.DEVNULL, capture_output=True,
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

    def __init__(self, system: KafkaOfThree | MillraceOfThree, directory: pathlib.Path, warm_seconds: int, round_trip_ms: float,
                 node_directories: Sequence[pathlib.Path] = (), first_settings: dict[str, str] | None = None) -> None:
        """The first nodes may have directories on other volumes, which the caller removes. Node 1 may have settings for its volume."""
        self.system = system
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True)
        self.network = network.Network(round_trip_ms)
        plan = new_plan(self.directory, self.network)
        directories = [*node_directories, *(self.directory / f"node{number}" for number in range(len(node_directories) + 1, NODES + 1))]
        self.members = [systems.Node(Member(system, plan, number), path, first_settings if first_settings and number == 1 else {})
                        for number, path in enumerate(directories, 1)]
        self.warm_seconds = warm_seconds
        self.profiler: profiler.Profiler | None = None

    @property
    def address(self) -> str:
        return ",".join(member.address for member in self.members)

    def start(self) -> None:
        """No node is ready before a majority runs."""
        self.network.start()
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

    def create_topic(self, name: str, partitions: int, configs: dict[str, str] | None = None) -> None:
        self.members[0].create_topic(name, partitions, NODES, configs)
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
        self.network.stop()

    def remove(self) -> None:
        try:
            self.stop()
        finally:
            shutil.rmtree(self.directory, ignore_errors=True)


KAFKA = KafkaOfThree()
DURABLE = MillraceOfThree("durable", "Millrace, durable")
TLS = MillraceOfThree("durable-mtls", "Millrace, durable, mTLS between nodes", has_tls=True)
KAFKA_SAFE = KafkaOfThree(systems.KAFKA_SAFE.name, "Kafka, durable, mTLS between nodes", (*KAFKA.settings, systems.SYNC_EVERY_APPEND),
                          has_tls=True)
SYSTEMS = (KAFKA, TLS, DURABLE, KAFKA_SAFE)
