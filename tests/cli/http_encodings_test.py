#!/usr/bin/python3
"""Content encodings and responses without a body, on loopback."""
import gzip
import http.server
import os
import subprocess
import sys
import threading
import unittest
import zlib

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TEXT = b"".join(b"%d\n" % (i * i) for i in range(20_000))
LAST = str(19_999**2)


def packed_by(program):
    return subprocess.check_output([program, "-c"], input=TEXT)


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        status, headers, body = self.server.response
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = answer

    def log_message(self, *_):
        pass


class Responses(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever,
                         args=(0.01,)).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.url = f'"http://127.0.0.1:{self.server.server_port}/"'

    def fetch(self, coding, body):
        self.server.response = 200, {"Content-Encoding": coding}, body
        return self.code(f"http.get({self.url}).text() | lines | last")

    def test_a_body_is_decoded_whole_or_not_at_all(self):
        for coding, body in [
                ("gzip", gzip.compress(TEXT)),
                ("GZIP", gzip.compress(TEXT[:9]) + gzip.compress(TEXT[9:])),
                ("deflate", zlib.compress(TEXT)),
                ("deflate", zlib.compress(TEXT, wbits=-15)),
                ("zstd", packed_by("zstd")), ("br", packed_by("brotli")),
                ("zstd, gzip", gzip.compress(packed_by("zstd")))]:
            with self.subTest(coding):
                done = self.assert_ok(self.fetch(coding, body))
                self.assertEqual(done.text.strip(), LAST)
                self.assert_fails(self.fetch(coding, body[:-50]),
                                  "HttpError", "data is cut off")

    def test_bytes_after_a_compressed_body_are_reported(self):
        for coding, body in [("gzip", gzip.compress(TEXT)),
                             ("deflate", zlib.compress(TEXT))]:
            done = self.assert_ok(self.fetch(coding, body + bytes(9)))
            self.assertEqual(done.text.strip(), LAST)
            self.assert_fails(self.fetch(coding, body + b"more\n"),
                              "HttpError", "followed by unexpected bytes")

    def test_an_error_omits_the_password(self):
        self.server.response = 404, {}, b""
        self.write("url", self.url[1:-1].replace("//", "//me:hush@") + "?q=1")
        done = self.code('http.get(host.read("url"))')
        self.assert_fails(done, "/ answered 404")
        self.assertNotIn("hush", done.complaint)

    def test_an_unknown_encoding_is_named(self):
        self.assert_fails(self.fetch("lz4", b"abc"), "`lz4`")

    def test_head_of_a_large_file(self):
        self.server.response = 200, {"Content-Length": 5 * 10**9}, b""
        self.assert_prints(f'http.req({self.url}, method: "HEAD")'
                           '.headers["content-length"]', "5000000000")

    def test_not_modified_is_no_redirect(self):
        self.server.response = 304, {"Location": "/elsewhere"}, b""
        self.assert_prints(f"http.get({self.url}).status", "304")


if __name__ == "__main__":
    unittest.main()
