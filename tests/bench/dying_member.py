"""A group of librdkafka consumers (KIP-848) reads a topic under load, and one of them is killed; prints one JSON object.

    dying_member.py ADDRESSES TOPIC PARTITIONS MEMBERS      (needs the confluent-kafka of tests/clients)
"""

import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import confluent_kafka

RECORDS_S = 200
UNDER_WAY_SECONDS = 2  # newer records do not count as unread
SETTLE_SECONDS = 180


class Member(threading.Thread):
    def __init__(self, addresses: str, topic: str) -> None:
        super().__init__(daemon=True)
        self.partitions: set[int] = set()
        self.read: list[int] = []
        self.consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": "dying", "group.protocol": "consumer",
                                                  "auto.offset.reset": "earliest", "log_level": 0})
        self.consumer.subscribe([topic], on_assign=lambda _, new: self.partitions.update(each.partition for each in new),
                                on_revoke=lambda _, gone: self.partitions.difference_update(each.partition for each in gone))
        self.start()

    def run(self) -> None:
        while True:
            messages = self.consumer.consume(1000, 0.1)
            self.read += [int(message.value()) for message in messages if message.error() is None]


def produce(addresses: str, topic: str, partitions: int, written_at: dict[int, float]) -> None:
    """Notes when each record was acknowledged."""
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "linger.ms": 100, "log_level": 0})
    begin = time.monotonic()
    for number in range(sys.maxsize):
        time.sleep(max(0, begin + number / RECORDS_S - time.monotonic()))  # keeps the rate
        producer.produce(topic, str(number), partition=number % partitions,
                         on_delivery=lambda error, _, number=number: error or written_at.setdefault(number, time.monotonic()))
        producer.poll(0)


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + SETTLE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"waited {SETTLE_SECONDS} s for {what}")
        time.sleep(0.02)


def measure(addresses: str, topic: str, partitions: int, count: int) -> dict[str, float]:
    # The victim exits when its standard input closes, so with this process at the latest.
    victim = subprocess.Popen([sys.executable, __file__, addresses, topic], stdin=subprocess.PIPE)
    members = [Member(addresses, topic) for _ in range(count - 1)]
    wait_until(lambda: all(len(member.partitions) == partitions // count for member in members), "equal shares")
    written_at: dict[int, float] = {}
    threading.Thread(target=produce, args=(addresses, topic, partitions, written_at), daemon=True).start()
    wait_until(lambda: all(member.read and member.read[-1] > partitions for member in members), "every member to read")
    owned = set().union(*(member.partitions for member in members))
    killed = time.monotonic()
    victim.kill()
    victim.wait()
    wait_until(lambda: sum(len(member.partitions) for member in members) == partitions, "the others to take over")
    settled = time.monotonic()
    read = {number for member in members for number in member.read}
    meanwhile = {number for number, at in dict(written_at).items() if killed <= at <= settled - UNDER_WAY_SECONDS}
    unread = meanwhile - read
    return {"settled_ms": (settled - killed) * 1000, "written_records": len(meanwhile), "unread_records": len(unread),
            "lagging_records": sum(number % partitions in owned for number in unread)}


if __name__ == "__main__":
    if len(sys.argv) == 3:
        Member(*sys.argv[1:])
        sys.stdin.read()
    else:
        print(json.dumps(measure(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))), flush=True)
    os._exit(0)  # the members' threads do not end
