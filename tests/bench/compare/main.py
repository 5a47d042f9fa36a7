"""./dev bench compare: Apache Kafka and Millrace by turns on this machine, with the same clients."""

import argparse
import contextlib
import dataclasses
import datetime
import fcntl
import itertools
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from . import catch_up, clients, clusters, compaction, compressible, machine, page_cache, plots, profiler, profiles, replicated, report, results, run, systems, tls, workloads

from harness import released  # isort: skip  (systems makes it importable)

SPARE_BYTES = 1 << 30  # for journals, page tables, and everybody else
SCRATCH_PREFIX = "compare-data-"
ROUND_TRIP_MS_MAX = 200

HELP = """
Runs every workload for each system in turn, and all of it again as often as --repeats says. Writes
.local/bench/compare.json, compare.md and plots (with --nodes 3, --round-trip, --quick, --matrix or --profile aws these
words are in the names). What was there before is kept under the time of its start. A full run takes several hours. It reports and
never judges.

examples:
  ./dev bench compare --quick              does everything run? about 15 minutes, no figures to speak of
  ./dev bench compare --only produce --only rate-10
  ./dev bench compare --list               the names that --only takes
  ./dev bench compare --resume             goes on where an interrupted run ended
  ./dev bench compare --nodes 3 --round-trip 2 --only one-by-one
  ./dev bench compare --old HEAD~1 --system old --system durable --only produce-rdkafka
"""


def options_of(arguments):
    parser = argparse.ArgumentParser(prog="./dev bench compare", epilog=HELP, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="small sizes, one run each")
    parser.add_argument("--only", action="append", metavar="NAME", help="this workload; may be repeated")
    parser.add_argument("--list", action="store_true", help="name the workloads and end")
    parser.add_argument("--matrix", action="store_true", help="the cross product of the produce factors instead; hours")
    parser.add_argument("--repeats", type=int, metavar="N", help="runs of each workload and system (3; --quick 1)")
    parser.add_argument("--resume", action="store_true", help="keep the runs that the JSON file has and do those that it lacks; with --only, these too")
    parser.add_argument("--profile", choices=["disk", "aws"], default="disk",
                        help="the bare disk, or a gp3 volume's 3,000 operations and 125 MB/s (root only)")
    parser.add_argument("--no-cache-fill", action="store_true",
                        help="do not keep the page cache full; for a host that takes idle pages back, where that costs more than it saves")
    parser.add_argument("--perf", action="store_true", help="profile Millrace meanwhile: .local/bench/profile-WORKLOAD-SYSTEM.svg")
    parser.add_argument("--nodes", type=int, choices=[1, 3], default=1, help="nodes of either system")
    parser.add_argument("--round-trip", type=float, default=0, metavar="MS",
                        help="with --nodes 3: a relay adds this time to every round trip between nodes, as between zones")
    parser.add_argument("--old", metavar="COMMIT|FOLDER",
                        help="also measure Millrace as of this commit, which is built once, or with the programs in this folder")
    parser.add_argument("--system", action="append", metavar="NAME", help="only this system, such as kafka-safe or old; may be repeated")
    options = parser.parse_args(arguments)
    if not 0 <= options.round_trip <= ROUND_TRIP_MS_MAX:
        parser.error(f"--round-trip: 0 to {ROUND_TRIP_MS_MAX} milliseconds")
    if options.round_trip and options.nodes == 1:
        parser.error("--round-trip delays the traffic between nodes: add --nodes 3")
    names = [system.name for system in systems_of_size(options.nodes)] + [systems.OLD] * bool(options.old)
    for name in options.system or []:
        if name not in names:
            parser.error(f"--system: there is no '{name}'; with these options there are {', '.join(names)}")
    if options.nodes != 1 and options.matrix:
        parser.error("--matrix takes one node")
    if options.repeats is not None and options.repeats < 1:
        parser.error("--repeats: 1 or more")
    return options


def chosen(options, sizes):
    if options.matrix:
        every = list(workloads.matrix(sizes))
    else:
        modules = [replicated] if options.nodes == clusters.NODES else [workloads, compressible, catch_up, compaction, tls]
        every = [workload for module in modules for workload in module.all_workloads(sizes)]
    if options.round_trip:
        # The relay accepts connections for a killed node, so neither system would see them refused.
        every = [workload for workload in every if workload.name != replicated.CLIENT_STALL]
    names = [workload.name for workload in every]
    for name in options.only or []:
        if name not in names:
            sys.exit(f"dev: no workload named '{name}'; there are {', '.join(names)}")
    if options.only:
        return [workload for workload in every if workload.name in options.only]
    if options.matrix:
        return every
    return [workload for workload in every if workload.in_quick or not options.quick]


def systems_of_size(nodes: int) -> tuple:
    """Kafka with its defaults comes first, and Millrace as it is deployed second."""
    return systems.SYSTEMS if nodes == 1 else clusters.SYSTEMS


@dataclasses.dataclass(frozen=True)
class Contestants:
    """Which systems a comparison measures: those in `names`, or all. `old_programs` adds an earlier Millrace."""

    names: tuple[str, ...] = ()
    old_programs: pathlib.Path | None = None

    def of(self, workload: workloads.Workload) -> tuple:
        """Where durability, or TLS between nodes, plays no part, each side is measured once: as it is deployed."""
        every = systems_of_size(workload.nodes)
        if workload.waits_for:
            return every[:1]
        compared = every if workload.durability_matters else every[:2]
        if self.old_programs:
            compared += (dataclasses.replace(every[1], name=systems.OLD, title="Millrace, old", programs=self.old_programs),)
        return tuple(system for system in compared if not self.names or system.name in self.names)


def old_programs(commit_or_folder: str) -> pathlib.Path:
    folder = pathlib.Path(commit_or_folder).resolve()
    if (folder / "millraced").is_file() and (folder / "millrace").is_file():
        return folder
    found = subprocess.run(["git", "rev-parse", "--verify", "--quiet", "--end-of-options", f"{commit_or_folder}^{{commit}}"],
                           cwd=systems.ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if found.returncode != 0:
        sys.exit(f"dev: --old {commit_or_folder} is neither a commit of this clone nor a folder with millraced and millrace")
    say(f"preparing the programs of {commit_or_folder}; the first time takes several minutes")
    try:
        return released.built(found.stdout.strip())
    except (AssertionError, unittest.SkipTest) as error:
        sys.exit(f"dev: the programs of {commit_or_folder} cannot be built: {error}")


def own_cpu():
    """CPU seconds of this program and of every child that has ended."""
    return sum(usage.ru_utime + usage.ru_stime for usage in map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)))


def measure(workload, system, sizes, volume, cache, options):
    """One run: its figures, and why it was not clean."""
    # Other programs can keep dirty pages for minutes, and --quick has no figures that are worth the wait.
    notes = [] if options.quick else machine.drain()
    cache.fill()
    warm_seconds = 0 if workload.warms_up_itself else sizes.warm_seconds
    with volume.directory() as directory:
        def make_node(of):
            if workload.nodes == 1:
                node = systems.Node(of, directory / f"{of.name}-node", volume.settings_for(of))
            elif workload.shares_volume:
                node = clusters.Cluster(of, directory / f"{of.name}-cluster", warm_seconds, options.round_trip)
            else:
                node = clusters.Cluster(of, volume.bare_disk / f"{of.name}-cluster", warm_seconds, options.round_trip,
                                        [directory / f"{of.name}-node"], volume.settings_for(of))
            if options.perf and isinstance(of, systems.Millrace):
                node.profiler = profiler.Profiler(systems.ROOT / ".local" / "bench" / f"profile-{workload.name}-{of.name}")
                notes.append("a profiler looked on")
            return node
        current = run.Run(sizes, make_node, cache)
        watch, cpu = machine.Watch(), own_cpu()
        with cache.kept_full(notes):
            figures = workload.measure(current, system)
        return figures, notes + volume.notes + current.notes + watch.notes(own_cpu() - cpu)


def summary(figures):
    return ", ".join(f"{report.number(value)} {workloads.FIGURES[name][0]}" for name, value in list(figures.items())[:4])


def turns_of(todo, contestants, repeats, count):
    """Everything once, then everything again: who interrupts has all workloads, and a machine that drifts does not
    measure one of them on its worst day only. The systems go by turns, A B C, then B C A, so that none is always first.
    `count(workload, system)` are the runs that are there already."""
    for turn, workload in itertools.product(range(repeats), todo):
        compared = contestants.of(workload)
        first = turn % max(1, len(compared))
        for system in compared[first:] + compared[:first]:
            if count(workload, system) <= turn:
                yield workload, system


def say(text, end="\n"):
    """Whoever listened may be gone; what is measured is kept all the same."""
    try:
        print(text, end=end, flush=True)
    except OSError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


class Comparison:
    def __init__(self, options, sizes, todo, contestants, found, volume):
        self.options, self.sizes, self.found, self.volume = options, sizes, found, volume
        # --quick has no figures that would be worth the time.
        self.cache = page_cache.PageCache(found.path.parent, 0 if options.quick or options.no_cache_fill else machine.meminfo()["MemTotal"])
        self.cache_left_alone = page_cache.PageCache(found.path.parent, 0)
        self.turns = list(turns_of(todo, contestants, options.repeats or found.header["repeats"], found.count))
        self.failures = 0

    def go(self):
        if not self.turns:
            say("nothing is left to do")
            return
        if self.cache.pieces and any(workload.needs_full_cache for workload, _ in self.turns):
            say("filling the page cache first; up to minutes where a host has to give the memory")
            self.cache.fill()
        begin = time.monotonic()
        for number, (workload, system) in enumerate(self.turns):
            left = (time.monotonic() - begin) / number * (len(self.turns) - number) / 60 if number else None
            say(f"[{number + 1}/{len(self.turns)}{f', {left:.0f} min left' if left else ''}] {workload.name} {system.name}: ", end="")
            try:
                cache = self.cache if workload.needs_full_cache else self.cache_left_alone
                figures, notes = measure(workload, system, self.sizes, self.volume, cache, self.options)
                self.found.add(workload, system, figures, notes)
                say(summary(figures) + "".join(f"; not clean: {note}" for note in notes))
            except (systems.NodeDied, clients.ClientFailed, OSError, subprocess.SubprocessError, ArithmeticError, ValueError) as error:
                self.failures += 1
                self.found.add_failure(workload, system, str(error))
                say(f"no figure: {error}")
            self.found.save()


@contextlib.contextmanager
def alone(directory):
    """One comparison at a time: two would measure each other. The lock ends with whoever has it, however that ends, and what
    it has left behind then goes."""
    with open(directory / "compare.lock", "a+") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            lock.seek(0)
            say(f"waiting for another comparison to end: process {lock.read().strip()}")
            fcntl.flock(lock, fcntl.LOCK_EX)
        lock.truncate(0)
        lock.write(str(os.getpid()))
        lock.flush()
        for left in directory.glob(f"{SCRATCH_PREFIX}*"):
            profiles.take_down(left)
            shutil.rmtree(left, ignore_errors=True)
        yield


STOPPING = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def ignore_signals():
    """While things are taken down: an impatient second one would leave them running or mounted."""
    for each in STOPPING:
        signal.signal(each, signal.SIG_IGN)


def stop_at_signal(number, _):
    ignore_signals()
    raise KeyboardInterrupt(number)


def stop_at_signals():
    for each in STOPPING:
        if signal.getsignal(each) is not signal.SIG_IGN:  # nohup
            signal.signal(each, stop_at_signal)


def finish(found):
    """--quick has no figures that a ratio could be made of."""
    found.save()
    page = found.path.with_suffix(".md")
    page.write_text(report.markdown(found))
    files, why_none = plots.draw(found, found.path.with_suffix(""))
    if found.header["quick"]:
        say("every workload ran; for figures, leave out --quick" if found.complete() else "not every workload ran")
    elif goals := report.goal_lines(found):
        say("\n".join(goals))
    if why_none:
        say(why_none)
    say("written: " + ", ".join(str(path.relative_to(systems.ROOT)) for path in (found.path, page, *files)))


def name_of(options):
    """What cannot be compared does not share a file."""
    return "-".join(["compare"] + ["nodes-3"] * (options.nodes == clusters.NODES) + [f"round-trip-{options.round_trip * 1000:g}us"] * bool(options.round_trip)
                    + ["quick"] * options.quick + ["matrix"] * options.matrix + ["aws"] * (options.profile == "aws"))


def commit():
    """Of the tree that runs; says when the tree has more than that."""
    try:
        done = subprocess.run(["git", "describe", "--always", "--dirty=, with changes", "--exclude=*"], cwd=systems.ROOT,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
    except OSError:
        return "unknown"
    return done.stdout.strip() or "unknown"


def header_of(options, contestants, directory):
    return {"version": results.VERSION, "started": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"),
            "machine": machine.describe(directory), "commit": commit(), "quick": options.quick, "nodes": options.nodes,
            "profile": profiles.TITLES[options.profile] + ", page cache not filled" * options.no_cache_fill
            + f", a round trip of {options.round_trip:g} ms between nodes" * bool(options.round_trip),
            "old": contestants.old_programs and str(contestants.old_programs),
            "versions": {"kafka": systems.Kafka.version(), "millrace": systems.Millrace.version(), **systems.client_versions()}}


def main(arguments):
    options = options_of(arguments)
    sizes = workloads.QUICK if options.quick else workloads.FULL
    todo = chosen(options, sizes)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev asks so before it installs and builds
        return
    if options.list:
        say("\n".join(f"{workload.name:24} {workload.about}" for workload in todo))
        return
    if options.perf and (why := profiler.missing()):
        sys.exit(f"dev: {why}")
    try:
        if trouble := systems.missing():
            sys.exit("dev: " + "; ".join(trouble))
        directory = systems.ROOT / ".local" / "bench"
        directory.mkdir(parents=True, exist_ok=True)
        with alone(directory):
            compare(options, sizes, todo, directory)
    except profiles.NotPossible as error:
        sys.exit(f"dev: {error}")
    except OSError as error:
        sys.exit(f"dev: {error.filename}: {error.strerror}" if error.filename else f"dev: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


def compare(options, sizes, todo, directory):
    need = SPARE_BYTES + 3 * max(workload.disk_bytes for workload in todo) // 2
    if machine.free_bytes(directory) < need:
        sys.exit(f"dev: {directory} has {machine.free_bytes(directory) / 1e9:.1f} GB free; the comparison needs {need / 1e9:.1f}")
    contestants = Contestants(tuple(options.system or ()), old_programs(options.old) if options.old else None)
    if options.resume and not options.only:
        begun = results.planned_in(directory / f"{name_of(options)}.json")
        todo = [workload for workload in todo if workload.name in begun] or todo
    try:
        found = results.Results(directory / f"{name_of(options)}.json", header_of(options, contestants, directory), options.resume,
                                [(workload.name, system.name) for workload in todo for system in contestants.of(workload)],
                                options.repeats, sizes.repeats)
    except ValueError as error:
        sys.exit(f"dev: {error}")
    found.save()  # a file that cannot be written shows now, not after the first run
    stop_at_signals()
    scratch = tempfile.mkdtemp(prefix=SCRATCH_PREFIX, dir=directory)
    comparison, interrupted, trouble = None, False, None
    try:
        with profiles.volume(options.profile, scratch, need) as volume:
            comparison = Comparison(options, sizes, todo, contestants, found, volume)
            try:
                comparison.go()
            finally:
                ignore_signals()
    except KeyboardInterrupt:
        interrupted = True
        say("interrupted; what was measured is kept, --resume goes on")
    except OSError as error:
        trouble = f"{error.filename or directory}: {error.strerror}; mend that, and --resume goes on"
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    finish(found)
    if interrupted:
        sys.exit(130)
    if comparison and comparison.failures and not trouble:
        trouble = f"{comparison.failures} {'run' if comparison.failures == 1 else 'runs'} failed"
    if trouble:
        sys.exit(f"dev: the comparison is partial: {trouble}")
