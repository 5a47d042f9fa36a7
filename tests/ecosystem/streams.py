"""Kafka Streams, at least once: the counts of words survive a killed program whose state directory is gone."""

import json
import shutil

from support import Run, java, require

WORDS = 100
LINES = 2000
WAIT_SECONDS = 90
REPARTITION = "word-count-words-repartition"
CHANGELOG = "word-count-words-changelog"


def check(run: Run) -> None:
    run.node.create_topic("lines", 2)
    run.node.create_topic("counts", 2)
    state = run.directory / "state"
    program = run.program("word-count", java("WordCount.java", run.node.address, state, "at_least_once"))

    def count_once_more(times: int) -> None:
        """Every word is counted, and what was read is committed: a killed program would count it again."""
        lines = "".join(f"{n}:word{n % WORDS} and word{n * 7 % WORDS}\n" for n in range(LINES))
        run.millrace("produce", "lines", "--key-delimiter", ":", stdin=lines)
        wanted = {f"word{n}": times * 2 * LINES // WORDS for n in range(WORDS)} | {"and": times * LINES}
        program.start()
        program.wait_until(lambda: committed(run) == {"lines": times * LINES, REPARTITION: times * 3 * LINES},
                           "the program to commit all that it has to read", WAIT_SECONDS)
        found = counts(run)
        wrong = {word: (found.get(word), count) for word, count in wanted.items() if found.get(word) != count}
        require(not wrong, f"{len(wrong)} of {len(wanted)} words are counted wrongly, such as (found, wanted) {dict(list(wrong.items())[:3])}")

    count_once_more(1)
    program.kill()
    configs = run.topic(CHANGELOG)["configs"]
    require(configs.get("cleanup.policy") == "compact", f"{CHANGELOG} is not compacted: {configs}")
    shutil.rmtree(state)
    count_once_more(2)
    program.stop()
    run.say(f"{WORDS + 1} words are counted right; a killed program without its state directory restored them from {CHANGELOG}")


def counts(run: Run, address: str | None = None) -> dict[str, int]:
    """Returns the last count of each word. Each word is in one partition, so its last record has its latest count."""
    printed = run.millrace("-b", address or run.node.address, "consume", "counts", "--exit-at-end", "--format", "%k %s\n")
    return {word: int(count) for word, count in (line.split() for line in printed.splitlines())}


def committed(run: Run) -> dict[str, int]:
    """How many records of each topic the program has read and will not read again."""
    done = run.node.millrace("group", "describe", "word-count", "-o", "json", check=False)  # it fails until there is a group
    totals: dict[str, int] = {}
    for partition in (each for item in json.loads(done.stdout)["items"] for each in item["partitions"]):
        totals[partition["topic"]] = totals.get(partition["topic"], 0) + (partition["committed_offset"] or 0)
    return totals
