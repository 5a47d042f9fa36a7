"""Six nodes in three zones on a zone_network. Zone Z has the voter Z and the node Z + 3."""

import pathlib
import unittest

from harness import BIN, zone_network
from harness.quorum_cluster import QuorumCluster, QuorumNode

NODES = range(1, 7)
ZONES = (1, 2, 3)


def zone_of(node: int) -> int:
    return (node - 1) % len(ZONES) + 1


def around(zone: int, with_clients: bool = False) -> zone_network.Links:
    """The links between the zone's nodes and all others."""
    inner = [zone_network.address_of(node) for node in NODES if zone_of(node) == zone]
    outer = [zone_network.address_of(node) for node in NODES if zone_of(node) != zone]
    return zone_network.between(inner, outer + [zone_network.CLIENTS] * with_clients)


class ZoneNode(QuorumNode):
    def place(self) -> None:
        self.address, self.http = (f"{zone_network.address_of(self.number)}:{port}" for port in (9092, 9644))
        self.settings.update({"millrace.http.listener": self.http, "millrace.journal.bytes": str(8 << 20), "offsets.topic.num.partitions": "6"})

    def command(self) -> list[str]:
        return [*zone_network.inside(self.number), *super().command()]


class ZoneCluster(QuorumCluster):
    node_class = ZoneNode

    def __init__(self, test: unittest.TestCase, programs: pathlib.Path = BIN) -> None:
        super().__init__(test, len(ZONES), programs)
        for number in NODES[len(ZONES):]:
            self.add(number)

    def peer_of(self, number: int) -> str:
        return f"{zone_network.address_of(number)}:9093"
