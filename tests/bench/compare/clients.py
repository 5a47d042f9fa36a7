"""The load: Kafka's own performance tools and librdkafka, so that neither side brings its own."""

import contextlib
import json
import re
import signal
import subprocess
import time

from . import systems

TOOL_SECONDS = 900
WATCH_SECONDS = 0.2
TOOL_JVM = ["java", "-Xmx512m", "-XX:+UseG1GC", "-Djava.awt.headless=true",
            f"-Dlog4j2.configurationFile={systems.ROOT / 'tests' / 'bench' / 'compare' / 'log4j2.properties'}"]


class ClientFailed(Exception):
    """A load program ended with an error, or said what cannot be read."""


@contextlib.contextmanager
def started(command):
    """A load that is ended with the block, however the block ends."""
    process = subprocess.Popen([*systems.ENDS_WITH_US, *map(str, command)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
    try:
        yield process
    finally:
        process.kill()
        process.communicate()


def output_of(process, node):
    """What it prints until it ends. A client goes on for minutes when its node is gone: the node is looked at meanwhile."""
    deadline = time.monotonic() + TOOL_SECONDS
    while True:
        try:
            out, err = process.communicate(timeout=WATCH_SECONDS)
            break
        except subprocess.TimeoutExpired:
            node.require_alive()
            if time.monotonic() > deadline:
                raise ClientFailed(f"{name_of(process.args)} did not end within {TOOL_SECONDS} s") from None
    if process.returncode != 0:
        node.require_alive()
        if process.returncode < 0:
            raise ClientFailed(f"{name_of(process.args)} was ended by {signal.Signals(-process.returncode).name}")
        raise ClientFailed(f"{name_of(process.args)}: {one_line(err or out)}")
    return out


def one_line(said):
    lines = [line.strip() for line in said.splitlines() if line.strip()]
    return " | ".join(lines[-3:])[-500:] or "it said nothing"


def run(command, node):
    with started(command) as process:
        return output_of(process, node)


def name_of(arguments):
    """Of a load that started() began."""
    command = arguments[len(systems.ENDS_WITH_US):]
    return next((word for word in command if word.startswith("org.apache.kafka")), command[0])


def rdkafka(node, mode, topic="t", **options):
    return counted(run(rdkafka_command(node, mode, topic, **options), node))


def counted(output):
    """What bench_rdkafka counted. Records that failed have no latency: with any of them there is no figure."""
    try:
        done = json.loads(output)
        failures = done["failures"]
    except (ValueError, KeyError, TypeError):
        raise ClientFailed(f"bench_rdkafka: {one_line(output)}") from None
    if failures:
        raise ClientFailed(f"bench_rdkafka: {failures} of {failures + done['records']} records were not acknowledged")
    return done


def rdkafka_command(node, mode, topic="t", **options):
    command = [systems.harness.BIN / "bench_rdkafka", mode, "--address", node.address, "--topic", topic]
    for name, value in options.items():
        values = value if isinstance(value, list) else [value]
        for each in values:
            command += [f"--{name.replace('_', '-')}", each]
    return command


SUMMARY = re.compile(r"(\d+) records sent, [\d.]+ records/sec \(([\d.]+) MB/sec\), [\d.]+ ms avg latency, ([\d.]+) ms max "
                     r"latency, (\d+) ms 50th, \d+ ms 95th, (\d+) ms 99th, (\d+) ms 99\.9th\.")
INTERVAL = re.compile(r"^(\d+) records sent, ([\d.]+) records/sec \(", re.MULTILINE)


def producer_performance(node, topic, records, record_bytes, properties, rate=-1):
    """Kafka's ProducerPerformance. `intervals` are (records, seconds): about one second each, more when nothing moved.

    Each value has new random capital letters, which zstd shrinks to about 0.6 of their size."""
    command = [*TOOL_JVM, "-cp", systems.classpath(), "org.apache.kafka.tools.ProducerPerformance", "--bootstrap-server",
               node.address, "--topic", topic, "--num-records", records, "--record-size", record_bytes, "--throughput", rate,
               "--reporting-interval", 1000, "--command-property", *(f"{key}={value}" for key, value in properties.items())]
    output = run(command, node)
    found = SUMMARY.search(output)
    if not found or int(found[1]) != records:
        raise ClientFailed(f"ProducerPerformance: {one_line(output)}")
    intervals = [(int(count), int(count) / float(rate)) for count, rate in INTERVAL.findall(output)[:-1] if float(rate) > 0]
    seconds = records * record_bytes / (float(found[2]) * (1 << 20))
    return {"records": records, "bytes": records * record_bytes, "seconds": seconds, "p50_ms": float(found[4]),
            "p99_ms": float(found[5]), "p999_ms": float(found[6]), "max_ms": float(found[3]), "intervals": intervals}


def end_to_end_latency(node, topic, records, record_bytes):
    """Kafka's EndToEndLatency: sends one record, waits until it is read, and so on."""
    output = run([*TOOL_JVM, "-cp", systems.classpath(), "org.apache.kafka.tools.EndToEndLatency", "--bootstrap-server",
                  node.address, "--topic", topic, "--num-records", records, "--producer-acks", "all", "--record-size", record_bytes], node)
    found = re.search(r"Percentiles: 50th = ([\d.]+), 99th = ([\d.]+), 99\.9th = ([\d.]+)", output)
    average = re.search(r"Avg latency: ([\d.]+)", output)
    if not found or not average:
        raise ClientFailed(f"EndToEndLatency: {one_line(output)}")
    return {"avg_ms": float(average[1]), "p50_ms": float(found[1]), "p99_ms": float(found[2]), "p999_ms": float(found[3])}


def consumer_performance(node, topic, records):
    """Kafka's ConsumerPerformance, a member of a group; its last line holds the sums. MB are 2^20 bytes there."""
    output = run([*TOOL_JVM, "-cp", systems.classpath(), "org.apache.kafka.tools.ConsumerPerformance", "--bootstrap-server", node.address,
                  "--topic", topic, "--num-records", records, "--timeout", 60_000, "--group", "bench"], node)
    lines = [line.split(", ") for line in output.splitlines() if line.count(", ") == 9]
    if len(lines) != 2 or int(lines[1][4]) < records:
        raise ClientFailed(f"ConsumerPerformance: {one_line(output)}")
    sums = dict(zip(lines[0], lines[1]))
    return {"records": int(sums["data.consumed.in.nMsg"]), "bytes": float(sums["data.consumed.in.MB"]) * (1 << 20),
            "seconds": int(sums["fetch.time.ms"]) / 1000}
