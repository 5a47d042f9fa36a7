"""A proxy in front of a Kafka listener that loses one chosen request with its connection, or hides a topic."""

import contextlib
import itertools
import socket
import socketserver
import struct
import threading
from collections.abc import Callable

METADATA, API_VERSIONS = 3, 18


class DroppingProxy(socketserver.ThreadingTCPServer):
    """The node has to advertise `address`."""

    daemon_threads = True

    def __init__(self, test, node_address: str) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.node_port = int(node_address.rpartition(":")[2])
        self.drop(software="", api_key=-1, number=0)
        self.hide(software="", topic="", requests=0)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def drop(self, software: str, api_key: int, number: int, before_drop: Callable[[], object] = lambda: None) -> None:
        """Drops the request with this number, from 1, among the next ones of this API and this client.software.name."""
        self._software, self._api_key, self._number = software.encode(), api_key, number
        self._before_drop = before_drop
        self._counter = itertools.count(1)
        self.has_dropped = False

    def hide(self, software: str, topic: str, requests: int) -> None:
        """The next Metadata requests of this client.software.name find no such topic, as on a node whose metadata is behind."""
        self._misled_software, self.hidden_topic, self.requests_to_mislead = software.encode(), topic.encode(), requests

    def with_topic_hidden(self, api_versions_request: bytes, metadata_request: bytes) -> bytes:
        """The node is asked for the name in capitals, which the proxy changes back in the response."""
        if self.requests_to_mislead == 0 or self._misled_software not in api_versions_request or self.hidden_topic not in metadata_request:
            return metadata_request
        self.requests_to_mislead -= 1
        return metadata_request.replace(self.hidden_topic, self.hidden_topic.upper())

    def try_drop(self, api_versions_request: bytes, api_key: int) -> bool:
        if api_key != self._api_key or self._software not in api_versions_request or next(self._counter) != self._number:
            return False
        self.has_dropped = True
        self._before_drop()
        return True


class _Connection(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.node_port)) as node:
            threading.Thread(target=self.forward_responses, args=[node], daemon=True).start()
            try:
                self.forward_requests(node)
            finally:
                node.shutdown(socket.SHUT_RDWR)

    def forward_requests(self, node: socket.socket) -> None:
        api_versions_request = b""
        while len(start := self.rfile.read(6)) == 6:
            size, api_key = struct.unpack(">ih", start)
            request = start + self.rfile.read(size - 2)
            if api_key == API_VERSIONS:
                api_versions_request = request
            if self.server.try_drop(api_versions_request, api_key):
                return
            node.sendall(self.server.with_topic_hidden(api_versions_request, request) if api_key == METADATA else request)

    def forward_responses(self, node: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := node.recv(65536):
                self.request.sendall(data.replace(self.server.hidden_topic.upper(), self.server.hidden_topic))
            self.request.shutdown(socket.SHUT_RDWR)
