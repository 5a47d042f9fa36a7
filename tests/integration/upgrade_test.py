#!/usr/bin/python3
"""Three nodes of the previous release are upgraded, rolled back and upgraded again, and then millrace.version is raised.

All the while there are producers, transactions, groups of both protocols, a share group, conditional writers, a mirror,
a quota and compaction, and topics are created. Nothing acknowledged is lost. Once the version is raised, the previous
release refuses the data directories.

MILLRACE_OLD_BIN is a folder with the programs of that release. Without it the test builds them.
"""

import pathlib
import unittest

import harness
from harness import mirrors, overwriter, released
from harness.compression import bytes_saved_by_replication, stored_codecs
from harness.counter_writers import CounterWriters
from harness.quorum_cluster import QuorumCluster
from harness.share_workers import Jobs, Workers
from harness.upgrade_load import UpgradeLoad


def stamp_of(node: harness.Node) -> str:
    return (node.data / "program-version").read_text().strip()


class RollbackTest(unittest.TestCase):
    def setUp(self) -> None:
        harness.require_client("java")
        self.old = released.programs(released.PREVIOUS.short_commit)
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
        print(f"\nupgrade and rollback: {self.restarts} restarts, {counts}, {copied} mirrored records; none lost")

    def test_a_cluster_goes_forward_back_and_forward_again(self) -> None:
        self.start_under_load()
        nodes = self.cluster.nodes
        for node in nodes:
            self.restart(node, harness.BIN)
        for node in nodes:
            self.restart(node, self.old, kill=node is not nodes[-1])
            refused = self.millrace("feature", "raise", f"millrace.version={released.PREVIOUS.level + 1}", check=False)
            self.assertIn("upgrade", refused.stderr)
        for node in nodes:
            self.restart(node, harness.BIN, kill=node is nodes[-1])
        self.assertEqual({stamp_of(node) for node in nodes}, {released.PREVIOUS.version})

        self.assertIn("compression_pending", self.millrace("cluster", "health", "-o", "json", check=False).stdout)
        self.assertEqual((stored_codecs(nodes[0], "counters"), bytes_saved_by_replication(nodes)), ({"uncompressed"}, 0))
        self.assertIn("compression.type of counters", self.millrace("feature", "raise", "millrace.version").stderr)
        self.wait_for_progress()
        self.assertIn("zstd", stored_codecs(nodes[0], "counters"))
        self.assertGreater(bytes_saved_by_replication(nodes), 0)
        for node in nodes:  # each reads what it has written at the new version
            node.kill()
            node.programs = self.old
            refused = harness.run(node.command(), check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(f"install {stamp_of(node)} or newer", refused.stdout + refused.stderr)
            self.restart(node, harness.BIN, kill=True)
        self.check_nothing_is_lost()

    def test_the_previous_release_opens_what_offline_commands_have_written(self) -> None:
        self.cluster.start()
        self.millrace("topic", "create", "kept", "-p", "1", "-r", "3")
        self.cluster.wait_for_one_view()
        self.cluster.kill()
        survivor = self.cluster.node(1)
        self.cluster.programs = harness.BIN
        self.cluster.offline("storage", "recover-quorum", "--log-dir", str(survivor.data), "--i-understand-that-committed-changes-may-be-lost")
        formatted = self.cluster.add(4)
        for node in (survivor, formatted):
            node.programs = self.old
            node.start()
        self.assertEqual(formatted.millrace("topic", "list", "-o", "name").stdout.split(), ["kept"])


if __name__ == "__main__":
    unittest.main()
