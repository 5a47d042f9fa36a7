#!/usr/bin/python3
"""No failure and no skipped case gets lost on the way from ctest to the summary and the exit code of ./dev test."""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from runner import ci, commands, ctest, unit  # noqa: E402
from runner.report import Report  # noqa: E402

TESTS = """
add_test(passes true)
add_test(passes_too true)
add_test(fails sh -c "echo the reason; false")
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
    def run_tests(self, *names):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "release").mkdir()
        (root / "release" / "CTestTestfile.cmake").write_text(TESTS)
        with mock.patch.multiple(commands, ROOT=root, BUILD=root):
            self.report.stage("tests", lambda: ctest.run(self.report, "release", list(map(named, names)), 2, background=True))
        return self.finish()

    def test_only_the_named_tests_run(self):
        code, output = self.run_tests("passes")
        self.assertEqual(code, 0)
        self.assertRegex(output, r"(?s)slowest tests:\n +\d+  passes\nNothing was skipped.\ntests: 1 passed, 0 failed\n$")

    def test_a_failed_test_and_a_missing_program_fail_the_run(self):
        code, output = self.run_tests("passes", "fails", "unbuilt")
        self.assertEqual(code, 1)
        self.assertIn("the reason", output)
        self.assertRegex(output, r"Failed tests.*: (fails unbuilt|unbuilt fails)\ntests: 1 passed, 2 failed\n$")

    def test_skipped_cases_are_listed_with_their_reason(self):
        code, output = self.run_tests("skips")
        self.assertEqual(code, 0)
        self.assertIn("Skipped:\n  skips (2): no root\n", output)


class SuiteRunTest(ReportTest):
    TESTS = [named("process", "process"), named("sim", "sim"), named("unlabelled"), named("core", "unit", "core"),
             named("node", "unit", "timed", "threads"), named("kcat", "process"), named("seeds", "sim", "quick"),
             named("fuzzer", "core"), named("new_feature", "process", "quick")]

    def run_rest(self, changed, broken=None):
        with mock.patch.object(ci.changes, "recent_files", return_value=changed):
            return self.run_suite(ci.remaining_suite(self.TESTS, self.report), broken)

    def run_suite(self, suite, broken=None):
        """Returns the tests that ran, as (preset, name, in the background)."""
        built, ran = set(), []

        def build(preset, targets, background):
            built.update((preset, target) for target in targets)
            return preset != broken

        def run(report, preset, tests, slots, background=False):
            self.assertLessEqual({(preset, program) for program in ctest.programs_of(tests)}, built)
            ran.extend((preset, test.name, background) for test in tests)
            return True

        with mock.patch.multiple(commands, build=build, run=lambda command, **_: command[-1] != broken), mock.patch.object(ctest, "run", run):
            ci.SuiteRun(self.report, suite).run()
        return ran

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
