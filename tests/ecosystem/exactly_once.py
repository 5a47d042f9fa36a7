"""Kafka Streams and Kafka Connect with exactly-once: killed in the middle of their work, they repeat and lose nothing."""

import connect
import streams
from support import Program, Run, free_ports, java, properties, request, require

LINES = 20_000  # of each round
WAIT_SECONDS = 120


def check(run: Run) -> None:
    word_count(run)
    source(run)


def kill_node(run: Run) -> None:
    run.node.kill()
    run.node.start()


def word_count(run: Run) -> None:
    run.node.create_topic("lines", 2)
    run.node.create_topic("counts", 2)
    program = run.program("word-count", java("WordCount.java", run.node.address, run.directory / "state", "exactly_once_v2")).start()

    def kill_program() -> None:
        program.kill()
        program.start()

    faults = [kill_program, lambda: kill_node(run), kill_program]
    lines = "".join(f"{n}:word{n % streams.WORDS} and\n" for n in range(LINES))
    for done, fault in enumerate(faults):
        run.millrace("produce", "lines", "--key-delimiter", ":", stdin=lines)
        program.wait_until(lambda done=done: streams.committed(run).get("lines", 0) > done * LINES, "the program to commit", WAIT_SECONDS)
        fault()
    total = len(faults) * LINES
    wanted = {f"word{n}": total // streams.WORDS for n in range(streams.WORDS)} | {"and": total}

    def has_counted_all() -> bool:
        found = streams.counts(run)
        return all(found.get(word, 0) >= count for word, count in wanted.items())

    program.wait_until(has_counted_all, "all words to be counted", WAIT_SECONDS)
    program.stop()
    require(streams.counts(run) == wanted, "some words are counted more than once")
    run.say(f"Streams: {2 * total} words are counted exactly, over two kills of the program and one of the node")


def source(run: Run) -> None:
    read = run.directory / "source.read"
    read.touch()
    [port] = free_ports(1)
    settings = connect.worker_settings(run, port) | {
        "group.id": "exact-workers", "exactly.once.source.support": "enabled", "scheduled.rebalance.max.delay.ms": 0,
        "value.converter": "org.apache.kafka.connect.storage.StringConverter"}
    for topic in ("config.storage", "offset.storage", "status.storage"):
        settings |= {f"{topic}.topic": f"exact-{topic}", f"{topic}.replication.factor": 1}
    worker = run.program("connect-exact", java("org.apache.kafka.connect.cli.ConnectDistributed",
                                               properties(run.directory / "exact.properties", settings))).start()
    rest = f"http://127.0.0.1:{port}/connectors"
    worker.wait_until(lambda: request(rest) == [], "the worker's REST interface")
    run.node.create_topic("exact")
    request(rest, {"name": "exact", "config": {"connector.class": connect.SOURCE, "tasks.max": "1", "file": str(read), "topic": "exact",
                                               "batch.size": "100", "exactly.once.support": "required"}})
    for done in range(2):
        with open(read, "a") as file:
            file.writelines(f"line {number}\n" for number in range(done * LINES, (done + 1) * LINES))
        wait_for_lines(run, worker, done * LINES + 1)
        worker.kill()
        if done:
            kill_node(run)
        worker.start()
    wait_for_lines(run, worker, 2 * LINES)
    worker.stop()
    require(run.millrace("consume", "exact", "--exit-at-end") == read.read_text(), "the topic is not the same as the file")
    run.say(f"Connect: {2 * LINES} lines of a file are in the topic once each, over two kills of the worker and one of the node")


def wait_for_lines(run: Run, worker: Program, count: int) -> None:
    worker.wait_until(lambda: run.millrace("consume", "exact", "--exit-at-end").count("\n") >= count, f"{count} lines", WAIT_SECONDS)
