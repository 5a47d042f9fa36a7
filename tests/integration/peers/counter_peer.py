"""Increments counters with conditional appends until standard input ends:  counter_peer.py ADDRESS TOPIC FIRST COUNT [PAUSE]

Writers FIRST to FIRST + COUNT - 1 each have a consumer and a producer. An even writer uses partition 0 and millrace.if.offset,
an odd one partition 1 and millrace.if.key.unchanged.after. A value is the counter's new value and an id of the attempt.
Prints "PARTITION OFFSET KEY VALUE" for each acknowledged record, and "refused" for each INVALID_RECORD.
A writer reads for up to PAUSE seconds between its attempts.
"""

import itertools
import os
import random
import sys
import threading

import client_settings
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

ADDRESS, TOPIC = sys.argv[1:3]
PAUSE_SECONDS = float(sys.argv[5]) if len(sys.argv) > 5 else 0.2


def report(error: KafkaError | None, message) -> None:
    if error is None:
        os.write(1, f"{message.partition()} {message.offset()} {message.key().decode()} {message.value().decode()}\n".encode())
    elif error.code() == KafkaError.INVALID_RECORD:
        os.write(1, b"refused\n")


def write(number: int) -> None:
    partition = number % 2
    consumer = Consumer({"bootstrap.servers": ADDRESS, "group.id": "unused", "enable.auto.commit": False, **client_settings.inherited()})
    consumer.assign([TopicPartition(TOPIC, partition, 0)])
    producer = Producer({"bootstrap.servers": ADDRESS, "linger.ms": 0, "enable.idempotence": number % 3 == 0,
                         "compression.type": "zstd" if number % 4 < 2 else "none", **client_settings.inherited()})
    counters: dict[str, int] = {}
    read_to = -1
    for attempt in itertools.count():
        for message in consumer.consume(10_000, random.uniform(0, PAUSE_SECONDS)):
            if not message.error():
                counters[message.key().decode()], read_to = int(message.value().split()[0]), message.offset()
        key = f"counter-{random.randrange(3)}"
        condition = ("millrace.if.key.unchanged.after", str(read_to)) if partition else ("millrace.if.offset", str(read_to + 1))
        producer.produce(TOPIC, f"{counters.get(key, 0) + 1} librdkafka-{number}-{attempt}", key, partition=partition, on_delivery=report, headers=[condition])
        producer.flush()


for writer in range(int(sys.argv[3]), int(sys.argv[3]) + int(sys.argv[4])):
    threading.Thread(target=write, args=(writer,), daemon=True).start()
sys.stdin.read()
os._exit(0)
