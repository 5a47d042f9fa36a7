"""./dev soak: the checks that are too long for CI, in parts that can be chosen by name."""

import dataclasses
import sys
import time
from collections.abc import Callable

from runner import ci, commands, ctest, fuzz
from runner.ctest import Test
from runner.report import Report

SEEDS_PER_ROUND = 2000


class Soak:
    """`minutes` is the time for each of the parts that draw fresh seeds or inputs."""

    def __init__(self, report: Report, tests: list[Test], minutes: float) -> None:
        self.report, self.tests, self.minutes = report, tests, minutes

    def run_tests(self, preset: str, tests: list[Test]) -> bool:
        """Process tests run one at a time here, because their producers write at full speed."""
        has_processes = any(test.has("process") for test in tests)
        return ((not has_processes or ci.fetch_clients()) and commands.build(preset, ctest.programs_of(tests))
                and ctest.run(self.report, preset, tests, 1 if has_processes else commands.CORES))

    def labelled(self, *labels: str, preset: str = "release") -> bool:
        return self.run_tests(preset, [test for test in self.tests if test.has(*labels)])

    def units(self) -> bool:
        return all([self.labelled("unit"), self.labelled("unit", "scenario", preset="asan"), self.labelled("threads", preset="tsan")])

    def seeds(self) -> bool:
        """Runs rounds of fresh seeds, and kill -9 at random moments, until the time is up."""
        kill9 = [test for test in self.tests if test.name == "kill9"]
        if not commands.build("release", {"powercut", "sim_quorum", "sim_cluster"} | ctest.programs_of(kill9)):
            return False
        programs = commands.BUILD / "release" / "bin"
        end = time.monotonic() + self.minutes * 60
        seed = int(time.time())
        while time.monotonic() < end:
            commands.say(f"soak: seeds from {seed}; {(end - time.monotonic()) / 60:.0f} minutes left")
            if not (commands.run([str(programs / "powercut"), "--first-seed", str(seed), "--seeds", str(SEEDS_PER_ROUND)])
                    and commands.run([str(programs / "sim_quorum"), "--from", str(seed), "--minutes", "2"])
                    and commands.run([str(programs / "sim_cluster"), "--from", str(seed), "--seeds", str(SEEDS_PER_ROUND)])
                    and ctest.run(self.report, "release", kill9, 1)):
                return False
            seed += SEEDS_PER_ROUND
        return True

    def run_with_fresh_seed(self, *command: str) -> bool:
        return (ci.fetch_clients() and commands.build("release", ["millraced", "millrace"])
                and commands.run([*command, "--seed", str(int(time.time())), "--minutes", str(self.minutes)]))


@dataclasses.dataclass(frozen=True)
class Part:
    description: str
    run: Callable[[Soak], bool]
    takes_minutes: bool = False


PARTS = {
    "lint": Part("clang-tidy over all new files", lambda soak: ci.lint(soak.report, "--all")),
    "units": Part("all unit tests in the release build and with ASan and UBSan; those with threads with TSan", Soak.units),
    "mutants": Part("the simulators find every planted bug", lambda soak: soak.labelled("mutants")),
    "exhaustive": Part("every schedule of a small quorum, and more seeds and ACL decisions than in CI", lambda soak: soak.labelled("exhaustive")),
    "long": Part("the long variants of the process tests", lambda soak: soak.labelled("long")),
    "upgrades": Part("upgrades from released versions, which are built first", lambda soak: soak.labelled("upgrades")),
    "sandbox": Part("the image with a container engine, and the Helm chart on Kubernetes; needs root", lambda soak: soak.labelled("sandbox")),
    "bench": Part("every benchmark produces its figures", lambda soak: soak.labelled("bench")),
    "fuzz": Part("the fuzzers", lambda soak: fuzz.fuzz(soak.minutes, fuzz.fuzzers()), takes_minutes=True),
    "seeds": Part("the simulators with fresh seeds, and kill -9 at random moments", Soak.seeds, takes_minutes=True),
    "chaos": Part("a real cluster under a fresh schedule of faults", lambda soak: soak.run_with_fresh_seed("tests/chaos/chaos.py", "run"), takes_minutes=True),
    "production": Part("all features together on six nodes under faults, and a restore from the bucket",
                       lambda soak: soak.run_with_fresh_seed("tests/chaos/production.py"), takes_minutes=True),
}


def soak(names: list[str], minutes: float, only_list: bool) -> int:
    """A name is that of a part or of a single test; the long variant of a process test is also found by its short name."""
    report = Report()
    tests = ctest.all_tests()
    single_tests = {test.name.removesuffix("_long"): test for test in tests if test.has("soak")}
    if only_list:
        commands.say("\n".join(["Parts:", *(f"  {name:12}{part.description}" for name, part in PARTS.items()),
                                "Single tests:", *(f"  {name}" for name in sorted(single_tests))]))
        return 0
    chosen = list(dict.fromkeys(name.removesuffix("_long") for name in names or PARTS))
    for name in chosen:
        if name not in PARTS and name not in single_tests and any(test.name == name for test in tests):
            sys.exit(f"dev: {name} has no long variant; ./dev test {name} runs it")
        ctest.require_known(name, [*PARTS, *single_tests], "soak")
    parts_with_minutes = sum(name in PARTS and PARTS[name].takes_minutes for name in chosen)
    run = Soak(report, tests, minutes / max(1, parts_with_minutes))
    for name in chosen:
        report.stage(name, lambda name=name: PARTS[name].run(run) if name in PARTS else run.run_tests("release", [single_tests[name]]))
    return report.finish()
