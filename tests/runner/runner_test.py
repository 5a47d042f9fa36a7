#!/usr/bin/env python3
"""No failure and no skipped case gets lost on the way from ctest to the summary and the exit code of ./dev test."""

import contextlib
import io
import pathlib
import sys
import tempfile
import threading
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from runner import ci, commands, ctest, unit  # noqa: E402
from runner.report import Report  # noqa: E402

TESTS = """
add_test(passes true)
add_test(passes_too true)
add_test(fails sh -c "echo the reason; echo AssertionError: 1 != 2; false")
add_test(timed echo "CPU seconds: 80 user, 10 system")
add_test(starves sleep 1)
set_tests_properties(starves PROPERTIES TIMEOUT 0.1)
add_test(unbuilt /nonexistent/program)
add_test(skips sh -c "echo \\"test_a (T.test_a) ... skipped 'no root'\\"; echo \\"test_b (T.test_b) ... skipped 'no root'\\"")
"""


def named(name, *labels):
    return ctest.Test(name, frozenset(labels), (f"{name}_program",))


class ReportTest(unittest.TestCase):
    def setUp(self):
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.report = Report()

    def finish(self):
        return self.report.finish(), self.output.getvalue()


class CtestTest(ReportTest):
    def run_tests(self, *names, background=None):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "release").mkdir()
        (root / "release" / "CTestTestfile.cmake").write_text(TESTS)
        with mock.patch.multiple(commands, ROOT=root, BUILD=root):
            tests = list(map(named, names))
            self.report.stage("tests", lambda: ctest.run_in_background(self.report, "release", tests, background) if background
                              else ctest.run(self.report, "release", tests, 2))
        return self.finish()

    def test_only_the_named_tests_run(self):
        code, output = self.run_tests("passes")
        self.assertEqual(code, 0)
        self.assertRegex(output, r"(?s)slowest tests:\n +\d+  passes\nNothing was skipped.\ntests: 1 passed, 0 failed\n$")

    def test_a_failed_test_and_a_missing_program_fail_the_run(self):
        code, output = self.run_tests("passes", "fails", "unbuilt")
        self.assertEqual(code, 1)
        self.assertIn("the reason", output)
        self.assertIn("\nfails: AssertionError: 1 != 2\nFailed tests", output)
        self.assertRegex(output, r"Failed tests.*: (fails unbuilt|unbuilt fails)\ntests: 1 passed, 2 failed\n$")

    def test_skipped_cases_are_listed_with_their_reason(self):
        code, output = self.run_tests("skips")
        self.assertEqual(code, 0)
        self.assertIn("Skipped:\n  skips (2): no root\n", output)

    def test_the_cpu_time_of_process_tests_is_listed(self):
        self.assertIn("took 1.5 minutes of CPU time. Seconds of the most expensive:\n     90  timed\n", self.run_tests("timed", "passes")[1])

    def test_in_the_background_a_test_fails_but_never_times_out(self):
        code, output = self.run_tests("fails", "starves", "passes", background=commands.Background())
        self.assertEqual(code, 1)
        self.assertRegex(output, r"Failed tests.*: fails\ntests: 2 passed, 1 failed\n$")

    def test_after_the_background_phase_timeouts_apply(self):
        background = commands.Background()
        background.end()
        self.assertRegex(self.run_tests("starves", "passes", background=background)[1], r"Failed tests.*: starves\ntests: 1 passed, 1 failed\n$")


class BackgroundTest(unittest.TestCase):
    PROGRAM = """
import os, signal, sys
if "LOWEST" not in os.environ:
    sys.exit(print("normal"))
signals = {signal.SIGINT, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
print("lowest", flush=True)
signal.sigwait(signals)
sys.exit("interrupted")
"""

    @mock.patch.object(commands, "_lowest_priority", lambda: ["env", "LOWEST=1"])  # this test may itself have that priority
    def test_a_command_starts_again_at_normal_priority_when_the_phase_ends(self):
        background, lines = commands.Background(), []

        def on_line(line):
            lines.append(line)
            background.end()

        self.assertTrue(background.run([sys.executable, "-c", self.PROGRAM], on_line))
        self.assertEqual(lines, ["lowest", "normal"])


class SuiteRunTest(ReportTest):
    TESTS = [named("process", "process"), named("sim", "sim"), named("unlabelled"), named("core", "unit", "core"),
             named("node", "unit", "timed", "threads"), named("kcat", "process"), named("seeds", "sim", "quick"),
             named("fuzzer", "core"), named("new_feature", "process", "quick")]

    def run_rest(self, changed, broken=None):
        with mock.patch.object(ci.changes, "recent_files", return_value=changed):
            return self.run_suite(ci.remaining_suite(self.TESTS, self.report), broken)

    def run_suite(self, suite, broken=None, starves=False):
        """Returns the tests that ran, as (preset, name, in the background). With `starves`, the background gets no CPU time."""
        built, ran, has_ended = set(), [], threading.Event()

        def run_command(command, on_line=None):
            if command[:2] == ["./dev", "build"]:
                built.update((command[2], target) for target in command[3:])
            return broken not in command

        def run_in_background(_, command, on_line):
            self.assertTrue(not starves or has_ended.wait(60), "the background phase does not end")
            return run_command(command)

        def run(report, preset, tests, slots, background=None):
            self.assertLessEqual({(preset, program) for program in ctest.programs_of(tests)}, built)
            ran.extend((preset, test.name, background is not None) for test in tests)
            return True

        with (mock.patch.object(commands, "run", run_command), mock.patch.object(ctest, "run", run),
              mock.patch.multiple(commands.Background, run=run_in_background, end=lambda _: has_ended.set())):
            ci.SuiteRun(self.report, suite).run()
        return ran

    def test_a_run_without_idle_time_begins_with_the_tests_that_have_timeouts(self):
        ran = self.run_suite(ci.basic_suite(self.TESTS), starves=True)
        self.assertEqual((len(ran), ran[:2]), (4, [("release", "kcat", False), ("release", "node", False)]))

    def test_the_basic_suite_has_only_the_release_build_and_the_listed_process_tests(self):
        self.assertCountEqual(self.run_suite(ci.basic_suite(self.TESTS), broken="lint"), [
            ("release", "kcat", False), ("release", "node", False), ("release", "core", True), ("release", "seeds", True)])
        self.assertEqual(self.finish()[0], 0)

    def test_the_listed_process_tests_exist_and_stay_few(self):
        self.assertLessEqual(len(ci.BASIC_PROCESS_TESTS), 10)
        for name in ci.BASIC_PROCESS_TESTS:
            self.assertIn(f"millrace_process_test({name} ", (commands.ROOT / "tests" / "integration" / "CMakeLists.txt").read_text())

    def test_every_other_test_runs_afterwards_and_only_those_without_timing_in_the_background(self):
        self.assertCountEqual(self.run_rest(["node/loops/loop.cc"]), [
            ("release", "process", False), ("release", "new_feature", False), ("tsan", "node", False),
            ("release", "sim", True), ("release", "unlabelled", True), ("asan", "core", True), ("asan", "fuzzer", True)])
        self.assertEqual(self.finish()[0], 0)

    def test_tsan_is_skipped_and_reported_when_no_threaded_code_has_changed(self):
        self.assertNotIn(("tsan", "node", False), self.run_rest(["cli/main.cc"]))
        self.assertIn("TSan: no code with threads has changed", self.finish()[1])

    def test_a_failure_in_the_background_fails_the_run(self):
        for broken in ("asan", "tsan", "lint", "tests/clients/fetch.py"):
            self.report = Report()
            self.run_rest(None, broken)
            self.assertEqual(self.finish()[0], 1, broken)


class UnitTest(unittest.TestCase):
    def test_the_programs_of_a_folder(self):
        for folder, programs in {
                "broker": ["unit_broker"], "./broker/groups/": ["unit_broker"], "tests/unit/broker": ["unit_broker"],
                str(commands.ROOT / "node"): ["unit_node"], "node/peer": ["unit_peer"], "node/metadata_log": ["unit_metadata_log"],
                "proto": ["unit_kafka_codec", "unit_kafka_errors", "unit_records"]}.items():
            self.assertEqual(unit.programs_for(folder), programs, folder)


if __name__ == "__main__":
    unittest.main()
