"""Kafka Connect with its file source and file sink: lines of a file go to a topic, and from there to another file."""

import pathlib

from support import Program, Run, free_ports, java, properties, request, require

SOURCE = "org.apache.kafka.connect.file.FileStreamSourceConnector"
SINK = "org.apache.kafka.connect.file.FileStreamSinkConnector"
LINES = 1000
CONVERTER = "org.apache.kafka.connect.json.JsonConverter"
WAIT_SECONDS = 90


def check(run: Run) -> None:
    standalone(run)
    distributed(run)


def worker_settings(run: Run, port: int) -> dict[str, object]:
    return {
        "bootstrap.servers": run.node.address,
        "listeners": f"http://127.0.0.1:{port}",
        "key.converter": CONVERTER, "value.converter": CONVERTER,
        "offset.flush.interval.ms": 1000,
        "consumer.session.timeout.ms": 6000,  # how long the partitions of a killed sink stay unassigned
        "plugin.discovery": "service_load",  # reads the jars' manifests only
    }


def connectors(topic: str, read: pathlib.Path, written: pathlib.Path) -> dict[str, dict[str, str]]:
    """Connect creates the topic, because the node does not auto-create topics (auto.create.topics.enable)."""
    return {
        f"{topic}-source": {"connector.class": SOURCE, "tasks.max": "1", "file": str(read), "topic": topic,
                            "topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1"},
        f"{topic}-sink": {"connector.class": SINK, "tasks.max": "1", "file": str(written), "topics": topic},
    }


class Files:
    """The source file, and the sink file that must end up identical."""

    def __init__(self, run: Run, name: str) -> None:
        self.read = run.directory / f"{name}.read"
        self.written = run.directory / f"{name}.written"
        self.count = 0
        self.append()

    def append(self) -> None:
        with open(self.read, "a") as file:
            file.writelines(f"line {number} of a file\n" for number in range(self.count, self.count + LINES))
        self.count += LINES

    def wait(self, worker: Program) -> None:
        """Every line arrives, once and in order."""
        def arrived() -> bool:
            return self.written.exists() and self.written.read_text().count("\n") >= self.count
        worker.wait_until(arrived, f"{self.count} lines in {self.written.name}", WAIT_SECONDS)
        require(self.written.read_text() == self.read.read_text(), f"{self.written} is not the same as {self.read}")


def standalone(run: Run) -> None:
    files = Files(run, "standalone")
    [port] = free_ports(1)
    worker = properties(run.directory / "standalone.properties", {
        **worker_settings(run, port), "offset.storage.file.filename": run.directory / "standalone.offsets"})
    configs = [properties(run.directory / f"{name}.properties", {"name": name, **config})
               for name, config in connectors("standalone", files.read, files.written).items()]
    program = run.program("connect-standalone", java("org.apache.kafka.connect.cli.ConnectStandalone", worker, *configs)).start()
    files.wait(program)
    program.stop()
    files.append()
    program.start()
    files.wait(program)
    program.stop()
    run.say(f"standalone: {files.count} lines went from one file to the other, over a restart, each once")


def distributed(run: Run) -> None:
    files = Files(run, "distributed")
    [port] = free_ports(1)
    topics = {"config.storage": 1, "offset.storage": 5, "status.storage": 3}  # with their partitions
    settings = worker_settings(run, port) | {"group.id": "connect-workers"}
    for topic, partitions in topics.items():
        settings |= {f"{topic}.topic": f"connect-{topic}", f"{topic}.replication.factor": 1}
        settings |= {f"{topic}.partitions": partitions} if partitions > 1 else {}
    program = run.program("connect-distributed", java("org.apache.kafka.connect.cli.ConnectDistributed",
                                                      properties(run.directory / "distributed.properties", settings))).start()
    rest = f"http://127.0.0.1:{port}/connectors"
    program.wait_until(lambda: request(rest) == [], "the worker's REST interface")
    made = connectors("distributed", files.read, files.written)
    for name, config in made.items():
        request(rest, {"name": name, "config": config})
    files.wait(program)
    for topic, partitions in topics.items():
        found = run.topic(f"connect-{topic}")
        require(found["configs"].get("cleanup.policy") == "compact", f"connect-{topic} is not compacted: {found['configs']}")
        require(len(found["partitions"]) == partitions, f"connect-{topic} has {len(found['partitions'])} partitions")

    # The next worker resumes from the offsets that this one has stored when it is killed.
    def stored() -> bool:
        source, sink = ([each["offset"] for each in request(f"{rest}/{name}/offsets")["offsets"]] for name in made)
        return source == [{"position": files.read.stat().st_size}] and sink == [{"kafka_offset": files.count}]
    program.wait_until(stored, "the offsets of both connectors to be stored", WAIT_SECONDS)
    program.kill()
    files.append()
    program.start()
    files.wait(program)
    for name, config in made.items():
        status = program.wait_until(lambda name=name: request(f"{rest}/{name}/status"), f"the status of {name}")
        states = [status["connector"]["state"], *(task["state"] for task in status["tasks"])]
        require(states == ["RUNNING", "RUNNING"], f"{name} is {states}")
        require(request(f"{rest}/{name}/config") == {"name": name, **config}, f"{name} has lost its configuration")
    program.stop()
    run.say(f"distributed: {files.count} lines went from one file to the other, each once; a killed worker went on where it was, "
            "with connectors, offsets and status from its topics")
