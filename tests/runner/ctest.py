"""Lists and runs the tests that CMake has registered. cmake/Tests.cmake explains their labels."""

import dataclasses
import difflib
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

from runner import commands
from runner.report import Outcome, Report

OUTPUT_BYTES_MAX = 1_000_000
SKIPPED_CASE = re.compile(r"""\bskipped (['"])(.*)\1$""", re.MULTILINE)  # as `unittest -v` prints it
CPU_SECONDS = re.compile(r"^CPU seconds: (\d+) user, (\d+) system$", re.MULTILINE)  # see cmake/Tests.cmake
PYTHON_ERROR = re.compile(r"^[\w.]*(?:Error|Exception|Expired)(?:: .{,300}|$)", re.MULTILINE)
# The report says these things once for all runs of ctest.
UNWANTED_LINE = re.compile(r"Internal ctest changing|Test project |Label Time Summary|Total Test time|\d+% tests passed|.* sec\*proc \(|$")


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    labels: frozenset[str]
    programs: tuple[str, ...]  # the targets to build before it runs
    seconds: float = 0  # roughly; 0 for a short test

    def has(self, *labels: str) -> bool:
        """Whether the test has one of the labels."""
        return not self.labels.isdisjoint(labels)


def all_tests() -> list[Test]:
    """Configures the release build if necessary. Every preset registers the same tests."""
    if not commands.build("release", ["build.ninja"]):
        sys.exit(1)
    listing = subprocess.run(["ctest", "--show-only=json-v1"], cwd=commands.BUILD / "release", stdin=subprocess.DEVNULL,
                             capture_output=True, text=True, check=True)
    tests = []
    for entry in json.loads(listing.stdout)["tests"]:
        properties = {each["name"]: each["value"] for each in entry["properties"]}
        programs = tuple(pathlib.Path(path).name for path in properties.get("REQUIRED_FILES", []))
        tests.append(Test(entry["name"], frozenset(properties.get("LABELS", [])), programs, properties.get("COST", 0)))
    return tests


def programs_of(tests: Iterable[Test]) -> set[str]:
    return {program for test in tests for program in test.programs}


def require_known(name: str, known: Iterable[str], command: str) -> None:
    """Ends the run with a hint unless `name` is known."""
    names = list(known)
    if name not in names:
        similar = " or ".join(difflib.get_close_matches(name, names))
        sys.exit(f"dev: no test named '{name}'{f'; did you mean {similar}?' if similar else '.'} ./dev {command} --list shows all names")


def record(report: Report, preset: str, junit: pathlib.Path) -> None:
    """Adds the results to the report, and keeps the output of each test in .local/log."""
    logs = commands.ROOT / ".local" / "log"
    logs.mkdir(parents=True, exist_ok=True)
    for case in ElementTree.parse(junit).iter("testcase"):
        name = case.attrib["name"] + ("" if preset == "release" else f" ({preset})")
        output = case.findtext("system-out", "")
        passed = case.attrib["status"] == "run"
        errors = [] if passed else PYTHON_ERROR.findall(output)
        report.tests.append(Outcome(name, float(case.attrib["time"]), passed, errors[-1] if errors else ""))
        if cpu := CPU_SECONDS.search(output):
            report.cpu_seconds[name] = float(cpu[1]) + float(cpu[2])
        (logs / f"test-{preset}-{case.attrib['name']}.log").write_text(output)
        for _, reason in SKIPPED_CASE.findall(output):
            report.skip(name, reason)


def run(report: Report, preset: str, tests: list[Test], slots: int, background: commands.Background | None = None) -> bool:
    """Runs tests whose programs are built, on this many of ctest's slots.

    In the background a test may get no CPU time for long, so it has no timeout there. Raises commands.Preempted instead.
    """
    def show(line: str) -> None:
        if not UNWANTED_LINE.match(line):
            commands.say(line)

    # ctest keeps its state in the folder that it starts from, and two runs of one preset may overlap. The tests keep
    # their data there too, so that an interrupted test leaves none behind.
    with tempfile.TemporaryDirectory(prefix="millrace-ctest-", ignore_cleanup_errors=True) as name:
        folder = pathlib.Path(name)
        folder.chmod(0o1777)  # as /tmp: some tests run programs as other users
        no_timeouts = f"set_tests_properties({' '.join(test.name for test in tests)} PROPERTIES TIMEOUT 0)\n" if background else ""
        (folder / "CTestTestfile.cmake").write_text(f'subdirs("{commands.BUILD / preset}")\n{no_timeouts}')
        junit = folder / "results.xml"
        command = ["env", f"TMPDIR={folder}", f"MILLRACE_TEST_RUN={folder}",
                   "ctest", "--test-dir", name, "--parallel", str(slots), "--output-on-failure",
                   "--no-tests=error", "--output-junit", str(junit), "--test-output-truncation", "middle",
                   "--test-output-size-passed", str(OUTPUT_BYTES_MAX), "--test-output-size-failed", str(OUTPUT_BYTES_MAX),
                   "--tests-regex", f"^({'|'.join(test.name for test in tests)})$"]
        passed = (background.try_run if background else commands.run)(command, show)
        if junit.exists():
            record(report, preset, junit)
    return passed


def run_in_background(report: Report, preset: str, tests: list[Test], background: commands.Background) -> bool:
    """Runs tests that only compute, one for each core. Each has a ctest of its own, so that the end of the background phase
    interrupts only those that are running."""
    def run_one(test: Test) -> bool:
        try:
            return run(report, preset, [test], 1, background)
        except commands.Preempted:
            return run(report, preset, [test], 1)

    with ThreadPoolExecutor(commands.CORES) as pool:
        return all(list(pool.map(run_one, sorted(tests, key=lambda test: -test.seconds))))


def build_and_run(report: Report, preset: str, tests: list[Test], slots: int) -> bool:
    """Two stages: the build of the tests' programs, and the tests."""
    return (report.stage(f"build {preset}", lambda: commands.build(preset, programs_of(tests)))
            and report.stage(f"run {preset}", lambda: run(report, preset, tests, slots)))
