"""A loopback mock of the services that issue credentials, and a bucket that
accepts only the newest keys. Every secret contains the word HIDDEN."""
import base64
import hashlib
import json
import os
import re
import threading
import urllib.parse

from memory_bucket import BucketTest, key_of, query_of
from object_servers import Answer

ROLE = "arn:aws:iam::000000000000:role/made-up"
ROLES = "/latest/meta-data/iam/security-credentials/"


def error(status, code, message=""):
    return Answer(status, f"<Error><Code>{code}</Code><Message>{message}"
                          "</Message></Error>".encode())


def signer_of(request):
    found = re.search(r"Credential=(\w+)",
                      request.headers.get("authorization", request.path))
    return found and found[1]


def form_of(request):
    return dict(urllib.parse.parse_qsl(request.body.decode()))


def is_from_agent(request):
    return "X-Amz-Signature=" in request.path


class IssuerTest(BucketTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path(".aws"))
        self.objects["a"] = b"1\n"
        self.generation, self.expiration = 1, "2099-01-01T00:00:00Z"
        self.lookups, self.pieces, self.lock = [], {}, threading.RLock()
        self.server.answer = self.guarded
        # A real `aws` must not be found.
        self.environment.update(AWS_ENDPOINT_URL_STS=self.url + "/sts",
                                PATH=f"{self.folder}:/usr/bin:/bin")
        self.program("aws", "exit 1")
        self.pod = {"AWS_ROLE_ARN": ROLE, "AWS_WEB_IDENTITY_TOKEN_FILE":
                    self.write("token", "HIDDEN+1\n")}
        self.container = {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": self.url + "/HIDDEN-id",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": self.path("token")}
        self.instance = {"AWS_EC2_METADATA_DISABLED": "false",
                         "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.url}

    def run_shell(self, *arguments, **options):
        done = super().run_shell(*arguments, **options)
        self.assertNotIn("HIDDEN", done.text + done.complaint)
        return done

    def program(self, name, script):
        os.chmod(self.write(name, f"#!/bin/sh\n{script}\n"), 0o700)

    def keys(self, source, token="SessionToken"):
        return {"Version": 1, "AccessKeyId": f"{source}_{self.generation}",
                "SecretAccessKey": "HIDDEN-key", token: "HIDDEN-session",
                "Expiration": self.expiration}

    def is_current(self, request):
        return (signer_of(request) or "").endswith(f"_{self.generation}")

    def expire(self):
        self.generation += 1
        os.rename(self.write("new", f"HIDDEN+{self.generation}"),
                  self.path("token"))

    def issue(self, request):
        self.lookups.append(request)
        if request.path == "/sts":
            source = {"AssumeRole": "role", "AssumeRoleWithWebIdentity":
                      "pod"}[form_of(request)["Action"]]
            text = "".join(f"<{name}>{value}</{name}>"
                           for name, value in self.keys(source).items())
        elif request.path == "/HIDDEN-id":
            text = json.dumps(self.keys("container", "Token"))
        elif (request.method, request.path) == ("PUT", "/latest/api/token"):
            text = "HIDDEN-v2"
        elif request.headers.get("x-aws-ec2-metadata-token") != "HIDDEN-v2":
            return Answer(401)
        else:
            text = {ROLES: "web", ROLES + "web": json.dumps(
                self.keys("instance", "Token"))}[request.path]
        return Answer(200, text.encode())

    def guarded(self, request):
        if not request.path.startswith("/b"):
            return self.issue(request)
        with self.lock:
            if signer_of(request) and not self.is_current(request):
                return (Answer(400) if request.method == "HEAD"
                        else error(400, "ExpiredToken"))
            return self.with_uploads(request)

    def with_uploads(self, request):
        key, query = key_of(request), query_of(request)
        digest = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if (request.method == "PUT"
                and request.headers.get("content-md5") != digest):
            return error(400, "BadDigest")
        if number := query.get("partNumber"):
            self.pieces.setdefault(key, {})[int(number)] = request.body
            return Answer(200, etag='"1"')
        if request.method == "POST" and "uploadId" in query:
            self.objects[key] = b"".join(
                piece for _, piece in sorted(self.pieces.pop(key).items()))
            return Answer(200, b"</CompleteMultipartUploadResult>")
        return self.usual(request)
