"""Transactional producers that each send offsets of a group of their own:  offset_senders_peer.py ADDRESS TOPIC COUNT

Each prints its number after every commit.
"""

import contextlib
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def send_offsets(address: str, topic: str, number: int) -> None:
    group = Consumer({"group.id": f"readers-{number}", "log_level": 0}).consumer_group_metadata()
    producer = Producer({"bootstrap.servers": address, "transactional.id": f"sender-{number}", "log_level": 0})
    producer.init_transactions()
    for offset in itertools.count():
        try:
            producer.begin_transaction()
            for partition in range(3):
                producer.produce(topic, b"x", partition=partition)
            producer.flush()
            time.sleep(0.5)  # the application's work, during which the client notices a change of the cluster
            producer.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], group)
            producer.commit_transaction()
            os.write(1, b"%d\n" % number)
        except KafkaException:
            with contextlib.suppress(KafkaException):
                producer.abort_transaction()


if __name__ == "__main__":
    for each in range(int(sys.argv[3])):
        threading.Thread(target=send_offsets, args=(sys.argv[1], sys.argv[2], each)).start()
