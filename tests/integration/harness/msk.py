"""What makes Apache Kafka check IAM signatures as MSK does. botocore computes them; nothing was compared with MSK itself."""

import base64
import calendar
import collections
import email.utils
import time
import urllib.parse
from typing import Any

from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from harness.loopback_http import LoopbackServer, Response
from harness.s3_server import REGION, AccessKey, xml
from harness.sts import Role, RoleSession, Sts, error, iso_time

SIGNED_URL = f"https://kafka.{REGION}.amazonaws.com/"


class StsWithRoles(Sts):
    """Also has AssumeRole and GetCallerIdentity."""

    def __init__(self) -> None:
        super().__init__()
        self.assumable: dict[tuple[str, str | None], Role] = {}  # by ARN and external id
        self.session_names: set[str] = set()

    def respond(self, request: Any) -> Response:
        key_id = request.headers.get("authorization", "").partition("Credential=")[2].partition("/")[0]
        if session := self.sessions.get(key_id):
            request.date_time_string = lambda: email.utils.formatdate(time.time() + session.role.clock_offset_seconds, usegmt=True)
        return super().respond(request)

    def issue_token(self, session: RoleSession, form: dict[str, str], now: int) -> Response:
        if form["Action"] == "GetCallerIdentity":
            return Response(body=xml(GetCallerIdentityResponse=xml(GetCallerIdentityResult=xml(Arn=session.role.arn))).encode())
        if form["Action"] != "AssumeRole":
            return super().issue_token(session, form, now)
        role = self.assumable.get((form["RoleArn"], form.get("ExternalId")))
        if not role:
            return error("AccessDenied", f"{session.role.arn} is not authorized to perform: sts:AssumeRole")
        self.session_names.add(form["RoleSessionName"])
        assumed = self.new_session(role)
        fields = xml(AccessKeyId=assumed.key.id, SecretAccessKey=assumed.key.secret, SessionToken=assumed.key.token,
                     Expiration=iso_time(assumed.expiration))
        return Response(body=xml(AssumeRoleResponse=xml(AssumeRoleResult=xml(Credentials=fields))).encode())


def expected_signature(query: dict[str, str], key: AccessKey) -> str:
    request = AWSRequest("GET", SIGNED_URL, params={name: value for name, value in query.items() if name not in ("X-Amz-Signature", "User-Agent")})
    request.context["timestamp"] = query["X-Amz-Date"]
    signer = SigV4QueryAuth(Credentials(key.id, key.secret), "kafka-cluster", REGION)
    return str(signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request))


class Validator(LoopbackServer):
    """Serves peers/IamValidator.java. It admits the roles of one account as a super user, and tells no client why it refuses."""

    def __init__(self, sts: Sts, account: str) -> None:
        super().__init__()
        self.sts, self.account = sts, account
        self.session_seconds = 900
        self.overloads: collections.deque[bool] = collections.deque()  # whether the next connections are too many
        self.admitted: dict[str, set[str]] = collections.defaultdict(set)  # the key ids of each role
        self.refusals: list[str] = []

    def kafka_settings(self) -> dict[str, object]:
        prefix = "listener.name.sasl_ssl.oauthbearer."
        return {"sasl.enabled.mechanisms": "OAUTHBEARER", prefix + "connections.max.reauth.ms": 3_600_000,
                prefix + "sasl.server.callback.handler.class": "IamValidator",
                prefix + "sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
                                             f'unsecuredLoginStringClaim_sub="unused" validatorUrl="{self.url}";'}

    def respond(self, request: Any) -> Response:
        if self.overloads and self.overloads.popleft():
            return Response(body=b"fail\n[request-id]: Too many connects")
        token = request.path[1:]
        url, _, text = base64.urlsafe_b64decode(token + "==").decode().partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        self.sts.secrets += [query["X-Amz-Signature"], token[:120]]
        session = self.sts.sessions[query["X-Amz-Credential"].partition("/")[0]]
        if flaw := self.flaw_of(url, query, session):
            self.refusals.append(flaw)
            return Response(body=f"challenge\nAccess denied for {token}".encode())  # a client must not print the token
        self.admitted[session.role.name].add(session.key.id)
        return Response(body=f"admit\nadmin\n{self.session_seconds * 1000}".encode())

    def flaw_of(self, url: str, query: dict[str, str], session: RoleSession) -> str | None:
        age = time.time() + session.role.clock_offset_seconds - calendar.timegm(time.strptime(query["X-Amz-Date"], "%Y%m%dT%H%M%SZ"))
        scope = f"/{query['X-Amz-Date'][:8]}/{REGION}/kafka-cluster/aws4_request"
        checks = {"action": query["Action"] == "kafka-cluster:Connect",
                  "region": url.rstrip("/") + "/" == SIGNED_URL and query["X-Amz-Credential"].endswith(scope),
                  "secret": (query["X-Amz-Signature"], query.get("X-Amz-Security-Token")) == (expected_signature(query, session.key), session.key.token),
                  "age": abs(age) <= int(query["X-Amz-Expires"]) <= 900,
                  "expiry": not session.key.is_expired,
                  "account": session.role.issuer.account == self.account}
        return next((name for name, holds in checks.items() if not holds), None)
