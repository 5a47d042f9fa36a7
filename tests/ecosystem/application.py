"""A Kafka Streams application with exactly-once and a share group move from Apache Kafka by docs/operations/migration.md."""

import re
import shlex

import streams
from mirror import start_kafka
from share_scripts import CONSUMER
from support import LOG4J, Run, harness, java, require

PAGE = (harness.ROOT / "docs/operations/migration.md").read_text()
COUNT = 1000  # in each step
WAIT_SECONDS = 180


def check(run: Run) -> None:
    harness.fetch.fetch("java")
    here = run.node.address
    with start_kafka(run) as kafka:
        run.millrace("-b", kafka, "topic", "create", "lines", "counts", "orders", "--partitions", "2")
        run.millrace("-b", kafka, "config", "set", "--group", "workers", "share.auto.offset.reset=earliest")
        produce(run, kafka, 0)
        count_words(run, kafka, COUNT)
        jobs = work(run, kafka, COUNT)
        produce(run, kafka, 1)  # the backlog
        move(run, kafka)
        check_way_back(run, kafka)
    count_words(run, here, 3 * COUNT)
    jobs += work(run, here, 2 * COUNT)
    require(sorted(jobs) == list(range(3 * COUNT)), f"the share group has got {len(jobs)} jobs, and not each of {3 * COUNT} once")
    run.say(f"{6 * COUNT} words are counted exactly and {3 * COUNT} jobs delivered once: a third on Kafka, a third as its backlog, a third here")


def produce(run: Run, address: str, step: int) -> None:
    numbers = range(step * COUNT, (step + 1) * COUNT)
    run.millrace("-b", address, "produce", "lines", "--key-delimiter", ":", stdin="".join(f"{n}:word{n % streams.WORDS} and\n" for n in numbers))
    run.millrace("-b", address, "produce", "orders", "--key-delimiter", ":", stdin="".join(f"{n}:{n}\n" for n in numbers))


def count_words(run: Run, address: str, lines: int) -> None:
    """Each run has an empty state directory, so its state comes from the changelog."""
    wanted = {f"word{n}": lines // streams.WORDS for n in range(streams.WORDS)} | {"and": lines}
    program = run.program(f"word-count-{lines}", java("WordCount.java", address, run.directory / f"state-{lines}", "exactly_once_v2")).start()
    program.wait_until(lambda: sum(streams.counts(run, address).values()) >= 2 * lines, "all words to be counted", WAIT_SECONDS)
    program.stop()
    require(streams.counts(run, address) == wanted, "the counts are wrong")


def work(run: Run, address: str, count: int) -> list[int]:
    command = harness.java_command(CONSUMER, "--bootstrap-server", address, "--topic", "orders", "--group", "workers", "--max-messages", str(count))
    return [int(job) for job in run.finish("worker", command, WAIT_SECONDS).split()]


def move(run: Run, kafka: str) -> None:
    """The clusters have no authorizer, and the application has two topics beside those of the page's example."""
    def follow(text: str, command: str, *more: str) -> str:
        line = re.findall(rf"millrace ({command} old[^`\n]*)$", text, re.MULTILINE)[0]
        return str(run.node.millrace(*shlex.split(line.removesuffix("--acls")), *more).stderr)

    def states() -> list[str]:
        return [group["state"] for group in run.items("mirror", "status", "old")[0]["groups"]]

    (run.directory / "old.properties").write_text(f"bootstrap.servers={kafka}\n")
    advice = follow(PAGE, "mirror create", "--topics", "lines|counts")
    require("word-count-words-changelog" in advice, f"the changelog is not named: {advice}")
    follow(advice, "mirror alter")
    harness.wait_until(lambda: states() == ["equal", "equal"], "both groups", WAIT_SECONDS, pause=1)
    require("warning" not in follow(PAGE, "mirror promote"), "the promotion warns")
    follow(PAGE, "mirror delete")


def check_way_back(run: Run, kafka: str) -> None:
    def records(address: str) -> list[str]:
        return sorted(run.millrace("-b", address, "consume", "orders", "--exit-at-end", "--format", "%p %o %s\n").splitlines())

    example = re.findall(r"```properties\n(clusters=.*?)```", PAGE, re.DOTALL)[0]
    internal = ["checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "config.storage", "offset.storage", "status.storage"]
    file = run.directory / "back.properties"
    file.write_text(f"{example}new.bootstrap.servers={run.node.address}\nold.bootstrap.servers={kafka}\nplugin.discovery=service_load\n"
                    + "".join(f"{topic}.replication.factor=1\n" for topic in internal) + "replication.factor=1\n")
    verbose = run.directory / "log4j2.properties"
    verbose.write_text(LOG4J.read_text().replace("level = warn", "level = info"))
    program = run.program("mirror-maker", java("org.apache.kafka.connect.mirror.MirrorMaker", file, heap="512m",
                                               options=[f"-Dlog4j2.configurationFile={verbose}"])).start()
    program.wait_until(lambda: program.log.read_text().count("Resetting offset for partition orders-") >= 2, "its start", WAIT_SECONDS)
    produce(run, run.node.address, 2)
    program.wait_until(lambda: records(kafka) == records(run.node.address), "the new records at the same offsets", WAIT_SECONDS)
    program.stop()
    run.say(f"MirrorMaker 2 has appended {COUNT} new records to the original topic, at the same offsets")
