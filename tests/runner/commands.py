"""Runs the programs of a test run, several at a time, and prints their output line by line."""

import contextlib
import functools
import os
import pathlib
import signal
import subprocess
import threading
from collections.abc import Callable, Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
CORES = len(os.sched_getaffinity(0))

_running: set[subprocess.Popen[str]] = set()
_cancelled = threading.Event()
_output_lock = threading.Lock()


class Cancelled(Exception):
    """The user has interrupted the run, so no further program starts."""


def say(text: str) -> None:
    with _output_lock:
        print(text, flush=True)


@functools.cache
def _lowest_priority() -> list[str]:
    idle = ["chrt", "--idle", "0"]
    return idle if subprocess.run([*idle, "true"], capture_output=True).returncode == 0 else ["nice", "-n", "19"]


def _interrupt(process: subprocess.Popen[str]) -> None:
    """Ends the command and its child processes. Tests in namespaces react only to SIGINT, and programs that a shell
    has started in the background only to SIGTERM."""
    for signal_number in (signal.SIGINT, signal.SIGTERM):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal_number)


def run(command: list[str], *, background: bool = False, on_line: Callable[[str], None] = say) -> bool:
    """Returns whether the command succeeded. A background command gets only the CPU time that nothing else wants."""
    if _cancelled.is_set():
        raise Cancelled
    with subprocess.Popen([*(_lowest_priority() if background else []), *command], cwd=ROOT, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", process_group=0) as process:
        _running.add(process)
        try:
            for line in process.stdout or []:
                on_line(line.rstrip("\n"))
        except BaseException:
            _interrupt(process)
            raise
        finally:
            _running.discard(process)
    return process.returncode == 0


def cancel() -> None:
    """Ends the commands of all threads."""
    _cancelled.set()
    for process in list(_running):
        _interrupt(process)


def build(preset: str, targets: Iterable[str], *, background: bool = False) -> bool:
    names = sorted(set(targets))
    return not names or run(["./dev", "build", preset, *names], background=background)
