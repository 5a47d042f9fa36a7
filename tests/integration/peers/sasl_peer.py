"""Python clients that authenticate with SASL: prints the error that they get, and after how long.

    sasl_peer.py LIBRARY ADDRESS TOPIC MECHANISM USER PASSWORD   > {"error": null or TEXT, "seconds": NUMBER}

LIBRARY is confluent or kafka-python. A client without an error has written a record and read it again.
"""

import json
import logging
import sys
import time

SECONDS_MAX = 20


def confluent(address, topic, mechanism, user, password):
    import confluent_kafka

    errors = []
    settings = {"bootstrap.servers": address, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
                "sasl.username": user, "sasl.password": password, "error_cb": errors.append}
    producer = confluent_kafka.Producer(settings)
    partition = confluent_kafka.TopicPartition(topic, 0)
    acked = []
    producer.produce(topic, value=user, partition=0, on_delivery=lambda error, record: acked.append((error, record)))
    deadline = time.monotonic() + SECONDS_MAX
    while not acked and not any(error.code() == confluent_kafka.KafkaError._AUTHENTICATION for error in errors):
        producer.poll(0.05)
        if time.monotonic() > deadline:
            return f"nothing within {SECONDS_MAX} s: {errors}"
    if not acked:
        return str(errors[0])
    error, record = acked[0]
    if error is not None:
        return str(error)
    consumer = confluent_kafka.Consumer({**settings, "group.id": "sasl"})
    partition.offset = record.offset()
    consumer.assign([partition])
    read = consumer.poll(SECONDS_MAX)
    consumer.close()
    return None if read is not None and read.value() == user.encode() else f"read {read}"


def kafka_python(address, topic, mechanism, user, password):
    import kafka

    told = []

    class Told(logging.Handler):
        def emit(self, record):
            told.append(record.getMessage())

    logging.getLogger("kafka").addHandler(Told(logging.ERROR))
    settings = {"bootstrap_servers": address, "security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": mechanism,
                "sasl_plain_username": user, "sasl_plain_password": password, "api_version": (2, 0, 0)}
    try:
        producer = kafka.KafkaProducer(**settings, max_block_ms=1000, retries=0)
        sent = producer.send(topic, user.encode(), partition=0).get(SECONDS_MAX)
        consumer = kafka.KafkaConsumer(**settings, consumer_timeout_ms=SECONDS_MAX * 1000)
        partition = kafka.TopicPartition(topic, 0)
        consumer.assign([partition])
        consumer.seek(partition, sent.offset)
        return None if next(consumer).value == user.encode() else "read another record"
    except kafka.errors.KafkaError as error:
        return f"{type(error).__name__}: {error}; {' '.join(told)}"


if __name__ == "__main__":
    start = time.monotonic()
    error = {"confluent": confluent, "kafka-python": kafka_python}[sys.argv[1]](*sys.argv[2:])
    print(json.dumps({"error": error, "seconds": time.monotonic() - start}))
