"""Writers that increment the same counters with conditional appends (peers/counter_peer.py), and the check of their history."""

import collections
import pathlib
import subprocess
import sys

import harness
from harness import java_peers

PEER = pathlib.Path(__file__).resolve().parents[1] / "peers" / "counter_peer.py"


def command_of(client: str) -> list:
    if client == "java":
        return java_peers.command("CounterPeer")
    return [sys.executable, PEER] if client == "librdkafka" else [harness.require_client("go") / "counter_peer"]


class CounterWriters:
    """`writers` has the number of writers for each client, at least two. The topic has two partitions. Only librdkafka's writers take a pause."""

    def __init__(self, test, cluster, topic: str, writers: dict[str, int], pause_seconds: float | None = None):
        self.test, self.cluster, self.topic = test, cluster, topic
        self.processes: dict[str, subprocess.Popen] = {}
        first, pause = 0, [str(pause_seconds)] if pause_seconds else []
        for client, count in writers.items():
            with open(self.file_of(client, "out"), "wb") as out, open(self.file_of(client, "err"), "wb") as err:
                self.processes[client] = test.enterContext(subprocess.Popen(
                    [*command_of(client), cluster.addresses(), topic, str(first), str(count), *pause], stdin=subprocess.PIPE, stdout=out, stderr=err))
            test.addCleanup(self.processes[client].kill)
            first += count

    def file_of(self, client: str, ending: str) -> pathlib.Path:
        return pathlib.Path(self.cluster.directory) / f"{self.topic}-{client}.{ending}"

    def lines_of(self, client: str) -> list[str]:
        return self.file_of(client, "out").read_text().split("\n")[:-1]

    def wait_for_increments(self, count: int = 5) -> None:
        """Waits until each client has this many more acknowledgements in each partition."""
        def acknowledged() -> dict[tuple[str, str], int]:
            for client, process in self.processes.items():
                self.test.assertIsNone(process.poll(), self.file_of(client, "err").read_text()[-2000:])
            return {(client, partition): sum(line.startswith(partition) for line in self.lines_of(client))
                    for client in self.processes for partition in "01"}
        before = acknowledged()
        harness.wait_until(lambda: all(now >= before[each] + count for each, now in acknowledged().items()), "increments of every client", 120, pause=0.2)

    def finish(self) -> None:
        """Every counter's history counts up from 1, and has every acknowledged increment at its offset."""
        for process in self.processes.values():
            process.communicate(timeout=30)
        records = harness.json_lines(self.cluster.millrace(self.cluster.addresses(), "consume", self.topic, "-e", "-o", "json").stdout)
        histories = collections.defaultdict(list)
        for record in records:
            histories[record["partition"], record["key"]].append(int(record["value"].split()[0]))
        for counter, history in histories.items():
            self.test.assertEqual(history, list(range(1, len(history) + 1)), counter)
        stored = {"{partition} {offset} {key} {value}".format(**record) for record in records}
        for client in self.processes:
            lines = self.lines_of(client)
            self.test.assertEqual(set(lines) - stored, {"refused"}, f"{client} needs conflicts, and may have no other line")
            print(f"{client}: {len(lines) - lines.count('refused')} increments acknowledged, {lines.count('refused')} refused", flush=True)
