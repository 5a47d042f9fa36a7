"""The base of the tests' own HTTP services."""

import dataclasses
import http.server
import ssl
import sys
import threading


@dataclasses.dataclass
class Response:
    status: int = 200
    body: bytes = b""
    headers: dict = dataclasses.field(default_factory=dict)
    sent_bytes: int | None = None  # of the body; the server then closes the connection
    stalls: bool = False  # after those bytes it waits until the client closes the connection


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle_expect_100(self):
        if refusal := self.server.check_headers(self):
            self.send(dataclasses.replace(refusal, sent_bytes=len(refusal.body)))
            return False
        return super().handle_expect_100()

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send(self.server.respond(self))

    def send(self, response):
        self.close_connection = response is None or response.sent_bytes is not None
        if response is None:
            return
        self.send_response(response.status)
        for name, value in {"Content-Length": len(response.body), **response.headers}.items():
            if value is not None:
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.body[:response.sent_bytes])
        if response.stalls:
            self.rfile.read(1)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *_):
        pass


class LoopbackServer(http.server.ThreadingHTTPServer):
    """Serves inside a with block. `key_store` is a PEM file with a certificate and its key. Another `host` is for a test's own namespaces."""

    request_queue_size = 128

    def __init__(self, port=0, key_store=None, host="127.0.0.1"):
        super().__init__((host, port), _Handler)
        self.url = f"{'https' if key_store else 'http'}://{host}:{self.server_address[1]}"
        if key_store:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(key_store)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def check_headers(self, request):
        """Returns a Response to refuse a request before its body is sent."""
        return None

    def respond(self, request):
        """Returns a Response, or None to close the connection without one."""
        raise NotImplementedError

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), (ConnectionError, ssl.SSLError)):
            super().handle_error(request, client_address)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
