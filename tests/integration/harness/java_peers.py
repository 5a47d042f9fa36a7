"""The Java programs in peers/, compiled once for all tests. Compiling one takes longer than running it."""

import fcntl
import functools
import hashlib
import pathlib
import tempfile

import harness

SOURCES = sorted((pathlib.Path(__file__).resolve().parents[1] / "peers").glob("*.java"))


@functools.cache
def classes() -> pathlib.Path:
    """The folder of the class files, beside Kafka's jars. Its name changes with the sources and with the jars."""
    jars = harness.require_client("java")
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in SOURCES)).hexdigest()
    folder = jars.with_name(f"{jars.name}-peers-{digest[:12]}")
    with open(f"{jars}-peers.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # of several tests, one compiles and the others wait
        if not folder.is_dir():
            with tempfile.TemporaryDirectory(dir=jars.parent, prefix=".peers-") as temporary:
                staging = pathlib.Path(temporary) / "classes"
                harness.javac(SOURCES, staging)
                staging.rename(folder)
    return folder


def command(name: str) -> list[str]:
    """The command that runs peers/NAME.java."""
    return harness.java_command(name, classes=classes())
