"""Flink's exactly-once sink, which commits a transaction with each checkpoint."""

from support import HERE, Run, jars, require

COUNT = 8000


def compile_job(run: Run, name: str) -> list[str]:
    """Returns the command that runs the job."""
    classpath = f"{jars(HERE / 'flink_job')}/*:{run.directory}"
    run.finish("javac", ["javac", "-proc:none", "-cp", classpath, "-d", str(run.directory), str(HERE / "flink_job" / f"{name}.java")])
    return ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "--add-opens=java.base/java.util=ALL-UNNAMED", "-cp", classpath, name]


def check(run: Run) -> None:
    run.node.create_topic("numbers")
    run.finish("flink", [*compile_job(run, "Numbers"), run.node.address, str(COUNT)])
    committed = run.millrace("consume", "numbers", "--exit-at-end").split()
    written = run.millrace("consume", "numbers", "--exit-at-end", "-X", "isolation.level=read_uncommitted").split()
    require(committed == list(map(str, range(COUNT))), f"{len(committed)} numbers are committed, not each of {COUNT} once")
    require(len(written) > COUNT, "the failure left nothing to abort")
    run.say(f"{COUNT} numbers are there once each; {len(written) - COUNT} more were aborted after the failure")
