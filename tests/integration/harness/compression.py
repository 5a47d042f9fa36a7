"""What nodes have compressed, on their disks and between them."""

import contextlib
import struct
from collections.abc import Iterable

import harness

CODECS = ("uncompressed", "gzip", "snappy", "lz4", "zstd")  # by their ids
HEADER = struct.Struct(">8xi9xh34xi")  # a batch's length, attributes and record count
CONTROL_BIT = 0x20


def stored_codecs(node: harness.Node, topic: str) -> set[str]:
    """The codecs of the batches with clients' records in the node's segments."""
    codecs = set()
    for segment in node.data.glob(f"{topic}-[0-9]*/*.log"):
        with contextlib.suppress(FileNotFoundError):  # compaction has replaced it
            data, position = segment.read_bytes(), 0
            while position + HEADER.size <= len(data):
                length, attributes, records = HEADER.unpack_from(data, position)
                if records > 0 and not attributes & CONTROL_BIT:
                    codecs.add(CODECS[attributes & 7])
                position += 12 + length
    return codecs


def sum_of_series(page: str, prefix: str) -> float:
    return sum(float(line.split()[-1]) for line in page.splitlines() if line.startswith(prefix))


def bytes_saved_by_replication(nodes: Iterable[harness.Node]) -> float:
    pages = "".join(node.metrics() for node in nodes)
    return sum_of_series(pages, "millrace_replication_uncompressed_bytes_sent_total") - sum_of_series(pages, "millrace_replication_bytes_sent_total")
