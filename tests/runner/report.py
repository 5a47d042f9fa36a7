"""The record of a test run, and the summary that ends it."""

import collections
import dataclasses
import time
from collections.abc import Callable

from runner.commands import say

SLOWEST_TESTS_SHOWN = 10


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The result of one stage or one test."""

    name: str
    seconds: float
    passed: bool
    last_error: str = ""  # of a failed test, for a reader who has only the end of a long log


class Report:
    """Stages on several threads add to one report."""

    def __init__(self) -> None:
        self.begin = time.monotonic()
        self.stages: list[Outcome] = []
        self.tests: list[Outcome] = []
        self.cpu_seconds: dict[str, float] = {}  # of each process test, with its nodes and clients
        self.skips: list[tuple[str, str]] = []

    def minutes(self) -> float:
        return (time.monotonic() - self.begin) / 60

    def stage(self, name: str, action: Callable[[], bool]) -> bool:
        say(f"== [{self.minutes():4.1f} min] {name}")
        begin = time.monotonic()
        passed = action()
        self.stages.append(Outcome(name, time.monotonic() - begin, passed))
        say(f"== [{self.minutes():4.1f} min] {name}: {'passed' if passed else 'FAILED'}")
        return passed

    def skip(self, what: str, why: str) -> None:
        self.skips.append((what, why))

    def _skip_lines(self) -> list[str]:
        by_reason: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
        for what, why in sorted(self.skips):
            by_reason[why][what] += 1
        return [f"  {', '.join(what if count == 1 else f'{what} ({count})' for what, count in skipped.items())}: {why}"
                for why, skipped in by_reason.items()]

    def finish(self) -> int:
        """Prints the summary; returns the exit code of the run."""
        lines = ["", "Minutes of each stage (stages run side by side):"]
        lines += [f"  {each.seconds / 60:5.1f}  {each.name}{'' if each.passed else ': FAILED'}" for each in self.stages]
        lines += [f"  {self.minutes():5.1f}  in all"]
        if self.cpu_seconds:
            lines += [f"The process tests took {sum(self.cpu_seconds.values()) / 60:.1f} minutes of CPU time. Seconds of the most expensive:"]
            lines += [f"  {seconds:5.0f}  {name}" for name, seconds in collections.Counter(self.cpu_seconds).most_common(SLOWEST_TESTS_SHOWN)]
        if slowest := sorted(self.tests, key=lambda each: -each.seconds)[:SLOWEST_TESTS_SHOWN]:
            lines += ["Seconds of the slowest tests:", *(f"  {each.seconds:5.0f}  {each.name}" for each in slowest)]
        lines += ["Skipped:", *self._skip_lines()] if self.skips else ["Nothing was skipped."]
        failed_tests = [each.name for each in self.tests if not each.passed]
        failed_stages = [each.name for each in self.stages if not each.passed]
        if failed_stages:
            lines.append(f"Failed stages: {'; '.join(failed_stages)}")
        lines += [f"{each.name}: {each.last_error}" for each in self.tests if each.last_error]
        if failed_tests:
            lines.append(f"Failed tests, whose output is above: {' '.join(failed_tests)}")
        if self.tests:
            lines.append(f"tests: {len(self.tests) - len(failed_tests)} passed, {len(failed_tests)} failed")
        say("\n".join(lines))
        return 1 if failed_stages else 0
