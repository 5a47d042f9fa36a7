"""A producer that sends nothing but Produce requests, each with one batch and acks=all."""

import contextlib
import math
import random
import select
import time
from collections.abc import Iterator

import wire
from compare import clusters

from . import batches


class Producer:
    """Writes to random partitions of one topic, without retries. `stack` closes its connections."""

    def __init__(self, stack: contextlib.ExitStack, cluster: clusters.Cluster, topic: str) -> None:
        self.topic = topic
        self._connections = {node: stack.enter_context(wire.Connection(member.address)) for node, member in enumerate(cluster.members, 1)}
        self._leaders = self._connections[1].leaders(topic)
        self._random = random.Random(2)

    def have_leaders_changed(self) -> bool:
        return self._connections[1].leaders(self.topic) != self._leaders

    def try_write_to_all_partitions(self) -> bool:
        """The first record of a partition creates files. A new leader may still refuse it."""
        batch = next(batches.fill(batches.PAYLOADS["json"](), 0))
        self._leaders = self._connections[1].leaders(self.topic)
        errors = []
        for node in set(self._leaders.values()):
            self._connections[node].send_produce(self.topic, [each for each, leader in self._leaders.items() if leader == node], batch)
            errors += self._connections[node].produce_errors()
        return not errors

    def produce(self, source: Iterator[bytes], requests: int, in_flight_max: int, per_second: float = math.inf) -> int:
        """Returns the bytes of the batches, after all are acknowledged."""
        in_flight = dict.fromkeys(self._connections, 0)
        begin, produced = time.monotonic(), 0
        for number in range(requests):
            while sum(in_flight.values()) >= in_flight_max:
                self._receive(in_flight)
            if (early_seconds := begin + number / per_second - time.monotonic()) > 0:
                time.sleep(early_seconds)  # keeps to the rate
            partition, batch = self._random.randrange(len(self._leaders)), next(source)
            self._connections[self._leaders[partition]].send_produce(self.topic, [partition], batch)
            in_flight[self._leaders[partition]] += 1
            produced += len(batch)
        while any(in_flight.values()):
            self._receive(in_flight)
        return produced

    def _receive(self, in_flight: dict[int, int]) -> None:
        nodes = {self._connections[node].socket: node for node, count in in_flight.items() if count}
        readable, _, _ = select.select(nodes, [], [], wire.ANSWER_SECONDS)
        if not readable:
            raise TimeoutError(f"no response to Produce within {wire.ANSWER_SECONDS} s")
        for node in (nodes[each] for each in readable):
            if errors := self._connections[node].produce_errors(in_flight[node]):
                raise AssertionError(f"node {node} returned error {errors[0]} to Produce")
            in_flight[node] -= 1
