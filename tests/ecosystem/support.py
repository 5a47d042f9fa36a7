"""What the runs share: a node, programs that end with the run, their logs, and HTTP."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
import harness  # noqa: E402  (the path above makes it importable)

START_SECONDS = 120
STOP_SECONDS = 60
LOG_LINES = 12
LOG4J = HERE.parent / "bench" / "compare" / "log4j2.properties"
# A command prefix that ends the command's process with this one, even if this one is killed.
ENDS_WITH_US = ["setpriv", "--pdeathsig", "KILL", "--"]

free_ports = harness.free_ports
wait_until = harness.wait_until


def require(condition: object, what: str) -> None:
    if not condition:
        raise AssertionError(what)


def jars(pins: pathlib.Path = HERE) -> pathlib.Path:
    """Returns the folder of the jars that the pom.xml in `pins` names, and downloads them if necessary."""
    harness.fetch.fetch("java", pins)
    return pathlib.Path(harness.fetch.directory("java", pins))


def java_of(version: int) -> str:
    """Returns a java of at least this version: JAVA_HOME's, the default one, or another that is installed."""
    candidates = [pathlib.Path(os.environ.get("JAVA_HOME", "/nowhere")) / "bin" / "java", pathlib.Path(shutil.which("java") or "/nowhere"),
                  *sorted(pathlib.Path("/usr/lib/jvm").glob("*/bin/java"))]
    for java in filter(pathlib.Path.is_file, candidates):
        told = subprocess.run([java, "-version"], stdin=subprocess.DEVNULL, capture_output=True, text=True).stderr
        found = re.search(r'version "(\d+)', told)
        if found and int(found[1]) >= version:
            return str(java)
    raise RuntimeError(f"this program needs Java {version} or newer; install it, or name it with JAVA_HOME")


def java(main: str, *arguments: object, heap: str = "256m", options: Sequence[str] = ()) -> list[str]:
    """The command that runs a class of the pinned jars, or a source file of this folder."""
    return ["java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Dlog4j2.configurationFile={LOG4J}", *options,
            "-cp", f"{jars()}/*", str(HERE / main) if main.endswith(".java") else main, *map(str, arguments)]


def properties(path: pathlib.Path, settings: Mapping[str, object]) -> pathlib.Path:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


def request(url: str, body: object = None, method: str | None = None, content_type: str = "application/json") -> Any:
    """Returns the server's JSON response. Any status but success raises an error that includes the response."""
    data = None if body is None else json.dumps(body).encode()
    asked = urllib.request.Request(url, data, {"Content-Type": content_type}, method=method)
    try:
        with urllib.request.urlopen(asked, timeout=30) as answer:
            text = answer.read().decode()
            return json.loads(text) if text else None
    except urllib.error.HTTPError as error:
        raise RuntimeError(f"{asked.get_method()} {url} answered {error.code}: {error.read().decode(errors='replace')[:500]}") from None


class Program:
    """A program that runs until it is ended. start() may be called again after kill() or stop()."""

    def __init__(self, name: str, command: Sequence[str], log: pathlib.Path) -> None:
        self.name = name
        self.command = command
        self.log = log
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> "Program":
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*ENDS_WITH_US, *self.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def require_alive(self) -> None:
        code = self.process.poll() if self.process else None
        require(code is None, f"{self.name} ended with {code}")

    def wait_until(self, condition: Any, what: str, seconds: float = START_SECONDS) -> Any:
        """Like harness.wait_until, for a condition of this program. It is not an error if the program does not listen yet."""
        def holds() -> Any:
            self.require_alive()
            with contextlib.suppress(urllib.error.URLError, ConnectionError, TimeoutError, RuntimeError):
                return condition()
        return wait_until(holds, what, seconds)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def stop(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                self.kill()
                raise AssertionError(f"{self.name} did not stop within {STOP_SECONDS} s") from None


class Run:
    """One run: a directory, one Millrace node in it, and programs, all of which are gone afterwards."""

    def __init__(self, name: str, keep: bool) -> None:
        self.name = name
        self.keep = keep
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=f"millrace-{name}-"))
        self.node = harness.Node(self.directory / "millrace", {"millrace.mirror.sources.dir": str(self.directory)})
        self.programs: list[Program] = []

    def __enter__(self) -> "Run":
        try:
            self.node.start()
        except BaseException:
            self.end()
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is not None and issubclass(kind, Exception):
            print(self.log_tails(), flush=True)
        self.end()

    def end(self) -> None:
        for program in self.programs:
            program.kill()
        if self.node.process is not None and self.node.process.poll() is None:
            self.node.kill()
        if self.keep:
            self.say(f"its files are in {self.directory}")
        else:
            shutil.rmtree(self.directory, ignore_errors=True)

    def say(self, what: str) -> None:
        print(f"{self.name}: {what}", flush=True)

    def program(self, name: str, command: Sequence[str]) -> Program:
        """Returns a program that is not started yet, and is killed when the run ends."""
        self.programs.append(Program(name, command, self.directory / f"{name}.log"))
        return self.programs[-1]

    def finish(self, name: str, command: Sequence[str], seconds: float = START_SECONDS) -> str:
        """Runs a program to its end; returns its output."""
        done = subprocess.run([*ENDS_WITH_US, *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds)
        require(done.returncode == 0, f"{name} ended with {done.returncode}: {(done.stdout + done.stderr)[-3000:]}")
        return done.stdout

    def millrace(self, *arguments: str, stdin: str | None = None) -> str:
        return str(self.node.millrace(*arguments, stdin=stdin).stdout)

    def items(self, *arguments: str) -> list[dict[str, Any]]:
        return list(json.loads(self.millrace(*arguments, "-o", "json"))["items"])

    def topic(self, name: str) -> dict[str, Any]:
        return self.items("topic", "describe", name)[0]

    def log_tails(self) -> str:
        logs = [program.log for program in self.programs if program.log.exists()] + [self.node.log]
        return "\n".join(f"--- the end of {os.path.relpath(log, self.directory)}\n"
                         + "\n".join(log.read_text(errors="replace").splitlines()[-LOG_LINES:]) for log in logs)
