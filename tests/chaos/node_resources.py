"""Memory limits for nodes, and samples of what they use."""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import threading
import time
import urllib.request
import uuid

SAMPLE_SECONDS = 20
PERIODS = 6
TCP_CLOSE_WAIT = "08"
INTERNAL_TOPICS = ("__consumer_offsets", "__transaction_state", "__share_group_state")


@contextlib.contextmanager
def memory_limit(node, limit_bytes, report):
    """The node starts in a cgroup below the caller's, and is killed afterwards. Without cgroup v1 only its own setting limits it."""
    own = re.search(r":memory:/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
    if own is None:
        print(f"no cgroup v1: the kernel does not limit the memory of node {node.number}")
        yield
        return
    cgroup = pathlib.Path("/sys/fs/cgroup/memory", own[1], f"millrace-{uuid.uuid4()}")
    cgroup.mkdir()
    try:
        (cgroup / "memory.limit_in_bytes").write_text(str(limit_bytes))
        (cgroup / "memory.swappiness").write_text("0")
        node.launcher += ["sh", "-ec", 'echo $$ > "$0"; exec "$@"', cgroup / "cgroup.procs"]
        yield
        if "oom_kill 0" not in (cgroup / "memory.oom_control").read_text():
            report(f"node {node.number} was killed for memory")
    finally:
        if node.process:
            node.process.kill()
            node.process.wait()
        cgroup.rmdir()


def machine_ticks():
    """Returns the idle time of all cores, the time that a hypervisor has stolen from them, and their total time."""
    ticks = [int(field) for field in pathlib.Path("/proc/stat").read_text().split()[1:9]]
    idle, waiting_for_io = ticks[3:5]
    return idle + waiting_for_io, ticks[7], sum(ticks)


def megabytes_in(files):
    total = 0
    for file in files:
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_size
    return total / 1e6


def closed_sockets(process):
    """Counts the sockets whose connection was reset or closed by the peer. The thousands of open segments would hide a slow leak of them."""
    # Each readlink() in this process would wait for the clients' threads to release the interpreter.
    links = subprocess.run(["find", process / "fd", "-lname", "socket:*", "-printf", "%l"], capture_output=True, text=True, check=False).stdout
    tcp, tcp6, unix = ([line.split() for line in (process / "net" / table).read_text().splitlines()] for table in ("tcp", "tcp6", "unix"))
    in_use = {row[9] for row in tcp + tcp6 if row[3] != TCP_CLOSE_WAIT} | {row[6] for row in unix}
    return len(set(re.findall(r"\d+", links)) - in_use)


def sample(node):
    process = pathlib.Path(f"/proc/{node.process.pid}")
    with urllib.request.urlopen(f"http://{node.http}/metrics", timeout=5) as response:
        purposes = re.findall(r'^millrace_memory_used_bytes{.*purpose="(\w+)".*} (\S+)', response.read().decode(), re.MULTILINE)
    kibibytes = dict(re.findall(r"(\w+):\s+(\d+) kB", (process / "status").read_text()))
    return {"resident MB": int(kibibytes["VmRSS"]) * 1024 / 1e6, "peak resident MB": int(kibibytes["VmHWM"]) * 1024 / 1e6,
            **{f"  {purpose} MB": float(used) / 1e6 for purpose, used in purposes},
            "descriptors": len(os.listdir(process / "fd")), "  closed sockets": closed_sockets(process),
            "metadata MB": megabytes_in(node.data.glob("__cluster_metadata-0/*")),
            "group store MB": megabytes_in(node.data.glob("kv/**/*")),
            **{f"{topic} MB": megabytes_in(node.data.glob(f"{topic}-*/*.log")) for topic in INTERNAL_TOPICS}}


class Sampler(threading.Thread):
    """Also writes each sample to a file of JSON lines."""

    def __init__(self, nodes, file):
        super().__init__(daemon=True)
        self.nodes, self.file, self.samples, self.stopping = nodes, file, [], threading.Event()

    def run(self):
        began = time.monotonic()
        with open(self.file, "w", 1) as lines:
            while not self.stopping.wait(SAMPLE_SECONDS):
                for node in self.nodes:
                    with contextlib.suppress(OSError, KeyError, http.client.HTTPException):  # the node has a fault
                        self.samples.append((time.monotonic() - began, node.number, sample(node)))
                        print(json.dumps(self.samples[-1]), file=lines)

    def finish(self):
        """Returns each figure's highest value on any node, for each period of the run."""
        assert self.is_alive(), "the sampler has failed, so its figures do not cover the run"
        self.stopping.set()
        self.join()
        highest = collections.defaultdict(lambda: [0.0] * PERIODS)
        for seconds, _, figures in self.samples:
            period = int(PERIODS * seconds / (self.samples[-1][0] + 1))
            for name, value in figures.items():
                highest[name][period] = max(highest[name][period], value)
        return highest
