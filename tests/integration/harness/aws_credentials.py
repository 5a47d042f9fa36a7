"""Mocks of STS, a container's credential endpoint and the instance metadata service, for the keys of an S3Server."""

import json
import time
import urllib.parse

from harness.loopback_http import LoopbackServer, Response
from harness.s3_server import xml

ROLE = "arn:aws:iam::000000000000:role/node"
ROLES_PATH = "/latest/meta-data/iam/security-credentials/"
SOURCES = ["web identity", "container", "instance"]


class CredentialServer(LoopbackServer):
    def __init__(self, s3, token_file, **options):
        super().__init__(**options)
        self.s3, self.token_file = s3, token_file
        self.lifetime_seconds = 3600
        self.is_down = False
        self.refusals = 0
        self.set_token("first+token")

    def set_token(self, token):
        self.token = token
        self.token_file.write_text(token + "\n")

    def environment(self, source):
        return {"web identity": {"AWS_WEB_IDENTITY_TOKEN_FILE": self.token_file, "AWS_ROLE_ARN": ROLE,
                                 "AWS_ENDPOINT_URL_STS": self.url},
                "container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.url + "/v1/credentials",
                              "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.token_file},
                "instance": {"AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url + "/"}}[source]

    def new_credentials(self, token_field):
        key = self.s3.new_key(is_temporary=True)
        return {"AccessKeyId": key.id, "SecretAccessKey": key.secret, token_field: key.token,
                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.lifetime_seconds))}

    def respond(self, request):
        if not self.is_down and (text := self.text_for(request)):
            return Response(body=text.encode())
        self.refusals += 1
        return Response(500 if self.is_down else 401)

    def text_for(self, request):
        route, headers = (request.command, request.path), request.headers
        form = dict(urllib.parse.parse_qsl(request.body.decode()))
        wanted = {"Action": "AssumeRoleWithWebIdentity", "RoleArn": ROLE, "WebIdentityToken": self.token}
        if route == ("POST", "/") and wanted.items() <= form.items() and "RoleSessionName" in form:
            result = xml(Credentials=xml(**self.new_credentials("SessionToken")))
            return xml(AssumeRoleWithWebIdentityResponse=xml(AssumeRoleWithWebIdentityResult=result))
        if route == ("GET", "/v1/credentials") and headers["authorization"] == self.token:
            return json.dumps(self.new_credentials("Token"))
        if route == ("PUT", "/latest/api/token") and headers["x-aws-ec2-metadata-token-ttl-seconds"]:
            return self.token
        if headers["x-aws-ec2-metadata-token"] != self.token:
            return None
        if route == ("GET", ROLES_PATH + "node"):
            return json.dumps({"Code": "Success", **self.new_credentials("Token")})
        return "node" if route == ("GET", ROLES_PATH) else None
