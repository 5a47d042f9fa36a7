"""./dev test and ./dev check. docs/decisions/0026-the-development-loop.md explains the order of the stages."""

import dataclasses
import os
import sys
from concurrent.futures import Future, ThreadPoolExecutor

from runner import commands, ctest
from runner.ctest import Test
from runner.report import Report

sys.path.insert(0, str(commands.ROOT / "tests" / "support"))
import changes  # noqa: E402  (the path above makes it importable)

# Process tests wait most of the time. A busy one takes two slots (LOAD in cmake/Tests.cmake). With more slots they
# starve each other on slow cores, and gain nothing: background stages use the time that they leave.
PROCESS_TEST_SLOTS = 3 * commands.CORES
CHECK_LABELS = ("unit", "scenario", "tidy", "quick")
# The process tests of ./dev test, and the clients that they need. This list does not grow: the tests of a new feature
# run with --rest.
BASIC_PROCESS_TESTS = ("clients", "command", "compaction", "consume_group", "groups", "kcat", "kill9", "replication",
                       "sasl_clients", "tour")
BASIC_CLIENTS = ("java", "java_newest", "node")
HOW_TO_RUN_THE_REST = ("./dev test --rest runs the rest of CI: the other process tests, more seeds, sanitizers, fuzzers and lint.\n"
                       "./dev soak runs what is too long for CI.")
# The code that has threads, its tests, and how they are built.
THREADED_PATHS = ("node/", "storage/posix/", "storage/kv/", "tests/unit/node/", "cmake/", "CMakePresets.json")


def fetch_clients(*names: str) -> bool:
    """Fetches all clients if none is named."""
    return commands.run([sys.executable, "tests/clients/fetch.py", *names])


def prepare_java(report: Report) -> bool:
    """A failure costs only time."""
    if not commands.run([sys.executable, "tests/integration/prepare_java.py"]):
        report.skip("preparing the Java programs", "it has failed, so the tests compile them, and they start more slowly")
    return True


def lint(report: Report, *options: str, runner: commands.Runner = commands.run) -> bool:
    def show(line: str) -> None:
        if line.startswith("skipped: "):
            what, _, why = line.removeprefix("skipped: ").partition(": ")
            report.skip(what, why)
        else:
            commands.say(line)
    return runner(["./dev", "lint", *options], show)


def has_threaded_code_changed() -> bool:
    changed = changes.recent_files(commands.ROOT)
    return changed is None or any(name.startswith(THREADED_PATHS) for name in changed)


@dataclasses.dataclass(frozen=True)
class Suite:
    """The tests of one run, by the build in which they run."""

    release: list[Test]
    asan: list[Test] = dataclasses.field(default_factory=list)
    tsan: list[Test] = dataclasses.field(default_factory=list)
    clients: tuple[str, ...] = ()  # as for fetch_clients
    has_lint: bool = False


def is_basic(test: Test) -> bool:
    return test.name in BASIC_PROCESS_TESTS if test.has("process") else test.has(*CHECK_LABELS)


def basic_suite(tests: list[Test]) -> Suite:
    return Suite([test for test in tests if is_basic(test)], clients=BASIC_CLIENTS)


def remaining_suite(tests: list[Test], report: Report) -> Suite:
    """Everything that CI runs after the basic suite."""
    needs_tsan = has_threaded_code_changed()
    if not needs_tsan:
        report.skip("TSan", f"no code with threads has changed {changes.describe_recent()}; ./dev soak units runs it")
    return Suite(release=[test for test in tests if not is_basic(test) and not test.has("core")],
                 asan=[test for test in tests if test.has("core")],
                 tsan=[test for test in tests if needs_tsan and test.has("threads")], has_lint=True)


class SuiteRun:
    """Runs a suite on three threads.

    The calling thread runs the tests that depend on timing. One background thread builds, and another one runs the
    checks that only compute. While those tests run, the programs of both have the lowest priority.
    """

    def __init__(self, report: Report, suite: Suite) -> None:
        self.report, self.suite = report, suite
        self.background = commands.Background()
        self.process_tests = [test for test in suite.release if test.has("process")]
        self.timed_tests = [test for test in suite.release if test.has("timed")]
        self.computing_tests = [test for test in suite.release if not test.has("process", "timed")]

    def build(self, name: str, preset: str, tests: list[Test], runner: commands.Runner) -> bool:
        return not tests or self.report.stage(name, lambda: commands.build(preset, ctest.programs_of(tests), runner))

    def run_when_built(self, name: str, preset: str, tests: list[Test], built: Future[bool]) -> None:
        if not built.result():
            self.report.skip(name, "the build failed")
        elif tests:
            self.report.stage(name, lambda: ctest.run_in_background(self.report, preset, tests, self.background))

    def run_timed(self, name: str, preset: str, tests: list[Test]) -> None:
        if tests:
            self.report.stage(name, lambda: ctest.run(self.report, preset, tests, commands.CORES))

    def run(self) -> None:
        with ThreadPoolExecutor(1) as builder, ThreadPoolExecutor(1) as checker:
            try:
                self.run_stages(builder, checker)
            except BaseException:
                commands.cancel()
                raise

    def run_stages(self, builder: ThreadPoolExecutor, checker: ThreadPoolExecutor) -> None:
        suite = self.suite
        clients = checker.submit(self.report.stage, "fetch the clients", lambda: fetch_clients(*suite.clients))
        # The tests that depend on timing mostly wait. They are built first, so that the other builds fill that time.
        if not self.build("build the programs", "release", self.process_tests + self.timed_tests, commands.run):
            self.report.skip("all tests", "the build failed")
            return
        has_tsan = self.build("build with TSan", "tsan", suite.tsan, commands.run)
        release = builder.submit(self.build, "build simulators and unit tests", "release", self.computing_tests, self.background.run)
        asan = builder.submit(self.build, "build with ASan and UBSan", "asan", suite.asan, self.background.run)
        checks = [checker.submit(self.report.stage, "lint", lambda: lint(self.report, runner=self.background.run))] if suite.has_lint else []
        checks += [
            checker.submit(self.run_when_built, "simulators and unit tests", "release", self.computing_tests, release),
            checker.submit(self.run_when_built, "unit tests and fuzzers with ASan and UBSan", "asan", suite.asan, asan),
        ]
        clients.result()
        self.report.stage("prepare the Java programs", lambda: prepare_java(self.report))
        self.report.stage("process tests", lambda: ctest.run(self.report, "release", self.process_tests, PROCESS_TEST_SLOTS))
        self.run_timed("unit tests with threads", "release", self.timed_tests)
        if has_tsan:
            self.run_timed("unit tests with TSan", "tsan", suite.tsan)
        else:
            self.report.skip("unit tests with TSan", "the build failed")
        self.background.end()
        for job in checks:
            job.result()


def run_named(report: Report, tests: list[Test]) -> None:
    """Each test runs in the builds in which CI runs it, except with TSan."""
    if any(test.has("process") for test in tests) and not report.stage("fetch the clients", fetch_clients):
        return
    if in_release := [test for test in tests if is_basic(test) or not test.has("core")]:
        ctest.build_and_run(report, "release", in_release, PROCESS_TEST_SLOTS)
    if in_asan := [test for test in tests if test.has("core")]:
        ctest.build_and_run(report, "asan", in_asan, commands.CORES)


def test(names: list[str], only_list: bool, rest: bool) -> int:
    os.environ.setdefault("MILLRACE_SEED", "1")
    changes.named_base(commands.ROOT)  # a wrong name ends the run before anything is built
    report = Report()
    everything = ctest.all_tests()
    tests = {test.name: test for test in everything if not test.has("soak")}
    if only_list:
        commands.say("\n".join(sorted(tests)))
        return 0
    for name in names:
        if any(test.name == name and test.has("soak") for test in everything):
            sys.exit(f"dev: {name} is too long for CI; ./dev soak {name} runs it")
        ctest.require_known(name, tests, "test")
    if names:
        run_named(report, [tests[name] for name in names])
        return report.finish()
    if rest:
        SuiteRun(report, remaining_suite(list(tests.values()), report)).run()
        return report.finish()
    SuiteRun(report, basic_suite(list(tests.values()))).run()
    code = report.finish()
    commands.say(HOW_TO_RUN_THE_REST)
    return code


def check() -> int:
    report = Report()
    tests = [test for test in ctest.all_tests() if test.has(*CHECK_LABELS)]
    ctest.build_and_run(report, "release", tests, commands.CORES)
    return report.finish()
