"""Certificates for the TLS tests, as a company's CA issues them, and the TLS settings of each client."""

import datetime
import json
import pathlib

import harness

AUTHORITY = """
[ca]
default_ca = authority
[authority]
database = {folder}/index
new_certs_dir = {folder}
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
commonName = optional
"""


class Authority:
    def __init__(self, folder, name=None):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir()
        (self.folder / "config").write_text(AUTHORITY.format(folder=folder))
        (self.folder / "index").write_text("")
        self.certificate = self.folder / "ca.pem"
        harness.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                     "-addext", "keyUsage=critical,keyCertSign",  # Python 3.13 demands it of a CA
                     "-subj", f"/CN={name or self.folder.name}", "-keyout", str(self.folder / "ca.key"), "-out", str(self.certificate)])

    def issue(self, name, seconds=86400):
        """Returns a file with a certificate for this machine and its key. The certificate became valid an hour ago."""
        key, request, made = (self.folder / f"{name}.{kind}" for kind in ("key", "csr", "crt"))
        harness.run(["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                     "-subj", f"/CN={name}", "-keyout", str(key), "-out", str(request)])
        (self.folder / "extensions").write_text("subjectAltName=DNS:localhost,IP:127.0.0.1")
        now = datetime.datetime.now(datetime.timezone.utc)
        dates = [(now + datetime.timedelta(seconds=offset)).strftime("%y%m%d%H%M%SZ") for offset in (-3600, seconds)]
        harness.run(["openssl", "ca", "-batch", "-notext", "-config", str(self.folder / "config"), "-cert", str(self.certificate),
                     "-keyfile", str(self.folder / "ca.key"), "-startdate", dates[0], "-enddate", dates[1],
                     "-extfile", str(self.folder / "extensions"), "-in", str(request), "-out", str(made)])
        store = self.folder / f"{name}.pem"
        put(store, made.read_text() + key.read_text())
        return store


def put(path, text):
    """Replaces the file atomically, as an operator should replace a certificate."""
    beside = path.with_suffix(".new")
    beside.write_text(text)
    beside.rename(path)


class Security:
    """A client's security settings: the certificate of the node's CA, and the client's identity. The identity is a key store with the
    client's certificate, a `login` of (mechanism, user, password), or nothing."""

    def __init__(self, ca, store=None, login=None):
        self.ca, self.store, self.login = str(ca), store and str(store), login
        self.protocol = "SASL_SSL" if login else "SSL"

    def librdkafka(self):
        settings = {"security.protocol": self.protocol, "ssl.ca.location": self.ca}
        if self.store:
            settings |= {"ssl.certificate.location": self.store, "ssl.key.location": self.store}
        return settings | dict(zip(("sasl.mechanism", "sasl.username", "sasl.password"), self.login or ()))

    def flags(self):
        """For kcat and the millrace command."""
        return [part for name, value in self.librdkafka().items() for part in ("-X", f"{name}={value}")]

    def java(self):
        settings = {"security.protocol": self.protocol, "ssl.truststore.type": "PEM", "ssl.truststore.location": self.ca}
        if self.store:
            settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": self.store}
        if self.login:
            mechanism, user, password = self.login
            module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
            settings |= {"sasl.mechanism": mechanism, "sasl.jaas.config":
                         f'org.apache.kafka.common.security.{module} required username="{user}" password="{password}";'}
        return settings

    def properties(self, path):
        """Writes the settings of Java to `path`, which it returns."""
        pathlib.Path(path).write_text("".join(f"{name}={value}\n" for name, value in self.java().items()))
        return str(path)

    def for_peer(self, address, name):
        """LOGIN of peers/secured_peer.py."""
        who = dict(zip(("mechanism", "user", "password"), self.login)) if self.login else {"store": self.store}
        return json.dumps({"address": address, "name": name, "ca": self.ca, "librdkafka": self.librdkafka(), **who})


class TlsNode(harness.Node):
    """Beside its open listener it has three with TLS: `one_sided`, `mutual` with certificates of clients, and `sasl`."""

    def __init__(self, directory, settings=None):
        super().__init__(directory, settings)
        self.authority = Authority(self.directory / "authority")
        self.ca = self.authority.certificate
        self.lifetime = 86400
        self.store = self.authority.issue("node", self.lifetime)
        self.one_sided, self.mutual, self.sasl = (f"127.0.0.1:{port}" for port in harness.free_ports(3))
        self.settings.update({
            "listeners": f"PLAINTEXT://{self.address},SSL://{self.one_sided},MUTUAL://{self.mutual},SASL_SSL://{self.sasl}",
            "listener.security.protocol.map": "MUTUAL:SSL",
            "ssl.keystore.location": str(self.store),
            "ssl.truststore.location": str(self.ca),
            "listener.name.mutual.ssl.client.auth": "required",
        })

    def expiries(self):
        return {line.split()[-1] for line in self.metrics().splitlines() if line.startswith("millrace_tls_certificate_expiry_seconds{")}

    def exchange_certificate(self):
        """Installs a new certificate, and waits until every listener uses it."""
        before = self.expiries()
        assert before, "no listener tells when its certificate expires"
        self.lifetime += 3600
        self.authority.issue("node", self.lifetime)
        harness.wait_until(lambda: not self.expiries() & before, "the new certificate")
