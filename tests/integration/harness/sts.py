"""Mocks of STS's GetWebIdentityToken, of each account's issuer, and of the instance metadata service. botocore checks
the signatures. The error codes follow AWS's API model; nothing was compared with AWS itself."""

import calendar
import dataclasses
import email.utils
import json
import re
import time
import urllib.parse
import uuid
from typing import Any

import jwt
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from harness.aws_credentials import ROLES_PATH
from harness.loopback_http import LoopbackServer, Response
from harness.s3_server import CLOCK_SKEW_SECONDS_MAX, REGION, AccessKey, xml

AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/\d{8}/([^/]+)/sts/aws4_request, ?SignedHeaders=([^,]+), ?Signature=(\w+)")
XML = {"Content-Type": "text/xml"}


def iso_time(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def error(code: str, message: str, status: int = 403) -> Response:
    return Response(status, xml(ErrorResponse=xml(Error=xml(Type="Sender", Code=code, Message=message))).encode(), XML)


class Issuer(LoopbackServer):
    """Signs the tokens of one account, and publishes its keys. All accounts use the same key ids."""

    def __init__(self, account: str) -> None:
        super().__init__()
        self.account = account
        self.keys: dict[str, Any] = {"RS256": rsa.generate_private_key(65537, 2048), "ES384": ec.generate_private_key(ec.SECP384R1())}

    def respond(self, request: Any) -> Response:
        if request.path != "/.well-known/jwks.json":
            return Response(404)
        point = self.keys["ES384"].public_key().public_numbers()
        # Older versions of PyJWT drop the leading zeros of a coordinate.
        x, y = (jwt.utils.base64url_encode(each.to_bytes(48, "big")).decode() for each in (point.x, point.y))
        keys = {"RS256": json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(self.keys["RS256"].public_key())),
                "ES384": {"kty": "EC", "crv": "P-384", "x": x, "y": y}}
        return Response(body=json.dumps({"keys": [{**key, "kid": name, "alg": name, "use": "sig"} for name, key in keys.items()]}).encode())


@dataclasses.dataclass
class Role:
    """A role as one client has it, and how AWS treats that client."""

    issuer: Issuer
    name: str
    subject: str | None = None  # in place of the ARN
    refusal: str | None = None  # the error code for a correctly signed request
    unavailable_responses: int = 0  # for so many of the next requests
    credential_seconds: int = 21600
    token_seconds: int | None = None  # in place of the requested duration, whose minimum is too long for a test
    clock_offset_seconds: int = 0  # of STS
    used_key_ids: list[str] = dataclasses.field(default_factory=list)  # one entry for each token

    @property
    def arn(self) -> str:
        return f"arn:aws:iam::{self.issuer.account}:role/{self.name}"


@dataclasses.dataclass
class RoleSession:
    role: Role
    key: AccessKey
    expiration: float


class Sts(LoopbackServer):
    def __init__(self) -> None:
        super().__init__()
        self.sessions: dict[str, RoleSession] = {}  # by access key id
        self.secrets: list[str] = []  # the random parts of all secret keys, session tokens and identity tokens

    def new_session(self, role: Role) -> RoleSession:
        key_id, secret, token = (uuid.uuid4().hex for _ in range(3))
        key = AccessKey(f"MADEUP{key_id[:14].upper()}", f"secret/{secret}", f"token+{token}=")
        self.secrets += [secret, token]
        self.sessions[key.id] = RoleSession(role, key, time.time() + role.credential_seconds)
        return self.sessions[key.id]

    def respond(self, request: Any) -> Response:
        authorization = AUTHORIZATION.fullmatch(request.headers.get("authorization", ""))
        if not authorization:
            return error("MissingAuthenticationToken", "The request is not signed.")
        key_id, region, header_names, signature = authorization.groups()
        session = self.sessions.get(key_id)
        if not session or request.headers["x-amz-security-token"] != session.key.token:
            return error("InvalidClientTokenId", "The security token included in the request is invalid.")
        if region != REGION:
            return error("SignatureDoesNotMatch", "Credential should be scoped to a valid region.")
        if signature != expected_signature(request, session.key, header_names.split(";")):
            return error("SignatureDoesNotMatch", "The request signature we calculated does not match the signature you provided.")
        now = int(time.time()) + session.role.clock_offset_seconds
        request.date_time_string = lambda: email.utils.formatdate(now, usegmt=True)  # for the Date header
        age = now - calendar.timegm(time.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        if abs(age) > CLOCK_SKEW_SECONDS_MAX:
            return error("SignatureDoesNotMatch", f"Signature {'expired' if age > 0 else 'not yet current'}: {request.headers['x-amz-date']}")
        if now >= session.expiration:
            return error("ExpiredToken", "The security token included in the request is expired")
        return self.issue_token(session, dict(urllib.parse.parse_qsl(request.body.decode() or urllib.parse.urlsplit(request.path).query)), now)

    def issue_token(self, session: RoleSession, form: dict[str, str], now: int) -> Response:
        role, algorithm, seconds = session.role, form.get("SigningAlgorithm", ""), int(form.get("DurationSeconds", 300))
        if (form.get("Action"), form.get("Version")) != ("GetWebIdentityToken", "2011-06-15"):
            return error("InvalidAction", "Could not find the operation.", 400)
        if algorithm not in role.issuer.keys or "Audience.member.1" not in form or not 60 <= seconds <= 3600:
            return error("ValidationError", "Audience, SigningAlgorithm or DurationSeconds is invalid.", 400)
        if role.unavailable_responses:
            role.unavailable_responses -= 1
            return error("ServiceUnavailable", "Try again", 503)
        if role.refusal:
            return error(role.refusal, f"{role.arn} cannot perform: sts:GetWebIdentityToken")
        expiration = now + (role.token_seconds or seconds)
        if expiration > session.expiration:
            return error("SessionDurationEscalationException", "The token would outlive the session.")
        claims = {"iss": role.issuer.url, "sub": role.subject or role.arn, "aud": form["Audience.member.1"], "iat": now, "exp": expiration,
                  "jti": str(uuid.uuid4()), "https://sts.amazonaws.com/": {"principal_id": role.arn}}
        token = jwt.encode(claims, role.issuer.keys[algorithm], algorithm, {"kid": algorithm})
        self.secrets.append(token.split(".")[2][:32])
        role.used_key_ids.append(session.key.id)
        result = xml(GetWebIdentityTokenResult=xml(WebIdentityToken=token, Expiration=iso_time(expiration)))
        return Response(body=xml(GetWebIdentityTokenResponse=result).encode(), headers=XML)


def expected_signature(request: Any, key: AccessKey, header_names: list[str]) -> str:
    signed = AWSRequest(request.command, "http://sts" + request.path, {name: request.headers[name] for name in header_names}, request.body)
    signed.context["timestamp"] = request.headers["x-amz-date"]
    signer = SigV4Auth(Credentials(key.id, key.secret), "sts", REGION)
    return str(signer.signature(signer.string_to_sign(signed, signer.canonical_request(signed)), signed))


class MetadataService(LoopbackServer):
    """IMDSv2 of an instance that has `role`, or none. Each request for credentials gets new ones."""

    def __init__(self, sts: Sts, role: Role | None) -> None:
        super().__init__()
        self.sts, self.role, self.token = sts, role, uuid.uuid4().hex

    def environment(self) -> dict[str, str]:
        return {"AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url, "AWS_ENDPOINT_URL_STS": self.sts.url}

    def respond(self, request: Any) -> Response:
        ttl = "x-aws-ec2-metadata-token-ttl-seconds"
        if (request.command, request.path) == ("PUT", "/latest/api/token") and request.headers[ttl]:
            return Response(body=self.token.encode(), headers={ttl: request.headers[ttl]})
        if request.headers["x-aws-ec2-metadata-token"] != self.token:
            return Response(401)
        if self.role and request.path == ROLES_PATH:
            return Response(body=self.role.name.encode())
        if not self.role or request.path != ROLES_PATH + self.role.name:
            return Response(404)
        session = self.sts.new_session(self.role)
        return Response(body=json.dumps({"Code": "Success", "AccessKeyId": session.key.id, "SecretAccessKey": session.key.secret,
                                         "Token": session.key.token, "Expiration": iso_time(session.expiration)}).encode())
