"""kafka-console-share-consumer.sh and kafka-share-groups.sh."""

from support import Run, harness, require

CONSUMER = "org.apache.kafka.tools.consumer.ConsoleShareConsumer"
GROUPS = "org.apache.kafka.tools.consumer.group.ShareGroupCommand"
COUNT = 10


def check(run: Run) -> None:
    def command(program: str, *arguments: str) -> list[str]:
        return list(harness.java_command(program, "--bootstrap-server", run.node.address, *arguments))

    def groups(*arguments: str) -> list[dict[str, str]]:
        """Returns the rows of the table that the script prints."""
        [heading, *rows] = [line.split() for line in run.finish("kafka-share-groups", command(GROUPS, *arguments)).splitlines() if line.strip()]
        return [dict(zip(heading, row, strict=False)) for row in rows]

    def progress() -> list[tuple[str, str]]:
        return [(row["START-OFFSET"], row["LAG"]) for row in groups("--describe", *group)]

    harness.fetch.fetch("java")
    group = ("--group", "workers")
    run.millrace("topic", "create", "jobs", "--partitions", "1")
    run.millrace("config", "set", "share.auto.offset.reset=earliest", *group)
    run.millrace("produce", "jobs", stdin="".join(f"{number}\n" for number in range(COUNT)))
    consume = command(CONSUMER, "--topic", "jobs", *group)
    member = run.program("console-share-consumer", consume).start()
    member.wait_until(lambda: str(COUNT - 1) in member.log.read_text().split(), "the records")
    member.wait_until(lambda: progress() == [(str(COUNT), "0")], "the group to have no lag")
    require([(row["GROUP"], row["STATE"]) for row in groups("--list", "--state")] == [("workers", "Stable")], "--list lacks the group")
    require([row["#MEMBERS"] for row in groups("--describe", "--state", *group)] == ["1"], "--state lacks the member")
    require([row["ASSIGNMENT"] for row in groups("--describe", "--members", *group)] == ["jobs:0"], "--members lacks the assignment")
    member.stop()

    groups("--reset-offsets", "--to-earliest", "--topic", "jobs", "--execute", *group)
    require(progress() == [("0", str(COUNT))], "the reset has no effect")
    printed = run.finish("console-share-consumer", [*consume, "--reject", "--max-messages", str(COUNT)])
    require(printed.split() == list(map(str, range(COUNT))), f"after the reset, the consumer prints {printed!r}")
    require(progress() == [(str(COUNT), "0")], "rejected records are not finished")
    groups("--delete-offsets", "--topic", "jobs", *group)
    require(run.items("group", "describe", "workers")[0]["partitions"] == [], "the offsets are not deleted")
    groups("--delete", *group)
    require(run.items("group", "list") == [], "the group is not deleted")
