"""Faults that run alone, so that the time to a new leader can be bounded for each kind."""

import contextlib
import dataclasses
import re
import signal
import subprocess
import time
import typing
import urllib.request
from collections.abc import Callable, Iterator

from harness import zone_network as network

WATCHED_TOPICS = ("events", "plain")
ISR_SECONDS = 5  # after a brief fault, until every ISR is full


class Node(typing.Protocol):
    number: int
    address: str
    rack: str
    http: str
    process: subprocess.Popen[bytes]


@dataclasses.dataclass(frozen=True)
class Target:
    node: Node
    controller: Node
    nodes: list[Node]

    def addresses(self, is_meant: Callable[[Node], bool]) -> list[str]:
        return [each.address for each in self.nodes if is_meant(each)]

    @property
    def zone(self) -> list[str]:
        return self.addresses(lambda each: each.rack == self.node.rack)

    @property
    def other_zones(self) -> list[str]:
        return self.addresses(lambda each: each.rack != self.node.rack)

    @property
    def around_zone(self) -> network.Links:
        return network.between(self.zone, self.other_zones)


@contextlib.contextmanager
def signalled(node: Node, number: signal.Signals) -> Iterator[None]:
    node.process.send_signal(number)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


@dataclasses.dataclass(frozen=True)
class Fault:
    begin: Callable[[Target], contextlib.AbstractContextManager[None]]
    seconds: float  # until the node leads nothing; for a brief fault, how long it lasts
    election_seconds: float = 4  # more, if the fault hits the controller
    hits_zone: bool = False
    spares_controller: bool = False
    is_brief: bool = False  # no leader may change


FAULTS = {
    "lone_kill": Fault(lambda t: signalled(t.node, signal.SIGKILL), 2, election_seconds=1),
    "lone_stop": Fault(lambda t: signalled(t.node, signal.SIGTERM), 2, election_seconds=0),
    "lone_pause": Fault(lambda t: signalled(t.node, signal.SIGSTOP), 8),
    "zone_vanishes": Fault(lambda t: network.cut(network.between(t.zone, [*t.other_zones, network.CLIENTS])), 8, hits_zone=True),
    "zone_cut": Fault(lambda t: network.cut(t.around_zone), 8, hits_zone=True),
    "zone_cut_outgoing": Fault(lambda t: network.cut(network.one_way(t.zone, t.other_zones)), 9, hits_zone=True),
    "zone_cut_incoming": Fault(lambda t: network.cut(network.one_way(t.other_zones, t.zone)), 9, hits_zone=True),
    "controller_link_cut": Fault(lambda t: network.cut(network.between([t.node.address], [t.controller.address])), 8, spares_controller=True),
    "only_controller_left": Fault(lambda t: network.cut(network.between([t.node.address], t.addresses(lambda each: each not in (t.node, t.controller)))),
                                  8, spares_controller=True),
    "spike": Fault(lambda t: network.degrade(t.around_zone, hold=3), 3, is_brief=True),
    "brief_pause": Fault(lambda t: signalled(t.node, signal.SIGSTOP), 3, is_brief=True),
    "slow_zone": Fault(lambda t: network.degrade(t.around_zone, delay=0.6), 15, is_brief=True),
}


@dataclasses.dataclass(frozen=True)
class Partition:
    leader: int
    epoch: int
    replicas: list[int]
    isr: list[int]


def partitions(witness: Node) -> list[Partition]:
    """The witness's own metadata, for which it asks no other node."""
    with urllib.request.urlopen(f"http://{witness.http}/debug/state", timeout=20) as response:
        state = response.read().decode()
    topics = "".join(re.findall(rf"^topic (?:{'|'.join(WATCHED_TOPICS)}) .*\n((?:  .*\n)+)", state, re.MULTILINE))
    rows = re.findall(r"leader (-?\d+) epoch (\d+) .* replicas((?: \d+)+) isr((?: \d+)*)", topics)
    assert rows, state
    return [Partition(int(leader), int(epoch), list(map(int, replicas.split())), list(map(int, isr.split()))) for leader, epoch, replicas, isr in rows]


def is_at_rest(witness: Node) -> bool:
    return all(each.leader == each.replicas[0] and len(each.isr) == len(each.replicas) for each in partitions(witness))


def seconds_until(condition: Callable[[], bool], most: float) -> float:
    began = time.monotonic()
    while not condition() and time.monotonic() < began + most:
        time.sleep(0.1)  # the polling interval
    return time.monotonic() - began


def inflict(kind: str, nodes: list[Node], controller: Node) -> tuple[float, float]:
    """Hits the first of the nodes that leads a partition, and may leave its process ended. Returns the seconds until
    the new leaders, or until the full ISRs after a brief fault, and their bound. Requires: is_at_rest()."""
    fault, before = FAULTS[kind], partitions(controller)
    # A leader that still reaches one follower need not be replaced.
    watched = [index for index, each in enumerate(before) if kind != "only_controller_left" or controller.number not in each.replicas]
    leaders = {before[index].leader for index in watched} - ({controller.number} if fault.spares_controller else set())
    if not leaders:
        raise RuntimeError("no node leads a partition that this fault would move")
    target = Target(next(node for node in nodes if node.number in leaders), controller, nodes)
    witness = next(node for node in nodes if node.rack != target.node.rack)
    if fault.is_brief:
        with fault.begin(target):
            time.sleep(fault.seconds)  # the length of the fault
        time.sleep(1)  # a removal from an ISR may have been held up too
        seconds = 1 + seconds_until(lambda: is_at_rest(witness), 4 * ISR_SECONDS)
        has_moved = [each.epoch for each in partitions(witness)] != [each.epoch for each in before]
        return float("inf") if has_moved else seconds, ISR_SECONDS
    hit = {node.number for node in nodes if node is target.node or (fault.hits_zone and node.rack == target.node.rack)}
    bound = fault.seconds + (fault.election_seconds if controller.number in hit else 0)
    with fault.begin(target):
        seconds = seconds_until(lambda: all(each.leader not in {-1, *hit} for index, each in enumerate(partitions(witness)) if index in watched), 2 * bound)
        time.sleep(5)  # clients meet the old leaders and the new ones
    return seconds, bound
