"""./dev bench console: the console of three nodes with many topics and groups.

The first view is the time from the start of the navigation until the overview shows its verdict and both tables, in Chromium with an
empty cache, on a node whose reports have expired. The cost of a refresh is the CPU time that the serving node uses for the overview's
requests, beyond what it uses between refreshes. The event loops work in bursts, so their share comes from a metric. A producer writes
to some topics all the time.
"""

import argparse
import contextlib
import http.client
import itertools
import os
import pathlib
import re
import statistics
import sys
import threading
import time
import unittest
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

import confluent_kafka
import group_wire
import harness
import wire
from harness.quorum_cluster import QuorumCluster

OVERVIEW = ("session", "cluster", "history?range=hour", "groups?sort=lag_ms&order=desc&limit=5", "topics?sort=bytes_in&order=desc&limit=5")
REFRESH_SECONDS = 2
REFRESHES = 21
IDLE_SECONDS = 30
REPORTS_EXPIRE_SECONDS = 6
BUSY_TOPICS = 200
RECORDS_PER_SECOND = 200
# The threads that work for the console. Those that write the producer's records would only add noise.
CONSOLE_THREADS = ("http", "metadata", "grpc")
WATCH_FIRST_VIEW = """
new MutationObserver(() => {
  if (!window.shownAfter && document.querySelectorAll('.columns tbody').length === 2) requestAnimationFrame(() => { window.shownAfter ??= performance.now(); });
}).observe(document, {subtree: true, childList: true});
"""


def cpu_ms(node: harness.Node) -> float:
    threads = [each for each in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir() if (each / "comm").read_text().startswith(CONSOLE_THREADS)]
    return sum(int((each / "schedstat").read_text().split()[0]) for each in threads) / 1e6


def loop_cpu_ms(node: harness.Node) -> float:
    return 1000 * float(re.findall(r"^millrace_console_loop_cpu_seconds_total (.*)", node.metrics(), re.MULTILINE)[0])


def topic_name(number: int) -> str:
    return f"team-{number % 40}.service-events-{number}"


@contextlib.contextmanager
def traffic(cluster: QuorumCluster, topics: int) -> Iterator[None]:
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.address})
    has_ended = threading.Event()

    def produce() -> None:
        for number in itertools.count():
            if has_ended.wait(1 / RECORDS_PER_SECOND):
                return
            producer.produce(topic_name(number % min(topics, BUSY_TOPICS)), bytes(1_000), partition=0)

    thread = threading.Thread(target=produce)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
    assert producer.flush(60) == 0


def fill(cluster: QuorumCluster, topics: int, groups: int) -> None:
    """Each topic has one partition with three replicas and a record; each group has offsets in five topics."""
    names = [topic_name(number) for number in range(topics)]
    for first in range(0, topics, 500):
        cluster.millrace(cluster.address, "--timeout", "2m", "topic", "create", *names[first:first + 500], "-p", "1")
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.address, "message.timeout.ms": 600_000})
    producer.list_topics(timeout=60)
    for name in names:
        producer.produce(name, bytes(100), partition=0)
    assert producer.flush(600) == 0
    coordinators = group_wire.locate(cluster.address.split(","), [f"group-{number}" for number in range(groups)])
    for number, (group, address) in enumerate(coordinators.items()):
        with wire.Connection(address) as connection:
            for each in range(5):
                group_wire.commit(connection, group, {0: 0}, names[(5 * number + each) % topics])
    cluster.millrace(cluster.address, "cluster", "health", "--wait", "5m")


def first_view_ms(node: harness.Node) -> float:
    from harness.browser import Browser
    with contextlib.closing(Browser()) as browser:
        browser.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": WATCH_FIRST_VIEW})
        # The first view must find no cached report, and a request that checked for one would fill the cache again.
        time.sleep(REPORTS_EXPIRE_SECONDS)
        browser.open(f"http://{node.http}")
        shown_after = float(harness.wait_until(lambda: browser.driver.execute_script("return window.shownAfter"), "the overview", pause=1))
        assert browser.text("#notices") == "", browser.text("#notices")
        return shown_after


def refresh_costs_ms(node: harness.Node, count: int) -> list[float]:
    connection = http.client.HTTPConnection(node.http)
    costs = []
    for _ in range(count):
        began, before = time.monotonic(), cpu_ms(node)
        for path in OVERVIEW:
            connection.request("GET", f"/api/v1/{path}")
            response = connection.getresponse()
            assert response.status == 200 and response.read()
        took, used = time.monotonic() - began, cpu_ms(node) - before
        before = cpu_ms(node)
        # The page pauses this long between refreshes. The pause also measures the idle CPU use that is subtracted.
        time.sleep(REFRESH_SECONDS)
        costs.append(used - (cpu_ms(node) - before) * took / REFRESH_SECONDS)
    return costs


def print_refresh_cost(node: harness.Node) -> None:
    began, before = time.monotonic(), loop_cpu_ms(node)
    # This is the interval over which the benchmark measures the idle event loops.
    time.sleep(IDLE_SECONDS)
    idle_ended, after_idle = time.monotonic(), loop_cpu_ms(node)
    costs = refresh_costs_ms(node, REFRESHES)
    idle_rate = (after_idle - before) / (idle_ended - began)
    loops = (loop_cpu_ms(node) - after_idle - idle_rate * (time.monotonic() - idle_ended)) / REFRESHES
    print(f"CPU of a refresh: mean {statistics.mean(costs) + loops:.1f} ms, of which {loops:.1f} on the event loops; "
          f"the other threads: median {statistics.median(costs):.1f}, highest {max(costs):.1f}")
    print(f"without a viewer, the event loops measure for {idle_rate:.1f} ms a second")


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser(prog="./dev bench console", description=__doc__)
    parser.add_argument("--topics", type=int, default=10_000)
    parser.add_argument("--groups", type=int, default=2_000)
    options = parser.parse_args(arguments)
    if os.environ.get("MILLRACE_OPTIONS_ONLY"):  # ./dev checks the options before it builds
        return
    owner = unittest.TestCase()
    try:
        cluster = QuorumCluster(owner, 3)
        for node in cluster.nodes:
            node.settings["millrace.partitions.max"] = str(options.topics + 1_000)
        cluster.start()
        fill(cluster, options.topics, options.groups)
        node = cluster.nodes[0]
        with traffic(cluster, options.topics):
            views = [first_view_ms(node) for _ in range(5)]
            print(f"first view: median {statistics.median(views):.0f} ms ({min(views):.0f} to {max(views):.0f})")
            print_refresh_cost(node)
    finally:
        owner.doCleanups()
