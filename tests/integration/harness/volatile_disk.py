"""Disks whose power can be cut and that can be made slow (tests/powercut/volatile_disk.cc), and clusters on them.

For tests that run in namespaces of their own, so that no mount outlives them.
"""

import pathlib
import subprocess
import tempfile

import harness
from harness.quorum_cluster import QuorumCluster, QuorumNode


class VolatileDisk:
    def __init__(self, test, seed=1):
        self.path = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(prefix="millrace-disk-")))
        self.process = subprocess.Popen([harness.BIN / "volatile_disk", self.path, str(seed)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        test.addCleanup(self.process.communicate)
        assert self.process.stdout.readline() == "mounted\n", "cannot mount a FUSE file system: run as root, with /dev/fuse"
        test.addCleanup(harness.run, ["umount", "--lazy", self.path])

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        assert self.process.stdout.readline() == "ok\n", f"the disk did not take '{line}'"


def cluster_on(test, disks):
    """One node on each of `disks`; several may share one."""
    class Node(QuorumNode):
        def place(self):
            self.data = disks[self.number - 1].path / f"node{self.number}"
            self.settings.update({"log.dirs": str(self.data), "millrace.journal.bytes": str(8 << 20)})

    class Cluster(QuorumCluster):
        node_class = Node

    return Cluster(test, len(disks))
