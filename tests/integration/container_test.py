#!/usr/bin/env python3
"""How the container's entry script interprets its environment. The script runs directly, without a container engine."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import harness
import yaml
from harness import namespaces

CONTAINER = harness.ROOT / "deploy" / "container"
CLUSTER = "4L6g3nShT-eMCtK--X86sw"


def command_in(directory, variables, *arguments):
    """The entry script with `variables` and nothing else of this environment."""
    fixed = {"PATH": f"{harness.BIN}:/usr/bin:/bin", "TMPDIR": str(directory), "CONFIG_FILE": f"{directory}/base.properties"}
    return ["env", "-i", *(f"{name}={value}" for name, value in {**fixed, **variables}.items()), str(CONTAINER / "entrypoint"), *arguments]


class ContainerNode(harness.Node):
    """A node configured by environment variables. Its local paths and addresses are in the base properties file."""

    def __init__(self, directory, variables):
        super().__init__(directory)
        self.variables = variables
        self.write_base()

    def write_base(self):
        (self.directory / "base.properties").write_text("".join(f"{key}={value}\n" for key, value in self.settings.items()))

    def command(self):
        return command_in(self.directory, self.variables)


class ContainerTest(unittest.TestCase):
    def setUp(self):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="millrace-container-"))
        self.addCleanup(shutil.rmtree, self.path, ignore_errors=True)

    def node(self, variables, name="node"):
        node = ContainerNode(self.path / name, variables)
        self.addCleanup(lambda: node.process is not None and node.process.poll() is None and node.kill())
        return node

    def refused(self, variables, *says, base="node.id=1\n"):
        """Checks that the entry script exits before it creates anything, and reports why."""
        (self.path / "base.properties").write_text(base + f"log.dirs={self.path}/data\n")
        done = subprocess.run(command_in(self.path, variables), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 2, done.stderr)
        for text in says:
            self.assertIn(text, done.stderr)
        self.assertFalse((self.path / "data").exists())
        return done.stderr

    def test_a_mistake_is_named_by_its_variable(self):
        for variables, *says in (
                ({"KAFKA_LOG_SEGMNT_BYTES": "1000"}, "KAFKA_LOG_SEGMNT_BYTES: unknown setting 'log.segmnt.bytes'", "'log.segment.bytes'?"),
                ({"MILLRACE_BOGUS": "1"}, "MILLRACE_BOGUS: unknown setting 'millrace.bogus'"),
                ({"KAFKA_NUM_PARTITIONS": "zero"}, "KAFKA_NUM_PARTITIONS: ", "'zero'"),
                ({"KAFKA_NUM_PARTITIONS": "1\nnode.id=7"}, "KAFKA_NUM_PARTITIONS: "),
                ({"KAFKA_LISTENERS": "PLAINTEXT://nowhere"}, "KAFKA_LISTENERS: ", "HOST:PORT"),
                ({"KAFKA_A:B": "1"}, "KAFKA_A:B is no name of a setting"),
                ({"KAFKA_CONTROLLER_QUORUM_VOTERS": "1@127.0.0.1:9093,2@127.0.0.1:9094", "KAFKA_CONTROLLER_LISTENER_NAMES": "C",
                  "KAFKA_LISTENERS": "PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0", "MILLRACE_PEER_PLAINTEXT": "allow"}, "CLUSTER_ID is not set"),
                ({"CLUSTER_ID": CLUSTER, "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "a:9093", "KAFKA_CONTROLLER_LISTENER_NAMES": "C",
                  "KAFKA_LISTENERS": "PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0", "MILLRACE_PEER_PLAINTEXT": "allow"}, "STORAGE_FORMAT_ARGS")):
            with self.subTest(variables=variables):
                self.refused(variables, *says)

    def test_variables_of_applications_cause_only_a_warning(self):
        unknown = [f"KAFKA_{name}" for name in (
            "TOPIC", "TOPIC_PARTITIONS", "TOPIC_AUTH_EVENTS", "AUTH_EVENTS_TOPIC", "BROKERS", "BROKER_URL", "BROKER_LIST", "BOOTSTRAP_SERVER",
            "HOSTNAME", "PORT", "CONSUMER_GROUP", "PASSWORD", "API_SECRET", "SCHEMA_REGISTRY_URL", "ORDERS_QUEUE")] + ["MILLRACE_TOPIC"]
        of_clients = ["KAFKA_BOOTSTRAP_SERVERS", "KAFKA_GROUP_ID", "KAFKA_SECURITY_PROTOCOL", "KAFKA_SASL_PASSWORD"]
        node = self.node({**dict.fromkeys(unknown + of_clients, "private\nvalue"), "CLUSTER_ID": CLUSTER, "KAFKA_NODE_ID": "7"}).start()
        log = node.log_tail(200)
        for name in unknown:
            self.assertEqual(log.count(f"{name} is not a setting of the node, and is ignored"), 1, name)
        self.assertIn("group.id has no effect", log)
        self.assertNotIn("private", log)
        self.assertEqual(json.loads(node.millrace("node", "list", "-o", "json").stdout)["items"][0]["node_id"], 7)

    def test_near_misses_and_security_settings_are_not_ignored(self):
        for name in ("KAFKA_MIN_INSYNC_REPLICA", "KAFKA_ADVERTISED_LISTENER", "KAFKA_BROKER_RAK", "KAFKA_RETENTION_MS", "KAFKA_CFG_NODE_ID",
                     "KAFKA_AUTHORIZER", "KAFKA_ENABLE_ACLS", "KAFKA_TLS_CLIENT_AUTH", "KAFKA_CLIENT_USERS", "KAFKA_ALLOW_EVERYONE",
                     "KAFKA_PRODUCER_ID_EXPIRATION_M", "KAFKA_AUTO_CREATE_TOPIC", "KAFKA_DEFAULT_REPLICATION", "KAFKA_DATA_DIRS"):
            with self.subTest(name):
                errors = self.refused({name: "private", "KAFKA_API_KEY": "private"}, f"{name}: unknown setting", "correct its name")
                self.assertNotIn("KAFKA_API_KEY: unknown", errors)
                self.assertNotIn("private", errors)

    def test_a_node_with_sasl_ignores_only_the_credentials_of_applications(self):
        variables = {"KAFKA_LISTENERS": "SASL_PLAINTEXT://127.0.0.1:0", "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-256",
                     "KAFKA_SASL_USERNAME": "private", "KAFKA_SASL_PASSWORD": "private", "KAFKA_TOPIC": "private"}
        self.refused({**variables, "KAFKA_SASL_REQUIRED": "true"}, "KAFKA_SASL_REQUIRED: unknown setting")
        self.assertNotIn("private", harness.run(command_in(self.path, variables, "--check")).stderr)

    def test_variables_of_the_command_and_of_compose_are_no_settings(self):
        (self.path / "base.properties").write_text(f"listeners=PLAINTEXT://127.0.0.1:0\nlog.dirs={self.path}/data\n")
        variables = {"CLUSTER_ID": CLUSTER, "KAFKA_NODE_ID": "1", "MILLRACE_COMMAND_CONFIG": f"{self.path}/not-written-yet.properties",
                     "MILLRACE_BOOTSTRAP_SERVERS": "no address", "MILLRACE_IMAGE": "millrace:1"}
        self.assertNotIn("MILLRACE_", harness.run(command_in(self.path, variables, "--check")).stderr)
        self.assertTrue((self.path / "data").exists())

    def test_an_env_file_from_windows(self):
        self.refused({"\ufeffKAFKA_NODE_ID": "3"}, "KAFKA_NODE_ID begins with a byte order mark")
        node = self.node({"CLUSTER_ID": f"{CLUSTER}\r", "STORAGE_FORMAT_ARGS": "--standalone\r", "KAFKA_NODE_ID": "3\r"}).start()
        self.assertIn(f"cluster={CLUSTER} ", node.log_tail(50))

    def test_a_mistake_in_the_file_is_named_by_its_line(self):
        self.refused({"KAFKA_NODE_ID": "3"}, f"{self.path}/base.properties:2: unknown setting 'bogus'", base="node.id=1\nbogus=1\n")

    def test_values_stay_what_they_are(self):
        rack = 'a "b"  c=\\d\\u00e9 #!$HOME `id`\t\né'
        node = self.node({
            "CLUSTER_ID": CLUSTER, "KAFKA_BROKER_RACK": rack, "KAFKA_NODE_ID": "7", "MILLRACE_LOG_LEVEL": "debug",
            "KAFKA_HEAP_OPTS": "-Xmx1G", "KAFKA_UI_PORT": "tcp://10.0.0.1:9092", "KAFKA_PORT_9092_TCP_PROTO": "tcp", "MILLRACE_SERVICE_HOST": "10.0.0.1",
            "MILLRACE_BOOTSTRAP_SERVERS": "localhost:9092", "OTHER": "x"}).start()
        items = json.loads(node.millrace("node", "list", "-o", "json").stdout)["items"]
        self.assertEqual([(each["node_id"], each["rack"]) for each in items], [(7, rack)])
        self.assertIn(f"cluster={CLUSTER}", node.log_tail(50))
        self.assertIn("KAFKA_HEAP_OPTS is for Java", node.log_tail(50))
        self.assertEqual(node.stop(), 0)
        node.start()  # the directory is formatted now
        self.assertEqual(node.stop(), 0)
        node.variables["CLUSTER_ID"] = "AAAAAAAAAAAAAAAAAAAAAQ"
        node.spawn()
        self.assertEqual(node.process.wait(30), 2)
        self.assertIn(f"belongs to cluster {CLUSTER}", node.log_tail(1))

    def test_a_node_of_its_own_needs_no_cluster_id(self):
        """The variables that the description of Kafka's image shows."""
        [peer] = harness.free_ports(1)
        node = self.node({"KAFKA_NODE_ID": "1", "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_NUM_PARTITIONS": "3",
                          "KAFKA_CONTROLLER_QUORUM_VOTERS": f"1@localhost:{peer}", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
                          "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"})
        node.variables["KAFKA_LISTENERS"] = f"PLAINTEXT://{node.address},CONTROLLER://localhost:{peer}"
        node.variables["KAFKA_ADVERTISED_LISTENERS"] = f"PLAINTEXT://{node.address}"
        ids = set()
        for _ in range(2):  # the second start finds the directory formatted
            node.start()
            ids.add(json.loads(node.millrace("cluster", "info", "-o", "json").stdout)["items"][0]["cluster_id"])
            self.assertEqual(node.stop(), 0)
        self.assertEqual(len(ids), 1, ids)

    def test_any_text_is_a_cluster_id(self):
        """The first id is common in compose files, and is not canonical base64. A producer property causes only a warning."""
        for number, cluster_id in enumerate(("MkU3OEVBNTcwNTJENDM2Qk", "my cluster/1")):
            [peer] = harness.free_ports(1)
            node = self.node({"KAFKA_NODE_ID": "1", "CLUSTER_ID": cluster_id, "KAFKA_CONTROLLER_QUORUM_VOTERS": f"1@localhost:{peer}",
                              "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "KAFKA_MAX_REQUEST_SIZE": "2000000"}, f"node{number}")
            node.variables["KAFKA_LISTENERS"] = f"PLAINTEXT://{node.address},CONTROLLER://localhost:{peer}"
            node.variables["KAFKA_ADVERTISED_LISTENERS"] = f"PLAINTEXT://{node.address}"
            for _ in range(2):
                node.start()
                self.assertEqual(json.loads(node.millrace("cluster", "info", "-o", "json").stdout)["items"][0]["cluster_id"], cluster_id)
                self.assertEqual(node.stop(), 0)
            self.assertIn("max.request.size", node.log_tail(200))

    def test_variables_for_java_have_no_effect(self):
        java = {"KAFKA_HEAP_OPTS": "-Xmx1G", "KAFKA_OPTS": "-Da=b", "KAFKA_JMX_PORT": "9101", "KAFKA_JMX_HOSTNAME": "localhost",
                "KAFKA_LOG4J_ROOT_LOGLEVEL": "WARN", "KAFKA_DEBUG": "y", "KAFKA_CLASSPATH": "/x"}
        (self.path / "base.properties").write_text(f"listeners=PLAINTEXT://127.0.0.1:0\nlog.dirs={self.path}/data\n")
        done = subprocess.run(command_in(self.path, java, "--check"), capture_output=True, text=True, timeout=30)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(set(done.stderr.splitlines()), {f"millrace: {name} is for Java and has no effect here" for name in java})

    def test_voters_as_in_compose_files_for_kafka(self):
        peers = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
        nodes = []
        for number, peer in enumerate(peers, 1):
            node = self.node({"CLUSTER_ID": CLUSTER, "KAFKA_NODE_ID": str(number), "KAFKA_PROCESS_ROLES": "broker,controller",
                              "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{n}@{each}" for n, each in enumerate(peers, 1)),
                              "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "KAFKA_INTER_BROKER_LISTENER_NAME": "PLAINTEXT",
                              "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
                              "MILLRACE_PEER_PLAINTEXT": "allow"}, f"node{number}")
            node.variables["KAFKA_LISTENERS"] = f"PLAINTEXT://{node.address},CONTROLLER://{peer}"
            node.spawn()
            nodes.append(node)
        for node in nodes:
            node.wait_until_ready()
        quorum = json.loads(nodes[0].millrace("quorum", "describe", "-o", "json").stdout)["items"][0]
        self.assertEqual(len(quorum["voters"]), 3, quorum)

    def test_a_signal_during_the_start_stops_the_first_process_of_a_container(self):
        namespaces.require_namespaces()
        # The script first runs millraced as a child, to check the settings, and then replaces itself with it.
        for name, condition, exit_code in (("SIGTERM", "os.getpid() != 1", 143), ("SIGTERM", "os.getpid() == 1", 0),
                                           ("SIGINT", "os.getpid() != 1", 130), ("SIGINT", "os.getpid() == 1", 0)):
            with self.subTest(name=name, condition=condition):
                node = self.node({"KAFKA_NODE_ID": "1"}, f"{name}-{exit_code}")
                wrapper = node.directory / "millraced"
                wrapper.write_text(f"#!{sys.executable}\nimport os, signal, sys\nif {condition}: os.kill(1, signal.{name})\n"
                                   f"os.execv({str(harness.BIN / 'millraced')!r}, sys.argv)\n")
                wrapper.chmod(0o755)
                node.variables["PATH"] = f"{node.directory}:{harness.BIN}:/usr/bin:/bin"
                done = harness.run(["unshare", "--pid", "--kill-child", *node.command()], check=False, seconds=30)
                self.assertEqual(done.returncode, exit_code, done.stderr)

    def test_another_command(self):
        done = subprocess.run(command_in(self.path, {"KAFKA_BOGUS": "1"}, "millrace", "--version"), capture_output=True, text=True, timeout=30)
        self.assertEqual((done.returncode, done.stdout.split()[0]), (0, "millrace"))


class ComposeTest(unittest.TestCase):
    """compose.yaml, with folders and ports of this machine in place of its volumes and names."""

    def setUp(self):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="millrace-compose-"))
        self.addCleanup(shutil.rmtree, self.path, ignore_errors=True)
        self.compose = yaml.safe_load((CONTAINER / "compose.yaml").read_text())
        self.services = {name: each for name, each in self.compose["services"].items() if name != "certificates"}
        self.places = {"/etc/millrace/tls": str(self.path)}
        for name, each in self.services.items():
            published = each["ports"][0].rpartition(":")[2]
            inner, outer, peer = (f"127.0.0.1:{port}" for port in harness.free_ports(3))
            self.places.update({f"{name}:9092": inner, f"{name}:9093": peer, f"localhost:{published}": outer})

    def placed(self, text, name=None):
        """Returns `text` with local paths and addresses; an empty host means the service `name`."""
        places = dict(self.places)
        if name is not None:
            published = self.services[name]["ports"][0].rpartition(":")[2]
            places.update({"//:9092": "//" + places[f"{name}:9092"], "//:9093": "//" + places[f"{name}:9093"],
                           f"//:{published}": "//" + places[f"localhost:{published}"]})
        for place, here in places.items():
            text = text.replace(place, here)
        return text

    def make_certificates(self):
        service = self.compose["services"]["certificates"]
        command = [self.placed(word).replace("$$", "$") for word in service["command"]]
        for _ in range(2):  # it runs again with each `up`
            harness.run(command_in(self.path, service["environment"], *command))

    def start(self, name):
        service = self.services[name]
        variables = {key: self.placed(str(value), name) for key, value in service["environment"].items()}
        node = ContainerNode(self.path / name, variables)
        node.address = self.places[f"{name}:9092"]
        self.addCleanup(lambda: node.process.poll() is None and node.kill())
        node.spawn()
        return node

    def test_three_nodes(self):
        for service in self.services.values():
            for volume in service["volumes"]:
                self.assertIn(volume.split(":")[0], self.compose["volumes"])
        self.make_certificates()
        nodes = [self.start(name) for name in self.services]
        self.assertEqual(len(nodes), 3)
        for node in nodes:
            node.wait_until_ready()
        nodes[0].millrace("topic", "create", "orders", "--replication-factor", "3")
        nodes[0].millrace("produce", "orders", stdin="one\ntwo\n")
        self.assertEqual(nodes[1].millrace("consume", "orders", "--exit-at-end").stdout.split(), ["one", "two"])
        nodes[0].millrace("cluster", "health", "--wait", "30s")
        self.assertEqual([node.stop() for node in nodes[::-1]], [0, 0, 0])


if __name__ == "__main__":
    unittest.main()
