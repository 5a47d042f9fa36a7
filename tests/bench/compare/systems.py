"""The systems that are compared, each as one node that is started, measured and removed."""

import base64
import contextlib
import ctypes
import dataclasses
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time
import uuid

from . import machine

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests" / "integration"))
sys.path.insert(0, str(ROOT / "tests" / "clients"))
import fetch  # noqa: E402
import harness  # noqa: E402

# In front of a command: its process ends with this one, even if that is killed.
ENDS_WITH_US = ["setpriv", "--pdeathsig", "KILL", "--"]
FULL_BYTES = 1 << 20  # a disk with less has no room for a line of a log
READY_SECONDS = 120
STOP_SECONDS = 60
HEAP = "1g"
KAFKA_PINS = ROOT / "tests" / "bench" / "kafka"
# Kafka then syncs before it acknowledges, as Millrace does.
SYNC_EVERY_APPEND = ("log.flush.interval.messages", "1")
# What Kafka's own start script passes, apart from logging and JMX.
JVM_OPTIONS = ["-server", f"-Xms{HEAP}", f"-Xmx{HEAP}", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
               "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
               "-Djava.awt.headless=true", f"-Dlog4j2.configurationFile={pathlib.Path(__file__).parent / 'log4j2.properties'}"]


# One node: nothing else can hold the internal topics.
ONE_NODE_OF_KAFKA = {"offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1",
                     "transaction.state.log.min.isr": "1", "share.coordinator.state.topic.replication.factor": "1",
                     "share.coordinator.state.topic.min.isr": "1"}


class NodeDied(Exception):
    """The system under test ended, or never became ready."""


def classpath():
    return str(fetch.directory("java", KAFKA_PINS) / "*")


def metadata_is_served(port, topic=None, in_sync=1):
    """Asks as a client does (Metadata v1): a broker is registered, and every partition of `topic` has a leader and so many
    in-sync replicas."""
    client = b"bench"
    topics = struct.pack(">ih", 1, len(topic)) + topic.encode() if topic else struct.pack(">i", 0)
    body = struct.pack(">hhih", 3, 1, 1, len(client)) + client + topics
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
            connection.sendall(struct.pack(">i", len(body)) + body)
            answer = connection.makefile("rb")
            (length,) = struct.unpack(">i", answer.read(4))
            return parse_metadata(answer.read(length), topic is not None, in_sync)
    except (OSError, struct.error):
        return False


def parse_metadata(answer, wants_topic, in_sync=1):
    at = 4

    def take(form):
        nonlocal at
        value = struct.unpack_from(">" + form, answer, at)
        at += struct.calcsize(">" + form)
        return value[0]

    def skip_string():
        nonlocal at
        length = take("h")
        at += max(0, length)

    brokers = take("i")
    for _ in range(brokers):
        take("i"), skip_string(), take("i"), skip_string()
    take("i")  # controller
    if not wants_topic:
        return brokers > 0
    if take("i") != 1 or take("h") != 0:
        return False
    skip_string(), take("b")
    partitions = take("i")
    for _ in range(partitions):
        error, _, leader = take("h"), take("i"), take("i")
        if error != 0 or leader < 0:
            return False
        for wanted in (0, in_sync):  # replicas, and those in sync
            count = take("i")
            for _ in range(count):
                take("i")
            if count < wanted:
                return False
    return brokers > 0 and partitions > 0


class Node:
    """One process and its directory, which is removed with it."""

    def __init__(self, system, directory, settings):
        self.system = system
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True)
        self.ports = harness.free_ports(2)
        self.address = f"127.0.0.1:{self.ports[0]}"
        self.log = self.directory / "log"
        self.command = system.prepare(self, settings)
        self.process = None
        self.profiler = None  # of what is measured, when it is asked for

    def start(self, topic=None, profiled=False):
        """Returns the seconds from exec until clients are served (and `topic` is, with all its partitions)."""
        begin = time.monotonic()
        self.spawn()
        if profiled:
            self.begin_profile()
        self.wait_until_served(topic)
        seconds = time.monotonic() - begin
        if profiled:
            self.end_profile()
        return seconds

    def spawn(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*ENDS_WITH_US, *self.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_until_served(self, topic=None):
        begin = time.monotonic()
        while not metadata_is_served(self.ports[0], topic):
            self.require_alive()
            if time.monotonic() - begin > READY_SECONDS:
                raise NodeDied(f"{self.system.name} was not ready after {READY_SECONDS} s: {self.log_tail()}")
            time.sleep(0.002)

    def begin_profile(self):
        if self.profiler:
            self.profiler.begin(self.process.pid)

    def end_profile(self):
        if self.profiler:
            self.profiler.end()

    def require_alive(self):
        if self.process.poll() is not None:
            code = self.process.returncode
            how = f"was ended by {signal.Signals(-code).name}" if code < 0 else f"ended with {code}"
            raise NodeDied(f"{self.system.name} {how}; the end of its log: {self.log_tail()}")

    def log_tail(self):
        is_full = machine.free_bytes(self.directory) < FULL_BYTES
        return (" | ".join(self.log.read_text(errors="replace").splitlines()[-4:]) or "its log is empty") + "; the disk is full" * is_full

    def cpu_seconds(self):
        self.require_alive()
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / machine.TICKS

    def disk_bytes_read(self):
        self.require_alive()
        counts = dict(line.split(": ") for line in pathlib.Path(f"/proc/{self.process.pid}/io").read_text().splitlines())
        return int(counts["read_bytes"])

    def forget_resident_peak(self):
        """The kernel's 5: the peak begins anew at what is resident now."""
        self.require_alive()
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5\n")

    def resident_mb(self):
        return self._memory_mb("VmRSS")

    def resident_peak_mb(self):
        return self._memory_mb("VmHWM")

    def _memory_mb(self, which):
        self.require_alive()
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith(f"{which}:"):
                return int(line.split()[1]) * 1024 / 1e6
        raise NodeDied(f"{self.system.name} has no resident memory")

    def create_topic(self, name, partitions, replicas=1, configs: dict[str, str] | None = None):
        options = [word for key, value in (configs or {}).items() for word in ("-c", f"{key}={value}")]
        self.millrace("topic", "create", name, "--partitions", str(partitions), "--replication-factor", str(replicas), *options)

    def millrace(self, *arguments: str) -> None:
        """Runs the millrace command, which works against either system."""
        done = subprocess.run([str(harness.BIN / "millrace"), "-b", self.address, "--timeout", "60s", *arguments],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
        if done.returncode != 0:
            self.require_alive()
            raise NodeDied(f"{self.system.name}: {done.stderr.strip()}")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        """Politely first; leaves no process behind, interrupted or not."""
        try:
            if self.profiler:
                self.profiler.abandon()
            if self.process is not None and self.process.poll() is None:
                self.process.send_signal(signal.SIGTERM)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    self.process.wait(STOP_SECONDS)
        finally:
            if self.process is not None and self.process.poll() is None:
                self.kill()

    def remove(self):
        """Leaves nothing behind, interrupted or not."""
        try:
            self.stop()
        finally:
            shutil.rmtree(self.directory, ignore_errors=True)


@dataclasses.dataclass(frozen=True)
class Kafka:
    name: str = "kafka"
    title: str = "Kafka"
    settings: tuple = ()
    more_listeners: str = ""  # with a comma in front

    def parameters(self):
        return {"nodes": 1, "replication_factor": 1, "heap": HEAP, "jvm_options": JVM_OPTIONS[:-1],
                "settings": {**ONE_NODE_OF_KAFKA, **dict(self.settings)}}

    def prepare(self, node, settings):
        kafka, controller = node.ports
        return self.formatted(node, {
            "node.id": "1", "listeners": f"PLAINTEXT://127.0.0.1:{kafka},CONTROLLER://127.0.0.1:{controller}{self.more_listeners}",
            "controller.listener.names": "CONTROLLER", "controller.quorum.bootstrap.servers": f"127.0.0.1:{controller}",
            **ONE_NODE_OF_KAFKA, **dict(self.settings), **settings}, f"--cluster-id={new_cluster_id()}", "--standalone")

    @staticmethod
    def formatted(node, settings, *how):
        """Formats the node's disk; returns the command that starts it."""
        config = node.directory / "server.properties"
        lines = {"process.roles": "broker,controller", "log.dirs": str(node.directory / "data"), **settings}
        config.write_text("".join(f"{key}={value}\n" for key, value in lines.items()))
        java = ["java", *JVM_OPTIONS, "-cp", classpath()]
        done = subprocess.run([*java, "kafka.tools.StorageTool", "format", "--config", str(config), *how], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
        if done.returncode != 0:
            why = (done.stderr or done.stdout).strip().splitlines()
            raise NodeDied(f"kafka's storage could not be formatted: {why[-1] if why else 'no message'}")
        return [*java, "kafka.Kafka", str(config)]

    @staticmethod
    def version():
        jars = sorted(fetch.directory("java", KAFKA_PINS).glob("kafka_2.13-*.jar"))
        return jars[0].stem.split("-", 1)[1] if jars else "unknown"


def new_cluster_id():
    return base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")


@dataclasses.dataclass(frozen=True)
class Millrace:
    name: str
    title: str
    settings: tuple = ()
    more_listeners: str = ""  # with a comma in front
    programs: pathlib.Path = harness.BIN

    def parameters(self):
        return {"nodes": 1, "replication_factor": 1, "settings": dict(self.settings)}

    def prepare(self, node, settings):
        return self.command(node, {"node.id": "1", "listeners": f"PLAINTEXT://127.0.0.1:{node.ports[0]}{self.more_listeners}", **settings})

    def command(self, node, settings):
        command = [str(self.programs / "millraced")]
        for key, value in {"millrace.http.listener": f"127.0.0.1:{node.ports[1]}", "log.dirs": str(node.directory / "data"),
                           **dict(self.settings), **settings}.items():
            command += ["--set", f"{key}={value}"]
        return command

    @staticmethod
    def version():
        done = subprocess.run([str(harness.BIN / "millraced"), "--version"], capture_output=True, text=True, check=True)
        return done.stdout.split()[1]


def java_version():
    """On stderr, behind whatever else java has to say. Empty when it does not run."""
    done = subprocess.run(["java", "-version"], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return next((line for line in done.stderr.splitlines() if done.returncode == 0 and " version " in line), "")


def client_versions():
    """librdkafka is the library that bench_rdkafka finds."""
    library = ctypes.CDLL("librdkafka.so.1")
    library.rd_kafka_version_str.restype = ctypes.c_char_p
    return {"java": java_version(), "librdkafka": f"librdkafka {library.rd_kafka_version_str().decode()}"}


KAFKA = Kafka()
DURABLE = Millrace("durable", "Millrace, durable")
MEMORY = Millrace("memory", "Millrace, memory", (("millrace.durability", "memory"),))
KAFKA_SAFE = Kafka("kafka-safe", "Kafka, durable", (SYNC_EVERY_APPEND,))
SYSTEMS = (KAFKA, DURABLE, MEMORY, KAFKA_SAFE)
OLD = "old"  # the name of Millrace with the programs of --old


def missing():
    """What has to be there before a run, in one sentence each."""
    found = []
    if shutil.which("java") is None:
        found.append("there is no java: install default-jre-headless (./dev test does)")
    elif not java_version():
        found.append(f"{shutil.which('java')} does not run: see what java -version says")
    for program in ("millraced", "millrace", "bench_rdkafka", "bench_relay"):
        if not os.access(harness.BIN / program, os.X_OK):
            found.append(f"{program} is not built: ./dev build")
    if not found:
        try:
            fetch.fetch("java", KAFKA_PINS)
        except (RuntimeError, OSError, subprocess.TimeoutExpired) as error:
            found.append(f"Kafka's jars cannot be had: {error}")
    return found
