"""Gets tokens by the client credentials grant, and writes and reads one record after the other until standard input ends.
Prints the number of each record that it has read back, and fails at the first error.

token_peer.py ADDRESS TOPIC TOKEN_URL CLIENT_ID SECRET
"""

import itertools
import select
import sys

import confluent_kafka

address, topic, url, client_id, secret = sys.argv[1:]
settings = {"bootstrap.servers": address, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.token.endpoint.url": url, "sasl.oauthbearer.client.id": client_id,
            "sasl.oauthbearer.client.secret": secret, "error_cb": lambda error: sys.exit(f"error: {error}")}
producer = confluent_kafka.Producer(settings)
consumer = confluent_kafka.Consumer({**settings, "group.id": client_id, "enable.auto.commit": False})
consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
for number in itertools.count():
    if select.select([sys.stdin], [], [], 0.05)[0]:
        break
    producer.produce(topic, str(number))
    producer.flush(30)
    record = consumer.poll(30)
    if record is None or record.value() != str(number).encode():
        sys.exit(f"record {number} did not arrive: {record and (record.error() or record.value())}")
    print(number, flush=True)
