"""The base class of tests that replace the programs of nodes under load."""

import pathlib
import unittest

import harness
from harness import mirrors, overwriter, released
from harness.counter_writers import CounterWriters
from harness.quorum_cluster import QuorumCluster
from harness.share_workers import Jobs, Workers
from harness.upgrade_load import UpgradeLoad


class UpgradeCase(unittest.TestCase):
    """Three nodes of `old_commit`, with the load of UpgradeLoad and the features of millrace.version 4: a share group,
    conditional writers, a mirror, a quota and compaction."""

    old_commit: str

    def setUp(self) -> None:
        harness.require_client("java")
        self.old = released.programs(self.old_commit)
        self.cluster = QuorumCluster(self, 3, self.old)
        self.restarts = 0

    def millrace(self, *arguments: str, check: bool = True):
        return self.cluster.millrace(self.cluster.addresses(), *arguments, check=check)

    def start_under_load(self) -> None:
        self.source = QuorumCluster(self, 1, self.old)
        directory = pathlib.Path(self.cluster.directory)
        mirrors.write_source_file(directory, "source", self.source.address)
        mirrors.allow_mirrors(self.cluster.nodes, directory)
        for node in self.cluster.nodes:
            node.settings.update(overwriter.SETTINGS)
        self.source.start()
        self.cluster.start()
        self.source.nodes[0].create_topic("mirrored", mirrors.PARTITIONS)
        self.source_writer = mirrors.Writer(self, {"bootstrap.servers": self.source.address, "transactional.id": "shop"}, "mirrored")
        self.millrace("mirror", "create", "source", "--topics", "mirrored")
        self.millrace("quota", "set", "--default-user", "producer_byte_rate=100MB")
        self.millrace("topic", "create", "counters", "-p", "2", "-r", "3", "-c", "millrace.conditions=true", "-c", "compression.type=zstd")
        self.counters = CounterWriters(self, self.cluster, "counters", {"librdkafka": 4})
        self.millrace("topic", "create", "jobs", "-p", "3", "-r", "3")
        self.jobs = Jobs(self, self.cluster, "jobs")
        self.workers = Workers(self, self.cluster, "franz-go", "jobs")
        self.millrace("config", "set", "share.auto.offset.reset=earliest", "share.record.lock.duration.ms=5000", "--group", self.workers.group)
        self.workers.start()
        self.compacted = overwriter.Overwriter(self, self.cluster)
        self.load = UpgradeLoad(self, self.cluster)
        self.wait_for_progress()

    def wait_for_progress(self) -> None:
        self.load.wait_for_progress()
        self.workers.wait_for_acceptances()
        self.counters.wait_for_increments()
        self.compacted.wait_for_readers()

    def restart(self, node: harness.Node, programs: pathlib.Path, kill: bool = False) -> None:
        if kill:
            node.kill()
        else:
            self.assertEqual(node.stop(), 0, node.log_tail())
        node.programs = programs
        node.start()
        self.restarts += 1
        self.millrace("cluster", "health", "--wait", "80s")
        self.wait_for_progress()

    def check_nothing_is_lost(self) -> None:
        self.compacted.check()  # stops its transactions, because the next line waits until none is open
        counts = self.load.finish()
        self.jobs.finish()
        self.workers.check(self.jobs.values, crashes=self.restarts)
        self.counters.finish()
        self.assertIn("100000000", self.millrace("quota", "list").stdout)
        self.source_writer.stop()
        self.millrace("mirror", "promote", "source")
        copied = mirrors.require_equal_copy(self, self.cluster.address, self.source.address, "mirrored")
        print(f"\nupgrade from {self.old_commit}: {self.restarts} restarts, {counts}, {copied} mirrored records; none lost")
