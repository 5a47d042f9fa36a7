"""Reads a topic from its beginning with a Python client's default settings, until it is killed.

    consumer.py confluent-kafka|kafka-python|aiokafka ADDRESS TOPIC PARTITIONS

Prints "record PARTITION OFFSET VALUE" for every record. Only the chosen library has to be on PYTHONPATH.
"""

import asyncio
import os
import sys


def print_record(partition: int, offset: int, value: bytes) -> None:
    # One write, so that the log lines of librdkafka's threads cannot split it.
    os.write(sys.stdout.fileno(), b"record %d %d %s\n" % (partition, offset, value))


def consume_with_confluent_kafka(address: str, topic: str, partitions: range) -> None:
    from confluent_kafka import Consumer, TopicPartition
    consumer = Consumer({"bootstrap.servers": address, "group.id": topic, "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, 0) for partition in partitions])
    while True:
        message = consumer.poll()
        if message.error():
            sys.exit(str(message.error()))
        print_record(message.partition(), message.offset(), message.value())


def consume_with_kafka_python(address: str, topic: str, partitions: range) -> None:
    from kafka import KafkaConsumer, TopicPartition
    consumer = KafkaConsumer(bootstrap_servers=address, auto_offset_reset="earliest")
    consumer.assign([TopicPartition(topic, partition) for partition in partitions])
    for record in consumer:
        print_record(record.partition, record.offset, record.value)


def consume_with_aiokafka(address: str, topic: str, partitions: range) -> None:
    from aiokafka import AIOKafkaConsumer, TopicPartition

    async def consume() -> None:
        async with AIOKafkaConsumer(bootstrap_servers=address, auto_offset_reset="earliest") as consumer:
            consumer.assign([TopicPartition(topic, partition) for partition in partitions])
            async for record in consumer:
                print_record(record.partition, record.offset, record.value)
    asyncio.run(consume())


CLIENTS = {"confluent-kafka": consume_with_confluent_kafka, "kafka-python": consume_with_kafka_python, "aiokafka": consume_with_aiokafka}

if __name__ == "__main__":
    CLIENTS[sys.argv[1]](sys.argv[2], sys.argv[3], range(int(sys.argv[4])))
