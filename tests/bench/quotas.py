"""./dev bench quotas [--quick] [--only NAME]: how exact quotas and replication throttles are, and a node under overload.

Rates are counted by the nodes, from the first byte on, so they include the burst of a new client. MB is 10^6 bytes.
"""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import time
import types

from figures import DIRECTORY, Figures
from node import harness, load, resident_mb
from harness.quorum_cluster import QuorumCluster

QUOTA = 2_000_000
THROTTLE = 10_000_000
BATCH_BYTES = 16_384
PARTITIONS = 8
USUAL_SHARE = 0.4  # of the node's capacity
SLICE_SECONDS = 5


def counter(node: harness.Node, name: str, labels: str = "") -> float:
    """The sum of the series that have these labels, or of all."""
    pattern = rf"^{name}{{{re.escape(labels)}}} (\S+)" if labels else rf"^{name}(?:{{.*}})? (\S+)"
    return sum(float(value) for value in re.findall(pattern, node.metrics(), re.MULTILINE))


class Bench:
    def __init__(self, quick: bool) -> None:
        self.figures = Figures()
        self.seconds = 5 if quick else 30

    @contextlib.contextmanager
    def fresh_node(self):
        with tempfile.TemporaryDirectory(prefix="quotas-", dir=DIRECTORY) as directory:
            node = harness.Node(directory, {"log.retention.check.interval.ms": "1000", "quota.window.num": "1"}).start()
            try:
                yield node
            finally:
                node.stop()

    def rate_of(self, command: list[str], read_bytes) -> float:
        """Runs a client that wants more than it may have. Returns its bytes per second."""
        before = read_bytes()
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            try:
                harness.wait_until(lambda: read_bytes() > before, f"the first bytes of {command[0]}", 60)
                begin = time.monotonic()
                time.sleep(self.seconds)
                return (read_bytes() - before) / (time.monotonic() - begin)
            finally:
                client.kill()

    def clients(self) -> None:
        with self.fresh_node() as node:
            lines = node.directory / "lines"
            lines.write_text(("x" * 999 + "\n") * (2 * QUOTA * self.seconds // 1000))
            for topic in ("java", "librdkafka", "below"):
                node.create_topic(topic, 4)
            node.millrace("quota", "set", "--default-client-id", f"producer_byte_rate={QUOTA}", f"consumer_byte_rate={QUOTA}")
            node.millrace("quota", "set", "--client-id", "filler", "producer_byte_rate=10GB")
            tools, kcat = "org.apache.kafka.tools.", ["kcat", "-b", node.address, "-t", "librdkafka"]
            commands = {
                ("java", "in"): harness.java_command(f"{tools}ProducerPerformance", "--topic", "java", "--num-records", "100000000", "--record-size", "1000",
                                                     "--throughput", "-1", "--bootstrap-server", node.address),
                ("librdkafka", "in"): [*kcat, "-P", "-l", str(lines)],
                ("java", "out"): harness.java_command(f"{tools}ConsumerPerformance", "--topic", "java", "--num-records", "100000000",
                                                      "--bootstrap-server", node.address),
                ("librdkafka", "out"): [*kcat, "-C", "-q", "-o", "beginning"],
            }
            for (topic, direction), command in commands.items():
                if direction == "out":
                    node.millrace("produce", topic, "-X", "client.id=filler", stdin=lines.read_text())
                name = f"kafka_server_brokertopicmetrics_bytes{direction}_total"
                rate = self.rate_of(command, lambda name=name, topic=topic: counter(node, name, f'topic="{topic}"'))
                self.figures.row(f"{topic}, bytes {direction}: rate of a client above its quota", [100 * rate / QUOTA], "% quota", "90..110")
            throttled = counter(node, "millrace_quota_throttle_seconds_total")
            done = load(node, "produce", "--topic", "below", "--batch-bytes", BATCH_BYTES, "--rate", 0.9 * QUOTA, "--seconds", self.seconds)
            self.figures.row("a client at 90 % of its quota: rate", [100 * done["bytes"] / done["seconds"] / QUOTA], "% quota", "90")
            self.figures.row("a client at 90 % of its quota: throttled", [counter(node, "millrace_quota_throttle_seconds_total") - throttled], "s", "0")

    def reassignment(self) -> None:
        """Two leaders send to one new replica each, so the follower's rate is the limit."""
        with contextlib.ExitStack() as stack:
            cluster = QuorumCluster(types.SimpleNamespace(addCleanup=stack.callback), 3)
            cluster.start()
            # The throttle counts plain bytes, and the metric compressed ones.
            cluster.nodes[0].create_topic("t", PARTITIONS, millrace_replication_compression="never")

            def reassign(replicas_of, *options: str) -> None:
                plan = pathlib.Path(cluster.directory) / "plan.json"
                plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": n, "replicas": replicas_of(n)} for n in range(PARTITIONS)]}))
                harness.java_tool("reassign.ReassignPartitionsCommand", "--bootstrap-server", cluster.address, "--reassignment-json-file", str(plan),
                                  "--execute", *options)

            def wait_for_end() -> None:
                harness.wait_until(lambda: not cluster.items(cluster.address, "partition", "moves"), "the reassignment", 20 * self.seconds, pause=0.2)

            def copied() -> float:
                return counter(cluster.node(3), "kafka_server_brokertopicmetrics_replicationbytesin_total")

            reassign(lambda n: [1 + n % 2])
            wait_for_end()
            cluster.nodes[0].millrace("produce", "t", stdin=("x" * 999 + "\n") * (THROTTLE * self.seconds // 1000))
            before = copied()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                started = pool.submit(reassign, lambda n: [1 + n % 2, 3], "--throttle", str(THROTTLE))
                harness.wait_until(lambda: copied() > before + 100_000, "the first bytes", 60)
                begin = time.monotonic()
                started.result()
            wait_for_end()
            self.figures.row("a throttled reassignment: rate", [100 * (copied() - before) / (time.monotonic() - begin) / THROTTLE], "% limit", "90..110")

    def overload(self) -> None:
        with self.fresh_node() as node:
            node.create_topic("t", PARTITIONS, retention_bytes=64 << 20, segment_bytes=32 << 20)
            node.create_topic("probe")
            done = self.produce(node, "application", 0, self.seconds // 3, connections=8)
            capacity = done["bytes"] / done["seconds"]
            self.figures.row("capacity of the node", [capacity / 1e6], "MB/s")
            self.overload_once(node, "no quota", capacity)
            node.millrace("quota", "set", "--default-client-id", f"producer_byte_rate={int(1.25 * USUAL_SHARE * capacity)}")
            self.overload_once(node, "quota", capacity)

    @staticmethod
    def produce(node: harness.Node, client_id: str, rate: float, seconds: int, connections: int) -> dict[str, float]:
        """Each request has a batch for every partition, and each connection up to five requests in flight."""
        return load(node, "produce", "--client-id", client_id, "--rate", rate, "--seconds", seconds, "--partitions", PARTITIONS,
                    "--batch-bytes", BATCH_BYTES, "--connections", connections, "--in-flight", 5 * connections * PARTITIONS)

    def overload_once(self, node: harness.Node, name: str, capacity: float) -> None:
        """The application offers five times the capacity, on five times the connections that reach it. Another client writes
        200 small records a second, one at a time."""
        def phase(rate: float, seconds: int, connections: int) -> tuple[float, dict[str, float], float]:
            """Returns the application's bytes per second, the other client's figures, and the most memory."""
            with concurrent.futures.ThreadPoolExecutor() as pool:
                application = pool.submit(self.produce, node, "application", rate, seconds, connections)
                probe = pool.submit(load, node, "produce", "--topic", "probe", "--client-id", "probe", "--rate", 200_000, "--seconds", seconds,
                                    "--batch-bytes", 1000, "--connections", 1, "--in-flight", 1)
                memory = resident_mb(node)
                while concurrent.futures.wait([application], 0.2).not_done:
                    memory = max(memory, resident_mb(node))
                return application.result()["bytes"] / application.result()["seconds"], probe.result(), memory

        usual, usual_probe, usual_memory = phase(USUAL_SHARE * capacity, 2 * self.seconds, 8)
        taken, probe, memory = phase(5 * capacity, 2 * self.seconds, 40)
        begin = time.monotonic()
        while phase(USUAL_SHARE * capacity, SLICE_SECONDS, 8)[0] < 0.95 * usual:
            if time.monotonic() - begin > 120:
                raise AssertionError("the throughput is not back after 120 s")
        row = self.figures.row
        row(f"{name}: taken during the overload", [100 * taken / capacity], "% capac.")
        row(f"{name}: 95 % of the usual throughput is back within", [time.monotonic() - begin], "s", "30")
        row(f"{name}: memory, usual load", [usual_memory], "MB")
        row(f"{name}: memory, overload", [memory], "MB", "bounded")
        row(f"{name}: p50 of another client, usual load", [usual_probe["p50_ms"]], "ms")
        row(f"{name}: p50 of another client, overload", [probe["p50_ms"]], "ms")
        row(f"{name}: p99 of another client, usual load", [usual_probe["p99_ms"]], "ms")
        row(f"{name}: p99 of another client, overload", [probe["p99_ms"]], "ms", "at most twice" if name == "quota" else "")


def main(arguments: list[str]) -> None:
    names = ["clients", "reassignment", "overload"]
    parser = argparse.ArgumentParser(prog="./dev bench quotas")
    parser.add_argument("--quick", action="store_true", help="short runs: does it run, not how exact it is")
    parser.add_argument("--only", choices=names, action="append")
    options = parser.parse_args(arguments)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev checks the options before it installs and builds
        return
    bench = Bench(options.quick)
    bench.figures.finish("quotas", options.quick, bench.figures.run(bench, options.only or names))
