"""Writes five records a second to each of six partitions, and reads them in a group:

    stall_peer.py ADDRESS TOPIC GROUP [SETTING=VALUE]...

Prints "acked PARTITION MS" and "read PARTITION MS" with the time of day, until it is killed.
"""

import sys
import time

from confluent_kafka import Consumer, KafkaError, Message, Producer


def report(kind: str, error: KafkaError | None, record: Message) -> None:
    if not error:
        print(kind, record.partition(), time.time_ns() // 10**6, flush=True)


def main(address: str, topic: str, group: str, *pairs: str) -> None:
    settings = {"bootstrap.servers": address, "log_level": 0, **dict(pair.split("=") for pair in pairs)}
    producer, consumer = Producer({**settings, "enable.idempotence": True}), Consumer({**settings, "group.id": group})
    consumer.subscribe([topic])
    while True:
        for partition in range(6):
            producer.produce(topic, "x", partition=partition, on_delivery=lambda error, record: report("acked", error, record))
        until = time.monotonic() + 0.2
        while time.monotonic() < until:
            producer.poll(0)
            if (record := consumer.poll(0.05)) is not None:
                report("read", record.error(), record)


main(*sys.argv[1:])
