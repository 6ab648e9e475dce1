#!/usr/bin/python3
"""The rules of net.serve, in the order of their table in publishing.md.
Its limits are in limits_test.py."""
import os
import shutil
import signal
import socket
import threading
import unittest

import serving
import shell

ANSWER = "net.serve({answer: 42}%s).wait()"
WAITING = """
fn idle(): sys.sleep(1h)
fn note(path: String):
  fs.write(path + ".began", "")
  while not fs.exists("/go"): sys.sleep(5ms)
  fs.write(path, "once")
fn go(): fs.write("/go", "")
net.serve({idle, note, go, fs, sys}).wait()"""


def is_free(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


class Lifetime(serving.ServeTest):
    def test_stop_frees_the_port_and_lets_the_script_end(self):
        served = self.serve("""to, messages = chan(Int)
s = net.serve({f: (n: Int) => n, to, messages, fs, sys})
for line in stdin:
  s.stop()
  s.stop()
  print("stopped")
0""")
        events = served.open("/messages")
        self.assertEqual(served.say(""), "stopped")
        self.assertTrue(is_free(served.port))
        self.assertEqual(serving.next_event(events), [])
        self.assertEqual(served.process.communicate(), ("0\n", ""))

    def test_the_server_ends_with_its_session(self):
        for how in (None, signal.SIGINT, signal.SIGKILL):
            served = self.serve("_ = net.serve({a: 1}); stdin | count")
            if how:
                served.process.send_signal(how)
            served.process.communicate()
            shell.eventually(lambda: is_free(served.port), how)

    def test_a_script_that_does_not_wait_gets_a_warning(self):
        code = "net.serve({a: 1})"
        self.assertIn(b"add `.wait()`", self.code(code).err)
        self.assertEqual(self.code(code + ".stop()").err, b"")
        self.assertEqual(self.run_shell("-i", stdin=code.encode()).err, b"")

    def test_a_port_that_is_taken(self):
        port = self.serve(ANSWER % "").port
        self.assert_fails(self.code(ANSWER % f", port: {port}"),
                          f"cannot listen on 127.0.0.1:{port}", "another")

    def test_the_server_process_is_started_again(self):
        served = self.serve("net.serve({twice: (n: Int) => 2 * n}).wait()")
        answers, is_over = [], threading.Event()

        def ask():
            while not is_over.is_set():
                client = served.connect(
                    served.head("/twice?n=4", "Connection: close"))
                answers.append(serving.read_to_end(client)[-2:])
                client.close()

        clients = [threading.Thread(target=ask) for _ in range(4)]
        for each in clients:
            each.start()
        try:
            for _ in range(3):
                before = len(answers)
                shell.eventually(lambda: answers[before:].count(b"8\n") > 20)
                os.kill(served.server_pid(), signal.SIGKILL)
        finally:
            is_over.set()
            for each in clients:
                each.join()
        self.assertLessEqual(set(answers), {b"8\n", b""})
        shell.eventually(lambda: b"\r\n8\n" in serving.read_to_end(
            served.connect(served.head("/twice?n=4", "Connection: close"))))

    @unittest.skipUnless(shell.RELEASE, "sanitizers make system calls")
    def test_the_server_process_is_confined(self):
        pid = self.serve(ANSWER % "").server_pid()
        self.assertEqual(serving.agents.status_of(pid, "Seccomp"), "2")


class Authentication(serving.ServeTest):
    def test_nothing_is_served_without_the_token(self):
        served = self.serve("net.serve({answer: 42, fs, sys}).wait()")
        self.assertRegex(served.token, "^m31t_[0-9a-f]{32}$")
        for target in ("/", "/answer", "/openapi.json", "/fs", "/node", "/x",
                       "/answer?token=", "/answer?token=" + served.token[1:]):
            for header in ("", "Bearer ", "Bearer x", served.token):
                answer = served.get(target, Authorization=header,
                                    Cookie="token=" + served.token)
                self.assertEqual(answer.problem, (401, "Unauthorized"))
        self.assertEqual(answer.headers["WWW-Authenticate"], "Bearer")
        answer = served.get("/answer?token=" + served.token, Authorization="")
        self.assertEqual((answer.json, answer.headers["Set-Cookie"]),
                         (42, None))

    def test_a_given_token_is_not_printed_and_a_public_server_has_none(self):
        served = self.serve(ANSWER % ', token: "my+secret"')
        self.assertIsNone(served.token)
        self.assertEqual(served.get("/answer").status, 401)
        self.assertEqual(served.get("/answer?token=my%2Bsecret").json, 42)
        self.assertEqual(
            self.serve(ANSWER % ", public: True").get("/answer").json, 42)
        self.assert_fails(self.code(ANSWER % ', token: ""'), "at least 8")

    def test_revoking_a_token_ends_its_streams_and_no_others(self):
        served = self.serve("""to, events = chan(Int)
s = net.serve({to, events})
for line in stdin:
  print(if line == "make": s.token("bo") else: show(s.revoke("bo")))""")
        guest = "Bearer " + served.say("make")
        theirs = served.open("/events", Authorization=guest)
        ours = served.open("/events")
        self.assertEqual(served.post("/to", 1, Authorization=guest).status,
                         204)
        self.assertEqual(serving.next_event(theirs), ["data: 1"])
        self.assertEqual([served.say("revoke") for _ in "12"],
                         ["True", "False"])
        self.assertEqual(served.get("/", Authorization=guest).status, 401)
        served.post("/to", 2)
        self.assertEqual([serving.next_event(ours) for _ in "12"],
                         [["data: 1"], ["data: 2"]])
        self.assertRaises(serving.http.client.IncompleteRead, theirs.read)


class Tls(serving.ServeTest):
    FILES = ', public: True, tls: {cert: "now.pem", key: "now.key"}'

    def use(self, certificate, key):
        for source, name in ((certificate + ".pem", "now.pem"),
                             (key + ".key", "now.key")):
            os.replace(shutil.copy(self.path(source), self.path("new")),
                       self.path(name))

    def test_another_address_needs_tls(self):
        self.assert_fails(self.code(ANSWER % ', listen: "0.0.0.0"'),
                          "in the clear", "tls: False")
        self.assert_fails(self.code(ANSWER % ', listen: "example.org"'),
                          "must be an IP address")

    def test_unusable_files_are_reported(self):
        self.assert_fails(self.code(ANSWER % self.FILES), "NotFound",
                          "now.pem")
        for name in "ab":
            self.make_certificate(name)
        self.use("a", "b")
        self.assert_fails(self.code(ANSWER % self.FILES), "cannot be used")

    def test_a_new_certificate_is_used_without_a_restart(self):
        for name in "ab":
            self.make_certificate(name)
        self.use("a", "a")
        served = self.serve(ANSWER % self.FILES)

        def trusting(name):
            return self.curl("--cacert", name + ".pem",
                             served.url + "/answer").stdout

        self.assertEqual((trusting("a"), trusting("b")), ("42\n", ""))
        self.assertEqual(
            self.curl(served.url.replace("https", "http")).stdout, "")
        self.use("b", "b")
        shell.eventually(lambda: trusting("b") == "42\n")
        os.kill(served.server_pid(), signal.SIGKILL)
        shell.eventually(lambda: trusting("b") == "42\n")


class Browsers(serving.ServeTest):
    def test_a_foreign_host(self):
        served = self.serve(ANSWER % "")
        for host in ("example.org", "localhost.example.org", "127.0.0.1.x.org",
                     "x.org@localhost", "localhost@x.org"):
            self.assertEqual(served.get("/answer", Host=host).problem,
                             (421, "WrongHost"), host)
        for host in ("localhost:1", "LOCALHOST", "[::1]:80"):
            self.assertEqual(served.get("/answer", Host=host).json, 42)

    def test_a_foreign_origin(self):
        site = "https://example.org"
        served = self.serve(ANSWER % f', origins: ["{site}"]')
        for origin in ("null", site + ".x", "http://example.org",
                       "http://127.0.0.1:1"):
            self.assertEqual(served.get("/answer", Origin=origin).problem,
                             (403, "Denied"))
        self.assertEqual(served.get("/answer", Origin=served.url).json, 42)
        for options in ({}, {"method": "OPTIONS", "Authorization": ""}):
            answer = served.get("/answer", Origin=site, **options)
            self.assertIn(answer.status, (200, 204))
            self.assertEqual(answer.headers["Access-Control-Allow-Origin"],
                             site)

    def test_text_stays_text_in_pages_and_headers(self):
        served = self.serve(r'''
text = "<script>\"'&"
## <script>
fn f(s: String = "\"><script>"): s
fs.write("/a\"\r\nX: <script>.html", text)
fs.addSpace({key: "k", value: {n: Int}})
for k in ["\r\nX: >", "z"]: fs.put({k, n: 1})
net.serve({f, rows: [[text: text]], sums: [{cell: "=1+1"}], fs}).wait()''')
        for target in ("/", "/f", "/rows", "/fs//", "/fs/k?limit=1"):
            page = served.get(target, Accept="text/html")
            self.assertEqual(page.status, 200, page.text)
            self.assertNotIn("<script", page.text)
            self.assertIsNone(page.headers["X"])
            self.assertEqual(page.headers["Referrer-Policy"], "same-origin")
            self.assertIn("default-src 'none'",
                          page.headers["Content-Security-Policy"])
        file = served.get(served.get("/fs//").json[0]["uri"],
                          Accept="text/html")
        self.assertEqual(
            [file.text, *map(file.headers.get, (
                "X", "Content-Type", "X-Content-Type-Options",
                "Content-Disposition"))],
            ["<script>\"'&", None, "application/octet-stream", "nosniff",
             "attachment; filename*=UTF-8''a%22%0D%0AX%3A%20%3Cscript%3E.html"
             ])
        for accept in "text/html", "*/*":
            self.assertEqual(
                served.get("/sums?fmt=csv", Accept=accept).text.split(),
                ["cell", "'=1+1"])


class Errors(serving.ServeTest):
    def test_each_error_has_its_status(self):
        served = self.serve(r'''
fn fail(how: String) -> Int:
  match how:
    "BadData" => raise BadData("m")
    "ValueError" => raise ValueError("m")
    "Denied" => raise Denied("m")
    "NotFound" => raise NotFound("m")
    "Conflict" => raise Conflict("m")
    "Stale" => raise Stale("m")
    _ => ["a": 1]["private \(how)"]
net.serve({fail}).wait()''')
        for title, status in (("BadData", 400), ("ValueError", 400),
                              ("Denied", 403), ("NotFound", 404),
                              ("Conflict", 409), ("Stale", 410)):
            answer = served.get("/fail?how=" + title)
            self.assertEqual((*answer.problem, answer.json["detail"]),
                             (status, title, "m"))
        answer = served.get("/fail?how=%1b[2J")
        self.assertEqual(answer.problem, (500, "InternalError"))
        self.assertNotIn("private", answer.text)
        told = served.process.stderr.readline()
        self.assertIn(f"error {answer.json['detail'].split()[-1]} in /fail",
                      told)
        self.assertIn("private", told)
        self.assertNotIn("\x1b", told)

    def test_what_is_not_named_is_not_found(self):
        served = self.serve("hidden = 1\n" + ANSWER % "")
        for target in ("/hidden", "/fs", "/fibril", "/node", "/name/x",
                       "/answer/x", "//answer", "/x/../answer", "/answer%00"):
            self.assertEqual(served.get(target).problem, (404, "NotFound"))


class Leaving(serving.ServeTest):
    def test_a_get_is_killed_and_a_post_runs_to_its_end(self):
        served = self.serve(WAITING)

        def idlers():
            return served.get("/fibril?line=-c:2").json

        clients = [served.connect(served.head("/note?path=/n", method="POST")),
                   served.connect(served.head("/idle"))]
        shell.eventually(lambda: served.get("/fs/n.began").status == 200)
        shell.eventually(idlers)
        for each in clients:
            each.close()
        shell.eventually(lambda: not idlers())
        served.post("/go", {})
        shell.eventually(lambda: served.get("/fs/n").text == "once")


if __name__ == "__main__":
    unittest.main()
