"""The topics, rights and applications that production.py adds to those of chaos.py."""

import subprocess
import unittest

import cluster as local
import harness
import production_clients as clients
from harness import counter_writers, mirrors, overwriter, share_waits, share_workers, streams_application, telemetry, zone_network
from harness.quorum_cluster import QuorumCluster

PARTITIONS_PER_TOPIC = 50
RECORDS_PER_SECOND = 25
COMMAND_SECONDS = 900  # backup verify reads every object of the bucket
COMPACTED_TOPICS = (overwriter.TOPIC, clients.KeyWriter.TOPIC)


class ClusterHandle:
    """What the harness's applications use of a QuorumCluster."""

    millrace, items = staticmethod(QuorumCluster.millrace), QuorumCluster.items

    def __init__(self, nodes, servers, directory):
        self.nodes, self.servers, self.directory = nodes, servers, directory

    def addresses(self):
        return self.servers

    def run(self, command):
        return harness.run([local.BIN / "millrace", "-b", self.servers, "--timeout", "60s", *command.split()], seconds=COMMAND_SECONDS).stdout


def start_mirror_source(directory):
    """Returns the address of a single node on the clients' host, which no fault stops."""
    node = local.Node(directory / "source", 1)
    node.kafka = f"{zone_network.CLIENTS}:9092"
    node.configure({}, [node], node.directory / "tls")
    local.issue_certificates([node], node.directory / "tls", local.format_directories([node], directory / "source"))
    local.wait_until_ready(node, node.start())
    subprocess.run([local.BIN / "millrace", "-b", node.kafka, "topic", "create", "mirrored", "-p", "4"], env={}, check=True, capture_output=True)
    mirrors.write_source_file(directory, "source", node.kafka)
    return node.kafka


class Load:
    def __init__(self, cluster, client, java_client, report, partition_count):
        self.cluster, self.client = cluster, client
        topics = [f"orders-{number}" for number in range(max(1, partition_count // PARTITIONS_PER_TOPIC))]
        source = start_mirror_source(cluster.directory)
        self.create(topics)
        self.progress = clients.GroupProgress()
        partitions = [(topic, number) for topic in topics for number in range(PARTITIONS_PER_TOPIC)]
        self.orders = clients.NumberWriter(client, report, partitions, RECORDS_PER_SECOND)
        self.mirrored = clients.NumberWriter({"bootstrap.servers": source}, report, [("mirrored", number) for number in range(4)], 10)
        self.members = [clients.GroupMember(client | {"client.rack": rack}, report, "^orders-.*", self.progress) for rack in ("", "rack-2")]
        # A SCRAM login costs librdkafka 25 ms of CPU. These clients log in often, or all at once, and share the nodes' cores.
        plain_client = client | {"sasl.mechanism": "PLAIN"}
        self.short_jobs, self.greedy = clients.ShortJobs(plain_client, report), clients.GreedyWriter(client, report)
        self.profiles = clients.KeyWriter(client, report)
        self.clicks = clients.SmallProducers(plain_client, report)
        self.owner = unittest.TestCase()
        backoff = {"millrace.share.retry.backoff.ms": clients.FailingJobs.BACKOFF_SECONDS * 1000, "share.auto.offset.reset": "earliest"}
        self.failing_jobs = clients.FailingJobs(client, report, share_waits.Queue(self.owner, cluster, "librdkafka", clients.FailingJobs.NAME, backoff, 3))
        self.streams = clients.StreamsOrders(client, report, self.start_streams(java_client))
        for application in (self.orders, self.profiles, self.mirrored, self.short_jobs, self.greedy, self.clicks, self.failing_jobs, self.streams,
                            *self.members):
            application.start()
        self.jobs = share_workers.Jobs(self.owner, cluster, "queue", pause_seconds=0.4)
        self.workers = share_workers.Workers(self.owner, cluster, "librdkafka", "queue", "queue")
        self.workers.start()
        self.workers.start()
        self.counters = counter_writers.CounterWriters(self.owner, cluster, "counters", {"librdkafka": 4}, pause_seconds=1)
        self.overwriter = overwriter.Overwriter(self.owner, cluster, pause_seconds=0.5)

    def create(self, topics):
        greedy, keys = clients.GreedyWriter, clients.KeyWriter
        for number, topic in enumerate(topics):
            self.cluster.run(f"topic create {topic} -p {PARTITIONS_PER_TOPIC} -c compression.type={'zstd' if number % 2 else 'producer'}")
        for command in (f"topic create queue -p {share_workers.PARTITIONS}",
                        "config set share.auto.offset.reset=earliest --group queue",
                        f"topic create {keys.TOPIC} -p {keys.PARTITIONS} -c cleanup.policy=compact -c segment.ms=20000",
                        f"topic create {clients.SmallProducers.TOPIC} -p {clients.SmallProducers.PARTITIONS}",
                        "metrics subscribe",
                        "topic create counters -p 2 -c millrace.conditions=true",
                        f"topic create {greedy.NAME} {greedy.DENIED_TOPIC} -p 1 -c retention.ms=600000 -c local.retention.ms=60000 -c segment.ms=60000",
                        f"quota set --client-id {greedy.NAME} producer_byte_rate={greedy.QUOTA}",
                        f"acl create --deny-principal app --operation write --topic {greedy.DENIED_TOPIC}",
                        "mirror create source --topics mirrored"):
            self.cluster.run(command)

    def start_streams(self, java_client):
        application = streams_application.Application(self.cluster.servers, self.cluster.directory / "streams", harness.require_client("java_newest"))
        self.owner.enterContext(application)
        self.cluster.run(f"config set streams.num.standby.replicas=1 --group {streams_application.GROUP}")
        for rack in ("rack-1", "rack-2"):
            application.add(java_client | {"client.rack": rack, "commit.interval.ms": "1000"}).start()
        application.wait_until_balanced(standbys=1)
        return application

    def take_delays(self):
        """Returns the longest delays since the last call: of a write, of a read by a consumer that stays, and of a read by the changing group."""
        return max(self.orders.delay.take(), self.clicks.write_delay.take()), self.clicks.read_delay.take(), self.progress.delay.take()

    def check_client_metrics(self):
        """Clients of both kinds still push."""
        for software in ("apache-kafka-java", "confluent-kafka-python"):
            assert any(f'software="{software}"' in telemetry.page(node) for node in self.cluster.nodes), f"no node has metrics of {software}"

    def check_progress(self):
        """The applications that tolerate errors still work."""
        self.counters.wait_for_increments()
        self.workers.wait_for_acceptances()
        completed = self.short_jobs.completed
        harness.wait_until(lambda: self.short_jobs.completed > completed, "a further short job", clients.WAIT_SECONDS, pause=1)

    def check_orders(self):
        self.orders.stop()
        self.orders.check(self.client)
        harness.wait_until(lambda: all(self.progress.read[each] == self.progress.committed[each] == end for each, end in self.orders.ends.items()),
                           "the group to read and commit all orders", clients.WAIT_SECONDS, pause=1)
        for member in self.members:
            member.stop()

    def check_mirror(self):
        self.mirrored.stop()
        self.cluster.run("mirror promote source --yes")
        self.mirrored.check(self.client)

    def check_queue(self, faults):
        self.jobs.finish()
        self.workers.check(self.jobs.values, crashes=faults)  # a fault can lose a response with records

    def check_greedy(self):
        self.greedy.stop()
        self.cluster.run(f"topic delete {self.greedy.NAME} --yes")  # retention would change it between a backup and its comparison

    def check_compaction(self):
        self.cluster.run("config set millrace.tier.upload.interval.ms=5000")  # compaction waits for the uploads
        # The last segment may be less than 1 % of the markers that a long pass has left.
        self.cluster.run(f"topic alter {overwriter.TOPIC} -c min.cleanable.dirty.ratio=0")
        try:
            self.overwriter.check()
        finally:
            self.profiles.stop()
        harness.wait_until(self.profiles.is_compacted, "the compaction of the profiles", clients.WAIT_SECONDS, pause=2)

    def checks(self, faults):
        """Returns functions that each stop a part of the load, and raise an exception if its results are wrong."""
        return [self.check_progress, self.check_client_metrics, self.short_jobs.stop, self.check_greedy, self.counters.finish, self.check_mirror,
                lambda: self.check_queue(faults), lambda: self.failing_jobs.check(faults), self.clicks.stop, self.streams.check,
                self.check_orders, self.check_compaction, self.owner.doCleanups]

    def totals(self):
        return {"orders": sum(self.orders.ends.values()), "mirrored": sum(self.mirrored.ends.values()), "queued": len(self.jobs.values),
                "overwrites": self.overwriter.committed, "profiles": self.profiles.written, "short_jobs": self.short_jobs.completed,
                "clicks": self.clicks.read, "failing_jobs": len(self.failing_jobs.failing_until), "streamed": self.streams.application.wanted.total()}
