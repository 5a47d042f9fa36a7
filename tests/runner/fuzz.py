"""./dev fuzz: the fuzzers run for a given time, in the optimised preset fuzz. What they find stays in .local/fuzz."""

import sys

from runner import commands
from runner.commands import BUILD, ROOT, say

SECONDS_MIN = 5
FAILURE_LINES_SHOWN = 50


def fuzzers(name: str | None = None) -> list[str]:
    """The programs of all fuzzers, or of the named one."""
    found = sorted(f"fuzz_{path.name.removesuffix('_fuzz.cc')}" for path in (ROOT / "tests" / "fuzz").glob("*_fuzz.cc"))
    chosen = [program for program in found if name in (None, program, program.removeprefix("fuzz_"))]
    if not chosen:
        sys.exit(f"dev: no fuzzer named '{name}'; there are {', '.join(found)}")
    return chosen


def run_fuzzer(program: str, seconds: int) -> bool:
    work = ROOT / ".local" / "fuzz" / program
    (work / "corpus").mkdir(parents=True, exist_ok=True)
    say(f"== {program} for {seconds} s")
    lines: list[str] = []
    passed = commands.run([str(BUILD / "fuzz" / "bin" / program), f"-max_total_time={seconds}", "-rss_limit_mb=2048", "-print_final_stats=1",
                           "-len_control=0", f"-artifact_prefix={work}/", str(work / "corpus")], on_line=lines.append)
    (work / "output").write_text("\n".join(lines))
    if passed:
        say("\n".join(line for line in lines if "number_of_executed_units" in line))
    else:
        say("\n".join([*lines[-FAILURE_LINES_SHOWN:], f"dev: {program} failed; the input and the whole output are in {work}"]))
    return passed


def fuzz(minutes: float, programs: list[str]) -> bool:
    """Each fuzzer replays its corpus and gets its share of the minutes."""
    seconds = max(SECONDS_MIN, int(minutes * 60 / len(programs)))
    return commands.build("fuzz", programs) and all(run_fuzzer(program, seconds) for program in programs)
