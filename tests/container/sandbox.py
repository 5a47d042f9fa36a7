"""Namespaces and cgroups in which container engines and Kubernetes run without changing the machine.

A sandbox has no route out, read-only kernel settings, and its own /etc, /run, /var/cache, /var/lib and /var/log. All
other files are the machine's, so it keeps trusted programs tidy and is no security boundary. Its cgroups are below the
caller's, whose limits still apply. Its processes end with the caller, even if that is killed.
"""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import tools
from tools import Completed, RigError, Word, harness

ADDRESS = "10.77.0.1"  # on the sandbox's loopback device; containers reach it too
MEMORY_BYTES = 6 << 30
CPU_SHARES_DEFAULT = 1024
PREFIX = "millrace-sandbox-"
SCRIPT = pathlib.Path(__file__).resolve().with_suffix(".sh")


class Sandbox:
    """A handle on a running sandbox, which any process can make from its folder. `start` owns the sandbox itself."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder  # has the same path inside and outside

    def command(self, *command: Word) -> list[str]:
        """The words that run the command inside, with an empty environment. It may begin with NAME=VALUE words."""
        return [str(word) for word in (SCRIPT, "run", self.folder, *command)]

    def run(self, *command: Word, stdin: str = "", check: bool = True, seconds: float = 120) -> Completed:
        return tools.run(*self.command(*command), stdin=stdin, check=check, seconds=seconds)

    def start_daemon(self, name: str, *command: Word) -> None:
        """The program runs until the sandbox ends, and writes to `log(name)`."""
        self.run("bash", "-c", 'setsid --fork "$@" >>"$0" 2>&1 </dev/null', self.log(name), *command)

    def wait_for_daemon(self, name: str, *probe: Word) -> None:
        """Waits until the command `probe` succeeds."""
        harness.wait_until(lambda: self.run(*probe, check=False).returncode == 0,
                           lambda: f"{name}, whose log ends with:\n{self.log(name).read_text()[-3000:]}", 180, pause=0.5)

    def log(self, name: str) -> pathlib.Path:
        return self.folder / "log" / f"{name}.log"

    def write(self, path: Word, text: str) -> None:
        """Writes a file at a path as the sandbox sees it, and creates its folders."""
        self.run("bash", "-c", 'mkdir -p "${0%/*}" && cat >"$0"', path, stdin=text)

    def add_programs(self, *programs: pathlib.Path) -> None:
        """Puts them on the sandbox's PATH."""
        for program in programs:
            (self.folder / "bin" / program.name).symlink_to(program.absolute())


def callers_cgroups() -> dict[str, pathlib.Path]:
    """The folder of this process's cgroup in each mounted hierarchy."""
    found = {}
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        hierarchy = controllers.removeprefix("name=") or "unified"
        if (folder := pathlib.Path("/sys/fs/cgroup", hierarchy, path.lstrip("/"))).is_dir():
            found[hierarchy] = folder
    if "memory" not in found:
        raise RigError("cannot limit the sandbox: it supports only cgroup v1, and this machine has no v1 memory controller; "
                       "run the test on a machine that was booted with systemd.unified_cgroup_hierarchy=0")
    return found


def try_remove_cgroup(cgroup: pathlib.Path) -> bool:
    """Fails while the cgroup or one below it has a process."""
    with contextlib.suppress(OSError):
        for folder, _, _ in os.walk(cgroup, topdown=False):
            os.rmdir(folder)
    return not cgroup.exists()


@contextlib.contextmanager
def child_cgroup(parent: pathlib.Path, cpu_shares: int) -> Iterator[pathlib.Path]:
    for old in parent.glob(f"{PREFIX}*"):  # a caller that was killed has left its empty cgroups
        if not pathlib.Path("/proc", old.name.removeprefix(PREFIX).partition("-")[0]).exists():
            try_remove_cgroup(old)
    cgroup = pathlib.Path(tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-", dir=parent))
    try:
        cgroup.chmod(0o755)
        settings = {"memory.limit_in_bytes": str(MEMORY_BYTES), "cpu.shares": str(cpu_shares)}
        settings |= {name: (parent / name).read_text() for name in ("cpuset.cpus", "cpuset.mems") if (parent / name).exists()}
        for name, value in settings.items():
            if (cgroup / name).exists():
                (cgroup / name).write_text(value)
        yield cgroup
    finally:
        harness.wait_until(functools.partial(try_remove_cgroup, cgroup), f"the processes of {cgroup} to end", 60)


@contextlib.contextmanager
def start(cpu_shares: int = CPU_SHARES_DEFAULT) -> Iterator[Sandbox]:
    """`cpu_shares` is the weight of the whole sandbox; the default is that of one process outside."""
    if os.geteuid() != 0:
        raise RigError("cannot create the sandbox: namespaces and cgroups need root; run the test as root")
    parents, unpacked = callers_cgroups(), tools.debian_files()
    with contextlib.ExitStack() as stack:
        box = Sandbox(pathlib.Path(tempfile.mkdtemp(prefix=PREFIX)).resolve())
        stack.callback(shutil.rmtree, box.folder)
        for name in ("bin", "home", "log", "tmp"):
            (box.folder / name).mkdir()
        cgroups = {hierarchy: stack.enter_context(child_cgroup(parent, cpu_shares)) for hierarchy, parent in parents.items()}
        (box.folder / "cgroups").write_text("".join(f"{hierarchy} {path}\n" for hierarchy, path in cgroups.items()))
        with open(box.log("sandbox"), "w") as log:
            # Leaving the context closes the standard input, and waits for the sandbox's end.
            unshare = stack.enter_context(subprocess.Popen([SCRIPT, "start", box.folder, unpacked, ADDRESS], stdin=subprocess.PIPE,
                                                           stdout=subprocess.PIPE, stderr=log, start_new_session=True))
        if unshare.stdout is None or unshare.stdout.readline() != b"ready\n":
            raise RigError(f"cannot create the sandbox, which needs the right to mount and unshare:\n{box.log('sandbox').read_text()}")
        (box.folder / "pid").write_text(tools.run("pgrep", "--parent", str(unshare.pid)).stdout)
        yield box
