"""A server on loopback whose answers a test can spoil. It serves files from
memory, or passes requests on to a real S3 server."""
import collections
import contextlib
import hashlib
import http.client
import http.server
import os
import re
import sys
import threading
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

Request = collections.namedtuple("Request", "path headers method body")


class Answer:
    def __init__(self, status, body=b"", **headers):
        self.status, self.body = status, body
        self.headers = {name.replace("_", "-"): value
                        for name, value in headers.items()}
        self.sent_bytes = None  # The connection breaks after so many.

    def cut(self, sent_bytes):
        self.sent_bytes = sent_bytes
        return self


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        size = int(self.headers.get("content-length", 0))
        request = Request(self.path, {name.lower(): value for name, value
                                      in self.headers.items()}, self.command,
                          self.rfile.read(size))
        self.server.requests.append(request)
        answer = self.server.answer(request)
        self.send_response_only(answer.status)
        body, headers = answer.body, dict(answer.headers)
        if headers.get("transfer-encoding") == "chunked":
            body = b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body)
        else:
            headers["content-length"] = len(body)
        for name, value in headers.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body[:answer.sent_bytes])
        self.close_connection = answer.sent_bytes is not None

    do_PUT = do_POST = do_DELETE = do_HEAD = do_GET

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64


def from_memory(files, request):
    path = urllib.parse.unquote(request.path.partition("?")[0])
    if path not in files:
        return Answer(404)
    data = files[path]
    etag = f'"{hashlib.md5(data[:4096]).hexdigest()}"'
    if request.headers.get("if-match", etag) != etag:
        return Answer(412)
    if "range" not in request.headers:
        return Answer(200, data, etag=etag)
    first, last = map(int, re.findall(r"\d+", request.headers["range"]))
    if first >= len(data):
        return Answer(416)
    part = data[first:last + 1]
    return Answer(206, part, etag=etag, content_range=(
        f"bytes {first}-{first + len(part) - 1}/{len(data)}"))


def from_port(port, request):
    with contextlib.closing(
            http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request(request.method, request.path, request.body or None,
                           request.headers)
        response = connection.getresponse()
        return Answer(response.status, response.read(), **{
            name.lower(): value for name, value in response.getheaders()
            if name.lower() != "transfer-encoding"})


def without(header, request):
    request.headers.pop(header, None)
    return request


class ObjectTest(shell.ShellTest):
    """The shell sees no settings of this machine, and its S3 server is the
    test's own. A test sets `server.answer`."""

    def setUp(self):
        super().setUp()
        self.server = Server(("127.0.0.1", 0), Handler)
        self.server.requests = []
        threading.Thread(target=self.server.serve_forever,
                         args=(0.01,)).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        self.environment.update(HOME=self.folder, AWS_ENDPOINT_URL=self.url)
