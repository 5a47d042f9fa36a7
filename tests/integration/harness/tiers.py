"""Clusters with tiered storage."""

import os
import tempfile
import uuid

import harness
from harness import s3_server

# Records leave the disks within seconds.
TOPIC = {"remote_storage_enable": "true", "local_retention_ms": "500"}
FETCHED_BYTES = "kafka_server_brokertopicmetrics_remotefetchbytes_total"


def lines(first: int, end: int) -> str:
    """Numbered records, as `millrace produce` reads them and `millrace consume` prints them."""
    return "".join(f"{number}\n" for number in range(first, end))


def add_bucket(test, nodes):
    """Returns the S3 server. With MILLRACE_S3_ENDPOINT, the nodes use that one instead, with the keys in the environment."""
    server = test.enterContext(s3_server.S3Server(test.enterContext(tempfile.TemporaryDirectory())))
    endpoint, prefix, key = os.environ.get("MILLRACE_S3_ENDPOINT"), uuid.uuid4().hex, server.new_key()
    for node in nodes:
        node.settings.update({**s3_server.node_settings(endpoint or server.url, prefix), "log.retention.check.interval.ms": "1000"})
        node.environment = {"AWS_EC2_METADATA_DISABLED": "true"} if endpoint else key.environment()
    return server


def local_bytes(nodes, topic):
    try:
        return sum(file.stat().st_size for node in nodes for file in node.data.glob(f"{topic}-*/*.log"))
    except FileNotFoundError:
        return local_bytes(nodes, topic)


def wait_until_only_uploaded(nodes, *topics):
    for topic in topics:
        harness.wait_until(lambda topic=topic: local_bytes(nodes, topic) == 0, f"{topic} has left the disks", seconds=120, pause=0.2)
