"""Writes unique values until its standard input says stop, and notes each ack.

    unique_writer.py ADDRESS TOPIC PARTITIONS NUMBER FILE [PADDING]

FILE gets a JSON line {partition, offset, value, at} for every record that was acked with acks=all by an
idempotent producer, `at` being the monotonic clock, and {error} for one that was given up. PADDING is so
many bytes behind each value. Ends with 1 if the producer met a fatal error.

With PACED in the environment, the writer pauses after every few records. The lines "fast" and "pace" on its
standard input switch the pauses off and on.
"""

import json
import os
import select
import sys
import time

import confluent_kafka

IN_FLIGHT_MAX = 2000
RECORDS_BETWEEN_PAUSES = 50
PAUSE_SECONDS = 0.05


def main(address, topic, partitions, number, path, padding="0"):
    tail = "-" * int(padding)
    fatal = []
    producer = confluent_kafka.Producer({
        "bootstrap.servers": address, "acks": "all", "enable.idempotence": True, "linger.ms": 2,
        "delivery.timeout.ms": 60000, "socket.timeout.ms": 3000,  # a node that stands still never answers
        "reconnect.backoff.max.ms": 200, "retry.backoff.ms": 50,
        "error_cb": lambda error: error.fatal() and fatal.append(error),
        **json.loads(os.environ.get("CLIENT_PROPERTIES", "{}"))})  # such as those of TLS
    with open(path, "w", buffering=1) as acks:
        def on_delivery(error, message):
            acks.write(json.dumps({"error": str(error)} if error is not None else {
                "partition": message.partition(), "offset": message.offset(), "value": message.value().decode(),
                "at": time.monotonic()}) + "\n")
        count = 0
        paced = "PACED" in os.environ
        while not fatal:
            if select.select([sys.stdin], [], [], PAUSE_SECONDS if paced and count % RECORDS_BETWEEN_PAUSES == 0 else 0)[0]:
                command = sys.stdin.buffer.raw.readline().strip()
                if command not in (b"fast", b"pace"):
                    break
                paced = command == b"pace"
            if len(producer) >= IN_FLIGHT_MAX:
                producer.poll(0.05)
                continue
            producer.produce(topic, partition=count % int(partitions), value=f"w{number}-{count}{tail}", on_delivery=on_delivery)
            count += 1
            producer.poll(0)
        left = producer.flush(60)
    if fatal or left:
        sys.exit(f"{left} records unsent, fatal: {fatal[:1]}")


if __name__ == "__main__":
    main(*sys.argv[1:])
