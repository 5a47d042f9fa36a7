#!/usr/bin/python3
"""millrace consume --group commits what it has printed, and nothing else."""

import unittest

import harness


class ConsumeGroupTest(harness.NodeTest):
    settings = {"group.initial.rebalance.delay.ms": "0"}

    def setUp(self):
        self.name = self._testMethodName
        self.node.create_topic(self.name, 3)
        self.values = sorted(map(str, range(100)))
        self.node.millrace("produce", self.name, "--key-delimiter", ":", stdin="".join(f"{each}:{each}\n" for each in self.values))

    def read(self, *flags):
        return self.node.millrace("consume", self.name, "--group", self.name, *flags).stdout.split()

    def test_a_second_run_continues_behind_the_first(self):
        first = self.read("-n", "40")
        self.assertEqual(len(first), 40)
        rest = self.read("-e", "-X", "partition.assignment.strategy=cooperative-sticky")
        self.assertEqual(sorted(first + rest), self.values)
        self.assertEqual(self.read("-e"), [])

    def test_offset_end_holds_only_for_a_new_group(self):
        self.assertEqual(self.read("-e", "--offset", "end"), [])
        self.node.millrace("produce", self.name, stdin="new")
        self.assertEqual(self.read("-e", "--offset", "end"), ["new"])

    def test_records_that_could_not_be_written_are_read_again(self):
        harness.run(["sh", "-c", '"$@" > /dev/full', "-", str(harness.BIN / "millrace"), "-b", self.node.address,
                     "consume", self.name, "--group", self.name, "-e"], check=False)
        self.assertEqual(sorted(self.read("-e")), self.values)

    def test_partitions_and_offsets_are_the_groups(self):
        for flags in (["-p", "0"], ["--offset", "7"]):
            done = self.node.millrace("consume", self.name, "--group", "g", *flags, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)


if __name__ == "__main__":
    unittest.main()
