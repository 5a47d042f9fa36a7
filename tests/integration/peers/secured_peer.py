"""An application on a secured cluster, with a Python client.

    secured_peer.py LIBRARY LOGIN          LIBRARY: confluent or kafka-python

LOGIN is JSON: address, name, ca, and either store (a PEM file with certificate and key) or mechanism, user and password.
It creates the topic `name`. Then it produces each line of standard input, reads it as the group `name`, commits, and prints it.
"""

import json
import sys

SECONDS = 60


def confluent(login):
    import confluent_kafka
    from confluent_kafka import admin

    name = login["name"]
    settings = {"bootstrap.servers": login["address"], **login["librdkafka"]}
    administrator = admin.AdminClient(settings)
    administrator.create_topics([admin.NewTopic(name, 1, 1)])[name].result(SECONDS)
    producer = confluent_kafka.Producer({**settings, "enable.idempotence": True})
    consumer = confluent_kafka.Consumer({**settings, "group.id": name, "auto.offset.reset": "earliest"})
    consumer.subscribe([name])
    for line in sys.stdin:
        producer.produce(name, line.strip())
        producer.flush(SECONDS)
        record = consumer.poll(SECONDS)
        consumer.commit(record, asynchronous=False)
        print(record.value().decode(), flush=True)
    consumer.close()


def kafka_python(login):
    import kafka
    from kafka import admin

    name = login["name"]
    settings = {"bootstrap_servers": login["address"], "ssl_cafile": login["ca"]}
    if "store" in login:
        settings.update(security_protocol="SSL", ssl_certfile=login["store"], ssl_keyfile=login["store"])
    else:
        settings.update(security_protocol="SASL_SSL", sasl_mechanism=login["mechanism"], sasl_plain_username=login["user"],
                        sasl_plain_password=login["password"])
    kafka.KafkaAdminClient(**settings).create_topics([admin.NewTopic(name, 1, 1)])
    producer = kafka.KafkaProducer(**settings)
    consumer = kafka.KafkaConsumer(name, **settings, group_id=name, auto_offset_reset="earliest", consumer_timeout_ms=SECONDS * 1000)
    for line in sys.stdin:
        producer.send(name, line.strip().encode()).get(SECONDS)
        record = next(consumer)
        consumer.commit()
        print(record.value.decode(), flush=True)
    consumer.close()


if __name__ == "__main__":
    {"confluent": confluent, "kafka-python": kafka_python}[sys.argv[1]](json.loads(sys.argv[2]))
