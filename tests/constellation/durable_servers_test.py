#!/usr/bin/python3
"""A server of `net.serve` comes back with its durable session."""
import concurrent.futures
import json
import re
import signal
import socket
import unittest
import urllib.error
import urllib.request

import agents
import durable
import shell

SERVER = """fs.addSpace({key: "name", value: {n: Int}})
fn bump(name: String): fs.invoke({name, n: Int.incr}).n
fn held(name: String):
  _ = bump(name)
  while not host.exists(name): sys.sleep(5ms)
  name
fn ticks(): fs.files("/ticks") | lines | map(t => (sys.sleep(5ms); t))
fs.write("/ticks", repeat("tick\\n", 10**5))
news, events = chan(Int)
jobs, queue = chan(Int, 5)
server = net.serve({bump, held, ticks, events, jobs, fs, table: [{a: 1}]})"""


class Servers(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()
        self.url, self.token = re.fullmatch(r"serving (.*)/\?token=(\w+)",
                                            self.output(SERVER)).groups()

    def open(self, path, body=None, token=None):
        request = urllib.request.Request(
            self.url + path, body and json.dumps(body).encode(),
            {"Authorization": f"Bearer {token or self.token}",
             "Content-Type": "application/json"})
        return urllib.request.urlopen(request, timeout=60 * shell.PATIENCE)

    def ask(self, *arguments, **options):
        """Returns the value, the status of a refusal, or None."""
        try:
            with self.open(*arguments, **options) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as refusal:
            return refusal.code
        except OSError:
            return None

    def restart(self):
        self.kill_session()
        agents.eventually(lambda: self.ask("/table") == [{"a": 1}])

    def test_it_keeps_its_port_routes_and_tokens(self):
        guest, former = self.output(
            'print(server.token("guest"), server.token("former"))\n'
            '_ = server.revoke("former")').split()
        for n in range(1, 6):
            self.assertEqual(self.ask("/bump", {"name": "a"}), n)
            self.restart()
        self.assertEqual(self.ask("/fs/name/a", token=guest)["n"], 5)
        self.assertEqual(self.ask("/table", token=former), 401)
        self.ask("/jobs", 7)
        with self.open("/events") as events:
            self.output("news.send(queue.recv())")
            self.assertIn(b"data: 7\n", events)
        self.output("server.stop()")
        self.kill_session()
        self.assertNotIn("serving", self.cell("server.wait()").complaint)
        self.assertIsNone(self.ask("/table"))

    def test_an_earlier_call_does_not_answer_a_later_request(self):
        def begin(name):
            call = pool.submit(self.ask, "/held", {"name": name})
            agents.eventually(
                lambda: self.stored(f'fs.get({{name: "{name}"}})?.n') == "1")
            return call
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.restart()
        fibrils = self.output("len(sys.fibrils())")
        earlier = begin("earlier")
        self.enterContext(self.open("/ticks")).readline()
        self.restart()
        later = begin("later")
        self.write("earlier", "")
        agents.eventually(lambda: int(self.output("len(sys.fibrils())"))
                          == int(fibrils) + 2, "only the later call is left")
        self.write("later", "")
        self.assertEqual((earlier.result(), later.result()), (None, "later"))

    def test_a_port_that_was_taken_meanwhile_is_reported(self):
        self.own_agent.kill()
        durable.await_end(durable.signal_sessions(self.folder, signal.SIGKILL))
        agents.eventually(lambda: self.ask("/table") is None)
        port = int(self.url.rpartition(":")[2])
        self.enterContext(socket.create_server(("127.0.0.1", port)))
        self.start_agent()
        agents.eventually(lambda: re.search("failed.*cannot listen",
                                            self.run_shell("sessions").text))
        self.assert_fails(self.cell("server.wait()"), "IoError", str(port))


if __name__ == "__main__":
    unittest.main()
