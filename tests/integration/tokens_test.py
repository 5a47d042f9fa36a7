#!/usr/bin/env python3
"""OAUTHBEARER with an identity provider on loopback: unmodified clients, invalid tokens, and docs/operations/tokens.md."""

import base64
import concurrent.futures
import contextlib
import hashlib
import hmac
import importlib.util
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
import uuid

import harness
import jwt
from cryptography.hazmat.primitives import serialization
from harness import java_peers
from harness.identity_provider import SECRET, IdentityProvider
from tour_test import blocks

PAGE = "docs/operations/tokens.md"
PEER = pathlib.Path(__file__).resolve().parent / "peers" / "token_peer.py"


def authenticate(address, *tokens):
    """Presents the tokens in turn on one connection. Returns the node's reason for refusing the last, or None."""
    host, port = address.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=30) as connection, contextlib.suppress(ConnectionError, struct.error):
        for token in tokens:
            message = f"n,,\1auth=Bearer {token}\1\1".encode()
            for key, body in ((17, struct.pack(">h", 11) + b"OAUTHBEARER"), (36, struct.pack(">i", len(message)) + message)):
                request = struct.pack(">hhih", key, 1, key, 0) + body
                connection.sendall(struct.pack(">i", len(request)) + request)
                (size,) = struct.unpack(">i", connection.recv(4, socket.MSG_WAITALL))
                response = connection.recv(size, socket.MSG_WAITALL)
        error, length = struct.unpack_from(">hh", response, 4)
        return response[8:8 + length].decode() if error else None
    return "the connection was closed"


def metric(node, name):
    return sum(float(value) for value in re.findall(rf"^{name}(?:{{.*}})? (\S+)", node.metrics(), re.MULTILINE))


class TokenTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="millrace-test-")))

    def make_node(self, provider, settings=None):
        node = harness.Node(tempfile.mkdtemp(dir=self.directory))
        node.settings.update({"listeners": f"SASL_PLAINTEXT://{node.address}", **provider.node_settings(),
                              "auto.create.topics.enable": "true", **(settings or {})})
        self.addCleanup(node.stop)
        return node

    @staticmethod
    def login_options(provider, secret=SECRET):
        properties = ("security.protocol=sasl_plaintext", "sasl.mechanism=OAUTHBEARER", "sasl.oauthbearer.client.id=admin",
                      f"sasl.oauthbearer.client.secret={secret}", f"sasl.oauthbearer.token.endpoint.url={provider.url}/token")
        return [word for each in properties for word in ("-X", each)]

    def test_a_provider_without_audiences_and_with_unusual_keys(self):
        provider = IdentityProvider(self)
        [key] = provider.key_set()["keys"]
        modulus = base64.b64encode(b"\0" + base64.urlsafe_b64decode(key["n"] + "==")).decode()
        provider.key_set = lambda: {"keys": [{**key, "n": modulus}, {**key, "kid": "other", "use": "enc"}]}
        provider.start()
        node = self.make_node(provider, {"sasl.oauthbearer.expected.audience": ""})
        self.assertIn("allow.unverified.audience", harness.run(node.command(), check=False).stderr)
        node.settings["sasl.oauthbearer.allow.unverified.audience"] = "true"
        node.start()
        self.assertIsNone(authenticate(node.address, provider.token("app", aud=None)))
        self.assertIn("issuer", authenticate(node.address, provider.token("app", aud=None, iss="another")))
        skipped = jwt.encode(provider.claims("app"), provider.keys[key["kid"]], "RS256", {"kid": "other"})
        self.assertIn("its use is 'enc'", authenticate(node.address, skipped))

    def test_the_command_encodes_its_credentials_on_request(self):
        provider = IdentityProvider(self)
        provider.start()
        node = self.make_node(provider).start()
        for encodes in ("true", "false"):
            node.millrace("topic", "list", *self.login_options(provider), "-X", "sasl.oauthbearer.client.id=a+b",
                          "-X", f"sasl.oauthbearer.header.urlencode={encodes}")
        self.assertEqual([user for user, _ in provider.issued], ["a%2Bb", "a+b"])

    def test_the_http_port_serves_large_cookies_beside_idle_connections(self):
        node = self.make_node(IdentityProvider(self)).start()
        for _ in range(70):
            self.enterContext(socket.create_connection(tuple(node.http.split(":"))))
        with urllib.request.urlopen(urllib.request.Request(f"http://{node.http}/readyz", headers={"Cookie": "a" * 40_000}), timeout=30) as response:
            self.assertEqual(response.status, 200)

    def start_peer(self, name, command, node, provider):
        """Returns the process, and a function that counts the records that it has written and read."""
        output = self.directory / f"{name}.out"
        with open(output, "wb") as out, open(self.directory / f"{name}.err", "wb") as err:
            process = subprocess.Popen([*command, node.address, "t", f"{provider.url}/token", name, SECRET], stdin=subprocess.PIPE,
                                       stdout=out, stderr=err)
        self.enterContext(process)
        self.addCleanup(process.kill)

        def progress():
            self.assertIsNone(process.poll(), f"{name}: {(self.directory / f'{name}.err').read_text()[-2000:]}")
            return output.read_text().count("\n")
        return progress

    def test_clients_reauthenticate_while_they_work_and_the_key_is_rotated(self):
        provider = IdentityProvider(self, lifetime=8).start()
        commands = {"java": java_peers.command("TokenPeer"), "librdkafka": [sys.executable, PEER],
                    "franz-go": [harness.require_client("go") / "token_peer"]}
        # Each client has a node of its own, whose counters then tell that it has re-authenticated.
        nodes = {name: self.make_node(provider, {"sasl.oauthbearer.jwks.endpoint.refresh.ms": "15000"}).start() for name in commands}
        for node in nodes.values():
            node.millrace("topic", "create", "t", *self.login_options(provider))
        peers = {name: self.start_peer(name, command, nodes[name], provider) for name, command in commands.items()}

        def wait_for_progress():
            before = {name: progress() for name, progress in peers.items()}
            harness.wait_until(lambda: all(progress() >= before[name] + 10 for name, progress in peers.items()), "records", 60)

        wait_for_progress()
        old_key, old_token = provider.key_id, provider.token("old", exp=int(time.time()) + 3600)
        new_key = provider.rotate()
        all_expired = time.monotonic() + provider.lifetime
        while time.monotonic() < all_expired:
            wait_for_progress()
        provider.retire(old_key)
        for name, node in nodes.items():
            harness.wait_until(lambda node=node: metric(node, "millrace_oauth_keys") == 1, "the old key to be gone")
            wait_for_progress()
            self.assertGreater(provider.issued[name, new_key], 0, name)
            reauthentications = metric(node, "millrace_logins_total") - metric(node, "kafka_server_socket_server_metrics_connection_creation_total")
            self.assertGreater(reauthentications, 0, name)
            self.assertEqual(metric(node, "millrace_refused_logins_total"), 0, node.log_tail())
            node.wait_for_log(f"principal=User:{name} mechanism=OAUTHBEARER")
            self.assertIn("no key with the id", authenticate(node.address, old_token))

    def test_invalid_tokens_are_refused_with_their_reason(self):
        provider = IdentityProvider(self).start()
        node = self.make_node(provider).start()
        key, claims, now = provider.keys[provider.key_id], provider.claims("ann"), int(time.time())
        valid = provider.token("ann")

        def encoded(value):
            return base64.urlsafe_b64encode(value if isinstance(value, bytes) else json.dumps(value).encode()).decode().rstrip("=")

        public_pem = key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        for_hmac = f"{encoded({'alg': 'HS256', 'kid': provider.key_id})}.{encoded(claims)}"
        cases = {
            "has no signature": valid.rsplit(".", 1)[0] + ".",
            "'none' is not allowed": f"{encoded({'alg': 'none', 'kid': provider.key_id})}.{encoded(claims)}.",
            "'HS256' is not allowed": f"{for_hmac}.{encoded(hmac.digest(public_pem, for_hmac.encode(), hashlib.sha256))}",
            "signature is invalid": valid.replace(valid.split(".")[1], encoded({**claims, "sub": "admin"})),
            "issuer 'other'": provider.token("ann", iss="other"),
            'audience "other"': provider.token("ann", aud="other"),
            "has expired": provider.token("ann", exp=now - 31),
            "from the future": provider.token("ann", nbf=now + 600),
            "no key id": jwt.encode(claims, key, "RS256"),
            "no key with the id 'other'": jwt.encode(claims, key, "RS256", {"kid": "other"}),
            "the connection was closed": provider.token("ann", padding="x" * 1_000_000),
        }
        for reason, token in cases.items():
            self.assertIn(reason, authenticate(node.address, token))
        node.wait_for_log("65536")
        requests = provider.key_requests
        self.assertIsNotNone(authenticate(node.address, cases["no key with the id 'other'"]))
        self.assertEqual(provider.key_requests, requests)
        self.assertIsNone(authenticate(node.address, provider.token("ann", groups="x" * 40_000)))
        self.assertNotIn(valid.split(".")[2], node.log.read_text())

    def test_a_node_starts_and_continues_without_its_provider(self):
        provider = IdentityProvider(self)
        node = self.make_node(provider, {"sasl.oauthbearer.jwks.endpoint.refresh.ms": "1000"}).start()
        # An error would make Java clients give up.
        self.assertEqual(authenticate(node.address, provider.token("ann")), "the connection was closed")
        node.wait_for_log("the node lacks the token's key")
        status, body = node.readyz()
        self.assertEqual((status, [each["subject"] for each in json.loads(body)["warnings"]]), (200, ["identity provider"]))
        provider.start()
        harness.wait_until(lambda: authenticate(node.address, provider.token("ann")) is None, "the keys")
        refused = node.millrace("topic", "list", *self.login_options(provider, "wrong"), check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("invalid_client", refused.stderr)
        provider.stop()
        failures = metric(node, "millrace_oauth_key_fetch_failures_total")
        harness.wait_until(lambda: metric(node, "millrace_oauth_key_fetch_failures_total") > failures, "a failed fetch")
        self.assertIsNone(authenticate(node.address, provider.token("ann")))

    def test_a_node_does_not_start_without_url_issuer_or_audience(self):
        for name in ("jwks.endpoint.url", "expected.issuer", "expected.audience"):
            done = harness.run(self.make_node(IdentityProvider(self), {f"sasl.oauthbearer.{name}": ""}).command(), check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"sasl.oauthbearer.{name}: listener SASL_PLAINTEXT has OAUTHBEARER", done.stderr)

    def test_the_command_reads_a_renewed_token_file_while_it_consumes(self):
        provider = IdentityProvider(self, lifetime=3)
        keys, token = self.directory / "keys.json", self.directory / "token"
        keys.write_text(json.dumps(provider.key_set()))
        node = self.make_node(provider, {"sasl.oauthbearer.jwks.endpoint.url": keys.as_uri()}).start()
        login = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=OAUTHBEARER", "-X", f"sasl.oauthbearer.token.endpoint.url={token.as_uri()}"]

        def renew():
            token.with_suffix(".new").write_text(provider.token("ann") + "\r\n")
            token.with_suffix(".new").rename(token)

        renew()
        node.millrace("topic", "create", "t", *login)
        consume = [harness.BIN / "millrace", "-b", node.address, "consume", "t", "--offset", "start", "-n", "1", *login]
        with subprocess.Popen(consume, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as consumer:
            self.addCleanup(consumer.kill)
            logins = metric(node, "millrace_logins_total")
            harness.wait_until(lambda: renew() or metric(node, "millrace_logins_total") >= logins + 5, "further authentications", 60, pause=0.5)
            node.millrace("produce", "t", *login, stdin="late\n")
            self.assertEqual(consumer.communicate(timeout=60)[0], "late\n")

    def test_a_consumer_with_librdkafkas_login_notices_a_deleted_topic(self):
        provider = IdentityProvider(self)
        provider.start()
        node = self.make_node(provider).start()
        login = self.login_options(provider)
        node.millrace("topic", "create", "t", *login)
        node.millrace("produce", "t", *login, stdin="old\n")
        # Debian 12 builds librdkafka without OIDC.
        [library] = (pathlib.Path(importlib.util.find_spec("confluent_kafka").origin).parents[1] / "confluent_kafka.libs").glob("librdkafka*")
        consume = ["env", f"LD_PRELOAD={library}", harness.BIN / "millrace", "-b", node.address, "consume", "t", *login,
                   "-X", "sasl.oauthbearer.method=oidc"]
        with subprocess.Popen(consume, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as consumer:
            self.addCleanup(consumer.kill)
            self.assertEqual(consumer.stdout.readline(), "old\n")
            node.millrace("topic", "delete", "t", "--yes", *login)
            self.assertIn("was deleted", consumer.communicate(timeout=60)[1])

    def start_with_the_manuals_issuers(self, settings):
        """Returns the node, its default issuer, and the issuers shop and staff. Their different keys have the same id."""
        manual = dict(line.split("=", 1) for line in blocks(PAGE, ("properties",))[2].splitlines())
        main, named = IdentityProvider(self).start(), []
        for name in ("shop", "staff"):
            provider = IdentityProvider(self, issuer=manual[f"sasl.oauthbearer.issuer.{name}.expected.issuer"])
            provider.keys, provider.key_id = {main.key_id: provider.keys[provider.key_id]}, main.key_id
            manual[f"sasl.oauthbearer.issuer.{name}.jwks.endpoint.url"] = f"{provider.url}/keys"
            named.append(provider.start())
        return self.make_node(main, {**manual, **settings}).start(), main, *named

    def test_each_issuer_has_its_own_keys_audience_and_users(self):
        node, main, shop, staff = self.start_with_the_manuals_issuers(
            {"sasl.oauthbearer.issuer.staff.expected.audience": "", "sasl.oauthbearer.issuer.staff.allow.unverified.audience": "true"})
        role = "arn:aws:iam::123456789012:role/shop"
        valid = {"ann": main.token("ann"), role: shop.token(role, aud="millrace"), "staff:ann": staff.token("ann", aud=None), f"staff:{role}": staff.token(role)}
        for user, token in valid.items():
            self.assertIsNone(authenticate(node.address, token, token))
            harness.wait_until(lambda user=user: f"principal=User:{user} " in node.log.read_text(), f"{user} in the log")
        cases = [
            ("signature is invalid", staff.token("ann", iss=main.issuer)),
            ("signature is invalid", main.token("ann", iss=staff.issuer)),
            ("not in sasl.oauthbearer.issuer.shop.expected.audience", shop.token(role)),
            ("not in sasl.oauthbearer.expected.audience", main.token("ann", aud="millrace")),
            ("does not begin with sasl.oauthbearer.issuer.shop.subject.prefix", shop.token("admin", aud="millrace")),
            ("belongs to another issuer", main.token(role)),
            ("belongs to another issuer", main.token("staff:ann")),
            ("issuer 'another account' is not", IdentityProvider(self, issuer="another account").token(role)),
            ("ahead of the node's clock", staff.token("ann", iat=int(time.time()) + 600)),
        ]
        for reason, token in cases:
            self.assertIn(reason, authenticate(node.address, token))
            self.assertNotIn(token.split(".")[2], node.log.read_text() + node.metrics())
        self.assertIn("another user", authenticate(node.address, valid["ann"], valid["staff:ann"]))

    def test_acls_and_quotas_apply_to_the_prefixed_user(self):
        node, main, _, staff = self.start_with_the_manuals_issuers(
            {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin"})
        admin, namesake = self.login_options(main), self.login_options(staff)
        self.assertNotEqual(node.millrace("topic", "create", "t", *namesake, check=False).returncode, 0)
        node.millrace("acl", "create", "--allow-principal", "User:staff:admin", "--topic", "t", "--producer", *admin)
        node.millrace("quota", "set", "producer_byte_rate=10000", "--user", "staff:admin", *admin)
        node.millrace("topic", "create", "t", *namesake)
        for login in (admin, namesake):
            node.millrace("produce", "t", *login, "-X", "compression.type=none", stdin="x" * 130_000 + "\n")
            self.assertEqual(metric(node, "millrace_quota_throttle_seconds_total") > 0, login is namesake)
        self.assertIn("is read at start", node.millrace("config", "set", "sasl.oauthbearer.issuer.staff.user.prefix=a:", *admin, check=False).stderr)

    def test_slow_and_unreachable_issuers_affect_no_other(self):
        providers = {name: IdentityProvider(self, issuer=name) for name in ("slow", "down", "up")}
        main, slow, up = IdentityProvider(self).start(), providers["slow"].start(), providers["up"].start()
        slow.is_responding.clear()
        node = self.make_node(main, {"sasl.oauthbearer.issuers": ",".join(providers)})
        for name, provider in providers.items():
            node.settings.update(provider.named_settings(name))
        node.start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(harness.wait_until, lambda: authenticate(node.address, slow.token("ann")) is None, "the slow issuer")
            self.assertEqual(authenticate(node.address, providers["down"].token("ann")), "the connection was closed")
            for provider in (main, up):
                provider.rotate()
                self.assertIsNone(authenticate(node.address, provider.token("ann")))
            status, body = node.readyz()
            self.assertEqual((status, re.findall(r"of issuer (\w+)", body)), (200, ["down", "slow"]))
            for issuer, keys in (("", 2), (',issuer="up"', 2), (',issuer="slow"', 0)):
                self.assertIn(f'millrace_oauth_keys{{listener="SASL_PLAINTEXT"{issuer}}} {keys}', node.metrics())
            slow.is_responding.set()
            waiting.result()

    def test_the_manual(self):
        tls, cluster_id = self.directory / "tls", base64.urlsafe_b64encode(b"m" + uuid.uuid4().bytes[1:]).decode().rstrip("=")
        harness.run([harness.BIN / "millrace", "tls", "init-ca", "--dir", tls])
        harness.run([harness.BIN / "millrace", "tls", "issue", "--node", "1", "--cluster-id", cluster_id, "--dir", tls, "--host", "127.0.0.1"])
        store = tls / "listener.pem"
        store.write_text((tls / "node-1.key").read_text() + (tls / "node-1.crt").read_text())
        provider = IdentityProvider(self, certificate=store).start()
        node = harness.Node(self.directory / "node")
        self.addCleanup(node.stop)

        def local(text):
            text = re.sub(r"(url=)https://login.example.com/\S*/(\w+)", rf"\1{provider.url}/\2", text)
            return text.replace("node-1:9092", node.address).replace("//:9092", f"//{node.address}").replace("/etc/millrace/", f"{tls}/")

        settings, client = map(local, blocks(PAGE, ("properties",))[:2])
        node.settings.update(line.split("=", 1) for line in settings.splitlines())
        node.settings["ssl.keystore.location"] = str(store)
        node.start()
        harness.wait_until(lambda: re.search("cannot fetch.*certificate", node.log.read_text()), "the node to distrust the provider's CA")
        node.stop()
        node.settings["sasl.oauthbearer.jwks.endpoint.ca.location"] = f"{tls}/ca.crt"
        node.start()
        for user in ("admin", "billing"):
            (self.directory / f"{user}.properties").write_text(client.replace('"billing"', f'"{user}"') + f"https.ca.location={tls}/ca.crt\n")
        done = harness.run(["bash", "-euo", "pipefail", "-c", f"cd {self.directory}\n{blocks(PAGE, ('console',))[0]}"],
                           env={**os.environ, "PATH": f"{harness.BIN}:{os.environ['PATH']}"})
        self.assertIn("principal=User:billing mechanism=OAUTHBEARER", node.log.read_text(), done.stdout)
        self.assertNotEqual(node.millrace("topic", "delete", "invoices", "--yes", "--command-config", self.directory / "billing.properties", check=False).returncode, 0)


if __name__ == "__main__":
    unittest.main()
