"""What a produced byte and a Produce request cost the cluster."""

import dataclasses
import itertools
import time
from collections.abc import Callable, Iterator

from . import batches, counters
from .counters import Counts
from .producer import Producer
from .testbed import Testbed

SETTLE_SECONDS = 1  # for a changed setting or the last load, which must not count as idle work
IDLE_SECONDS = 3
LISTED_PER_REQUEST_MIN = 0.05


@dataclasses.dataclass(frozen=True)
class Case:
    batch_bytes: int  # 0: one record
    requests: int
    per_second: int
    in_flight: int
    disk_bytes_per_second: int = 125 << 20
    warm_up_requests: int = 0  # until the nodes have noticed the rate


CASES = {
    "record": Case(0, 500, 100, 1),
    "16k": Case(16 << 10, 500, 100, 1),
    "1m": Case(1_000_000, 60, 30, 1),
    "stream": Case(16 << 10, 8192, 1000, 24),
    "scarce": Case(16 << 10, 8192, 1530, 90, disk_bytes_per_second=1 << 20, warm_up_requests=500),
}


def count_during(testbed: Testbed, action: Callable[[], int | None]) -> Counts:
    """`action` returns the bytes that it has produced."""
    with counters.system_calls(testbed.nodes, counters.NAMED_CALLS) as calls:
        before = testbed.process_counts()
        produced = action() or 0
        counts = counters.difference(testbed.process_counts(), before)
    return counters.total([counts, calls, {"produced_bytes": produced}])


def count_case(testbed: Testbed, producer: Producer, case: Case, values: Iterator[bytes]) -> Counts:
    source = itertools.cycle(batches.prepare(values, case.batch_bytes, case.warm_up_requests + case.requests))
    checkpoints_before = testbed.storage_counts()["checkpoints"]
    # The work of idle nodes is counted for a fixed time, and later subtracted.
    time.sleep(SETTLE_SECONDS)
    idle = count_during(testbed, lambda: time.sleep(IDLE_SECONDS))
    idle_per_second = counters.scaled(idle, 1 / idle.pop("seconds"))
    producer.produce(source, case.warm_up_requests, case.in_flight, case.per_second)
    before = testbed.storage_counts()
    loaded = count_during(testbed, lambda: producer.produce(source, case.requests, case.in_flight, case.per_second))
    testbed.require_stable(producer)
    return counters.total([counters.difference(loaded, counters.scaled(idle_per_second, loaded["seconds"])),
                           counters.difference(testbed.storage_counts(), before),
                           {"idle_checkpoints": before["checkpoints"] - checkpoints_before}])


def breakdown(title: str, per_request: Counts, name: str, prefix: str) -> dict[str, float]:
    parts = {f"{title}: {key.removeprefix(prefix)}": value for key, value in sorted(per_request.items(), key=lambda item: -item[1])
             if key.startswith(prefix) and value >= LISTED_PER_REQUEST_MIN}
    return {title: per_request[name], **parts, f"{title}: others": per_request[name] - sum(parts.values())}


def measure(testbed: Testbed, producer: Producer, case: Case, values: Iterator[bytes]) -> dict[str, float]:
    testbed.set_disk_bandwidth(case.disk_bytes_per_second)
    counts = count_case(testbed, producer, case, values)
    if counts["idle_checkpoints"] or (counts["checkpoints"] and case.in_flight == 1):  # the periodic one distorts a short run
        counts = count_case(testbed, producer, case, values)
    nodes = len(testbed.nodes)
    per_byte, per_request = counters.scaled(counts, 1 / counts["produced_bytes"]), counters.scaled(counts, 1 / case.requests)
    of_millrace = {
        "journal bytes per byte": per_byte["journal_bytes"] / nodes,
        "checkpoints of a node": counts["checkpoints"] / nodes,
        "commit rounds per request": per_request["commit_rounds"],
        "replication frames per request": per_request["replication_frames_sent"],
    }
    return {
        "bytes between nodes per byte": per_byte["network_bytes"],
        "disk bytes per byte": per_byte["disk_bytes"] / nodes,
        "disk operations per MB": per_byte["disk_operations"] / nodes * 1e6,
        **({} if testbed.is_kafka else of_millrace),
        "packets between nodes per request": per_request["packets"],
        **breakdown("system calls per request", per_request, "system_calls", counters.CALL_PREFIX),
        **breakdown("context switches per request", per_request, "switches", counters.THREAD_PREFIX),
        "CPU seconds per GB": per_byte["cpu_seconds"] * 1e9,
        "MB/s": counts["produced_bytes"] / counts["seconds"] / 1e6,
    }
