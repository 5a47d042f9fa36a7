"""What is measured with three nodes and replication factor 3."""

import dataclasses
import functools
import signal
import statistics
import sys
import time
from collections.abc import Callable

from . import catch_up, clusters, compressible, groups, run, systems, transactions, workloads

sys.path.insert(0, str(systems.ROOT / "tests" / "bench"))
import wire  # noqa: E402

CLIENT_STALL = "client-stall"
TOPIC = "steady"  # to which steady.py writes
# The cluster must be healthy for this long before the next kill.
BETWEEN_KILLS_SECONDS = 11
# For this long after a kill, an acknowledgement may still be one that was in flight before it.
ACKS_UNDER_WAY_SECONDS = 0.5
# Kafka gets only one in this many kills: each takes many times as long, and its result hardly varies.
KAFKA_KILLS_SHARE = 4


def client_stall(current: run.Run, system: systems.Kafka | systems.Millrace) -> dict[str, float]:
    """kill -9 of a leader: the longest time in which some partition acknowledged nothing to a producer that never stops."""
    import steady  # only this figure needs librdkafka in Python
    kills = current.sizes.kills
    if isinstance(system, systems.Kafka):
        kills = max(1, kills // KAFKA_KILLS_SHARE)
    with current.node(system) as cluster:
        cluster.create_topic(TOPIC, clusters.NODES)
        with steady.SteadyClients(cluster.address, clusters.NODES) as producers:
            stalls = [kill_once(cluster, producers, number % clusters.NODES) for number in range(kills)]
    return {"stall_p50_ms": statistics.median(stalls) * 1000, "stall_max_ms": max(stalls) * 1000}


def paused_leader_stall(current: run.Run, system: systems.Kafka | systems.Millrace, default_timeouts: bool) -> dict[str, float]:
    """The same for one SIGSTOP. The leader's connections stay open, as those of a machine that has vanished."""
    import steady
    with current.node(system) as cluster:
        cluster.create_topic(TOPIC, clusters.NODES)
        with steady.SteadyClients(cluster.address, clusters.NODES, default_timeouts) as producers:
            process = settled_leader(cluster, producers, 0).process
            try:
                return {"stall_max_ms": stall_after(lambda: process.send_signal(signal.SIGSTOP), producers) * 1000}
            finally:
                process.send_signal(signal.SIGCONT)


def settled_leader(cluster: clusters.Cluster, producers, partition: int):
    time.sleep(BETWEEN_KILLS_SECONDS)
    producers.wait_until_all_flow()
    with wire.Connection(cluster.members[0].address) as connection:
        return cluster.members[connection.leaders(TOPIC)[partition] - 1]


def stall_after(fault: Callable[[], None], producers) -> float:
    begin = time.monotonic()
    fault()
    time.sleep(ACKS_UNDER_WAY_SECONDS)
    producers.wait_until_all_flow()
    stall, _ = producers.gaps(range(clusters.NODES), begin, time.monotonic())
    return stall


def kill_once(cluster: clusters.Cluster, producers, partition: int) -> float:
    killed = settled_leader(cluster, producers, partition)
    stall = stall_after(killed.kill, producers)
    killed.start()
    cluster.wait_until_in_sync(TOPIC)
    return stall


def all_workloads(sizes: workloads.Sizes) -> list[workloads.Workload]:
    """The workloads of the goals: the same as with one node, except for their size."""
    some = sizes.produce_bytes
    single = {workload.name: workload for module in (workloads, compressible) for workload in module.all_workloads(sizes)}
    single["produce"] = workloads.produce_workload("produce", "ProducerPerformance, as fast as it goes", some)
    chosen = [single[name] for name in ("produce-rdkafka", "produce-rdkafka-json", "small-batches", "batches-16k", "batches-16k-json",
                                        "produce", "large-batches", "rate-10", "one-by-one", "one-by-one-warm")]
    stall = workloads.Workload(CLIENT_STALL, "kill -9 of a leader, until every partition acknowledges again",
                               {"partitions": clusters.NODES, "kills": sizes.kills, "interval_ms": 5}, client_stall, 0, False)
    pauses = [workloads.Workload(name, f"SIGSTOP of a leader, with {producer}", {"partitions": clusters.NODES, "interval_ms": 5},
                                 functools.partial(paused_leader_stall, default_timeouts=default_timeouts), 0, False)
              for name, producer, default_timeouts in (("paused-leader", "a producer that refreshes its metadata every second", False),
                                                       ("paused-leader-defaults", "an idempotent producer with default timeouts", True))]
    replicated = [dataclasses.replace(workload, nodes=clusters.NODES, disk_bytes=clusters.NODES * workload.disk_bytes)
                  for workload in [*chosen, stall, *pauses]]
    return [*replicated, *groups.all_workloads(sizes), *transactions.all_workloads(), catch_up.new_replica_workload(sizes)]
