"""What is measured: one factor at a time around 1 KiB records, 12 partitions, acks=all, no compression.

A workload is a function from (Run, system) to its figures. `Run` gives it nodes and sizes; whatever it
starts there is removed when it returns, however it returns.
"""

import dataclasses
import functools
import itertools
import time
from collections.abc import Callable

from . import clients, machine, serial_stages

# Unit, and whether more of it is better.
FIGURES = {
    "mb_s": ("MB/s", True),
    "mb_s_fresh": ("MB/s until write-back", True),
    "mb_s_steady": ("MB/s with write-back", True),
    "records_s": ("records/s", True),
    "records_per_cpu_s": ("records/CPU-s", True),
    "mb_per_cpu_s": ("MB/CPU-s", True),
    "writer_limit_mb_s": ("MB/s that would saturate the writer", True),
    "gate_limit_mb_s": ("MB/s that would saturate the gate", True),
    "stream_limit_mb_s": ("MB/s that would saturate one end of a stream", True),
    "stored_per_byte": ("stored bytes per byte", False),
    "cores": ("cores", False),
    "resident_mb": ("MB resident", False),
    "p50_ms": ("ms p50", False),
    "p99_ms": ("ms p99", False),
    "p999_ms": ("ms p99.9", False),
    "sync_p50_ms": ("ms p50 of one fdatasync", False),
    "read_p50_ms": ("ms p50 until read", False),
    "read_p99_ms": ("ms p99 until read", False),
    "read_p999_ms": ("ms p99.9 until read", False),
    "alone_p99_ms": ("ms p99 alone", False),
    "beside_reader": ("times p99 alone", False),
    "reader_mb_s": ("MB/s of the reader", True),
    "compacted_mb_s": ("MB/s compacted", True),
    "produced_mb_s": ("MB/s produced", True),
    "produced_mb_per_cpu_s": ("MB/CPU-s produced", True),
    "consumed_mb_s": ("MB/s consumed", True),
    "consumed_mb_per_cpu_s": ("MB/CPU-s consumed", True),
    "connections_s": ("new connections/s", True),
    "requests_s": ("requests/s of the others", True),
    "topics_s": ("topics/s", True),
    "ready_ms": ("ms", False),
    "commits_s": ("commits/s", True),
    "commits_per_cpu_s": ("commits/CPU-s", True),
    "settled_ms": ("ms until settled", False),
    "written_records": ("records written meanwhile", True),
    "unread_records": ("of them unread", False),
    "lagging_records": ("of those in partitions whose reader lives", False),
    "heartbeats_s": ("heartbeats/s", True),
    "stall_p50_ms": ("ms p50 without an ack", False),
    "stall_max_ms": ("ms at worst without an ack", False),
}

RECORD_BYTES = 1024
PARTITIONS = 12
WARM_UP_RECORDS_S = 10_000
CLIENT_DEFAULTS = {"acks": "all"}
# What the OpenMessaging benchmark sets: librdkafka's and Java's default of 5 ms would hide a fast cluster.
PROMPT = ["linger.ms=1"]
# A reader that goes back to the start drops the fetch that is under way; with the default of 500 ms that one may wait at
# the end for so long first, and half of Kafka's throughput was such waits.
READ_AGAIN = ["fetch.wait.max.ms=10"]
BATCHES_OF_16K = f"batch.size={16 << 10}"  # the Java producer's default
LARGE_BATCHES = {"batch.size": 1 << 20, "linger.ms": 10, "buffer.memory": 128 << 20}


@dataclasses.dataclass(frozen=True)
class Sizes:
    """How much one run does."""

    seconds: float  # of load whose rate is fixed
    produce_bytes: int  # of load as fast as it goes
    dirty_bytes: int  # the same for the workload that goes beyond the kernel's dirty limits
    restart_bytes: int
    cold_bytes: int  # what the reader of cold data has
    records_one_by_one: int
    topics: int
    clients: int
    partitions_many: tuple
    repeats: int
    kills: int
    warm_seconds: int  # of large batches on three nodes before anything is measured
    compile_seconds: int  # of small requests, until Kafka's JVM has compiled their path
    groups: int  # of consumers, with 100 offsets each
    long_warm_seconds: int  # of load on either system before one-by-one-warm


QUICK = Sizes(2, 32 << 20, 64 << 20, 64 << 20, 64 << 20, 300, 10, 10, (100,), 1, 1, 0, 1, 100, 2)
FULL = Sizes(10, 1 << 30, 7 << 30, 10 << 30, 6 << 30, 5000, 100, 100, (1000, 2000), 3, 20, 25, 60, 10_000, 100)


@dataclasses.dataclass(frozen=True)
class Workload:
    name: str
    about: str
    parameters: dict
    measure: Callable
    disk_bytes: int  # about what it writes, which is also the page cache that it fills
    durability_matters: bool = True  # else Millrace is measured once, durable
    waits_for: str = ""  # what Millrace does not have yet; until then Kafka is measured alone
    in_quick: bool = True
    nodes: int = 1
    needs_full_cache: bool = True  # else keeping the page cache full would disturb it more than fresh pages do
    warms_up_itself: bool = False  # with its own requests, for Run.warm_up_seconds(); else three nodes get large batches first
    shares_volume: bool = True  # else only the first of three nodes is on the volume of --profile


class Usage:
    """CPU and memory of the node since it was made; the node's profiler, if any, sees the same time."""

    def __init__(self, node):
        self.node = node
        node.begin_profile()
        node.forget_resident_peak()
        self.begin = node.cpu_seconds()
        self.clock = time.monotonic()

    def per_record(self, done):
        """Memory at its peak: one side may give it back as soon as the load ends, the other never does."""
        used = max(self.node.cpu_seconds() - self.begin, 1 / machine.TICKS)
        self.node.end_profile()
        return {"records_per_cpu_s": done["records"] / used, "mb_per_cpu_s": done["bytes"] / 1e6 / used,
                "resident_mb": self.node.resident_peak_mb()}

    def cores(self):
        return (self.node.cpu_seconds() - self.begin) / (time.monotonic() - self.clock)


def rates(done):
    return {"mb_s": done["bytes"] / 1e6 / done["seconds"], "records_s": done["records"] / done["seconds"]}


def percentiles(done, prefix=""):
    return {f"{prefix}{name}": done[name] for name in ("p50_ms", "p99_ms", "p999_ms")}


def phases(done, threshold):
    """Throughput before and after so many bytes were written, which is when the kernel begins to write back; what falls
    on both sides belongs to neither. An interval in which little moved is longer than a second, and counts as long as it was."""
    per_record = done["bytes"] / done["records"]
    written = 0
    sums = {"mb_s_fresh": [0, 0], "mb_s_steady": [0, 0]}
    for records, seconds in done["intervals"]:
        begin, written = written, written + records * per_record
        phase = "mb_s_fresh" if written <= threshold else "mb_s_steady" if begin >= threshold else None
        if phase:
            sums[phase][0] += written - begin
            sums[phase][1] += seconds
    return {name: count / 1e6 / seconds for name, (count, seconds) in sums.items() if seconds > 0}


def produce(run, system, *, record_bytes=RECORD_BYTES, partitions=PARTITIONS, properties=(), total=None, in_phases=False):
    """Kafka's ProducerPerformance, as fast as it goes."""
    total = total or run.sizes.produce_bytes
    threshold, limit = machine.dirty_threshold("background"), machine.dirty_threshold("limit")
    with run.node(system) as node:
        node.create_topic("t", partitions)
        warm(run, node, "t", record_bytes, properties)
        usage = Usage(node)
        done = clients.producer_performance(node, "t", total // record_bytes, record_bytes, {**CLIENT_DEFAULTS, **dict(properties)})
        figures = {**rates(done), **usage.per_record(done)}
        if in_phases:
            figures |= phases(done, threshold)
            if total <= limit:
                run.notes.append(f"{total / 1e9:.1f} GB do not reach the kernel's dirty limit of {limit / 1e9:.1f} GB")
        return figures


def warm(run, node, topic, record_bytes, properties):
    """Both JVMs compile what runs often; no figure should be that of their first seconds."""
    clients.producer_performance(node, topic, max(1000, run.sizes.produce_bytes // 16 // record_bytes), record_bytes,
                                 {**CLIENT_DEFAULTS, **dict(properties)})


def warm_up_small_requests(run, system, node, mode: str, **options) -> None:
    """The first part takes longer for Kafka, so it has a low rate and is drained: both systems then start with an idle disk."""
    rate = min(options.get("rate", WARM_UP_RECORDS_S), WARM_UP_RECORDS_S)
    clients.rdkafka(node, mode, **{**options, "rate": rate, "seconds": run.warm_up_seconds(system)})
    run.notes += machine.drain()
    clients.rdkafka(node, mode, **{**options, "seconds": max(1, run.sizes.seconds / 5)})


def produce_rdkafka(run, system, **client_options):
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        clients.rdkafka(node, "produce", seconds=600, bytes=run.sizes.produce_bytes // 16, partitions=PARTITIONS, **client_options)
        usage = Usage(node)
        done = clients.rdkafka(node, "produce", seconds=600, bytes=run.sizes.produce_bytes, partitions=PARTITIONS, **client_options)
        return {**rates(done), **usage.per_record(done)}


def produce_batches(spread: int, *settings: str) -> Callable:
    """librdkafka at full speed for a fixed time; `spread` records go to one partition, and 1 means random partitions."""
    def measure(run, system, **client_options):
        with run.node(system) as node:
            node.create_topic("t", PARTITIONS)
            options = {"partitions": PARTITIONS, "spread": spread, "set": list(settings), **client_options}
            warm_up_small_requests(run, system, node, "produce", **options)
            usage = Usage(node)
            done = clients.rdkafka(node, "produce", seconds=run.sizes.seconds, **options)
            figures = {**rates(done), **usage.per_record(done)}
            if node.profiler:
                figures |= serial_stages.limits(node.profiler.stacks, done["bytes"], system.parameters()["nodes"])
            return figures
    return measure


def fill(node, total, partitions=PARTITIONS, topic="t"):
    clients.rdkafka(node, "produce", topic, seconds=600, bytes=total, partitions=partitions, set=["linger.ms=20", "batch.size=1000000"])


def consume_from_cache(run, system):
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        fill(node, run.sizes.produce_bytes // 2)
        run.notes += machine.drain()
        clients.rdkafka(node, "consume", set=READ_AGAIN, partitions=PARTITIONS, seconds=max(1, run.sizes.seconds / 5))
        usage = Usage(node)
        done = clients.rdkafka(node, "consume", set=READ_AGAIN, partitions=PARTITIONS, seconds=run.sizes.seconds)
        return {**rates(done), **usage.per_record(done)}


def consume_by_java(run, system):
    """Kafka's ConsumerPerformance, a member of a group."""
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        fill(node, run.sizes.produce_bytes)
        run.notes += machine.drain()
        usage = Usage(node)
        # Partitions end where they end: the last tenth is left, as the tool waits for records that never come.
        done = clients.consumer_performance(node, "t", run.sizes.produce_bytes * 9 // 10 // RECORD_BYTES)
        return {**rates(done), **usage.per_record(done)}


def both_at_once(run, system):
    """A producer and a reader on the same partitions, each as fast as it goes."""
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        fill(node, run.sizes.produce_bytes // 4)
        run.notes += machine.drain()
        usage = Usage(node)
        with clients.started(clients.rdkafka_command(node, "consume", set=READ_AGAIN, partitions=PARTITIONS,
                                                     seconds=run.sizes.seconds)) as reader:
            done = clients.rdkafka(node, "produce", seconds=run.sizes.seconds, partitions=PARTITIONS)
            read = clients.counted(clients.output_of(reader, node))
        moved = {name: done[name] + read[name] for name in ("records", "bytes")}
        return {**rates(done), "reader_mb_s": rates(read)["mb_s"], **usage.per_record(moved)}


def note_if_warm(run, from_disk, read):
    """The page cache of a reader of cold data was to have nothing of it."""
    if from_disk < read["bytes"] * 0.9:
        run.notes.append(f"only {from_disk / 1e9:.1f} of {read['bytes'] / 1e9:.1f} GB came from the disk")


def consume_from_disk(run, system):
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        fill(node, run.sizes.cold_bytes)
        run.make_cold(node)
        before = node.disk_bytes_read()
        usage = Usage(node)
        done = clients.rdkafka(node, "consume", set=READ_AGAIN, partitions=PARTITIONS, seconds=120, bytes=run.sizes.cold_bytes * 9 // 10)
        note_if_warm(run, node.disk_bytes_read() - before, done)
        return {**rates(done), **usage.per_record(done)}


def at_rate(mb_s):
    """A producer and a reader that follows it, both at once."""
    def measure(run, system):
        with run.node(system) as node:
            node.create_topic("t", PARTITIONS)
            options = {"partitions": PARTITIONS, "rate": mb_s * 1e6 / RECORD_BYTES, "set": PROMPT}
            warm_up_small_requests(run, system, node, "latency", **options)
            usage = Usage(node)
            done = clients.rdkafka(node, "latency", seconds=run.sizes.seconds, **options)
            return {"mb_s": done["bytes"] / 1e6 / done["seconds"], **percentiles(done["acks"]), **percentiles(done, "read_"),
                    **usage.per_record(done)}
    return measure


def warm_up_under_load(run, node) -> None:
    """Concurrent small requests reach the thresholds of the JVM's optimizing compiler sooner than one at a time. They also
    end the first pass over Millrace's journal."""
    clients.rdkafka(node, "produce", partitions=PARTITIONS, spread=1, set=["linger.ms=0"], rate=WARM_UP_RECORDS_S,
                    seconds=run.sizes.long_warm_seconds)
    run.notes += machine.drain()


def one_at_a_time(run, system, after_load=False):
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        if after_load:
            warm_up_under_load(run, node)
        clients.rdkafka(node, "one-by-one", partitions=PARTITIONS, seconds=run.warm_up_seconds(system))
        usage = Usage(node)
        done = clients.rdkafka(node, "one-by-one", partitions=PARTITIONS, seconds=run.sizes.seconds)
        return {"records_s": done["records"] / done["seconds"], **percentiles(done), **usage.per_record(done),
                "sync_p50_ms": machine.sync_ms(node.directory, RECORD_BYTES)}


def end_to_end(run, system):
    with run.node(system) as node:
        node.create_topic("t", 1)
        warm_at = time.monotonic() + run.warm_up_seconds(system)
        while time.monotonic() < warm_at:
            clients.end_to_end_latency(node, "t", run.sizes.records_one_by_one, RECORD_BYTES)
        return percentiles(clients.end_to_end_latency(node, "t", run.sizes.records_one_by_one, RECORD_BYTES), "read_")


def many_producers(run, system):
    """Many producers with little to say each: 5,000 records a second of 1 KiB together."""
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        options = {"partitions": PARTITIONS, "clients": run.sizes.clients, "rate": 5000, "spread": 1, "set": PROMPT}
        warm_up_small_requests(run, system, node, "producers", **options)
        usage = Usage(node)
        done = clients.rdkafka(node, "producers", seconds=run.sizes.seconds, **options)
        return {**percentiles(done), **usage.per_record(done)}


def many_partitions(count):
    """5,000 records a second, each to a random partition of many."""
    def measure(run, system):
        with run.node(system) as node:
            node.create_topic("t", count)
            options = {"partitions": count, "rate": 5000, "spread": 1, "set": PROMPT}
            warm_up_small_requests(run, system, node, "produce", **options)
            usage = Usage(node)
            done = clients.rdkafka(node, "produce", seconds=run.sizes.seconds, **options)
            return {**percentiles(done), **usage.per_record(done)}
    return measure


def topic_creation(run, system):
    with run.node(system) as node:
        clients.rdkafka(node, "topics", "warm", count=max(1, run.sizes.topics // 5))
        node.begin_profile()
        done = clients.rdkafka(node, "topics", count=run.sizes.topics)
        node.end_profile()
        return {"topics_s": done["records"] / done["seconds"], **percentiles(done)}


def start_up(run, system):
    with run.stopped_node(system) as node:
        return {"ready_ms": node.start(profiled=True) * 1000}


def restart(run, system):
    """kill -9 in the middle of producing, then until every partition has its leader again."""
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        fill(node, run.sizes.restart_bytes)
        with clients.started(clients.rdkafka_command(node, "produce", partitions=PARTITIONS, seconds=600)):
            time.sleep(2)
            node.kill()
        return {"ready_ms": node.start("t", profiled=True) * 1000}


def idle(run, system):
    with run.node(system) as node:
        node.create_topic("t", PARTITIONS)
        time.sleep(run.sizes.seconds / 2)
        usage = Usage(node)
        time.sleep(run.sizes.seconds)
        cores = usage.cores()
        node.end_profile()
        return {"cores": cores, "resident_mb": node.resident_mb()}


def produce_workload(name, about, total, measure_options=None, **parameters):
    options = {**(measure_options or {}), "total": total}
    return Workload(name, about, {"record_bytes": RECORD_BYTES, "partitions": PARTITIONS, "acks": "all", "compression": "none",
                                  "client": "ProducerPerformance", "bytes": total, **parameters},
                    lambda run, system: produce(run, system, **options), total, in_quick=name == "produce")


def all_workloads(sizes):
    """In the order of a full run: the figures of the goals first."""
    base = {"record_bytes": RECORD_BYTES, "partitions": PARTITIONS, "acks": "all", "compression": "none"}
    rdkafka = {**base, "client": "librdkafka"}
    timed = {**rdkafka, "seconds": sizes.seconds}
    reading = {"fetch_wait_max_ms": 10}
    prompt = {**timed, "linger_ms": 1}
    some, cold = sizes.produce_bytes, sizes.cold_bytes
    return [
        produce_workload("produce", "as fast as it goes, beyond the kernel's dirty limits", sizes.dirty_bytes, {"in_phases": True}),
        Workload("produce-rdkafka", "librdkafka with large batches, as fast as it goes", {**rdkafka, "bytes": some}, produce_rdkafka, some),
        Workload("small-batches", "librdkafka with linger.ms=0, each record to a random partition", {**timed, "linger_ms": 0},
                 produce_batches(1, "linger.ms=0"), 2 * some, in_quick=False, warms_up_itself=True),
        Workload("batches-16k", "librdkafka with Java's batch size of 16 KiB", {**timed, "batch_bytes": 16 << 10},
                 produce_batches(64, BATCHES_OF_16K), 2 * some, in_quick=False, warms_up_itself=True),
        Workload("consume-cache", "from the page cache, no group", {**timed, **reading, "bytes": some // 2}, consume_from_cache, some, False),
        Workload("consume-java", "from the page cache, a group of one", {**base, "client": "ConsumerPerformance", "bytes": some},
                 consume_by_java, some, False),
        *(Workload(f"rate-{mb_s}", f"a producer at {mb_s} MB/s and a reader that follows it", {**prompt, "mb_s": mb_s},
                   at_rate(mb_s), some, in_quick=mb_s == 10, warms_up_itself=True)
          for mb_s in (10, 1, 50, 100)),
        Workload("one-by-one", "the next record when the last is acknowledged", {**timed, "linger_ms": 0}, one_at_a_time, some,
                 warms_up_itself=True),
        Workload("one-by-one-warm", f"one-by-one after {sizes.long_warm_seconds} s under load",
                 {**timed, "linger_ms": 0, "warm_seconds": sizes.long_warm_seconds}, functools.partial(one_at_a_time, after_load=True),
                 2 * some, in_quick=False, warms_up_itself=True),
        Workload("end-to-end", "one record at a time until it is read",
                 {**base, "partitions": 1, "client": "EndToEndLatency", "records": sizes.records_one_by_one}, end_to_end,
                 some),
        Workload("start-up", "exec to Metadata answered, empty directory", {}, start_up, 0, False),
        Workload("restart", "kill -9 while producing, exec to all leaders", {**base, "bytes": sizes.restart_bytes}, restart,
                 sizes.restart_bytes),
        Workload("idle", "CPU and memory with nothing to do", {"partitions": PARTITIONS, "seconds": sizes.seconds}, idle, 0, False),
        Workload("topics", "one topic after the other", {"partitions": 1, "topics": sizes.topics, "client": "librdkafka"},
                 topic_creation, 0, False),
        Workload("both-at-once", "a producer and a reader, each as fast as it goes", {**timed, **reading}, both_at_once, 4 * some),
        produce_workload("acks-1", "the leader's word is enough", some, {"properties": {"acks": "1", "enable.idempotence": "false"}}, acks="1"),
        produce_workload("bytes-100", "100-byte records", some // 4, {"record_bytes": 100}, record_bytes=100),
        produce_workload("bytes-10240", "10 KiB records", some, {"record_bytes": 10240}, record_bytes=10240),
        produce_workload("partitions-1", "one partition", some, {"partitions": 1}, partitions=1),
        produce_workload("partitions-100", "100 partitions", some, {"partitions": 100}, partitions=100),
        produce_workload("lz4", "compressed by the producer", some, {"properties": {"compression.type": "lz4"}}, compression="lz4"),
        produce_workload("zstd", "compressed by the producer", some, {"properties": {"compression.type": "zstd"}}, compression="zstd"),
        produce_workload("large-batches", "batches of up to 1 MiB", some, {"properties": LARGE_BATCHES}, **LARGE_BATCHES),
        Workload("many-producers", f"{sizes.clients} producers, 5,000 records/s together",
                 {**prompt, "producers": sizes.clients, "records_s": 5000}, many_producers, some),
        *(Workload(f"many-partitions-{count}", "5,000 records/s to random partitions",
                   {**prompt, "partitions": count, "records_s": 5000}, many_partitions(count), some) for count in sizes.partitions_many),
        Workload("consume-disk", "not in the page cache", {**rdkafka, **reading, "bytes": cold}, consume_from_disk, cold, False, in_quick=False),
    ]


def matrix(sizes):
    """The cross product of the produce factors."""
    for acks, record_bytes, partitions, compression in itertools.product(("1", "all"), (100, 1024, 10240), (1, 12, 100),
                                                                        ("none", "lz4", "zstd")):
        properties = {"acks": acks, "compression.type": compression}
        if acks == "1":
            properties["enable.idempotence"] = "false"
        yield produce_workload(f"matrix-acks{acks}-{record_bytes}B-{partitions}p-{compression}", "cross product",
                               sizes.produce_bytes // (4 if record_bytes == 100 else 1),
                               {"record_bytes": record_bytes, "partitions": partitions, "properties": properties},
                               acks=acks, record_bytes=record_bytes, partitions=partitions, compression=compression)
