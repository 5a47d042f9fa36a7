"""./dev test and ./dev check. docs/decisions/0026-the-development-loop.md explains the order of the stages."""

import os
import sys
from concurrent.futures import Future, ThreadPoolExecutor

from runner import commands, ctest
from runner.ctest import Test
from runner.report import Report

sys.path.insert(0, str(commands.ROOT / "tests" / "tidy"))
import lint_mark  # noqa: E402  (the path above makes it importable)

# Process tests wait most of the time. A busy one takes two slots (LOAD in cmake/Tests.cmake).
PROCESS_TEST_SLOTS = 4 * commands.CORES
# The code that has threads, its tests, and how they are built.
THREADED_PATHS = ("node/", "storage/posix/", "storage/kv/", "tests/unit/node/", "cmake/", "CMakePresets.json")


def fetch_clients() -> bool:
    return commands.run([sys.executable, "tests/clients/fetch.py"])


def lint(report: Report, *options: str, background: bool = False) -> bool:
    def show(line: str) -> None:
        if line.startswith("skipped: "):
            what, _, why = line.removeprefix("skipped: ").partition(": ")
            report.skip(what, why)
        else:
            commands.say(line)
    return commands.run(["./dev", "lint", *options], background=background, on_line=show)


def has_threaded_code_changed() -> bool:
    changed = lint_mark.unchecked_files(commands.ROOT)
    return changed is None or any(name.startswith(THREADED_PATHS) for name in changed)


class FullRun:
    """Everything that CI runs, on three threads.

    The calling thread runs the tests that depend on timing. One background thread builds, and another one runs the
    checks that only compute. Their programs have the lowest priority, so they use the time in which the others wait.
    """

    def __init__(self, report: Report, tests: list[Test]) -> None:
        self.report = report
        self.process_tests = [test for test in tests if test.has("process")]
        self.timed_tests = [test for test in tests if test.has("timed")]
        self.asan_tests = [test for test in tests if test.has("core")]
        self.tsan_tests = [test for test in tests if test.has("threads")]
        self.computing_tests = [test for test in tests if not test.has("process", "timed", "core")]

    def build(self, name: str, preset: str, tests: list[Test], background: bool = True) -> bool:
        return self.report.stage(name, lambda: commands.build(preset, ctest.programs_of(tests), background=background))

    def run_when_built(self, name: str, built: Future[bool], preset: str, tests: list[Test], background: bool) -> None:
        if built.result():
            self.report.stage(name, lambda: ctest.run(self.report, preset, tests, commands.CORES, background=background))
        else:
            self.report.skip(name, "the build failed")

    def run(self) -> None:
        with ThreadPoolExecutor(1) as builder, ThreadPoolExecutor(1) as checker:
            try:
                self.run_stages(builder, checker)
            except BaseException:
                commands.cancel()
                raise

    def run_stages(self, builder: ThreadPoolExecutor, checker: ThreadPoolExecutor) -> None:
        clients = checker.submit(self.report.stage, "fetch the clients", fetch_clients)
        if not self.build("build the programs", "release", self.process_tests, background=False):
            self.report.skip("all tests", "the build failed")
            return
        release = builder.submit(self.build, "build simulators and unit tests", "release", self.computing_tests + self.timed_tests)
        asan = builder.submit(self.build, "build with ASan and UBSan", "asan", self.asan_tests)
        tsan = builder.submit(self.build, "build with TSan", "tsan", self.tsan_tests) if has_threaded_code_changed() else None
        checks = [
            checker.submit(self.report.stage, "lint", lambda: lint(self.report, background=True)),
            checker.submit(self.run_when_built, "simulators and unit tests", release, "release", self.computing_tests, True),
            checker.submit(self.run_when_built, "unit tests and fuzzers with ASan and UBSan", asan, "asan", self.asan_tests, True),
        ]
        clients.result()
        self.report.stage("process tests", lambda: ctest.run(self.report, "release", self.process_tests, PROCESS_TEST_SLOTS))
        self.run_when_built("unit tests with threads", release, "release", self.timed_tests, False)
        if tsan:
            self.run_when_built("unit tests with TSan", tsan, "tsan", self.tsan_tests, False)
        else:
            self.report.skip("TSan", "no code with threads has changed since the lint mark; ./dev soak units runs it")
        for check in checks:
            check.result()


def run_named(report: Report, tests: list[Test]) -> None:
    """Each test runs in the build in which CI runs it."""
    if any(test.has("process") for test in tests) and not report.stage("fetch the clients", fetch_clients):
        return
    if in_release := [test for test in tests if not test.has("core")]:
        ctest.build_and_run(report, "release", in_release, PROCESS_TEST_SLOTS)
    if in_asan := [test for test in tests if test.has("core")]:
        ctest.build_and_run(report, "asan", in_asan, commands.CORES)


def test(names: list[str], only_list: bool) -> int:
    os.environ.setdefault("MILLRACE_SEED", "1")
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
    else:
        FullRun(report, list(tests.values())).run()
    return report.finish()


def check() -> int:
    report = Report()
    tests = [test for test in ctest.all_tests() if test.has("unit", "scenario", "tidy", "quick")]
    ctest.build_and_run(report, "release", tests, commands.CORES)
    return report.finish()
