"""How an open cluster is secured node by node: the steps of docs/operations/security.md, as a test takes them."""

import json
import pathlib
import socket

import harness
from harness import acked_writers
from harness.acked_writers import AckedWriters
from harness.tls_files import Security

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
TOPIC = "secured"
PARTITIONS = 6
PACED = {"linger.ms": "300"}  # four writers at full speed leave two cores no time to start a JVM


class SecuredCluster:
    """A QuorumCluster of nodes that run this release, on its way from PLAINTEXT to SASL_SSL alone."""

    def __init__(self, test, cluster):
        self.test, self.cluster, self.directory = test, cluster, cluster.directory
        self.listeners = {node: f"127.0.0.1:{harness.free_ports(1)[0]}" for node in cluster.nodes}
        self.address = ",".join(self.listeners.values())
        self.admin = Security(f"{cluster.tls}/ca.crt", login=("SCRAM-SHA-256", "admin", "correct horse"))
        self.app = Security(f"{cluster.tls}/ca.crt", login=("SCRAM-SHA-512", "app", "battery staple"))

    def millrace(self, *arguments):
        """As the administrator."""
        return self.cluster.millrace(self.address, *self.admin.flags(), *arguments)

    def create_users(self):
        """Creates the users while every client is still allowed everything."""
        self.cluster.millrace(self.cluster.address, "feature", "raise", "millrace.version")
        for _, user, password in (self.admin.login, self.app.login):
            self.cluster.nodes[0].millrace("user", "create", user, "--password-file", "-", stdin=password)

    def open_secured_listeners(self):
        """Adds SASL_SSL beside PLAINTEXT. Unauthenticated clients are super users until they have migrated."""
        for done, node in enumerate(self.cluster.nodes, 1):
            store = node.directory / "listener.pem"
            store.write_text("".join(pathlib.Path(f"{self.cluster.tls}/node-{node.number}.{part}").read_text() for part in ("key", "crt")))
            self.restart(node, {
                "listeners": f"{node.settings['listeners']},SASL_SSL://{self.listeners[node]}",
                "ssl.keystore.location": str(store),
                "authorizer.class.name": AUTHORIZER,
                "super.users": "User:admin;User:ANONYMOUS",
            })
            self.wait_until_only_authorizers_are_missing(len(self.cluster.nodes) - done)

    def wait_until_only_authorizers_are_missing(self, count):
        def is_so():
            done = self.cluster.millrace(self.cluster.address, "cluster", "health", "-o", "json", check=False)
            kinds = [reason["kind"] for item in json.loads(done.stdout)["items"] for reason in item["reasons"]]
            return kinds == ["no_authorizer"] * count and done.returncode == min(count, 1)
        harness.wait_until(is_so, f"cluster health to name {count} nodes without an authorizer, and nothing else", 60)

    def close_open_listeners(self):
        for node in self.cluster.nodes:
            self.restart(node, {"listeners": f"SASL_SSL://{self.listeners[node]},CONTROLLER://{node.peer}", "super.users": "User:admin"})
            self.millrace("cluster", "health", "--wait", "1m")
            self.test.assertRaises(ConnectionRefusedError, socket.create_connection, node.address.split(":"))

    def restart(self, node, settings):
        self.test.assertEqual(node.stop(), 0, node.log_tail())
        node.settings.update(settings)
        node.start()


def secure_under_load(test, cluster):
    """Producers write all the time, see no error and lose nothing. Returns how many records were acknowledged."""
    cluster.millrace(cluster.address, "topic", "create", TOPIC, "-p", str(PARTITIONS), "-r", "3")
    clients = [acked_writers.librdkafka, acked_writers.java]
    before = AckedWriters(test, cluster, TOPIC, PARTITIONS, clients, settings=[PACED, PACED])
    before.wait_for_progress()
    secured = SecuredCluster(test, cluster)
    secured.create_users()
    secured.open_secured_listeners()
    secured.millrace("acl", "create", "--allow-principal", "app", "--producer", "--topic", TOPIC)
    before.wait_for_progress()
    after = AckedWriters(test, secured, TOPIC, PARTITIONS, clients, name="s", settings=[secured.app.librdkafka() | PACED, secured.app.java() | PACED])
    after.wait_for_progress()
    acked = before.finish()
    secured.close_open_listeners()
    after.wait_for_progress()
    acked += after.finish()
    after.check_all_are_there(acked, secured.admin.flags())
    return len(acked)
