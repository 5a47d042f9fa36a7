"""Clients that keep a cluster in use for a long time at little cost."""

import threading

import confluent_kafka
import harness


class LightLoad(threading.Thread):
    """Writes five records a second to each topic until the test ends; with `group`, a member of it reads them."""

    def __init__(self, test, address, topics, group=None, record_bytes=200):
        super().__init__(daemon=True)
        self.settings = {"bootstrap.servers": address, "reconnect.backoff.max.ms": 500, "log_level": 0}
        self.topics, self.group, self.record = topics, group, bytes(record_bytes)
        self.ends = threading.Event()
        self.start()
        test.addCleanup(self.stop)

    def run(self):
        producer = confluent_kafka.Producer(self.settings)
        if self.group:
            consumer = confluent_kafka.Consumer({**self.settings, "group.id": self.group, "auto.offset.reset": "earliest"})
            consumer.subscribe(self.topics)
        while not self.ends.wait(0.2):
            for topic in self.topics:
                producer.produce(topic, self.record)
            producer.poll(0)
            if self.group:
                harness.poll_batch(consumer, 1000, 0)
        producer.flush(5)
        if self.group:
            consumer.close()

    def stop(self):
        self.ends.set()
        self.join(30)
