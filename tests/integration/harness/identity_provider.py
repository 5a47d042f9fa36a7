"""An OAuth identity provider on loopback: a key set at /keys, and the client credentials grant at /token."""

import base64
import collections
import contextlib
import http.server
import json
import ssl
import threading
import time
import urllib.parse

import harness
import jwt
from cryptography.hazmat.primitives.asymmetric import rsa

ISSUER = "https://login.example.com/realms/main"
AUDIENCE = "kafka"
SECRET = "SECRET"  # of every client


class IdentityProvider:
    """The user of a token is its client id. `certificate` is a PEM file with key and chain, for HTTPS."""

    def __init__(self, test, lifetime=300, certificate=None, issuer=ISSUER):
        self.issuer = issuer
        self.is_responding = threading.Event()  # while it is clear, requests for the keys hang
        self.is_responding.set()
        self.lifetime = lifetime
        self.certificate = certificate
        self.keys = {}
        self.key_id = self.rotate()
        self.issued = collections.Counter()  # by client id and key id
        self.key_requests = 0
        self.port = harness.free_ports(1)[0]
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.port}"
        self.server = None
        test.addCleanup(self.stop)

    def start(self):
        handler = type("Handler", (Handler,), {"provider": self})
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), handler)
        if self.certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def stop(self):
        self.is_responding.set()
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None

    def node_settings(self):
        """Returns the settings with which a node's SASL listeners accept this provider's tokens."""
        return {"sasl.enabled.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": f"{self.url}/keys",
                "sasl.oauthbearer.expected.issuer": self.issuer, "sasl.oauthbearer.expected.audience": AUDIENCE}

    def named_settings(self, name):
        """Returns the settings of this provider as a named issuer, whose users begin with the name and a colon."""
        own = {"jwks.endpoint.url": f"{self.url}/keys", "expected.issuer": self.issuer, "expected.audience": AUDIENCE, "user.prefix": f"{name}:"}
        return {f"sasl.oauthbearer.issuer.{name}.{key}": value for key, value in own.items()}

    def rotate(self):
        """Publishes a new key and signs with it from now on. Returns its id."""
        key_id = f"key-{time.monotonic_ns()}"
        self.keys = {**self.keys, key_id: rsa.generate_private_key(65537, 2048)}
        self.key_id = key_id
        return key_id

    def retire(self, key_id):
        self.keys = {each: key for each, key in self.keys.items() if each != key_id}

    def key_set(self):
        return {"keys": [{**json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(key.public_key())), "kid": key_id, "use": "sig"}
                         for key_id, key in self.keys.items()]}

    def claims(self, user, **changes):
        now = int(time.time())
        return {"iss": self.issuer, "aud": AUDIENCE, "sub": user, "iat": now, "exp": now + self.lifetime, **changes}

    def token(self, user, **changes):
        key_id = self.key_id
        self.issued[user, key_id] += 1
        return jwt.encode(self.claims(user, **changes), self.keys[key_id], "RS256", {"kid": key_id})


class Handler(http.server.BaseHTTPRequestHandler):
    provider: IdentityProvider

    def do_GET(self):
        self.provider.key_requests += 1
        self.provider.is_responding.wait()
        with contextlib.suppress(ConnectionError):  # the node may have given up
            self.respond(200, self.provider.key_set())

    def do_POST(self):
        form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        client_id, _, secret = base64.b64decode(self.headers.get("Authorization", " ").split(" ")[1]).decode().partition(":")
        if secret != SECRET or form.get("grant_type") != ["client_credentials"]:
            self.respond(401, {"error": "invalid_client"})
        else:
            self.respond(200, {"access_token": self.provider.token(client_id), "token_type": "Bearer", "expires_in": self.provider.lifetime})

    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
