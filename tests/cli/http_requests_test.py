#!/usr/bin/python3
"""Methods, headers, bodies and time limits, against servers on loopback."""
import http.server
import json
import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from shell import ShellTest  # noqa: E402


class Handler(http.server.BaseHTTPRequestHandler):
    """/STATUS?LOCATION answers with that; the body tells what was asked."""
    protocol_version = "HTTP/1.1"

    def answer(self):
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.asked.append(self.command)
        what, _, location = self.path[1:].partition("?")
        if what in ("silent", "drop"):
            if what == "silent":
                self.rfile.read(1)  # It returns when the client has gone.
            self.close_connection = True
            return
        body = json.dumps([self.command, sent.decode(), self.headers["Key"],
                           self.headers["Content-Type"]]).encode()
        if what == "page":
            what, body = 200, '<a href="/grüße">'.encode("latin-1")
        self.send_response(int(what))
        if location:
            self.send_header("Location", location)
        self.send_header("X-Twice", "a")
        self.send_header("x-twice", "b")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = answer

    def log_message(self, *_):
        pass


class Requests(ShellTest):
    def serve(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.asked = self.asked
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}/"

    def setUp(self):
        super().setUp()
        self.asked = []
        self.url = self.serve()

    def code(self, code, **options):
        return super().code(code.replace("@", self.url), **options)

    def seen(self, call):
        return json.loads(self.assert_ok(self.code(call + ".text()")).text)

    def test_errors_omit_the_query(self):
        for path in "404?key=hush", "drop?key=hush", "302?/404?key=hush":
            self.write("url", self.url + path)
            done = self.code('http.get(host.read("url"))')
            self.assert_fails(done, self.url + path.partition("?")[0])
            self.assertNotIn("hush", done.complaint)

    def test_method_headers_and_body(self):
        self.assertEqual(
            self.seen('http.post("@200", {n: 1}, headers: {Key: 7})'),
            ["POST", '{"n":1}', "7", "application/json"])
        self.assertEqual(
            self.seen('http.req("@200", method: "put", body: b"a\\x00b", '
                      'headers: ["content-type": "x/y", "Key": ""])'),
            ["PUT", "a\0b", "", "x/y"])
        self.assertEqual(self.seen('http.req("@200", method: "POST")'),
                         ["POST", "", None, None])

    def test_status_and_headers_of_the_answer(self):
        self.assert_prints(
            'a = http.req("@404", method: "HEAD", check: False)\n'
            'print(a.status, a.headers["x-twice"], a.body)', '404 a, b b""')
        self.assert_fails(self.code('http.get("@404")'), "answered 404")

    def test_headers_of_a_response(self):
        self.assert_prints(
            'r = http.req("@200"); held: Any = r; s, in_ = chan(Any, 1)\n'
            's.send([r]); sent: List[http.Response] = in_.recv()\n'
            'print(r.headers["x-twice"], r.header("X-TWICE"), r.header("no"),'
            ' held.headers == r.headers, sent[0].headers == r.headers)',
            "a, b a, b None True True")
        self.assert_fails(self.code('http.req("@200").headers["X-Twice"]'),
                          'there is "x-twice"')

    def test_headers_are_not_a_part_of_the_value(self):
        self.assert_prints(
            'r = http.req("@200")\n'
            'own = http.Response(r.url, r.status, r.contentType, r.body)\n'
            'print(r == own, show(r) == show(own), toJson(r) == toJson(own),'
            ' own.headers)', "True True True [:]")

    def test_an_error_has_the_body_and_the_headers(self):
        for call in ('http.req("@422")', 'http.get("@422")',
                     '(spawn http.req("@422"))[1].recv()'):
            self.assert_prints(
                f'try: {call}\ncatch (e: HttpError):'
                ' print(json(text(e.body))[0],'
                ' e.header("X-Twice"), e == HttpError(e.message, 422))',
                "GET a, b True")
        self.assert_prints(
            'try: http.req("@500")\ncatch e: print(e.headers["x-twice"])\n'
            'print(HttpError("own", 404), HttpError("own", 404).body)',
            'a, b\nHttpError(message: "own", status: 404) b""')

    def test_the_body_of_an_error_is_limited(self):
        self.assert_prints(
            'try: http.post("@400", repeat("x", 2000000))\n'
            'catch (e: HttpError): print(len(e.body))', str(1 << 20))

    def test_an_address_alone_gives_a_response(self):
        self.assert_prints('url: Any = "@200"\n:type http.req(url)',
                           "http.Response")

    def test_redirects(self):
        post = 'http.post("@%s", "x", headers: {Key: "secret"})'
        self.assertEqual(self.seen(post % "303?/200"),
                         ["GET", "", "secret", None])
        self.assertEqual(self.seen(post % f"307?{self.serve()}200")[:3],
                         ["POST", "x", None])

    def test_a_timeout(self):
        self.assert_fails(self.code('http.get("@silent", timeout: 50ms)'),
                          "Timeout", "50 ms")

    def test_a_post_is_not_sent_twice(self):
        done = self.code('http.get("@200"); http.post("@drop", "x")')
        self.assert_fails(done, "truncated")
        self.assertEqual(self.asked, ["GET", "POST"])

    def test_texts_stay_in_their_place(self):
        for wrong in ('headers: ["Key": "a\\r\\nB: c"]', 'method: "GET /x"',
                      'headers: ["A: b": "c"]',
                      'headers: ["Content-Length": "1"]'):
            self.assert_fails(self.code(f'http.req("@200", {wrong})'),
                              "ValueError")
        self.assertEqual(self.asked, [])

    def test_a_sandbox_holds_for_every_request(self):
        only = 'box = sandbox({http: http.only("@307")})\n'
        watched = ('box = sandbox({http})\n'
                   'box.on("http.req", url => http.req(url))\n')
        for box, path in ((only, "200"), (watched, "200"), (only, "307?/200")):
            done = self.code(f'{box}box.run(() => http.post("@{path}", ""))')
            self.assert_fails(done, "Denied")
        self.assertEqual(self.asked, ["POST"])

    def test_links_of_a_page_in_latin_1(self):
        self.assert_prints('http.get("@page").urls()',
                           self.url + "gr%C3%BC%C3%9Fe")


if __name__ == "__main__":
    unittest.main()
