"""A MinIO on loopback, behind a server whose answers a test can spoil."""
import contextlib
import hashlib
import hmac
import http.client
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse

from object_servers import ObjectTest, from_port, shell

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "constellation"))
from flow_agents import FlowAgentTest  # noqa: E402

MINIO = pathlib.Path(__file__).parents[2] / "build/minio/bin/minio"
KEY, SECRET = "tester", "secret-of-the-test-server"


def ask(port, method, path, body=b"", service="s3", **headers):
    """Sends a request that is signed independently of the product."""
    moment = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    path, digest = urllib.parse.quote(path), hashlib.sha256(body).hexdigest()
    signed = {"host": f"127.0.0.1:{port}", "x-amz-content-sha256": digest,
              "x-amz-date": moment}
    request = "\n".join([method, path, "",
                         *(f"{name}:{signed[name]}" for name in signed), "",
                         ";".join(signed), digest])
    scope = f"{moment[:8]}/us-east-1/{service}/aws4_request"
    key = f"AWS4{SECRET}".encode()
    for step in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{moment}\n{scope}\n"
                 + hashlib.sha256(request.encode()).hexdigest()):
        key = hmac.digest(key, step.encode(), "sha256")
    with contextlib.closing(
            http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request(method, path, body, {
            **signed, **headers, "authorization":
            f"AWS4-HMAC-SHA256 Credential={KEY}/{scope},"
            f"SignedHeaders={';'.join(signed)},Signature={key.hex()}"})
        response = connection.getresponse()
        return response.status, response.read().decode(
            errors="surrogateescape")


@unittest.skipUnless(MINIO.exists(), "needs minio-server")
class MinioTest(ObjectTest, FlowAgentTest):
    @classmethod
    def put(cls, key, body):
        status, said = ask(cls.port, "PUT", "/data/" + key, body)
        assert status == 200, said

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.drive = pathlib.Path(folder, "drive")
        with socket.create_server(("127.0.0.1", 0)) as free:
            cls.port = free.getsockname()[1]
        server = subprocess.Popen(
            [MINIO, "server", "--quiet", "--address", f"127.0.0.1:{cls.port}",
             cls.drive], stdout=subprocess.DEVNULL, env={
                "HOME": folder, "PATH": os.environ["PATH"],
                "MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET,
                "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
                "MINIO_DRIVE_SYNC": "off", "MINIO_CI_CD": "on"})
        cls.addClassCleanup(shell.end, server)

        def has_bucket():
            with contextlib.suppress(ConnectionError):
                return ask(cls.port, "PUT", "/data")[0] == 200
        shell.eventually(has_bucket)

    def setUp(self):
        super().setUp()
        self.server.answer = self.usual
        self.environment.update(AWS_ACCESS_KEY_ID=KEY,
                                AWS_SECRET_ACCESS_KEY=SECRET)

    def usual(self, request):
        return from_port(self.port, request)
