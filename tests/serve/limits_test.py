#!/usr/bin/python3
"""Oversized, slow and malformed requests are refused, and other clients are
served meanwhile."""
import resource
import unittest

import serving
import shell

MIB = 1 << 20
PROGRAM = """fn size(s: String): len(s)
fn idle(): sys.sleep(1h)
to, events = chan(Int)
net.serve({size, idle, to, events}).wait()"""


class Limits(serving.ServeTest):
    def setUp(self):
        super().setUp()
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))

    def assert_serves(self, served):
        self.assertEqual(served.get("/size?s=abc").json, 3)

    def test_a_call_has_limits_of_its_own(self):
        served = self.serve("""
fn spin() -> Int:
  n = 0
  while n >= 0: n += 1
  n
fn size(n: Int): len(sort([-i for i in 0..n]))
fn idle(): sys.sleep(1h)
s = net.serve({spin, size}, limits: {time: 200ms, memory: 4mb})
t = net.serve({idle}, limits: {wall: 10ms})
u = net.serve({size})
u.wait()""")
        for target in ("/spin", "/size?n=1000000"):
            self.assertEqual(served.get(target).problem,
                             (503, "LimitExceeded"))
        self.assertEqual(served.get("/size?n=1000").json, 1000)
        self.assertEqual(
            serving.Served(self, served.process).get("/idle").status, 503)
        by_default = serving.Served(self, served.process)
        self.assertEqual(by_default.get("/size?n=1000000").json, 1000000)
        self.assertEqual(by_default.get("/size?n=40000000").status, 503)

    def test_the_size_of_a_body(self):
        served = self.serve(PROGRAM)
        self.assertEqual(served.post("/size", {"s": "x" * (MIB - 9)}).json,
                         MIB - 9)
        for length in (MIB + 1, 10 ** 30):
            client = served.connect(served.head(
                "/size", f"Content-Length: {length}", method="POST"))
            self.assertEqual(serving.status_of(client), 413)
        chunks = (b"x" * 65536 for _ in range(17))
        self.assertEqual(served.get("/size", body=chunks).problem,
                         (413, "TooLarge"))
        for body in ("[" * 100_000, '{"s": "\\ud800', "{}{}", "7"):
            self.assertEqual(served.get("/size", body=body).problem,
                             (400, "BadData"))

    def test_the_size_of_the_headers(self):
        served = self.serve(PROGRAM)
        self.assertEqual(served.get("/size?s=" + "x" * 15000).json, 15000)
        for size in (17_000, 40_000):
            for head in (served.head("/size?s=" + "x" * size),
                         served.head("/size?s=x", "X: " + "x" * size)):
                self.assertRegex(serving.read_to_end(served.connect(head)),
                                 rb"^(HTTP/1.1 (414|431)|$)")
        self.assert_serves(served)

    def test_malformed_requests(self):
        served = self.serve(PROGRAM)
        second = served.head("/size?s=smuggled")
        for headers in (["Content-Length: 0", "Content-Length: 9"],
                        ["Content-Length: 0", "Transfer-Encoding: chunked"],
                        ["Transfer-Encoding: gzip"], ["Content-Length: -1"],
                        ["Content-Length : 9"], ["Host: localhost"]):
            answer = serving.read_to_end(served.connect(
                served.head("/size?s=a", *headers, method="POST") + second))
            self.assertRegex(answer, b"^HTTP/1.1 400", headers)
            self.assertNotIn(b" 200 ", answer)
        for data in (b"\x16\x03\x01\r\n\r\n", b"GET\r\n\r\n",
                     b"GET / HTTP/9.9\r\n\r\n", served.head("size?s=a")):
            self.assertNotIn(b" 200 ",
                             serving.read_to_end(served.connect(data)))
        self.assertEqual(served.get("/size", method="PUT").status, 405)
        for query in ("s=%", "s=%ff", "s=%00"):
            self.assertEqual(served.get("/size?" + query).json, 1)
        self.assert_serves(served)

    def test_slow_clients_are_closed_and_keep_nobody_out(self):
        served = self.serve(PROGRAM)
        body = served.connect(served.head("/size", "Content-Length: 9",
                                          method="POST") + b"{")
        heads = [served.connect(b"GET /size HTTP/1.1\r\nX") for _ in
                 range(1300)]
        self.assert_serves(served)

        def is_closed_while_sending():
            try:
                heads[-1].sendall(b"x")
            except OSError:
                return True

        shell.eventually(is_closed_while_sending)
        self.assertEqual(set(map(serving.read_to_end, [body, *heads])), {b""})

    def test_the_number_of_calls(self):
        served = self.serve(PROGRAM)
        clients = [served.connect(served.head("/idle")) for _ in range(64)]
        shell.eventually(lambda: served.get("/size?s=a").status == 429)
        clients.pop().close()
        shell.eventually(lambda: served.get("/size?s=a").status == 200)

    def test_the_number_of_connections(self):
        served = self.serve(PROGRAM)
        readers = [served.open("/events") for _ in range(1024)]
        self.assertEqual({each.status for each in readers}, {200})
        self.assertEqual(served.get("/size?s=a").problem,
                         (503, "LimitExceeded"))
        readers.pop().leave()
        shell.eventually(lambda: served.get("/size?s=a").status == 200)


if __name__ == "__main__":
    unittest.main()
