"""Copies the topic `in` to the topic NAME exactly once, and aborts every fifth transaction:  copy_peer.py ADDRESS NAME [TOPIC RECORDS]

With TOPIC it copies that topic, in transactions of so many records at most. It exits at any error; the caller restarts it.
SIGALRM ends it when the client hangs for COPY_HANG_SECONDS.
"""

import itertools
import os
import signal
import sys

import client_settings
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, libversion

HANG_SECONDS = int(os.environ.get("COPY_HANG_SECONDS", "150"))


def rewind(consumer):
    for partition in consumer.committed(consumer.assignment(), 30):
        partition.offset = partition.offset if partition.offset >= 0 else OFFSET_BEGINNING
        consumer.seek(partition)


def main(address, name, topic="in", records="51"):
    common = {"bootstrap.servers": address, "reconnect.backoff.max.ms": 500, "topic.metadata.refresh.interval.ms": 2000, **client_settings.inherited()}
    # See docs/operations/transactions.md; without it the producer can hang after an outage of all nodes.
    recovery = {"metadata.recovery.strategy": "none"} if libversion()[1] >= 0x020A0000 else {}
    producer = Producer({**common, **recovery, "transactional.id": name, "transaction.timeout.ms": 10_000})
    producer.init_transactions(30)
    consumer = Consumer({**common, "group.id": name, "group.instance.id": name, "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, "session.timeout.ms": 6000})
    revoked = []
    consumer.subscribe([topic], on_revoke=lambda _, partitions: revoked.extend(partitions))
    for number in itertools.count(1):
        while (message := consumer.poll(1)) is None:
            pass
        revoked.clear()
        producer.begin_transaction()
        for left in reversed(range(int(records))):
            if message.error():
                raise KafkaException(message.error())
            producer.produce(name, message.value(), partition=message.partition())
            if left == 0 or (message := consumer.poll(0)) is None:
                break
        if revoked:  # they have no position any more, so the transaction would commit their records without offsets
            sys.exit("partitions were revoked during a transaction")
        positions = [each for each in consumer.position(consumer.assignment()) if each.offset >= 0]
        signal.alarm(HANG_SECONDS)  # the call ignores its timeout
        producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), 30)
        signal.alarm(0)
        if number % 5:
            producer.commit_transaction(30)
        else:
            producer.flush(30)
            producer.abort_transaction(30)
            rewind(consumer)


if __name__ == "__main__":
    main(*sys.argv[1:])
