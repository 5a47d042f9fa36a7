"""Reads the counters that the kernel and the nodes keep."""

import collections
import contextlib
import http.client
import pathlib
import platform
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence

from compare import systems

Counts = collections.defaultdict[str, float]

TCP_IP_HEADER_BYTES = 52
METRICS = ("journal_bytes", "commit_rounds", "checkpoints", "replication_frames_sent")
SYNC_CALLS = ("fsync", "fdatasync")
NAMED_CALLS = (*SYNC_CALLS, "futex", "epoll_pwait", "epoll_ctl", "read", "write", "writev", "recvmsg", "recvfrom", "sendmsg", "sendto",
               "sendfile64", "pread64", "preadv2", "pwrite64", "pwritev", "pwritev2", "sync_file_range", "openat", "madvise",
               "sched_yield", "setsockopt", "timerfd_settime", *(["epoll_wait"] if platform.machine() == "x86_64" else []))
CALL_PREFIX, THREAD_PREFIX = "call:", "thread:"


def total(parts: Iterable[Mapping[str, float]]) -> Counts:
    counts = Counts(float)
    for part in parts:
        for name, value in part.items():
            counts[name] += value
    return counts


def scaled(counts: Mapping[str, float], factor: float) -> Counts:
    return Counts(float, {name: value * factor for name, value in counts.items()})


def difference(after: Mapping[str, float], before: Mapping[str, float]) -> Counts:
    return total([after, scaled(before, -1)])


def http_get(node: systems.Node, path: str) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.ports[1], timeout=30)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def metrics(node: systems.Node) -> Counts:
    """Requires: a node of Millrace."""
    _, page = http_get(node, "/metrics")
    return total({name: float(value)} for name, value in re.findall(rf"\nmillrace_({'|'.join(METRICS)})_total\S* (\S+)", page))


def traffic_between(nodes: Sequence[systems.Node]) -> Counts:
    """Counts all connections except those of clients. Requires: the cluster is alone in its network namespace."""
    client_listeners = {f"{port}" for node in nodes for port in node.ports}
    counts = Counts(float)
    for line in systems.harness.run(["ss", "-tinHO", "state", "established"]).stdout.splitlines():
        if client_listeners.isdisjoint(address.rpartition(":")[2] for address in line.split()[2:4]):
            fields = total({name: int(value)} for name, value in re.findall(r" (\w+):(\d+)", line))
            counts["network_bytes"] += fields["bytes_received"] + TCP_IP_HEADER_BYTES * fields["segs_out"]
            counts["packets"] += fields["segs_out"]
    return counts


def context_switches(node: systems.Node) -> Counts:
    """Counts the voluntary ones, in all and by the name of the thread. The others depend on the machine's load."""
    counts = Counts(float)
    for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/status"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            status = dict(re.findall(r"^(\w+):\t(.*)", path.read_text(), re.MULTILINE))
            for name in ("switches", THREAD_PREFIX + status["Name"].rstrip("0123456789-#")):
                counts[name] += int(status["voluntary_ctxt_switches"])
    return counts


@contextlib.contextmanager
def system_calls(nodes: Sequence[systems.Node], names: Sequence[str]) -> Iterator[Counts]:
    """Yields counts that are filled when the block ends: all system calls, the syncs, and those in `names`."""
    events = ",".join(["raw_syscalls:sys_enter", *(f"syscalls:sys_enter_{name}" for name in names)])
    pids = ",".join(str(node.process.pid) for node in nodes)
    counts = Counts(float)
    # perf counts while its command runs: from the empty line until the input is closed.
    with subprocess.Popen(["perf", "stat", "-x,", "-e", events, "-p", pids, "--", "sh", "-c", "echo; cat"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as perf:
        assert perf.stdout
        perf.stdout.readline()
        yield counts
        _, report = perf.communicate("")
    for value, name in re.findall(r"^(\d+),,\w+:sys_enter_?(\w*)", report, re.MULTILINE):
        counts[CALL_PREFIX + name if name else "system_calls"] = int(value)
    if not counts["system_calls"]:
        raise AssertionError(f"perf counted no system calls: {report.strip()}")
    counts["syncs"] = sum(counts[CALL_PREFIX + name] for name in SYNC_CALLS)
