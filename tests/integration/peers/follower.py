"""Reads a topic from its beginning, as it grows, until its standard input says stop.

    follower.py ADDRESS TOPIC PARTITIONS FILE

FILE gets a line "partition offset value" for every record.
"""

import select
import sys

import confluent_kafka


def main(address, topic, partitions, path):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False,
                                         "auto.offset.reset": "error", "socket.timeout.ms": 3000, "reconnect.backoff.max.ms": 200})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in range(int(partitions))])
    with open(path, "w", buffering=1) as seen:
        while not select.select([sys.stdin], [], [], 0)[0]:
            for message in consumer.consume(1000, 0.1):
                if not message.error():  # librdkafka recovers from most errors; otherwise records are missing from the file
                    seen.write(f"{message.partition()} {message.offset()} {message.value().decode()}\n")
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
