#!/usr/bin/python3
"""Runs the test suites that ./dev names, in the order that finds trouble soonest.

    tests/run.py check | test | fuzz [--minutes M] [NAME] | sim [...] | soak [--minutes M]

The programs are built already. `test` prints the minutes that each part took beside its budget in
docs/testing.md and ends with the summary of ctest over the release build; `soak` ends with what it covered.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
BUILD = ROOT / "build"
FUZZ_MINUTES = 3.0
SOAK_MINUTES = 30.0


def announce(text):
    print(f"== {text}", flush=True)


def run(command, **options):
    return subprocess.run(command, stdin=subprocess.DEVNULL, cwd=ROOT, **options).returncode


def ctest(preset, *arguments):
    return run(["ctest", "--test-dir", str(BUILD / preset), "--output-on-failure", "--no-tests=error", *arguments])


def part(name, budget_minutes, action):
    """Runs one part; prints how long it took. A part over its budget is said, not failed."""
    announce(f"{name} (budget {budget_minutes} min)")
    start = time.monotonic()
    code = action()
    minutes = (time.monotonic() - start) / 60
    over = "" if minutes <= budget_minutes else ", over its budget"
    announce(f"{name}: {'passed' if code == 0 else 'FAILED'} in {minutes:.1f} min{over}")
    return code


def fuzzers(name=None):
    found = sorted((BUILD / "asan" / "bin").glob("fuzz_*"))
    chosen = [path for path in found if name in (None, path.name, path.name.removeprefix("fuzz_"))]
    if not chosen:
        sys.exit(f"dev: no fuzzer named '{name}'; there are {', '.join(p.name for p in found) or 'none'}")
    return chosen


def fuzz(minutes, name=None, *options):
    """Each fuzzer replays its corpus and gets its share of the minutes; what one found stays in .local/fuzz."""
    chosen = fuzzers(name)
    seconds = max(5, int(minutes * 60 / len(chosen)))
    for path in chosen:
        work = ROOT / ".local" / "fuzz" / path.name
        corpus = work / "corpus"
        corpus.mkdir(parents=True, exist_ok=True)
        seeds = ROOT / "tests" / "fuzz" / "corpus" / path.name.removeprefix("fuzz_")
        announce(f"{path.name} for {seconds} s")
        with open(work / "output", "wb") as output:
            code = run([str(path), f"-max_total_time={seconds}", "-rss_limit_mb=2048", "-print_final_stats=1", "-len_control=0",
                        *options, f"-artifact_prefix={work}/", str(corpus), *([str(seeds)] if seeds.is_dir() else [])],
                       stdout=output, stderr=output)
        text = (work / "output").read_text(errors="replace")
        for line in text.splitlines():
            if "number_of_executed_units" in line or "SUMMARY" in line:
                print(line.strip(), flush=True)
        if code != 0:
            print(text[-3000:], flush=True)
            print(f"dev: {path.name} failed; the input is in {work}", flush=True)
            return code
    return 0


def check():
    return ctest("release", "-L", "unit|scenario|tidy|quick", "-j2")


def test():
    """Draws nothing by chance: the same commit passes or fails again."""
    os.environ.setdefault("MILLRACE_SEED", "1")
    parts = [
        ("sanitizers: ASan and UBSan", 2, lambda: ctest("asan", "-L", "core", "-j2")),
        ("sanitizers: TSan", 1, lambda: ctest("tsan", "-L", "threads")),
        ("fuzzers", 1, lambda: fuzz(0, None, "-seed=1")),
    ]
    failed = [name for name, budget, action in parts if part(name, budget, action) != 0]
    announce("the release build: units, simulators, processes, clients")
    code = ctest("release", "-LE", "soak", "-j2")
    if failed:
        announce(f"failed before: {', '.join(failed)}")
    return 1 if failed else code


def sim_program(arguments):
    """The quorum in a simulated world, with --cluster replicated partitions too, or with --disk the storage engine on
    a simulated disk."""
    world = "sim_cluster" if "--cluster" in arguments else "sim_quorum"
    return "powercut" if "--disk" in arguments else f"{world}_planted" if "--mutants" in arguments else world


def sim(arguments):
    program = str(BUILD / "release" / "bin" / sim_program(arguments))
    return run([program, *(each for each in arguments if each not in ("--disk", "--cluster"))])


def fresh_rounds(minutes):
    """Seeds that nobody has tried, and kill -9 at moments of chance, until the minutes are over."""
    begin = time.monotonic()
    first = seed = int(time.time())
    rounds = 0
    while time.monotonic() - begin < minutes * 60:
        if (sim(["--disk", "--first-seed", str(seed), "--seeds", "2000"]) != 0
                or sim(["--from", str(seed), "--minutes", "2"]) != 0
                or sim(["--cluster", "--from", str(seed), "--seeds", "2000"]) != 0
                or ctest("release", "-R", "kill9") != 0):
            return 1
        rounds += 1
        seed += 2000
        announce(f"soak: {minutes - (time.monotonic() - begin) / 60:.0f} minutes left")
    announce(f"soak: {rounds} rounds of power cuts, simulated clusters and kill -9, on seeds from {first}")
    return 0


def chaos(minutes: float) -> int:
    return run(["tests/chaos/chaos.py", "run", "--seed", str(int(time.time())), "--minutes", str(minutes)])


def soak(minutes):
    """What CI has no time for, once, and then fresh seeds and inputs for so many minutes."""
    parts = [
        ("planted bugs, explorer, long simulations, benchmarks", 25, lambda: ctest("release", "-L", "soak")),
        ("every unit test and scenario with ASan and UBSan", 5, lambda: ctest("asan", "-L", "unit|scenario", "-j2")),
        ("fuzzers", minutes / 3, lambda: fuzz(minutes / 3)),
        ("fresh seeds", minutes / 3, lambda: fresh_rounds(minutes / 3)),
        ("a real cluster under faults", minutes / 3 + 5, lambda: chaos(minutes / 3)),
    ]
    results = [(name, part(name, round(budget), action)) for name, budget, action in parts]
    for name, code in results:
        announce(f"soak covered {name}: {'passed' if code == 0 else 'FAILED'}")
    return max(code != 0 for _, code in results)


def main():
    parser = argparse.ArgumentParser(prog="./dev")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("check")
    commands.add_parser("test")
    fuzz_command = commands.add_parser("fuzz")
    fuzz_command.add_argument("--minutes", type=float, default=FUZZ_MINUTES)
    fuzz_command.add_argument("name", nargs="?")
    soak_command = commands.add_parser("soak")
    soak_command.add_argument("--minutes", type=float, default=SOAK_MINUTES)
    if sys.argv[1:2] == ["sim"]:  # its options belong to the simulator
        sys.exit(sim(sys.argv[2:]))
    if sys.argv[1:2] == ["sim_program"]:  # ./dev asks which one to build
        print(sim_program(sys.argv[2:]))
        return
    options = parser.parse_args()
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev asks so before it installs and builds
        return
    os.environ.setdefault("CTEST_PARALLEL_LEVEL", "1")
    if options.command == "check":
        sys.exit(check())
    if options.command == "test":
        sys.exit(test())
    if options.command == "fuzz":
        sys.exit(fuzz(options.minutes, options.name))
    sys.exit(soak(options.minutes))


if __name__ == "__main__":
    main()
