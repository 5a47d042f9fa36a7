"""A member of a group until SIGTERM:  member_peer.py ADDRESSES GROUP TOPIC classic|consumer

Prints "PID EVENT PARTITION OFFSET" for what it reads, commits, gets and gives up. A topic that begins with ^ is a pattern.
"""

import os
import signal
import sys
import threading
from collections.abc import Callable

import confluent_kafka


def note(event: str, partition: int, offset: int = 0) -> None:
    os.write(1, f"{os.getpid()} {event} {partition} {offset}\n".encode())


def note_all(event: str) -> Callable[[confluent_kafka.Consumer, list], None]:
    def callback(_: confluent_kafka.Consumer, partitions: list) -> None:
        for each in partitions:
            note(event, each.partition)
    return callback


def main(addresses: str, group: str, topic: str, protocol: str) -> None:
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    classic = {"partition.assignment.strategy": "cooperative-sticky", "heartbeat.interval.ms": 200} if protocol == "classic" else {}
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": addresses, "group.id": group, "group.protocol": protocol, "enable.auto.commit": False,
        "auto.offset.reset": "earliest", "reconnect.backoff.max.ms": 500, "fetch.wait.max.ms": 200, **classic})
    consumer.subscribe([topic], on_assign=note_all("assigned"), on_revoke=note_all("revoked"), on_lost=note_all("lost"))
    while not stopped.is_set():
        messages = [message for message in consumer.consume(50, 0.1) if message.error() is None]
        for message in messages:
            note("read", message.partition(), message.offset())
        try:
            for done in consumer.commit(asynchronous=False) if messages else []:
                if done.error is None and done.offset >= 0:
                    note("committed", done.partition, done.offset)
        except confluent_kafka.KafkaException as error:
            print(error, file=sys.stderr)
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
