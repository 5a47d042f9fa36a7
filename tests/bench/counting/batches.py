"""Uncompressed record batches, filled as the Java producer fills them."""

import ctypes
import functools
import struct
import time
from collections.abc import Iterator

import payloads

HEADER_BYTES = 61
RECORD_OVERHEAD_BYTES_MAX = 11
RANDOM_VALUE_BYTES = 1005  # 16 such records fill a batch of 16 KiB
PAYLOADS = {"random": lambda: payloads.random_values(RANDOM_VALUE_BYTES), "json": payloads.json_events}


def varint(number: int) -> bytes:
    zigzag, encoded = (number << 1) ^ (number >> 63), bytearray()
    while zigzag > 0x7F:
        encoded.append(zigzag & 0x7F | 0x80)
        zigzag >>= 7
    return bytes([*encoded, zigzag])


@functools.cache
def checksum_library() -> ctypes.CDLL:
    """Python has no CRC-32C. This library comes with mkfs.ext4."""
    return ctypes.CDLL("libext2fs.so.2")


def encode_batch(records: list[bytes]) -> bytes:
    now_ms = time.time_ns() // 10**6
    body = struct.pack(">hiqqqhii", 0, len(records) - 1, now_ms, now_ms, -1, -1, -1, len(records)) + b"".join(records)
    checksum = ~checksum_library().ext2fs_crc32c_le(-1, body, ctypes.c_size_t(len(body))) & 0xFFFFFFFF
    return struct.pack(">qiibI", 0, len(body) + 9, -1, 2, checksum) + body


def fill(values: Iterator[bytes], batch_bytes: int) -> Iterator[bytes]:
    """Yields batches of at most `batch_bytes`, but with at least one record."""
    records: list[bytes] = []
    size = HEADER_BYTES
    for value in values:
        if records and size + len(value) + RECORD_OVERHEAD_BYTES_MAX > batch_bytes:
            yield encode_batch(records)
            records, size = [], HEADER_BYTES
        body = b"\0\0" + varint(len(records)) + varint(-1) + varint(len(value)) + value + b"\0"
        records.append(varint(len(body)) + body)
        size += len(records[-1])


def prepare(values: Iterator[bytes], batch_bytes: int, count_max: int | None = None) -> list[bytes]:
    """Returns enough batches that a load may repeat them, or `count_max` if that is fewer."""
    source, size = fill(values, batch_bytes), 0
    prepared: list[bytes] = []
    while size < payloads.DISTINCT_BYTES and len(prepared) != count_max:
        prepared.append(next(source))
        size += len(prepared[-1])
    return prepared
