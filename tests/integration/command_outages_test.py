#!/usr/bin/env python3
"""The millrace command while nodes are paused or down."""

import re
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor

import harness
from harness.quorum_cluster import QuorumCluster, offsets_partition_of
from harness.securing import AUTHORIZER


def run_side_by_side(node, lines):
    with ThreadPoolExecutor(len(lines)) as pool:
        return dict(zip(lines, pool.map(lambda line: node.millrace(*line.split(), check=False), lines)))


class CommandOutagesTest(unittest.TestCase):
    def setUp(self):
        self.cluster = QuorumCluster(self, 3)
        for node in self.cluster.nodes:
            node.settings.update({"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
                                  "authorizer.class.name": AUTHORIZER, "allow.everyone.if.no.acl.found": "true"})
        self.cluster.start()
        self.cluster.node(1).create_topic("t", 3)
        self.cluster.wait_for_replicas("t")

    def test_produce_goes_on_without_a_paused_first_node(self):
        self.cluster.node(1).process.send_signal(signal.SIGSTOP)
        self.cluster.node(2).millrace("-b", self.cluster.addresses(), "--timeout", "45s", "produce", "t", stdin="kept\n")
        self.assertEqual(self.cluster.millrace(self.cluster.addresses(), "consume", "t", "-n", "1").stdout, "kept\n")

    def test_commands_wait_for_the_successor_of_a_dead_leader(self):
        """Until the controller has fenced the node, the metadata names it as a leader and a coordinator."""
        self.cluster.node(1).create_topic("copy", 3)
        for line in ("group seek readers t --to start", "topic copy t copy --name first"):
            self.cluster.node(1).millrace(*line.split())
        for topic in ("copy", "__consumer_offsets", "__transaction_state"):
            self.cluster.wait_for_replicas(topic)
        [transaction] = self.cluster.items(self.cluster.addresses(), "transaction", "describe", "first")
        victim = self.cluster.node(transaction["coordinator_id"])
        survivor = next(node for node in self.cluster.nodes if node is not victim)
        self.cluster.lead(survivor.number)
        lines = ("group describe readers", "group lag --all", "topic offsets t", "transaction describe first", "topic copy t copy --dry-run",
                 "topic delete-records copy --before end --yes")
        victim.kill()
        for line, done in run_side_by_side(survivor, lines).items():
            with self.subTest(line):
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_list_without_the_groups_of_a_dead_coordinator_fails(self):
        self.cluster.lead(1)
        self.cluster.node(1).millrace("group", "seek", "readers", "t", "--to", "start")
        self.cluster.wait_for_replicas("__consumer_offsets")
        # The copy's name has a hash of the topic's id. Without its own coordinator, it would time out before it lists the groups.
        dry_run = "topic copy t --to-origin --dry-run"
        copy = re.search(r"millrace-copy-\S+", self.cluster.node(1).millrace(*dry_run.split()).stderr)[0]
        lost = (offsets_partition_of(copy, 3) + 1) % 3
        self.cluster.node(1).millrace("partition", "move", "__consumer_offsets", str(lost), "--replicas", "2", "--wait", "1m")
        self.cluster.node(2).kill()
        harness.wait_until(lambda: self.cluster.partitions("__consumer_offsets", self.cluster.node(1).address)[lost]["leader_id"] != 2, "the fence")
        self.cluster.node(1).millrace("acl", "create", "--deny-principal", "ANONYMOUS", "--topic", "__consumer_offsets")
        for line, done in run_side_by_side(self.cluster.node(1), ("group list", "group lag --all", dry_run)).items():
            with self.subTest(line):
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn("__consumer_offsets has no leader for 1 of its partitions", done.stderr)

    def test_health_blames_the_lost_quorum_and_not_the_survivor(self):
        self.cluster.lead(2)
        for number in (2, 3):
            self.cluster.node(number).kill()
        done = self.cluster.node(1).millrace("cluster", "health", "--timeout", "5s", check=False)
        self.assertIn("no_quorum_leader", done.stdout, done.stderr)
        self.assertNotIn("node 1", done.stdout)


if __name__ == "__main__":
    unittest.main()
