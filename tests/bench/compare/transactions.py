"""Transactions of Kafka's Java producer on three nodes, with transaction.version 2 on both sides."""

import functools
import json
import pathlib

from . import clients, clusters, run, systems, workloads

LOAD = pathlib.Path(__file__).with_name("TransactionLoad.java")
RECORD_BYTES = 100


def commit(current: run.Run, system: systems.Kafka | systems.Millrace, producers: int, records: int,
           period_ms: int) -> dict[str, float]:
    with current.node(system) as cluster:
        cluster.create_topic("t", workloads.PARTITIONS)

        def load(seconds: float) -> dict[str, float]:
            said = clients.run([*clients.TOOL_JVM, "-cp", systems.classpath(), LOAD, cluster.address, producers, records,
                                RECORD_BYTES, period_ms, seconds], cluster)
            return json.loads(said.splitlines()[-1])

        load(current.sizes.seconds)  # creates __transaction_state, and lets Kafka's JVMs compile the coordinator
        usage = workloads.Usage(cluster)
        done = load(1.5 * current.sizes.seconds)
        commits = done.pop("all")
        cost = usage.per_record({"records": commits, "bytes": commits * records * RECORD_BYTES})
        return {**done, "commits_per_cpu_s": cost["records_per_cpu_s"]}


def all_workloads() -> list[workloads.Workload]:
    def workload(name: str, about: str, **parameters: int) -> workloads.Workload:
        return workloads.Workload(name, about, {**parameters, "record_bytes": RECORD_BYTES}, functools.partial(commit, **parameters),
                                  2 << 30, False, in_quick=False, nodes=clusters.NODES)
    return [
        *(workload(f"transactions-{records}", f"one transaction after the other, records in each: {records:,}", producers=1,
                   records=records, period_ms=0) for records in (1, 100, 10_000)),
        workload("transactions-at-rate", "50 producers that commit every 100 ms", producers=50, records=10, period_ms=100),
    ]
