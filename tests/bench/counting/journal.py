"""What Millrace's journal costs: the syncs of its checkpoints, and the recovery after a crash. All figures are of node 1."""

import itertools
import time
from collections.abc import Callable, Iterator

from compare import systems

from . import batches, counters
from .producer import Producer
from .testbed import Testbed

BATCH_BYTES = 16 << 10
IN_FLIGHT = 96
FIRST_PASS_BATCH_BYTES = 100_000  # two in one commit round of a partition would bypass the journal
FIRST_PASS_FILES = 2.1  # includes the checkpoint that follows the switch back to the first file
POLLS_PER_FILE = 64
NEARLY_FULL = 0.95
TIMEOUT_SECONDS = 900


class JournalLoad:
    """Produces at full speed, in steps that are small beside a journal file."""

    def __init__(self, testbed: Testbed, producer: Producer, values: Iterator[bytes], batch_bytes: int = BATCH_BYTES,
                 in_flight: int = IN_FLIGHT) -> None:
        self.testbed, self.producer, self.node = testbed, producer, testbed.nodes[0]
        self._source = itertools.cycle(batches.prepare(values, batch_bytes))
        self._step_requests = max(1, testbed.journal_file_bytes // POLLS_PER_FILE // batch_bytes)
        self._in_flight = in_flight
        testbed.set_disk_bandwidth(0)  # with scarce bandwidth, commit rounds would sync segments too

    def run_until(self, is_done: Callable[[counters.Counts], bool]) -> int:
        """`is_done` gets the node's metrics. Returns the produced bytes."""
        deadline, produced = time.monotonic() + TIMEOUT_SECONDS, 0
        while not is_done(counters.metrics(self.node)):
            if time.monotonic() > deadline:
                raise TimeoutError(f"the journal did not fill within {TIMEOUT_SECONDS} s")
            produced += self.producer.produce(self._source, self._step_requests, self._in_flight)
        self.testbed.require_stable(self.producer)
        return produced

    def run_for_checkpoints(self, count: int) -> int:
        target = counters.metrics(self.node)["checkpoints"] + count
        return self.run_until(lambda metrics: metrics["checkpoints"] >= target)

    def files_filled(self, metrics: counters.Counts) -> float:
        return metrics["journal_bytes"] / self.testbed.journal_file_bytes


def finish_first_pass(testbed: Testbed) -> None:
    """Fills both journal files once, because a node writes zeros ahead of its records until then."""
    load = JournalLoad(testbed, testbed.create_topic("first-pass", 12, {}), batches.PAYLOADS["random"](), FIRST_PASS_BATCH_BYTES, in_flight=2)
    load.run_until(lambda metrics: load.files_filled(metrics) >= FIRST_PASS_FILES)


def checkpoints_to_count(journal_file_bytes: int) -> int:
    """The load continues during a checkpoint, for a varying time. That matters only beside a small file."""
    return 3 if journal_file_bytes < 512 << 20 else 1


def measure_checkpoints(load: JournalLoad) -> dict[str, float]:
    """Counts from the end of one checkpoint to the end of a later one. Each commit round syncs the journal once, and all
    other syncs are attributed to checkpoints."""
    load.run_for_checkpoints(1)  # the first one also saves the small files of new partitions
    with counters.system_calls([load.node], counters.SYNC_CALLS) as calls:
        begin, before = time.monotonic(), counters.metrics(load.node)
        produced_mb = load.run_for_checkpoints(checkpoints_to_count(load.testbed.journal_file_bytes)) / 1e6
        seconds, counts = time.monotonic() - begin, counters.difference(counters.metrics(load.node), before)
    syncs = calls["syncs"] - counts["commit_rounds"]
    return {
        "checkpoint syncs per MB": syncs / produced_mb,
        "syncs per checkpoint": syncs / counts["checkpoints"],
        "MB per checkpoint": produced_mb / counts["checkpoints"],
        "journal files per checkpoint": load.files_filled(counts) / counts["checkpoints"],
        "seconds per checkpoint": seconds / counts["checkpoints"],
        "MB/s": produced_mb / seconds,
    }


def is_ready(node: systems.Node) -> bool:
    node.require_alive()
    try:
        return counters.http_get(node, "/readyz")[0] == 200
    except ConnectionError:
        return False


def measure_recovery(load: JournalLoad) -> dict[str, float]:
    """Kills the node when one journal file is full and the other nearly so. The page cache survives that, and the device has
    no limits, so a volume adds the time for the reported bytes and operations."""
    node, device = load.node, load.testbed.devices[0]
    load.run_until(lambda metrics: load.files_filled(metrics) > 1 and load.files_filled(metrics) % 1 >= NEARLY_FULL)
    files = 1 + load.files_filled(counters.metrics(node)) % 1
    node.kill()
    begin, before = time.monotonic(), device.writes()
    node.spawn()
    systems.harness.wait_until(lambda: is_ready(node), "the killed node to be ready", TIMEOUT_SECONDS)
    ready_seconds, written = time.monotonic() - begin, counters.difference(device.writes(), before)
    load.testbed.cluster.wait_until_in_sync(load.producer.topic)
    return {
        "seconds until ready": ready_seconds,
        "seconds until all replicas are in sync": time.monotonic() - begin,
        "MB in both journal files": files * load.testbed.journal_file_bytes / 1e6,
        "MB written until ready": written["disk_bytes"] / 1e6,
        "write operations until ready": written["disk_operations"],
        "peak resident MB": node.resident_peak_mb(),
    }
