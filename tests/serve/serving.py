"""What the tests of net.serve share: a shell that serves, and its clients."""
import contextlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, each)
             for each in ("support", "constellation")]
import agents  # noqa: E402
import shell  # noqa: E402

TIMEOUT_S = 30 * shell.PATIENCE
ANNOUNCEMENT = r"serving (https?://\S+:(\d+))/(?:\?token=(\w+))?\n"


class Answer:
    def __init__(self, response):
        self.status, self.headers = response.status, response.headers
        self.body = response.read()
        self.text = self.body.decode(errors="replace")

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def problem(self):
        assert self.headers["Content-Type"] == "application/problem+json", \
            (self.status, self.text[:200])
        assert self.json["status"] == self.status
        return self.status, self.json["title"]


class Served:
    """A shell that has announced its server."""

    def __init__(self, test, process):
        self.test, self.process = test, process
        line = process.stdout.readline()
        found = re.fullmatch(ANNOUNCEMENT, line)
        test.assertTrue(found, line or process.stderr.read())
        self.url, self.port, self.token = found[1], int(found[2]), found[3]

    def open(self, target, body=None, method=None, **headers):
        """Returns the response as soon as its headers have arrived."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port,
                                                timeout=TIMEOUT_S)
        if self.token:
            headers.setdefault("Authorization", "Bearer " + self.token)
        connection.request(
            method or ("GET" if body is None else "POST"), target, body,
            {name: value for name, value in headers.items() if value})
        response = connection.getresponse()
        self.test.addCleanup(connection.close)
        response.leave = lambda: (response.close(), connection.close())
        return response

    def get(self, target, **options):
        response = self.open(target, **options)
        answer = Answer(response)
        response.leave()
        return answer

    def post(self, target, value, **options):
        return self.get(target, body=json.dumps(value), **options)

    def head(self, target, *headers, method="GET"):
        lines = [f"{method} {target} HTTP/1.1", "Host: localhost",
                 f"Authorization: Bearer {self.token}", *headers]
        return ("\r\n".join(lines) + "\r\n\r\n").encode("latin-1")

    def connect(self, data=b""):
        client = socket.create_connection(("127.0.0.1", self.port), TIMEOUT_S)
        self.test.addCleanup(client.close)
        client.sendall(data)
        return client

    def say(self, line):
        """Writes a line to the program, and returns its next line."""
        print(line, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().rstrip("\n")

    def server_pid(self):
        return shell.eventually(lambda: agents.children_named(
            self.process.pid, "m31-serve"))[0]


def read_to_end(client):
    data = b""
    try:
        while more := client.recv(1 << 16):
            data += more
    except ConnectionResetError:
        pass
    return data


def answer_of(client):
    response = http.client.HTTPResponse(client)
    response.begin()
    return Answer(response)


def status_of(client):
    return answer_of(client).status


@contextlib.contextmanager
def stopped(pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def next_event(response):
    """Returns the lines of the next event that is not a comment."""
    lines = []
    for line in response:
        if line == b"\n" and lines:
            break
        if line != b"\n" and not line.startswith(b":"):
            lines.append(line.decode().rstrip("\n"))
    return lines


class ServeTest(agents.AgentTest):
    def serve(self, code, *options):
        return Served(self, self.start(*options, "-c", code, text=True,
                                       stdin=subprocess.PIPE))

    def make_certificate(self, name):
        """Writes NAME.pem and NAME.key, for localhost."""
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name,
             "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
             "-out", name + ".pem", "-keyout", name + ".key"],
            cwd=self.folder, check=True, capture_output=True)

    def curl(self, *arguments):
        return subprocess.run(
            ["curl", "--silent", "--show-error", *arguments], cwd=self.folder,
            env=self.environment, capture_output=True, text=True,
            timeout=TIMEOUT_S, check=False)
