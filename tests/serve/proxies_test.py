#!/usr/bin/python3
"""What reverse proxies and strict clients need from net.serve."""
import os
import re
import signal
import unittest
import urllib.parse

import serving

PROGRAM = """
fn upto(n: Int, bad: Int = -1):
  0..n | spread | map(i => if i == bad: raise ValueError("bad") else: {n: i})
stock = [{item: "pen"}]
to, events = chan(Int)
server = net.serve({upto, stock, events, sys})
print(server.token("guest"))
for line in stdin: print(server.revoke("guest"))"""


def links_in(page, url):
    return [urllib.parse.urljoin(url, link) for link in
            re.findall(r'(?:href|action)="(?!data:)([^"]*)"', page)]


class Proxies(serving.ServeTest):
    def setUp(self):
        super().setUp()
        self.served = self.serve(PROGRAM)

    def without_chunks(self, target):
        head = self.served.head(target).replace(b"HTTP/1.1", b"HTTP/1.0")
        return self.enterContext(self.served.connect(head).makefile("rb"))

    def test_only_a_complete_stream_ends_normally_in_http_1_0(self):
        self.assertTrue(self.without_chunks("/upto?n=9000&fmt=csv").read()
                        .endswith(b"\n8999\n"))
        self.assertRaises(ConnectionResetError,
                          self.without_chunks("/upto?n=9000&bad=8000").read)

    def test_a_revoked_token_and_a_killed_server_reset_it_too(self):
        owner = self.without_chunks("/events")
        self.served.token = self.served.process.stdout.readline().strip()
        guest = self.without_chunks("/events")
        for each in owner, guest:
            self.assertIn(b"200", each.readline())
        self.served.say("revoke")
        self.assertRaises(ConnectionResetError, guest.read)
        os.kill(self.served.server_pid(), signal.SIGKILL)
        self.assertRaises(ConnectionResetError, owner.read)

    def test_head_has_no_body(self):
        for target in "/upto?n=3", "/events", "/stock":
            answer = serving.read_to_end(self.served.connect(self.served.head(
                target, "Connection: close", method="HEAD")))
            self.assertRegex(answer, rb"^HTTP/1.1 200 OK(\r\n.+)+\r\n\r\n$")

    def test_links_stay_below_a_prefix(self):
        root = "http://proxy.test/shop"
        node = "/node/" + self.served.get("/node").json[0]["name"]
        for path in "/", "/stock", "/events", "/top", node:
            links = links_in(self.served.get(path, Accept="text/html").text,
                             root + path)
            self.assertIn(root + ("/upto" if path == "/" else "/"), links)
            for link in links:
                self.assertTrue(link.startswith(root + "/"), link)
        server, = self.served.get("/openapi.json").json["servers"]
        self.assertEqual(urllib.parse.urljoin(root + "/openapi.json",
                                              server["url"]), root + "/")

    def test_the_weights_of_accept(self):
        for accept, chosen in {
                "text/csv;q=0.5, application/json": "application/json",
                "application/json; Q=0.1 , TEXT/CSV;a=b;q=0.2": "text/csv",
                "text/csv, application/json": "text/csv",
                "*/*, text/csv": "text/csv",
                "text/csv;q=0": "application/x-ndjson",
                "text/csv;q=0.1, */*": "application/x-ndjson",
                "application/x-ndjson;q=0, */*": "application/json",
                "text/event-stream;q=0.5, text/csv": "text/csv",
                "text/csv;q=0.5, text/event-stream": "text/event-stream",
                ",;q=,text/csv;q=nan": "text/csv"}.items():
            answer = self.served.get("/upto?n=1", Accept=accept)
            self.assertEqual(answer.headers.get_content_type(), chosen, accept)


if __name__ == "__main__":
    unittest.main()
