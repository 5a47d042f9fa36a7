"""The results as Markdown: ratios Millrace : Kafka, goals, and what was not clean."""

import dataclasses

from . import clusters, systems

DURABLE, MEMORY, KAFKA, TLS = systems.DURABLE.name, systems.MEMORY.name, systems.KAFKA.name, clusters.TLS.name


@dataclasses.dataclass(frozen=True)
class Goal:
    """`memory` and `durable` are what the ratio has to reach: at least that for more-is-better, else at most."""

    title: str
    workload: str
    figure: str
    memory: float
    durable: float


# With one node they show where it stands.
GOALS = (
    Goal("produce acks=all, records per broker CPU-second", "produce", "records_per_cpu_s", 3, 2),
    Goal("maximum throughput acks=all, 1 KiB", "produce", "mb_s", 2, 1.5),
    Goal("maximum throughput from librdkafka", "produce-rdkafka", "mb_s", 2, 1.5),
    Goal("consume from cache, MB per broker CPU-second", "consume-cache", "mb_per_cpu_s", 1.2, 1.2),
    Goal("produce under TLS, MB per broker CPU-second", "tls", "produced_mb_per_cpu_s", 2, 2),
    Goal("consume under TLS, MB per broker CPU-second", "tls", "consumed_mb_per_cpu_s", 3, 3),
    Goal("produce p99 at 10 MB/s", "rate-10", "p99_ms", 1 / 4, 1 / 2),
    Goal("one at a time, p50", "one-by-one", "p50_ms", 1 / 3, 2 / 3),
    Goal("one at a time, p99", "one-by-one", "p99_ms", 1 / 3, 2 / 3),
    Goal("catch-up reader, MB/s", "catch-up", "reader_mb_s", 1, 1),
    Goal("start-up", "start-up", "ready_ms", 1 / 20, 1 / 20),
    Goal("restart after kill -9", "restart", "ready_ms", 1 / 20, 1 / 20),
    Goal("resident memory, idle", "idle", "resident_mb", 1 / 8, 1 / 8),
    Goal("resident memory, under load", "produce", "resident_mb", 1 / 8, 1 / 8),
    Goal("topic creation, one at a time", "topics", "topics_s", 5, 3),
)
BESIDE_READER_MAX = 1.5
# With three nodes: a ratio, in the columns of either row of Millrace.
GOALS_OF_THREE = (
    Goal("maximum throughput from librdkafka", "produce-rdkafka", "records_s", 2, 2),
    Goal("... MB per CPU-second of all brokers", "produce-rdkafka", "mb_per_cpu_s", 1 / 0.4, 1 / 0.4),
    Goal("maximum throughput from Java", "produce", "records_s", 2.5, 2.5),
    Goal("... MB per CPU-second of all brokers", "produce", "mb_per_cpu_s", 1 / 0.3, 1 / 0.3),
    Goal("... with large batches", "large-batches", "records_s", 1, 1),
    Goal("produce p99 at 10 MB/s", "rate-10", "p99_ms", 1 / 2, 1 / 2),
    Goal("offset commits, one at a time", "group-commits", "commits_s", 3, 3),
)
# ... and milliseconds.
STALLS_MAX = (("client stall after kill -9 of a leader, median", "stall_p50_ms", 1000), ("... worst", "stall_max_ms", 2000))
LIMITS = ("Plaintext between clients and brokers on both sides, except in the workloads named tls. With its defaults, Kafka "
          "acknowledges from memory; kafka-safe syncs first, and with three nodes has mutual TLS between them, as Millrace does.")


def number(value):
    if value >= 1000:
        return f"{value:,.0f}"
    return f"{value:.3g}"


def durability_matters(results, workload):
    """Where it does not, Millrace was measured once; a run in memory that failed is not to borrow the durable one's figure."""
    row = results.rows.get((workload, DURABLE))
    return row is None or row["durability_matters"]


def ratio(results, workload, system, figure, baseline=KAFKA):
    ours, theirs = results.median(workload, system, figure), results.median(workload, baseline, figure)
    if system == MEMORY and not durability_matters(results, workload):
        ours = results.median(workload, DURABLE, figure)
    return ours / theirs if ours is not None and theirs else None


def ours(results):
    """The two columns of Millrace."""
    return (DURABLE, MEMORY) if results.header["nodes"] == 1 else (DURABLE, TLS)


def other_baselines(results) -> list[str]:
    """The measured systems, beside Kafka with its defaults, with which the deployed form of Millrace is compared."""
    measured = {system for _, system in results.rows}
    return [system for system in (systems.KAFKA_SAFE.name, systems.OLD) if system in measured]


def figure_lines(results):
    deployed = DURABLE if results.header["nodes"] == 1 else TLS
    titles = ["workload", "figure", "Kafka", *(title for system in ours(results) for title in (f"Millrace {system}", "ratio")),
              *(title for system in other_baselines(results) for title in (system, f"{deployed} : {system}"))]
    lines = ["| " + " | ".join(titles) + " |", "|---" * len(titles) + "|"]
    for workload in dict.fromkeys(name for name, _ in results.rows):
        rows = {system: results.rows.get((workload, system)) for system in (KAFKA, *ours(results), *other_baselines(results))}
        names = dict.fromkeys(name for row in rows.values() if row for name in row["figures"])
        for figure in names:
            cells = [cell(rows[KAFKA], figure)]
            for system in ours(results):
                if waits_for := rows[KAFKA] and rows[KAFKA]["waits_for"]:
                    cells += [f"not yet: {waits_for}" if system == DURABLE else "", ""]
                    continue
                times = ratio(results, workload, system, figure) if rows[system] else None
                cells += [cell(rows[system], figure), number(times) if times is not None else ""]
            for system in other_baselines(results):
                times = ratio(results, workload, deployed, figure, system)
                cells += [cell(rows[system], figure), number(times) if times is not None else ""]
            unit = next(row["figures"][figure]["unit"] for row in rows.values() if row and figure in row["figures"])
            lines.append(f"| {workload} | {unit} | " + " | ".join(cells) + " |")
    return lines


def cell(row, figure):
    if not row or figure not in row["figures"]:
        return "none: failed" if row and row["failures"] else ""
    values = row["figures"][figure]
    spread = "" if values["min"] == values["max"] else f" ({number(values['min'])} to {number(values['max'])})"
    return f"{number(values['median'])}{spread}"


def verdict(value, wanted, more_is_better):
    if value is None:
        return "not measured"
    met = value >= wanted if more_is_better else value <= wanted
    return f"{number(value)} of {'at least' if more_is_better else 'at most'} {number(wanted)}" + ("" if met else " **missed**")


def goal_lines(results):
    """Nothing where nothing that has a goal was measured."""
    return goal_lines_of_one(results) if results.header["nodes"] == 1 else goal_lines_of_three(results)


def goal_lines_of_three(results):
    lines = []
    for goal in GOALS_OF_THREE:
        row = results.rows.get((goal.workload, KAFKA))
        if row and goal.figure in row["figures"]:
            more = row["figures"][goal.figure]["more_is_better"]
            cells = [verdict(ratio(results, goal.workload, system, goal.figure), goal.durable, more) for system in ours(results)]
            lines.append(f"| {goal.title} | {cells[0]} | {cells[1]} |")
    for title, figure, wanted in STALLS_MAX:
        if (value := results.median("client-stall", TLS, figure)) is not None:
            kafka = results.median("client-stall", KAFKA, figure)
            lines.append(f"| {title}, ms (Kafka {number(kafka) if kafka else 'none'}) | | {verdict(value, wanted, False)} |")
    head = ["| goal (ratio Millrace : Kafka) | durable | durable, mTLS between nodes |", "|---|---|---|"]
    return [*head, *lines] if lines else []


def goal_lines_of_one(results):
    lines = []
    for goal in GOALS:
        row = results.rows.get((goal.workload, KAFKA))
        if not row or goal.figure not in row["figures"]:
            continue
        more = row["figures"][goal.figure]["more_is_better"]
        cells = [verdict(ratio(results, goal.workload, system, goal.figure), wanted, more)
                 for system, wanted in ((MEMORY, goal.memory), (DURABLE, goal.durable))]
        lines.append(f"| {goal.title} | {cells[0]} | {cells[1]} |")
    if ("catch-up", KAFKA) in results.rows:
        cells = [verdict(results.median("catch-up", system, "beside_reader"), BESIDE_READER_MAX, False) for system in (MEMORY, DURABLE)]
        kafka = results.median("catch-up", KAFKA, "beside_reader")
        lines.append(f"| live p99 beside a catch-up reader, times p99 alone (Kafka {number(kafka) if kafka else 'none'}) | {cells[0]} | {cells[1]} |")
    if not lines:
        return []
    return ["| goal (ratio Millrace : Kafka) | memory | durable |", "|---|---|---|", *lines]


def trouble_lines(results):
    lines = []
    for (workload, system), row in results.rows.items():
        lines += [f"- {workload}, {system}, no figure: {why}" for why in row["failures"]]
        lines += [f"- {workload}, {system}, not clean, {why}" for why in row["not_clean"]]
    return lines


def markdown(results):
    header = results.header
    machine, versions = header["machine"], header["versions"]
    lines = ["# Millrace beside Apache Kafka", "",
             f"{machine['cores']} cores ({machine['cpu']}), {machine['memory_gb']} GB, {machine['file_system']}, Linux {machine['kernel']}; "
             f"Kafka {versions['kafka']} with a heap of {systems.HEAP}, Millrace {versions['millrace']} ({header['commit']}), "
             f"{header['profile']}, {header['nodes']} {'node' if header['nodes'] == 1 else 'nodes'} each. Clients: {versions['librdkafka']}, {versions['java']}. Medians of up to {header['repeats']} "
             "runs, with their spread in brackets.", "", LIMITS, ""]
    if not results.complete():
        lines += ["**Partial: the comparison was interrupted or a run failed.**", ""]
    if header["quick"]:
        lines += ["**--quick: sizes too small for figures; it shows that everything runs.**", ""]
    elif goals := goal_lines(results):
        lines += ["## Goals", "", *goals, ""]
    lines += ["## Figures", "", *figure_lines(results), ""]
    if trouble := trouble_lines(results):
        lines += ["## Not clean", "", *trouble, ""]
    return "\n".join(lines)
