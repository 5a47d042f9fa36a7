"""Burrow, of Debian's package: it reads `__consumer_offsets` itself, and shows how far a group is behind whose consumer has stopped."""

import shutil

import lag
from support import Run, free_ports, request, require
from zookeeper_server import start_zookeeper

CONFIG = """
[general]
pidfile="{directory}/burrow.pid"
[zookeeper]
servers=["127.0.0.1:{zookeeper}"]
[client-profile.ours]
client-id="burrow"
kafka-version="2.0.0"
[cluster.ours]
class-name="kafka"
servers=["{node}"]
client-profile="ours"
offset-refresh=1
[consumer.ours]
class-name="kafka"
cluster="ours"
servers=["{node}"]
client-profile="ours"
[httpserver.default]
address="127.0.0.1:{http}"
"""


def check(run: Run) -> None:
    program = shutil.which("Burrow")
    require(program, "there is no Burrow; install Debian's package burrow")
    lag.leave_group_behind(run)
    zookeeper, http = free_ports(2)
    start_zookeeper(run, zookeeper)  # Burrow does not start without it; Millrace stores nothing there
    directory = run.directory / "burrow"
    directory.mkdir()
    (directory / "burrow.toml").write_text(CONFIG.format(directory=directory, zookeeper=zookeeper, node=run.node.address, http=http))
    burrow = run.program("burrow", [str(program), "--config-dir", str(directory)]).start()
    url = f"http://127.0.0.1:{http}/v3/kafka/ours/consumer/{lag.GROUP}/lag"

    def shown() -> int:
        """Returns the lag that Burrow shows. It knows a partition only once it has both the committed and the end offset."""
        return int(request(url)["status"]["totallag"])
    burrow.wait_until(lambda: shown() == lag.UNREAD, f"a lag of {lag.UNREAD}")
    run.say(f"Burrow shows that the stopped group is {lag.UNREAD} records behind")
