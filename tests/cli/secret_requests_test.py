#!/usr/bin/python3
"""A secret header reaches only its address, among two servers on loopback."""
import http.server
import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

MARKER = "k3y-7f41c9"
PRELUDE = """
plain = sys.secretEnv("API_KEY").map(k => "Bearer " + k)
key = plain.allow("ALLOWED/api", header: "Authorization")
fn outcome(f) -> String:
  try: show(f().status)
  catch e: reflect(e).type + ": " + e.message
"""


class Handler(http.server.BaseHTTPRequestHandler):
    """Notes the headers that have the marker. `?LOCATION` redirects."""
    protocol_version = "HTTP/1.1"

    def answer(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, _, location = self.path.partition("?")
        self.server.asked.append((self.server.name + path, *(
            f"{name}: {value}" for name, value in self.headers.items()
            if MARKER in value)))
        self.send_response(307 if location else 200)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_GET = do_POST = do_PUT = do_TRACE = answer

    def log_message(self, *_):
        pass


class Requests(shell.ShellTest):
    SENT = "Authorization: Bearer " + MARKER

    def setUp(self):
        super().setUp()
        self.environment["API_KEY"] = MARKER
        self.asked = []
        self.urls = {name: self.serve(name) for name in ("ALLOWED", "OTHER")}

    def serve(self, name):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.name, server.asked = name, self.asked
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def lines(self, code):
        code = PRELUDE + code
        for name, url in self.urls.items():
            code = code.replace(name, url)
        done = self.assert_ok(self.code(code))
        self.assertNotIn(MARKER, done.text + done.complaint)
        text = done.text
        for name, url in self.urls.items():
            text = text.replace(url, name)
        return text.splitlines()

    def outcomes(self, *calls):
        return self.lines("".join(f"print(outcome(() => {call}))\n"
                                  for call in calls))

    def test_any_code_sends_it_to_its_address_and_is_logged(self):
        self.assertEqual(self.lines("""
print(http.get("ALLOWED/api", headers: {Authorization: key}).status)
mixed: Map[String, Any] = ["authorization": key, "Accept": "text/plain"]
print(http.post("ALLOWED/api/a", {n: 1}, mixed).status)
fn guest(k): http.req("ALLOWED/api/b", "PUT", {Authorization: k}).status
print(sandbox({http}).run(guest, [key]))
for r in sys.reveals(): print(r.labels, r.why)"""), [
            "200", "200", "200",
            '["API_KEY"] sent as Authorization to ALLOWED/api',
            '["API_KEY"] sent as authorization to ALLOWED/api/a',
            '["API_KEY"] sent as Authorization to ALLOWED/api/b'])
        self.assertEqual(self.asked, [
            ("ALLOWED/api", self.SENT),
            ("ALLOWED/api/a", "a" + self.SENT[1:]),
            ("ALLOWED/api/b", self.SENT)])

    def test_another_address_or_name_is_denied(self):
        refusal = ("Denied: the secret API_KEY may go only to ALLOWED/api, "
                   "as Authorization")
        calls = [f'http.get("{url}", headers: {{Authorization: key}})'
                 for url in ("OTHER/api", "ALLOWED/", "ALLOWED/apis",
                             "ALLOWED/api/../a", "ALLOWED/api/%2e%2e/a")]
        calls.append('http.get("ALLOWED/api", headers: {Cookie: key})')
        self.assertEqual(self.outcomes(*calls), [refusal] * len(calls))
        self.assertEqual(self.asked, [])

    def test_a_redirect_elsewhere_drops_it_for_good(self):
        self.outcomes(*(
            f'http.get("ALLOWED/api?{to}", headers: {{Authorization: key}})'
            for to in ("/api/moved", "/outside", "OTHER/api?ALLOWED/api")))
        first = ("ALLOWED/api", self.SENT)
        self.assertEqual(self.asked, [
            first, ("ALLOWED/api/moved", self.SENT),
            first, ("ALLOWED/outside",),
            first, ("OTHER/api",), ("ALLOWED/api",)])

    def test_a_derived_secret_has_lost_the_right(self):
        for line in self.outcomes(*(
                f'http.get("ALLOWED/api", headers: {{Authorization: {s}}})'
                for s in ("plain", "key.map(k => k)", "key.error()",
                          "key.zip(key)", "key.zip(key).map(p => p[0])"))):
            self.assertRegex(line, "^Denied: the secret API_KEY may not be "
                             "sent: its owner can allow that")
        self.assertRegex(self.outcomes(
            'http.get("ALLOWED/api", headers: {Authorization: [key]})')[0],
            "^Denied: a secret can only be the whole value of a header")
        self.assertEqual(self.asked, [])

    def test_a_request_cannot_be_made_to_reflect_or_measure_it(self):
        trace, host, full, over = self.outcomes(
            'http.req("ALLOWED/api", "TRACE", {Authorization: key})',
            'http.get("ALLOWED/api", {Authorization: key, Host: "other"})',
            *(f'http.get("ALLOWED/api", {{Authorization: key, a: "", '
              f'b: repeat("x", 32_000), c: repeat("x", {size})}})'
              for size in (33_533, 33_534)))
        self.assertRegex(trace, "^ValueError.*cannot carry a secret")
        self.assertRegex(host, "^ValueError.*`Host` cannot be set")
        # The secret does not count towards the limit of all headers.
        self.assertEqual(full, "200")
        self.assertRegex(over, "^ValueError.*more than 64 KiB")

    def test_no_hook_and_no_recording_sees_it(self):
        hooked, hooked_plainly, *recorded = self.lines("""
fn guest(k): http.get("ALLOWED/api", headers: {Authorization: k})
box = sandbox({http})
box.on("http.send", (url, r) => (print(r); http.send("OTHER/", r)))
print(outcome(() => box.run(guest, [key])))
box = sandbox({http})
box.on("http.req", url => http.req("OTHER/"))
print(outcome(() => box.run(guest, [key])))
taped = record(sandbox({http}))
print(taped.run(guest, [key]).status, "<secret API_KEY>" in show(taped.log()))
print(sandbox.replay(taped.log()).run(guest, [key]).status)
print(taped.log() | map(entry => (entry.asked, text(entry.gave))))""")
        for line in (hooked, hooked_plainly):
            self.assertRegex(line, "^Denied.*cannot be given a request that "
                             "carries a secret")
        self.assertEqual(recorded[:2], ["200 True", "200"])
        self.assertEqual(self.asked, [("ALLOWED/api", self.SENT)])

    def test_a_sandbox_still_needs_the_address(self):
        self.assertRegex(self.outcomes(
            'sandbox({http: http.only("OTHER")}).run(() => '
            'http.get("ALLOWED/api", headers: {Authorization: key}))')[0],
            "^Denied: the sandbox")
        self.assertEqual(self.asked, [])

    def test_what_cannot_be_allowed(self):
        allowed = self.lines("""
fn tried(s, address, header):
  try: print(s.allow(address, header))
  catch (e: errors.ValueError): print(e.message)
tried(plain, "http://example.org", "Key")
tried(plain, "//", "Key")
tried(plain, "//example.org", "two words")
tried(plain, "//example.org", "Host")
tried(plain.map(k => k + "\\r\\nX: 1"), "//example.org", "Key")
tried(plain.map(k => show(Int.parse(k))), "//example.org", "Key")
web = plain.allow("//example.org", header: "Key")
print(outcome(() => http.get("http://example.org", {Key: web})))""")
        for line, said in zip(allowed, (
                "only be sent over HTTPS", "is not a valid URL",
                "not a valid header name", "cannot be the header `Host`",
                "`.map(trim)` removes", "raised ValueError at",
                "and only over HTTPS"), strict=True):
            self.assertIn(said, line)

    def test_a_secret_can_be_allowed_for_several_addresses(self):
        self.lines("""both = key.allow("OTHER", header: "Key")
_ = http.get("ALLOWED/api?OTHER/a", {Authorization: both})
_ = http.get("OTHER/b", {Key: both})""")
        self.assertEqual(self.asked, [("ALLOWED/api", self.SENT), ("OTHER/a",),
                                      ("OTHER/b", "Key: Bearer " + MARKER)])


if __name__ == "__main__":
    unittest.main()
