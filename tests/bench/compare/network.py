"""The network between the nodes of a cluster: loopback, or a relay that delays it like the way between two zones."""

import contextlib
import dataclasses

from . import clients, systems


@dataclasses.dataclass(frozen=True)
class Route:
    """The way to one listener: its node binds the first address, and the other nodes connect to the second one."""

    bound: str
    advertised: str


class Network:
    """Owns the relay's process. Clients connect to the nodes directly, as if they were in each leader's zone."""

    def __init__(self, round_trip_ms: float) -> None:
        self.round_trip_ms = round_trip_ms
        self._relayed: list[str] = []
        self._running = contextlib.ExitStack()

    def new_route(self) -> Route:
        port, relay_port = systems.harness.free_ports(2)
        if not self.round_trip_ms:
            return Route(f"127.0.0.1:{port}", f"127.0.0.1:{port}")
        self._relayed.append(f"{relay_port}:{port}")
        return Route(f"127.0.0.1:{port}", f"127.0.0.1:{relay_port}")

    def start(self) -> None:
        """Requires: all routes have been made."""
        if not self._relayed:
            return
        relay = self._running.enter_context(clients.started(
            [systems.harness.BIN / "bench_relay", "--round-trip-us", round(self.round_trip_ms * 1000), *self._relayed]))
        if relay.stdout.readline() != "ready\n":
            raise systems.NodeDied(f"the relay between the nodes did not start: {clients.one_line(relay.stderr.read())}")

    def stop(self) -> None:
        self._running.close()
