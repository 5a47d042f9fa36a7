#!/usr/bin/env python3
"""Unmodified consumers share a topic as members of groups while members and nodes come and go.

Every record is read; only those after the last acknowledged commit are read twice. Kafka's own command lists, describes
and resets the groups.
"""

import collections
import contextlib
import itertools
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import unittest

import confluent_kafka
import harness
from harness.quorum_cluster import QuorumCluster

PEERS = pathlib.Path(__file__).resolve().parent / "peers"
TOPIC = "work"
PARTITIONS = 6
RECORDS = 3000
# The KafkaJS member waits for a commit after each record, which takes tens of milliseconds beside other tests.
RECORDS_PER_SECOND = 300 if harness.LONG else 30
KILLED_COORDINATORS = 4 if harness.LONG else 2


class Worker(threading.Thread):
    """One member of a group: reads, notes, and commits after each record batch."""

    def __init__(self, addresses, group, **settings):
        self.revoked = set()
        super().__init__(daemon=True)
        self.consumer = confluent_kafka.Consumer({
            "bootstrap.servers": addresses, "group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest",
            "session.timeout.ms": 6000, "heartbeat.interval.ms": 500, "topic.metadata.refresh.interval.ms": 2000,
            "reconnect.backoff.max.ms": 500, "log_level": 0, **settings})
        self.consumer.subscribe([TOPIC], on_revoke=lambda _, gone: self.revoked.update(each.partition for each in gone))
        self.read = []  # (partition, offset, value)
        self.committed = {}  # partition -> offset
        self.errors = []
        self.assigned = set()  # confluent-kafka lets no other thread use a consumer while it polls
        self.leaves = threading.Event()
        self.crashes = threading.Event()

    def run(self):
        while not self.leaves.is_set() and not self.crashes.is_set():
            messages = [message for message in harness.poll_batch(self.consumer, 50, 0.2) if message.error() is None]
            self.assigned = {each.partition for each in self.consumer.assignment()}
            self.read += [(message.partition(), message.offset(), message.value()) for message in messages]
            if not messages:
                continue
            try:
                for done in self.consumer.commit(asynchronous=False):
                    self.committed[done.partition] = max(done.offset, self.committed.get(done.partition, 0))
            except confluent_kafka.KafkaException as error:
                self.errors.append(error.args[0].name())  # a rebalance, or the coordinator has just moved
        if self.leaves.is_set():
            self.consumer.close()

    def partitions(self):
        return self.assigned


class GroupsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = QuorumCluster(cls, 3)
        cls.cluster.start()
        cls.cluster.millrace(cls.cluster.addresses(), "topic", "create", TOPIC, "-p", str(PARTITIONS), "-r", "3")

    addCleanup = classmethod(lambda cls, *what, **options: cls.addClassCleanup(*what, **options))

    def setUp(self):
        self.cluster.elect_preferred_leaders()  # librdkafka does not repeat a LeaveGroup that a former coordinator has refused

    def worker(self, group, **settings):
        worker = Worker(self.cluster.addresses(), group, **settings)
        worker.start()
        return worker

    def share(self, workers, seconds=30):
        """Waits until every partition has one reader, and every worker some."""
        def shared():
            held = [partition for worker in workers for partition in worker.partitions()]
            return sorted(held) == list(range(PARTITIONS)) and all(worker.partitions() for worker in workers)
        begin = time.monotonic()
        harness.wait_until(shared, lambda: f"{len(workers)} members to share the topic: {[worker.partitions() for worker in workers]}", seconds)
        return time.monotonic() - begin

    def produce(self, count, first=0):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.addresses(), "enable.idempotence": True, "log_level": 0})
        for number in range(first, first + count):
            producer.produce(TOPIC, str(number).encode(), partition=number % PARTITIONS)
            producer.poll(0)
        self.assertEqual(producer.flush(60), 0)

    def test_members_and_a_node_come_and_go(self):
        group = "workers"
        first = self.worker(group)
        self.share([first])
        self.produce(RECORDS)
        second = self.worker(group)
        self.assertLess(self.share([first, second]), 5)
        third = self.worker(group)
        self.share([first, second, third])
        self.produce(RECORDS, RECORDS)
        killed = self.cluster.nodes[0]
        killed.kill()
        self.produce(RECORDS, 2 * RECORDS)
        second.leaves.set()
        self.share([first, third], 60)
        killed.start()
        self.produce(RECORDS, 3 * RECORDS)
        workers = [first, second, third]
        wanted = {str(number).encode() for number in range(4 * RECORDS)}
        harness.wait_until(lambda: wanted <= {value for worker in workers for _, _, value in worker.read}, "every record to be read", 60)
        for worker in (first, third):
            worker.leaves.set()
        for worker in workers:
            worker.join(30)
            self.assertFalse(worker.is_alive(), "a member cannot leave")
        self.check_read_again(workers)

    def check_read_again(self, workers):
        """Checks that a record was read twice only if its first reader had not committed it: at most one batch for each reader."""
        readers = collections.defaultdict(list)
        for worker in workers:
            for partition, offset, _ in worker.read:
                readers[partition, offset].append(worker)
        again = [place for place, by in readers.items() if len(by) > 1]
        print(f"\ngroups: {len(readers)} records read, {len(again)} of them again; errors of commits: "
              f"{collections.Counter(error for worker in workers for error in worker.errors)}")
        for partition, offset in again:
            first = readers[partition, offset][0]
            later = [each for each in readers[partition, offset][1:] if each is not first]
            if later:
                self.assertGreaterEqual(offset, first.committed.get(partition, 0) if later[0].read else 0)

    def test_a_static_member_restarts_without_a_rebalance(self):
        group = "static"
        stays = self.worker(group, **{"group.instance.id": "a"})
        restarts = self.worker(group, **{"group.instance.id": "b"})
        self.share([stays, restarts])
        before, held = stays.partitions(), restarts.partitions()
        restarts.crashes.set()
        restarts.join(10)
        again = self.worker(group, **{"group.instance.id": "b"})
        harness.wait_until(lambda: again.partitions() == held, "the restarted member to have its partitions", 10)
        self.assertEqual(stays.partitions(), before)
        for worker in (stays, again):
            worker.leaves.set()
            worker.join(30)

    def test_cooperative_members_keep_what_does_not_move(self):
        settings = {"partition.assignment.strategy": "cooperative-sticky"}
        first = self.worker("cooperative", **settings)
        self.share([first])
        second = self.worker("cooperative", **settings)
        self.assertLess(self.share([first, second]), 5)
        self.assertEqual(first.revoked, second.partitions())
        for worker in (first, second):
            worker.leaves.set()
            worker.join(30)

    def test_a_killed_coordinator_forgets_no_commit(self):
        """One consumer that assigns its partition itself commits without a pause; each coordinator is killed in turn."""
        group, partition = "durable", confluent_kafka.TopicPartition(TOPIC, 0)
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.cluster.addresses(), "group.id": group, "enable.auto.commit": False,
                                             "reconnect.backoff.max.ms": 500, "log_level": 0})
        self.addCleanup(consumer.close)
        committed = 0
        for _ in range(KILLED_COORDINATORS):
            end = time.monotonic() + 1.5
            killed = None
            while time.monotonic() < end or killed is None:
                # The group exists only after its first commit, which waits for the new offsets topic.
                self.assertLess(time.monotonic(), end + 30, "no commit succeeds")
                if killed is None and committed > 0 and time.monotonic() > end - 0.7:
                    [described] = self.cluster.items(self.cluster.addresses(), "group", "describe", group)
                    killed = self.cluster.node(described["coordinator_id"])
                    killed.kill()
                partition.offset = committed + 1
                with contextlib.suppress(confluent_kafka.KafkaException):
                    consumer.commit(offsets=[partition], asynchronous=False)
                    committed += 1

            def told():
                try:
                    return consumer.committed([partition], timeout=5)[0].offset
                except confluent_kafka.KafkaException:
                    return None
            harness.wait_until(lambda: told() is not None, "the next coordinator", 20)
            # One more commit may be stored whose response was lost.
            self.assertIn(told() - committed, (0, 1))
            killed.start()
        print(f"\ngroups: {committed} commits over {KILLED_COORDINATORS} killed coordinators")

    def test_every_client_shares_under_load(self):
        """Members of each client, in a group of its own: one leaves cleanly, one is killed, a node is killed, and one joins late."""
        topic, addresses = "load", self.cluster.addresses()
        self.cluster.millrace(addresses, "topic", "create", topic, "-p", "4", "-r", "3")
        groups = {"kafka-python": "python-load", "kafkajs": "js-load", "java": "java-load"}
        python = [harness.DEBIAN_PYTHON, str(PEERS / "kafka_python_peer.py"), "work", addresses, topic, groups["kafka-python"]]
        clients = {
            "kafka-python": (python, {}),
            "kafkajs": (["node", str(PEERS / "kafkajs_member.js"), addresses, topic, "1000000", groups["kafkajs"]],
                        {"NODE_PATH": str(harness.require_client("node") / "node_modules")}),
            "java": (harness.java_command(
                      "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", addresses, "--topic", topic,
                      "--group", groups["java"], "--from-beginning", "--command-property", "session.timeout.ms=6000",
                      "--command-property", "auto.commit.interval.ms=500"), {}),
        }
        outputs = {name: [] for name in clients}
        members = {}
        logs = {name: pathlib.Path(self.cluster.directory) / f"{name}.log" for name in clients}

        def start(name):
            command, environment = clients[name]
            output = tempfile.NamedTemporaryFile("w+", suffix=f".{name}")
            self.addCleanup(output.close)
            outputs[name].append(output)
            with open(logs[name], "ab") as log:
                process = subprocess.Popen(command, stdout=output, stderr=log, env={**os.environ, **environment})
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            members.setdefault(name, []).append(process)

        def read(name):
            return [line for output in outputs[name] for line in pathlib.Path(output.name).read_text().splitlines()]

        sent = []

        def produce(seconds):
            producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, "log_level": 0})
            for _ in range(seconds * RECORDS_PER_SECOND):
                due = time.monotonic() + 1 / RECORDS_PER_SECOND
                sent.append(f"record {len(sent)}")
                producer.produce(topic, sent[-1].encode(), partition=len(sent) % 4)
                while (left := due - time.monotonic()) > 0:
                    producer.poll(left)
            self.assertEqual(producer.flush(60), 0)

        for name in clients:
            start(name)
            start(name)
        produce(1)
        harness.wait_until(lambda: all(read(name) for name in clients), "every client to read", 60)
        killed = self.cluster.nodes[1]
        killed.kill()
        produce(3)
        for name in clients:
            members[name][0].kill()
            start(name)
        killed.start()
        produce(3)
        for name in clients:
            members[name][1].terminate()
        produce(3)
        for name in clients:
            with self.subTest(client=name):
                with contextlib.suppress(AssertionError):
                    harness.wait_until(lambda name=name: set(sent) <= set(read(name)), f"{name} to read all", 60)
                if unread := set(sent) - set(read(name)):
                    group = self.cluster.millrace(addresses, "group", "describe", groups[name], check=False).stdout
                    self.fail(f"{len(unread)} of {len(sent)} records are unread after 60 s: {sorted(unread)[:30]}. The members' exit "
                              f"codes are {[member.poll() for member in members[name]]}.\n{group}\n{logs[name].read_text()[-4000:]}")
        for process in itertools.chain(*members.values()):
            process.kill()  # its commits would go on beside the next test
            process.wait()
        print(f"\ngroups: {len(sent)} records, read again: { {name: len(read(name)) - len(set(read(name))) for name in clients} }")

    def test_every_client_goes_on_where_it_was(self):
        """A member runs twice and reads all available records each time: the second run resumes where the first ended."""
        address = self.cluster.nodes[0].address
        self.cluster.millrace(self.cluster.addresses(), "topic", "create", "lives", "-p", "2", "-r", "3")
        python = [harness.DEBIAN_PYTHON, str(PEERS / "kafka_python_peer.py"), "join", address, "lives", "COUNT", "python"]
        members = {
            "kafka-python": (python, {}),
            "kafkajs": (["node", str(PEERS / "kafkajs_member.js"), address, "lives", "COUNT", "js"],
                        {"NODE_PATH": str(harness.require_client("node") / "node_modules")}),
            "kcat": (["kcat", "-b", address, "-G", "kcat", "-c", "COUNT", "-q", "-X", "auto.offset.reset=earliest", "lives"], {}),
            "java": (harness.java_command(
                      "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", address, "--topic", "lives",
                      "--group", "java", "--from-beginning", "--max-messages", "COUNT"), {}),
        }
        for life in range(2):
            values = [f"life {life} record {number}" for number in range(40)]
            harness.run(["kcat", "-P", "-b", address, "-t", "lives"], stdin="\n".join(values) + "\n")
            for name, (command, environment) in members.items():
                with self.subTest(client=name, life=life):
                    command = [str(len(values)) if word == "COUNT" else word for word in command]
                    done = harness.run(command, env={**os.environ, **environment})
                    self.assertEqual(sorted(line for line in done.stdout.splitlines() if line), sorted(values), done.stderr[-1000:])

    def test_our_commands_for_groups(self):
        self.produce(PARTITIONS)
        worker = self.worker("ours")
        self.share([worker])

        def described():
            [item] = self.cluster.items(self.cluster.addresses(), "group", "describe", "ours")
            return item
        harness.wait_until(lambda: [row["lag"] for row in described()["partitions"]] == [0] * PARTITIONS, "no lag anywhere")
        self.assertEqual(len(described()["members"]), 1)
        self.assertEqual({row["member_id"] for row in described()["partitions"]}, {described()["members"][0]["member_id"]})
        [listed] = [item for item in self.cluster.items(self.cluster.addresses(), "group", "list") if item["name"] == "ours"]
        self.assertEqual(listed["state"], "Stable")
        seek = [self.cluster.addresses(), "group", "seek", "ours", TOPIC]
        refused = self.cluster.millrace(*seek, "--to", "end", check=False)
        self.assertIn("stop its consumers first", refused.stderr)
        worker.leaves.set()
        worker.join(30)
        self.cluster.items(*seek, "--to", "start")
        self.assertEqual({row["committed_offset"] for row in described()["partitions"]}, {0})
        self.cluster.items(*seek, "--to", "-1")
        self.assertEqual({row["lag"] for row in described()["partitions"]}, {1})
        [lag] = self.cluster.items(self.cluster.addresses(), "group", "lag", "ours", "--max", str(PARTITIONS))
        self.assertEqual(lag["lag"], PARTITIONS)
        self.assertIn(lag["lag_seconds"], range(60))
        self.assertEqual(self.cluster.millrace(self.cluster.addresses(), "group", "lag", "ours", "--max", "1", check=False).returncode, 1)
        self.cluster.items(*seek, "--shift", "1")
        self.assertEqual({row["lag"] for row in described()["partitions"]}, {0})
        with tempfile.NamedTemporaryFile("w", suffix=".csv") as exported:
            exported.write("".join(f"{TOPIC},{partition},0\n" for partition in range(PARTITIONS)))
            exported.flush()
            self.cluster.items(*seek[:-1], "--file", exported.name)
        self.assertEqual({row["committed_offset"] for row in described()["partitions"]}, {0})
        self.cluster.millrace(self.cluster.addresses(), "group", "delete", "ours", "--yes")
        self.assertNotEqual(self.cluster.millrace(self.cluster.addresses(), "group", "describe", "ours", check=False).returncode, 0)

    def test_kafkas_command_for_groups(self):
        self.produce(PARTITIONS)
        worker = self.worker("described")
        self.share([worker])
        harness.wait_until(lambda: worker.committed, "a commit")
        command = ["consumer.group.ConsumerGroupCommand", "--bootstrap-server", self.cluster.addresses()]
        self.assertIn("described", harness.java_tool(*command, "--list").stdout)
        described = harness.java_tool(*command, "--describe", "--group", "described").stdout
        self.assertEqual(described.count(f" {TOPIC} "), PARTITIONS, described)
        harness.wait_for_formatted_record(self.cluster.addresses(), "__consumer_offsets", "OffsetsMessageFormatter",
                                          f'"group":"described","topic":"{TOPIC}"')
        worker.leaves.set()
        worker.join(30)
        reset = harness.java_tool(*command, "--group", "described", "--reset-offsets", "--to-earliest", "--topic", TOPIC, "--execute").stdout
        self.assertEqual(reset.count(f" {TOPIC} "), PARTITIONS, reset)
        self.assertIn("successful", harness.java_tool(*command, "--delete", "--group", "described").stdout)


if __name__ == "__main__":
    unittest.main()
