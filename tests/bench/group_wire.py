"""Raw group requests over dedicated connections, so that the overhead of a client library is not measured.

The last versions without tagged fields that both systems serve, where there are such; errors are Kafka's numbers.
"""

import contextlib
import struct
import time

import wire


def data(value: bytes) -> bytes:
    return struct.pack(">i", len(value)) + value


JOIN_GROUP, SYNC_GROUP, OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR, CONSUMER_GROUP_HEARTBEAT = 11, 14, 8, 9, 10, 68
TOPIC = "offsets-of"
SESSION_MS, REBALANCE_MS = 45_000, 60_000
COORDINATOR_SECONDS = 60
SUBSCRIPTION = struct.pack(">hi", 0, 1) + wire.text(TOPIC) + data(b"")


class GroupError(OSError):
    """The cluster responded with an error."""


def require(error: int, what: str) -> None:
    if error != 0:
        raise GroupError(0, f"{what}: error {error}")


def coordinator_of(connection: wire.Connection, group: str) -> str | None:
    """Returns the coordinator's address; None while there is none."""
    answer = connection.ask(FIND_COORDINATOR, wire.text(group), 0)
    error, _, host, port = answer.number("h"), answer.number("i"), answer.text(), answer.number("i")
    return None if error else f"{host}:{port}"


def locate(addresses: list[str], groups: list[str]) -> dict[str, str]:
    """Returns the coordinator of each group, once it serves the group. The first request to a cluster creates the offsets topic."""
    deadline = time.monotonic() + COORDINATOR_SECONDS
    found: dict[str, str] = {}
    with contextlib.ExitStack() as opened:
        connections = {address: opened.enter_context(wire.Connection(address)) for address in addresses}
        for group in groups:
            while group not in found:
                with contextlib.suppress(GroupError):
                    address = coordinator_of(connections[addresses[0]], group)
                    if address:
                        committed(connections[address], group, 0)
                        found[group] = address
                        continue
                if time.monotonic() > deadline:
                    raise GroupError(0, f"group {group} had no coordinator for {COORDINATOR_SECONDS} s")
                time.sleep(0.01)
    return found


def commit_body(group: str, offsets: dict[int, int], topic: str = TOPIC) -> bytes:
    partitions = b"".join(struct.pack(">iq", partition, offset) + wire.text("") for partition, offset in offsets.items())
    return (wire.text(group) + struct.pack(">i", -1) + wire.text("") + struct.pack(">qi", -1, 1) + wire.text(topic)
            + struct.pack(">i", len(offsets)) + partitions)


def commit(connection: wire.Connection, group: str, offsets: dict[int, int], topic: str = TOPIC) -> None:
    """Commits offsets without being a member of the group."""
    read_commit(connection.ask(OFFSET_COMMIT, commit_body(group, offsets, topic), 2))


def read_commit(answer: wire.Reader) -> None:
    for _ in range(answer.number("i")):
        answer.text()
        for _ in range(answer.number("i")):
            answer.number("i")
            require(answer.number("h"), "a commit")


def committed(connection: wire.Connection, group: str, partition: int) -> int:
    answer = connection.ask(OFFSET_FETCH, wire.text(group) + struct.pack(">i", 1) + wire.text(TOPIC) + struct.pack(">ii", 1, partition), 1)
    answer.number("i"), answer.text(), answer.number("i"), answer.number("i")
    offset = answer.number("q")
    answer.text()
    require(answer.number("h"), "looking up an offset")
    return offset


class Member:
    """One member of a group, whose requests are sent and answered in two steps."""

    def __init__(self, address: str, group: str) -> None:
        self.connection = wire.Connection(address)
        self.group = group
        self.id = ""
        self.generation = -1
        self.others: list[str] = []  # all members, if this one is the group's leader

    def begin_join(self) -> None:
        self.connection.send(JOIN_GROUP, wire.text(self.group) + struct.pack(">ii", SESSION_MS, REBALANCE_MS) + wire.text(self.id)
                             + wire.text("consumer") + struct.pack(">i", 1) + wire.text("range") + data(SUBSCRIPTION), 2)

    def end_join(self) -> None:
        answer = self.connection.answer()
        answer.number("i")
        require(answer.number("h"), "joining")
        self.generation = answer.number("i")
        answer.text()
        leader, self.id = answer.text(), answer.text()
        self.others = []
        for _ in range(answer.number("i")):
            self.others.append(answer.text())
            subscription = answer.number("i")
            answer.at += subscription
        self.leads = leader == self.id

    def begin_sync(self, assignments: dict[str, bytes]) -> None:
        shares = b"".join(wire.text(member) + data(share) for member, share in assignments.items())
        self.connection.send(SYNC_GROUP, wire.text(self.group) + struct.pack(">i", self.generation) + wire.text(self.id)
                             + struct.pack(">i", len(assignments)) + shares, 1)

    def end_sync(self) -> None:
        answer = self.connection.answer()
        answer.number("i")
        require(answer.number("h"), "getting an assignment")


def short_text(value: str) -> bytes:
    """A compact string of less than 127 bytes."""
    return bytes([len(value) + 1]) + value.encode()


class Consumer:
    """A KIP-848 member that never fetches, and revokes partitions as soon as the coordinator asks."""

    def __init__(self, connection: wire.Connection, group: str, member_id: str, topic: str = TOPIC) -> None:
        self.connection = connection
        self.topic = topic
        self.ids = short_text(group) + short_text(member_id)
        self.epoch = 0
        self.owned: bytes | None = b"\1"  # an encoded list that the next heartbeat reports

    def begin_heartbeat(self) -> None:
        no_tags = null = b"\0"
        timeout, topics = (REBALANCE_MS, b"\2" + short_text(self.topic)) if self.epoch == 0 else (-1, null)
        self.connection.send(CONSUMER_GROUP_HEARTBEAT, no_tags + self.ids + struct.pack(">i", self.epoch) + 2 * null + struct.pack(">i", timeout)
                             + topics + 2 * null + (self.owned or null) + no_tags, 1)

    def end_heartbeat(self) -> None:
        answer = self.connection.answer()
        answer.number("b"), answer.number("i")
        require(answer.number("h"), "a heartbeat")
        for _ in ("error message", "member id"):
            length = answer.number("B")
            answer.at += max(0, length - 1)
        self.epoch = answer.number("i")
        answer.number("i")
        # Request and response encode the list alike; two empty lists of tagged fields follow it.
        has_assignment = answer.number("b") > 0
        self.owned = bytes(answer.data[answer.at:-2]) if has_assignment else None
