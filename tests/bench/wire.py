"""The Kafka requests that benchmarks time or count, over one connection: what a client library does besides is not measured.

CreateTopics v4, Metadata v4 and Produce v7, which have no tagged fields; errors are Kafka's numbers.
"""

import socket
import struct

CREATE_TOPICS, METADATA, VERSION = 19, 3, 4
PRODUCE, PRODUCE_VERSION = 0, 7
ANSWER_SECONDS = 30


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def number(self, form):
        [value] = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return value

    def text(self):
        length = self.number("h")
        self.at += max(length, 0)
        return None if length < 0 else self.data[self.at - length:self.at].decode()


class Connection:
    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), ANSWER_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.correlation = 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def ask(self, api, body, version=VERSION):
        self.send(api, body, version)
        return self.answer()

    def send(self, api, body, version=VERSION):
        self.correlation += 1
        request = struct.pack(">hhi", api, version, self.correlation) + text("bench") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)

    def answer(self, in_flight=1):
        """Returns the response to the oldest of the last `in_flight` requests."""
        answer = Reader(self.receive(struct.unpack(">i", self.receive(4))[0]))
        if answer.number("i") != self.correlation - in_flight + 1:
            raise AssertionError("the answer is not to this request")
        return answer

    def receive(self, count):
        data = bytearray()
        while len(data) < count:
            piece = self.socket.recv(count - len(data))
            if not piece:
                raise ConnectionError("the node closed the connection")
            data += piece
        return bytes(data)

    def create_topics(self, names, partitions=1, timeout_ms=10_000):
        """The error of each topic."""
        topics = b"".join(text(name) + struct.pack(">ihii", partitions, -1, 0, 0) for name in names)
        answer = self.ask(CREATE_TOPICS, struct.pack(">i", len(names)) + topics + struct.pack(">ib", timeout_ms, 0))
        answer.number("i")  # throttle time
        errors = {}
        for _ in range(answer.number("i")):
            name = answer.text()
            errors[name] = answer.number("h")
            answer.text()
        return errors

    def send_produce(self, topic: str, partitions: list[int], batch: bytes) -> None:
        """Sends the batch to each of the partitions, with acks=all."""
        head = struct.pack(">hhii", -1, -1, ANSWER_SECONDS * 1000, 1) + text(topic) + struct.pack(">i", len(partitions))
        self.send(PRODUCE, head + b"".join(struct.pack(">ii", each, len(batch)) + batch for each in partitions), PRODUCE_VERSION)

    def produce_errors(self, in_flight: int = 1) -> list[int]:
        """Reads the next Produce response, and returns the errors of the partitions that failed."""
        response = self.answer(in_flight)
        response.number("i"), response.text()
        errors = [response.number("4xh24x") for _ in range(response.number("i"))]  # between the partition and its offsets
        return [error for error in errors if error]

    def leaders(self, name):
        """The leader of each partition of the topic; nothing when this node does not know it."""
        answer = self.ask(METADATA, struct.pack(">i", 1) + text(name) + b"\0")
        answer.number("i")  # throttle time
        for _ in range(answer.number("i")):  # brokers: id, host, port, rack
            answer.number("i"), answer.text(), answer.number("i"), answer.text()
        answer.text(), answer.number("i"), answer.number("i")  # cluster, controller, number of topics
        if answer.number("h") != 0:
            return {}
        answer.text(), answer.number("b")
        leaders = {}
        for _ in range(answer.number("i")):
            answer.number("h")
            partition = answer.number("i")
            leaders[partition] = answer.number("i")
            for _ in range(2):  # replicas, in-sync replicas
                for _ in range(answer.number("i")):
                    answer.number("i")
        return leaders
