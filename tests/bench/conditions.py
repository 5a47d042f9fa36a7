"""./dev bench conditions [--quick] [--repeats N]: one node's throughput with a condition on every record, and without, by turns."""

import argparse
import json
import os
import tempfile

from figures import DIRECTORY, Figures
from node import cpu_seconds, harness

PARTITIONS = 4
WORKLOADS = {"1 KiB": ["--value-bytes", "1024"], "1 KiB, lz4": ["--value-bytes", "1024", "--lz4"], "100 bytes": ["--value-bytes", "100"]}
# Whether the records have the header, and whether the topic checks it. The second shows what the header's bytes cost.
VARIANTS = {"no conditions": (False, False), "headers, unchecked": (True, False), "conditions": (True, True)}


def measure(options: list[str], has_headers: bool, is_checked: bool) -> tuple[float, float]:
    """Returns the records per second, and the node's CPU seconds per million records."""
    with tempfile.TemporaryDirectory(prefix="conditions-", dir=DIRECTORY) as directory:
        os.sync()
        node = harness.Node(directory).start()
        try:
            node.create_topic("t", PARTITIONS, millrace_conditions=str(is_checked).lower())
            before = cpu_seconds(node)
            done = json.loads(harness.run([harness.BIN / "bench_conditions", "--address", node.address, "--partitions", str(PARTITIONS), *options,
                                           *(["--conditions"] if has_headers else [])]).stdout)
            if is_checked and 'result="stored"' not in node.metrics():
                raise AssertionError("the node has checked no condition")
            return done["records"] / done["seconds"], (cpu_seconds(node) - before) / done["records"] * 1e6
        finally:
            node.stop()


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="./dev bench conditions")
    parser.add_argument("--quick", action="store_true", help="short runs: does it run, not how fast it is")
    parser.add_argument("--repeats", type=int, default=5, help="runs of each variant")
    options = parser.parse_args(arguments)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev checks the options before it installs and builds
        return
    figures = Figures()
    names = list(VARIANTS)
    for workload, load_options in WORKLOADS.items():
        runs: dict[str, list[tuple[float, float]]] = {name: [] for name in names}
        for repeat in range(1 if options.quick else options.repeats):
            first = repeat % len(names)
            for name in names[first:] + names[:first]:
                runs[name].append(measure([*load_options, "--seconds", "1" if options.quick else "4"], *VARIANTS[name]))
        for name, results in runs.items():
            figures.row(f"{workload}, {name}", [rate / 1000 for rate, _ in results], "k rec/s")
            figures.row(f"{workload}, {name}: node CPU", [cpu for _, cpu in results], "s/M rec")
        ratios = [100 * checked / plain for (checked, _), (plain, _) in zip(runs["conditions"], runs["no conditions"], strict=True)]
        figures.row(f"{workload}: throughput with conditions", ratios, "%", "at least 80")
    figures.finish("conditions", options.quick, [])
