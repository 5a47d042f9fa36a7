"""An S3 server with one bucket, whose objects are files. botocore checks its signatures, and tests inject its faults."""

import base64
import calendar
import collections
import ctypes
import dataclasses
import hashlib
import os
import pathlib
import random
import re
import time
import urllib.parse
import uuid

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from harness.loopback_http import LoopbackServer, Response

BUCKET = "records"
REGION = "eu-west-1"
CLOCK_SKEW_SECONDS_MAX = 900
PAGE_KEYS = 1000
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/\d{8}/([^/]+)/s3/aws4_request, ?"
                           r"SignedHeaders=([^,]+), ?Signature=(\w+)")
ISAL = ctypes.CDLL("libisal.so.2")


@dataclasses.dataclass
class AccessKey:
    id: str
    secret: str
    token: str | None
    is_expired: bool = False

    def environment(self):
        return {"AWS_ACCESS_KEY_ID": self.id, "AWS_SECRET_ACCESS_KEY": self.secret, "AWS_SESSION_TOKEN": self.token or "",
                "AWS_EC2_METADATA_DISABLED": "true"}


def node_settings(endpoint, prefix="cluster"):
    return {"remote.log.storage.system.enable": "true", "millrace.s3.url": f"s3://{BUCKET}/{prefix}", "millrace.s3.region": REGION,
            "millrace.s3.endpoint": endpoint}


def xml(**elements):
    return "".join(f"<{name}>{value}</{name}>" for name, value in elements.items())


def error(status, code, **fields):
    return Response(status, xml(Error=xml(Code=code, **fields)).encode())


def outage(request, serve):
    return error(503, "SlowDown")


def random_fault(request, serve):
    """Spoils every fifth response, after the request has taken effect."""
    response = serve(request)
    spoiled = [None, error(500, "InternalError"), dataclasses.replace(response, sent_bytes=len(response.body) // 2),
               dataclasses.replace(response, body=response.body[::-1])]
    return random.choice(spoiled) if random.random() < 0.2 else response


def etag_header(status):
    return {"ETag": f'"{status.st_mtime_ns:032x}"'}


def crc32c_header(body):
    return base64.b64encode((~ISAL.crc32_iscsi(body, len(body), -1) & 0xFFFFFFFF).to_bytes(4, "big")).decode()


def expected_signature(request, key, header_names):
    """botocore encodes the decoded path and query again, as S3 does."""
    url = urllib.parse.urlsplit(request.path)
    signed = AWSRequest(request.command, "http://s3" + urllib.parse.quote(urllib.parse.unquote_plus(url.path)),
                        {name: request.headers[name] for name in header_names},
                        params=dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)))
    signed.context["timestamp"] = request.headers["x-amz-date"]
    signer = S3SigV4Auth(Credentials(key.id, key.secret), "s3", REGION)
    return signer.signature(signer.string_to_sign(signed, signer.canonical_request(signed)), signed)


class S3Server(LoopbackServer):
    def __init__(self, folder, **options):
        super().__init__(**options)
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(exist_ok=True)
        self.keys = {}
        self.denied_actions = set()
        self.clock_offset_seconds = 0
        # Each request takes the next fault. It gets the request, and a function that serves it, and returns the response.
        self.faults = collections.deque()
        self.lasting_fault = None  # for the requests after those
        self.connections = []  # of all requests whose bodies were read
        self.last_key = None

    def new_key(self, is_temporary=False):
        key = AccessKey(f"MADEUP{len(self.keys)}", f"secret/{uuid.uuid4()}", f"token+{uuid.uuid4()}=" if is_temporary else None)
        self.keys[key.id] = key
        return key

    def file_of(self, key):
        return self.folder / urllib.parse.quote(key, safe="")

    def respond(self, request):
        self.connections.append(request.connection)
        try:
            fault = self.faults.popleft()
        except IndexError:
            fault = self.lasting_fault
        return fault(request, self.serve) if fault else self.serve(request)

    def serve(self, request):
        if refusal := self.check_headers(request):
            return refusal
        url = urllib.parse.urlsplit(request.path)
        bucket, _, key = urllib.parse.unquote_plus(url.path[1:]).partition("/")
        action = f"{request.command.title()}Object" if key else "ListBucket"
        if bucket != BUCKET:
            return error(404, "NoSuchBucket")
        if action in self.denied_actions:
            return error(403, "AccessDenied")
        if not key:
            return self.list_objects(dict(urllib.parse.parse_qsl(url.query)))
        operation = {"PUT": self.put_object, "GET": self.get_object, "DELETE": self.delete_object}[request.command]
        return operation(request, self.file_of(key))

    def check_headers(self, request):
        if not (parts := AUTHORIZATION.fullmatch(request.headers.get("authorization", ""))):
            return error(403, "AccessDenied")
        key, region, header_names = self.keys.get(parts[1]), parts[2], parts[3].split(";")
        if region != REGION:
            return error(400, "AuthorizationHeaderMalformed", Region=REGION)
        if key is None or key.token != request.headers["x-amz-security-token"]:
            return error(403, "InvalidAccessKeyId")
        if key.is_expired:
            return error(400, "ExpiredToken", **{"Token-0": key.token})
        signed_at = calendar.timegm(time.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        if abs(time.time() + self.clock_offset_seconds - signed_at) > CLOCK_SKEW_SECONDS_MAX:
            return error(403, "RequestTimeTooSkewed")
        required = {name.lower() for name in request.headers if name.lower().startswith(("host", "x-amz-"))}
        if not required <= set(header_names) or parts[4] != expected_signature(request, key, header_names):
            return error(403, "SignatureDoesNotMatch")
        self.last_key = key
        return None

    def put_object(self, request, file):
        if request.headers["x-amz-checksum-crc32c"] != crc32c_header(request.body):
            return error(400, "BadDigest")
        payload_hash = request.headers["x-amz-content-sha256"]
        if payload_hash != "UNSIGNED-PAYLOAD" and payload_hash != hashlib.sha256(request.body).hexdigest():
            return error(400, "XAmzContentSHA256Mismatch")
        partial = self.folder / f"#{uuid.uuid4()}"
        partial.write_bytes(request.body)
        headers = etag_header(partial.stat())
        partial.rename(file)
        return Response(headers=headers)

    def get_object(self, request, file):
        try:
            stream = file.open("rb")
        except FileNotFoundError:
            return error(403, "AccessDenied") if "ListBucket" in self.denied_actions else error(404, "NoSuchKey")
        with stream:
            etag = etag_header(os.fstat(stream.fileno()))
            if not (wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("range", ""))):
                return Response(200, stream.read(), etag)
            size = stream.seek(0, os.SEEK_END)
            first, last = int(wanted[1]), min(int(wanted[2]), size - 1)
            if first >= size:
                return error(416, "InvalidRange")
            stream.seek(first)
            return Response(206, stream.read(last - first + 1), {**etag, "Content-Range": f"bytes {first}-{last}/{size}"})

    def delete_object(self, _, file):
        file.unlink(missing_ok=True)
        return Response(204)

    def keys_below(self, prefix):
        stored = (urllib.parse.unquote(name) for name in os.listdir(self.folder) if not name.startswith("#"))
        return sorted(key for key in stored if key.startswith(prefix))

    def list_objects(self, query):
        after = base64.b64decode(query.get("continuation-token", "")).decode()
        keys = [key for key in self.keys_below(query.get("prefix", "")) if key > after]
        page = keys[:PAGE_KEYS]
        text = xml(EncodingType="url", IsTruncated=str(page != keys).lower())
        if page != keys:
            text += xml(NextContinuationToken=base64.b64encode(page[-1].encode()).decode())
        for key in page:
            try:
                text += xml(Contents=xml(Key=urllib.parse.quote_plus(key, safe="/"), Size=self.file_of(key).stat().st_size))
            except FileNotFoundError:
                continue  # another request has deleted it
        return Response(body=xml(ListBucketResult=text).encode())
