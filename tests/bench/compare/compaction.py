"""Compaction of a topic with overwritten keys, and its effect on a producer of another topic."""

import dataclasses
import re
import subprocess
import time
import urllib.request

from . import clients, machine, run, systems, workloads

KEYS = 10_000_000
VALUE_BYTES = 84  # and 16 of the key
LIVE_MB_S = 10
COMPACTION_SECONDS = 600
SETTLE_SECONDS = 61  # Millrace compacts only checkpointed segments, and makes one checkpoint a minute
# Both systems look for work at once, and segments fill up early.
SETTINGS = (("log.cleaner.backoff.ms", "100"),)
TOPIC = {"segment.bytes": str(100 << 20), "min.cleanable.dirty.ratio": "0.01"}
ENDS = {
    "kafka": re.compile(r"^t 0 (\d+)$", re.MULTILINE),
    "millrace": re.compile(r'^millrace_compaction_end_offset\{topic="t",partition="0"\} (\S+)$', re.MULTILINE),
}


def alter(node: systems.Node, **configs: str) -> None:
    options = [word for key, value in configs.items() for word in ("-c", f"{key}={value}")]
    done = subprocess.run([str(systems.harness.BIN / "millrace"), "-b", node.address, "topic", "alter", "t", *options],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        raise systems.NodeDied(f"{node.system.name}: {done.stderr.strip()}")


def compacted_end(node: systems.Node) -> int:
    """Returns the offset up to which the log is compacted, as the system reports it."""
    if isinstance(node.system, systems.Kafka):
        file = node.directory / "data" / "cleaner-offset-checkpoint"
        found = ENDS["kafka"].findall(file.read_text() if file.exists() else "")
    else:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.ports[1]}/metrics/partitions", timeout=10) as answer:
            found = ENDS["millrace"].findall(answer.read().decode())
    return int(float(found[0])) if found else 0


def last_segment(node: systems.Node) -> int:
    """Returns the base offset of the active segment, which is never compacted."""
    return max(int(file.stem) for file in (node.directory / "data" / "t-0").glob("*.log"))


def compact(current: run.Run, system: systems.Kafka | systems.Millrace) -> dict[str, float]:
    with current.node(dataclasses.replace(system, settings=(*system.settings, *SETTINGS))) as node:
        node.create_topic("live", workloads.PARTITIONS)
        node.create_topic("t", 1)
        alter(node, **TOPIC)
        total = current.sizes.produce_bytes
        clients.rdkafka(node, "produce", "t", seconds=600, bytes=total * VALUE_BYTES // (VALUE_BYTES + 16), partitions=1, keys=KEYS,
                        record_bytes=VALUE_BYTES, set=["linger.ms=20", "batch.size=100000"])
        time.sleep(SETTLE_SECONDS)  # no metric reports this checkpoint
        current.notes += machine.drain()
        live = {"topic": "live", "partitions": workloads.PARTITIONS, "rate": LIVE_MB_S * 1e6 / workloads.RECORD_BYTES,
                "set": workloads.PROMPT}
        clients.rdkafka(node, "produce", **live, seconds=max(1, current.sizes.seconds / 5))
        alone = clients.rdkafka(node, "produce", **live, seconds=current.sizes.seconds)
        end = last_segment(node)
        usage = workloads.Usage(node)
        with clients.started(clients.rdkafka_command(node, "produce", **live, seconds=current.sizes.seconds)) as producer:
            begin = time.monotonic()
            alter(node, **{"cleanup.policy": "compact"})
            while compacted_end(node) < end:
                node.require_alive()
                if time.monotonic() - begin > COMPACTION_SECONDS:
                    raise systems.NodeDied(f"{system.name} had not compacted the topic after {COMPACTION_SECONDS} s")
                time.sleep(0.1)  # neither system signals that it is done
            seconds = time.monotonic() - begin
            beside = clients.counted(clients.output_of(producer, node))
        if seconds < current.sizes.seconds:
            current.notes.append(f"it was done after {seconds:.1f} of the producer's {current.sizes.seconds} s")
        return {"compacted_mb_s": total / 1e6 / seconds, "alone_p99_ms": alone["p99_ms"], "p99_ms": beside["p99_ms"],
                "resident_mb": usage.node.resident_peak_mb()}


def all_workloads(sizes: workloads.Sizes) -> list[workloads.Workload]:
    parameters = {"keys": KEYS, "record_bytes": VALUE_BYTES + 16, "bytes": sizes.produce_bytes, "live_mb_s": LIVE_MB_S, **TOPIC}
    return [workloads.Workload("compaction", "10 million keys, and a producer of another topic beside it", parameters, compact,
                               3 * sizes.produce_bytes, in_quick=False)]
