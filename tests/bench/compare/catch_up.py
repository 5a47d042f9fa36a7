"""Live traffic beside a consumer or a new replica that reads old records as fast as it can."""

import time
from collections.abc import Callable

from . import clients, clusters, profiles, systems
from .run import Run
from .workloads import PARTITIONS, PROMPT, READ_AGAIN, RECORD_BYTES, WARM_UP_RECORDS_S, Sizes, Usage, Workload, fill, note_if_warm, rates, warm_up_small_requests

System = systems.Kafka | systems.Millrace
PARAMETERS = {"record_bytes": RECORD_BYTES, "partitions": PARTITIONS, "acks": "all", "compression": "none", "client": "librdkafka",
              "linger_ms": 1}


def create_live_and_cold_topics(run: Run, node: systems.Node, cold_bytes: int) -> None:
    """Creates the empty topic "t", and the topic "cold" with data that is not in the page cache."""
    node.create_topic("t", PARTITIONS)
    node.create_topic("cold", PARTITIONS)
    # The first consumer makes either system create __consumer_offsets. Its hundreds of syncs must not fall into a measurement.
    fill(node, RECORD_BYTES * PARTITIONS, topic="cold")
    clients.rdkafka(node, "consume", "cold", set=READ_AGAIN, partitions=PARTITIONS, seconds=1)
    fill(node, cold_bytes, topic="cold")
    run.make_cold(node)


def on_bare_disk(run: Run, system: System) -> dict[str, float]:
    """10 MB/s of live traffic, then the same beside a reader of data that is not in the page cache."""
    with run.node(system) as node:
        create_live_and_cold_topics(run, node, run.sizes.cold_bytes)
        live = {"partitions": PARTITIONS, "rate": 10e6 / RECORD_BYTES, "seconds": run.sizes.seconds, "set": PROMPT}
        warm_up_small_requests(run, system, node, "latency", **live)
        alone = clients.rdkafka(node, "latency", **live)
        before = node.disk_bytes_read()
        usage = Usage(node)
        with clients.started(clients.rdkafka_command(node, "consume", "cold", set=READ_AGAIN, partitions=PARTITIONS,
                                                     seconds=run.sizes.seconds + 2, bytes=run.sizes.cold_bytes * 9 // 10)) as reader:
            beside = clients.rdkafka(node, "latency", **live)
            read = clients.counted(clients.output_of(reader, node))
        note_if_warm(run, node.disk_bytes_read() - before, read)
        if read["seconds"] < run.sizes.seconds:
            run.notes.append(f"the reader had read all after {read['seconds']:.1f} of {run.sizes.seconds} s")
        moved = {name: beside[name] + read[name] for name in ("records", "bytes")}
        return {"alone_p99_ms": alone["p99_ms"], "p99_ms": beside["p99_ms"], "beside_reader": beside["p99_ms"] / alone["p99_ms"],
                "reader_mb_s": rates(read)["mb_s"], **usage.per_record(moved)}


def gp3_cold_bytes(sizes: Sizes) -> int:
    """More than the volume can read during one measurement."""
    return int(1.2 * sizes.seconds * profiles.GP3_BYTES)


def at_half_of_gp3(run: Run, node: systems.Node, read_old_records: Callable[[], dict]) -> dict[str, float]:
    """A producer at half the bandwidth of a gp3 volume: alone, and beside `read_old_records`, which returns its bytes and seconds."""
    live = {"partitions": PARTITIONS, "rate": profiles.GP3_BYTES / 2 / RECORD_BYTES, "seconds": run.sizes.seconds, "set": PROMPT}
    clients.rdkafka(node, "produce", **{**live, "seconds": run.sizes.seconds / 2})
    alone = clients.rdkafka(node, "produce", **live)
    before = node.disk_bytes_read()
    with clients.started(clients.rdkafka_command(node, "produce", **live)) as producer:
        read = read_old_records()
        beside = clients.counted(clients.output_of(producer, node))
    note_if_warm(run, node.disk_bytes_read() - before, read)
    return {"alone_p99_ms": alone["p99_ms"], "p99_ms": beside["p99_ms"], "beside_reader": beside["p99_ms"] / alone["p99_ms"],
            "reader_mb_s": read["bytes"] / 1e6 / read["seconds"], "p50_ms": beside["p50_ms"]}


def consumer_on_gp3(run: Run, system: System) -> dict[str, float]:
    with run.node(system) as node:
        cold_bytes = gp3_cold_bytes(run.sizes)
        create_live_and_cold_topics(run, node, cold_bytes)
        warm_up_small_requests(run, system, node, "latency", partitions=PARTITIONS, rate=WARM_UP_RECORDS_S, set=PROMPT)
        return at_half_of_gp3(run, node, lambda: clients.rdkafka(
            node, "consume", "cold", set=READ_AGAIN, partitions=PARTITIONS, seconds=run.sizes.seconds, bytes=cold_bytes * 9 // 10))


def reassign(node: systems.Node, topic: str, replicas: str, *options: str) -> None:
    for partition in range(PARTITIONS):
        node.millrace("partition", "move", topic, str(partition), "--replicas", replicas, *options)


def new_replica_on_gp3(run: Run, system: System) -> dict[str, float]:
    """Node 1 has the volume and the only replica of both topics. Then node 2 gets a replica of the old records."""
    with run.node(system) as cluster:
        leader, follower, _ = cluster.members
        for topic in ("t", "cold"):
            leader.millrace("topic", "create", topic, "-p", str(PARTITIONS), "-r", "1", "-c", "min.insync.replicas=1")
            reassign(leader, topic, "1")
        for topic in ("t", "cold"):
            reassign(leader, topic, "1", "--wait", "60s")
        cluster.create_topic("warm", PARTITIONS)  # replicated, unlike the two above
        warm_up_small_requests(run, system, cluster, "produce", topic="warm", partitions=PARTITIONS, rate=WARM_UP_RECORDS_S, set=PROMPT)
        fill(leader, gp3_cold_bytes(run.sizes), topic="cold")
        run.make_cold(leader)

        def copy() -> dict[str, float]:
            begin = time.monotonic()
            reassign(leader, "cold", "1,2")
            if (starting := time.monotonic() - begin) > run.sizes.seconds / 2:
                run.notes.append(f"starting the reassignments took {starting:.1f} s, and the producer ran for {run.sizes.seconds} s")
            time.sleep(max(0, begin + run.sizes.seconds - time.monotonic()))
            copied = sum(segment.stat().st_size for partition in range(PARTITIONS)
                         for segment in follower.directory.glob(f"data/cold-{partition}/*.log"))
            if copied == 0:
                raise clients.ClientFailed("node 2 received no old records during the measurement")
            return {"bytes": copied, "seconds": time.monotonic() - begin}
        return at_half_of_gp3(run, leader, copy)


def gp3_workload(name: str, reader: str, measure: Callable, sizes: Sizes, **options) -> Workload:
    parameters = {**PARAMETERS, "seconds": sizes.seconds, "mb_s_live": profiles.GP3_BYTES / 2e6, "cold_bytes": gp3_cold_bytes(sizes)}
    return Workload(name, f"for --profile aws: a producer at 62.5 MB/s beside {reader}", parameters, measure, 5 * gp3_cold_bytes(sizes),
                    in_quick=False, **options)


def all_workloads(sizes: Sizes) -> list[Workload]:
    """Those of one node."""
    parameters = {**PARAMETERS, "seconds": sizes.seconds, "mb_s_live": 10, "cold_bytes": sizes.cold_bytes}
    return [Workload("catch-up", "10 MB/s live beside a reader of cold data", parameters, on_bare_disk, sizes.cold_bytes),
            gp3_workload("catch-up-gp3", "a reader of cold data", consumer_on_gp3, sizes)]


def new_replica_workload(sizes: Sizes) -> Workload:
    return gp3_workload("new-replica-gp3", "a new replica of cold data", new_replica_on_gp3, sizes, nodes=clusters.NODES,
                        warms_up_itself=True, shares_volume=False)
