"""A Flink job takes a savepoint on Apache Kafka, and resumes from it on a promoted mirror."""

import flink
from mirror import start_kafka
from support import Run, require

COUNT = 3000  # in each step


def check(run: Run) -> None:
    def produce(address: str, first: int) -> None:
        run.millrace("-b", address, "produce", "events", "--key-delimiter", ":", stdin="".join(f"{n}:{n}\n" for n in range(first, first + COUNT)))

    def read(address: str, count: int, *savepoint: str) -> tuple[str, list[int]]:
        taken, *values = run.finish("flink", [*job, address, str(count), str(run.directory), *savepoint]).split()
        return taken, sorted(map(int, values))

    job = flink.compile_job(run, "Resume")
    with start_kafka(run) as kafka:
        run.millrace("-b", kafka, "topic", "create", "events", "--partitions", "3")
        # The logs do not start at offset 0, so a copy that numbers the records again would have other offsets.
        produce(kafka, -COUNT)
        run.millrace("-b", kafka, "topic", "delete-records", "events", "--before", "end", "--yes")
        produce(kafka, 0)
        savepoint, before = read(kafka, COUNT)
        produce(kafka, COUNT)
        (run.directory / "kafka.properties").write_text(f"bootstrap.servers={kafka}\n")
        run.millrace("mirror", "create", "kafka", "--topics", "events")
        run.millrace("mirror", "promote", "kafka")
    produce(run.node.address, 2 * COUNT)
    _, after = read(run.node.address, 2 * COUNT, savepoint)
    require(before + after == list(range(3 * COUNT)), f"the job has read {len(before)} and {len(after)} numbers, not each of {3 * COUNT} once")
    run.say(f"after {COUNT} records on Kafka, the job read the next {COUNT} from the copy, and {COUNT} that were written here")
