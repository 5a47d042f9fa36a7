"""Runs the programs of a test run, several at a time, and prints their output line by line."""

import contextlib
import functools
import os
import pathlib
import signal
import subprocess
import threading
from collections.abc import Callable, Iterable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
CORES = len(os.sched_getaffinity(0))

_running: set[subprocess.Popen[str]] = set()
_cancelled = threading.Event()
_output_lock = threading.Lock()


class Cancelled(Exception):
    """The user has interrupted the run, so no further program starts."""


class Preempted(Exception):
    """The background phase has ended before the command has."""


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


@contextlib.contextmanager
def _started(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    if _cancelled.is_set():
        raise Cancelled
    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace", process_group=0) as process:
        _running.add(process)
        try:
            yield process
        except BaseException:
            _interrupt(process)
            raise
        finally:
            _running.discard(process)


def run(command: list[str], on_line: Callable[[str], None] = say) -> bool:
    """Returns whether the command succeeded."""
    with _started(command) as process:
        for line in process.stdout or []:
            on_line(line.rstrip("\n"))
    return process.returncode == 0


Runner = Callable[[list[str], Callable[[str], None]], bool]


class Background:
    """The phase in which commands get only the CPU time that nothing else wants.

    Beside other programs that is almost none, so the phase must end when the tests that it protects have. Only root could
    raise the priority of a running command, so the end interrupts the commands, and they start again.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._has_ended = False
        self._processes: set[subprocess.Popen[str]] = set()

    def end(self) -> None:
        with self._lock:
            self._has_ended = True
            for process in self._processes:
                _interrupt(process)

    def try_run(self, command: list[str], on_line: Callable[[str], None] = say) -> bool:
        """Like run(), at the lowest priority. Raises Preempted if the phase ends before the command does."""
        with contextlib.ExitStack() as stack:
            with self._lock:
                if self._has_ended:
                    raise Preempted
                process = stack.enter_context(_started([*_lowest_priority(), *command]))
                self._processes.add(process)
            for line in process.stdout or []:
                if not self._has_ended:  # after that, the command only reports its interruption
                    on_line(line.rstrip("\n"))
        with self._lock:
            self._processes.discard(process)
            if self._has_ended:
                raise Preempted
        return process.returncode == 0

    def run(self, command: list[str], on_line: Callable[[str], None] = say) -> bool:
        """For commands that continue where an interrupted run has stopped, such as builds."""
        try:
            return self.try_run(command, on_line)
        except Preempted:
            return run(command, on_line)


def cancel() -> None:
    """Ends the commands of all threads."""
    _cancelled.set()
    for process in list(_running):
        _interrupt(process)


def build(preset: str, targets: Iterable[str], runner: Runner | None = None) -> bool:
    names = sorted(set(targets))
    return not names or (runner or run)(["./dev", "build", preset, *names], say)
