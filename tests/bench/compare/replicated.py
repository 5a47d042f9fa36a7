"""What is measured with three nodes and replication factor 3."""

import dataclasses
import statistics
import sys
import time

from . import catch_up, clusters, groups, run, systems, transactions, workloads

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


def kill_once(cluster: clusters.Cluster, producers, partition: int) -> float:
    time.sleep(BETWEEN_KILLS_SECONDS)
    producers.wait_until_all_flow()
    with wire.Connection(cluster.members[0].address) as connection:
        leader = connection.leaders(TOPIC)[partition]
    killed = cluster.members[leader - 1]
    begin = time.monotonic()
    killed.kill()
    time.sleep(ACKS_UNDER_WAY_SECONDS)
    producers.wait_until_all_flow()
    stall, _ = producers.gaps(range(clusters.NODES), begin, time.monotonic())
    killed.start()
    cluster.wait_until_in_sync(TOPIC)
    return stall


def all_workloads(sizes: workloads.Sizes) -> list[workloads.Workload]:
    """The workloads of the goals: the same as with one node, except for their size."""
    some = sizes.produce_bytes
    single = {workload.name: workload for workload in workloads.all_workloads(sizes)}
    single["produce"] = workloads.produce_workload("produce", "ProducerPerformance, as fast as it goes", some)
    chosen = [single[name] for name in ("produce-rdkafka", "small-batches", "batches-16k", "produce", "large-batches", "rate-10", "one-by-one")]
    stall = workloads.Workload(CLIENT_STALL, "kill -9 of a leader, until every partition acknowledges again",
                               {"partitions": clusters.NODES, "kills": sizes.kills, "interval_ms": 5}, client_stall, 0, False)
    replicated = [dataclasses.replace(workload, nodes=clusters.NODES, disk_bytes=clusters.NODES * workload.disk_bytes)
                  for workload in [*chosen, stall]]
    return [*replicated, *groups.all_workloads(sizes), *transactions.all_workloads(), catch_up.new_replica_workload(sizes)]
