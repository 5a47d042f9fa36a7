"""Apache Kafka with SASL_SSL, mutual TLS and ACLs, as the source of mirrors."""

import pathlib
import subprocess
import tempfile
import unittest
import uuid

import harness
from harness.securing import AUTHORIZER
from harness.tls_files import Authority

LOG4J = harness.ROOT / "tests" / "bench" / "compare" / "log4j2.properties"
PLAIN_PASSWORDS = {"plain": "of a super user", "shop": "battery staple"}
START_SECONDS = 120


class KafkaNode:
    """A broker and controller. Clients of `address` are super users; `sasl` and `mutual` are for the others."""

    def __init__(self, directory: pathlib.Path, number: int, plugins: pathlib.Path | None = None) -> None:
        self.classpath = f"{harness.require_client('java')}/*" + (f":{plugins}" if plugins else "")
        self.number = number
        self.directory = directory / f"kafka{number}"
        self.directory.mkdir()
        self.config = self.directory / "server.properties"
        self.log = self.directory / "log"
        self.address, self.sasl, self.mutual, self.controller = (f"127.0.0.1:{port}" for port in harness.free_ports(4))
        self.process: subprocess.Popen[bytes] | None = None

    def spawn(self) -> None:
        command = ["setpriv", "--pdeathsig", "KILL", "--", "java", "-Xmx512m", *harness.SHORT_JVM, f"-Dlog4j2.configurationFile={LOG4J}",
                   *harness.java_archive_options(), "-cp", self.classpath, "kafka.Kafka", str(self.config)]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def is_serving(self) -> bool:
        assert self.process is not None and self.process.poll() is None, f"Kafka has ended: {self.log.read_text()[-2000:]}"
        return bool(harness.run(["kcat", "-L", "-m", "1", "-b", self.address], check=False).returncode == 0)


class KafkaCluster:
    def __init__(self, test: unittest.TestCase, size: int, authority: Authority, overrides: dict[str, object] | None = None,
                 plugins: pathlib.Path | None = None) -> None:
        directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(prefix="millrace-kafka-")))
        self.nodes = [KafkaNode(directory, number, plugins) for number in range(1, size + 1)]
        self.address = ",".join(node.address for node in self.nodes)
        self.sasl = ",".join(node.sasl for node in self.nodes)
        self.mutual = ",".join(node.mutual for node in self.nodes)
        cluster_id = uuid.uuid4().hex[:21] + "A"  # 16 bytes in base64
        shared = self._shared_settings(authority) | (overrides or {})
        for node in self.nodes:
            test.addCleanup(node.kill)
            settings = {**shared, "node.id": node.number, "log.dirs": node.directory / "data",
                        "listeners": f"PLAINTEXT://{node.address},SASL_SSL://{node.sasl},SSL://{node.mutual},CONTROLLER://{node.controller}"}
            node.config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
            harness.java("kafka.tools.StorageTool", "format", "--config", str(node.config), "--cluster-id", cluster_id)
            node.spawn()

    def _shared_settings(self, authority: Authority) -> dict[str, object]:
        replicas = len(self.nodes)
        users = " ".join(f'user_{user}="{password}"' for user, password in PLAIN_PASSWORDS.items())
        return {
            "process.roles": "broker,controller", "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": ",".join(f"{node.number}@{node.controller}" for node in self.nodes),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL,CONTROLLER:PLAINTEXT",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": authority.issue("kafka"),
            "ssl.truststore.type": "PEM", "ssl.truststore.location": authority.certificate, "listener.name.ssl.ssl.client.auth": "required",
            "sasl.enabled.mechanisms": "SCRAM-SHA-512,PLAIN",
            "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "listener.name.sasl_ssl.plain.sasl.jaas.config":
                f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};",
            "authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS;User:admin;User:plain;User:CN=certified",
            **dict.fromkeys(("default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor"), replicas),
            **dict.fromkeys(("min.insync.replicas", "transaction.state.log.min.isr"), min(2, replicas)),
            "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3, "group.initial.rebalance.delay.ms": 0,
            "broker.heartbeat.interval.ms": 500, "broker.session.timeout.ms": 4000,
            "log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 4 << 20,
            # A killed Kafka forgets each DeleteRecords since its last checkpoint, and by default writes the first one after 30 s.
            "log.initial.task.delay.ms": 0, "log.flush.start.offset.checkpoint.interval.ms": 200,
        }

    def wait_until_serving(self) -> None:
        for node in self.nodes:
            harness.wait_until(node.is_serving, f"Kafka's node {node.number} to serve", START_SECONDS, pause=0.3)

    def millrace(self, *arguments: str, stdin: str | None = None) -> str:
        return str(harness.run([str(harness.BIN / "millrace"), "-b", self.address, *arguments], stdin=stdin).stdout)
