"""A Kafka client without retries or buffers of its own, for hundreds of connections from one process."""

import functools
import socket
import struct
import time
from collections.abc import Iterable

CASTAGNOLI = 0x82F63B78
CRC_OF_BYTE = [functools.reduce(lambda crc, _: (crc >> 1) ^ (CASTAGNOLI * (crc & 1)), range(8), byte) for byte in range(256)]


def _text(value: str) -> bytes:
    return len(value).to_bytes(2, "big") + value.encode()


def _with_varint_length(data: bytes) -> bytes:
    zigzag = 2 * len(data)
    groups = [zigzag >> shift & 0x7F for shift in range(0, max(zigzag.bit_length(), 1), 7)]
    return bytes([*(group | 0x80 for group in groups[:-1]), groups[-1]]) + data


def _request(api: int, version: int, head: bytes, topic: str, partitions: list[bytes]) -> bytes:
    body = b"".join([struct.pack(">hhi", api, version, 0), _text("raw"), head, struct.pack(">i", 1), _text(topic),
                     struct.pack(">i", len(partitions)), *partitions])
    return struct.pack(">i", len(body)) + body


def record_batch(value_bytes: int = 1, producer: int = -1, sequence: int = 0) -> bytes:
    """Returns a batch of one record without a key."""
    now = time.time_ns() // 10**6
    identity = (producer, 0, sequence) if producer >= 0 else (-1, -1, -1)
    record = bytes([0, 0, 0, 1]) + _with_varint_length(b"v" * value_bytes) + bytes([0])
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, *identity, 1) + _with_varint_length(record)
    crc = functools.reduce(lambda crc, byte: CRC_OF_BYTE[(crc ^ byte) & 0xFF] ^ (crc >> 8), checked, 0xFFFFFFFF)
    return struct.pack(">qiibI", 0, 9 + len(checked), -1, 2, crc ^ 0xFFFFFFFF) + checked


def produce_request(topic: str, partitions: Iterable[int], batch: bytes) -> bytes:
    """Version 3, with acks=all."""
    return _request(0, 3, struct.pack(">hhi", -1, -1, 120_000), topic, [struct.pack(">ii", each, len(batch)) + batch for each in partitions])


def fetch_request(topic: str, partitions: Iterable[int]) -> bytes:
    """Version 4, from offset 0, with fetch.min.bytes=1024 and otherwise the Java client's defaults."""
    head = struct.pack(">iiiib", -1, 500, 1024, 50 << 20, 0)
    return _request(1, 4, head, topic, [struct.pack(">iqi", each, 0, 1 << 20) for each in partitions])


class RawClient(socket.socket):
    def __init__(self, address: str) -> None:
        super().__init__()
        host, port = address.split(":")
        self.settimeout(120)
        self.connect((host, int(port)))

    def _receive(self, count: int) -> bytearray:
        data = bytearray(count)
        missing = memoryview(data)
        while missing:
            if not (received := self.recv_into(missing)):
                raise ConnectionError("the node closed the connection")
            missing = missing[received:]
        return data

    def response(self) -> bytearray:
        return self._receive(int.from_bytes(self._receive(4), "big"))

    def produce_error(self) -> int:
        """Returns the error code of the next response, which is that of a Produce request for one partition."""
        return struct.unpack(">ihqqi", self.response()[-26:])[1]

    def produce(self, request: bytes, in_flight: int = 1) -> list[int]:
        """Sends the request so many times. Returns the base offsets, and raises at an error."""
        for _ in range(in_flight):
            self.sendall(request)
        offsets = []
        for _ in range(in_flight):
            response = self.response()
            rows = response[14 + int.from_bytes(response[8:10], "big"):-4]
            for partition, error, offset, _ in struct.iter_unpack(">ihqq", rows):
                if error:
                    raise AssertionError(f"error {error} in partition {partition}")
                offsets.append(offset)
        return offsets
