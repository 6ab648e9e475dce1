#!/usr/bin/python3
"""An agent refuses what is unknown or malformed, logs it, and serves on.

M31_TEST_STATES=1000000 sends so many mutated states.
"""
import collections
import contextlib
import os
import re
import socket
import unittest

import zmq
import zmq.utils.z85

import agents
import machines
import protocol
import seeds
import shell
from agents import SPIN, children_of, eventually, status_of
from protocol import encode, framed

# Its states have every kind of object, and frames below frames.
VARIED = """
type Shape = Circle(r: Float) | Label(text: String)
fn down(n: Int, f: fn(Int) -> Int, m: Map[String, List[Int]], a: Any) -> Int:
  sys.sleep(0s)
  if n == 0: return f(len(show(m) + show(a)))
  1 + down(n - 1, f, m, a) + len(m["a"] | sort)
s, r = chan(Int, 1)
for shape in [Circle(1.5), Label("secret text")]:
  m = ["a"] | map(k => (k, [3, 1])) | toMap
  try: print([0][down(2, x => x + len(show(shape)), m, shape)])
  catch e: s.send(len(show(e)))
  print(r.recv())
"""


def mutated(rng, original):
    data = bytearray(original)
    for _ in range(rng.choice((1, 1, 1, 2, 5))):
        at = rng.randrange(len(data))
        data[at:at + rng.choice((1, 1, 1, 1, 0))] = rng.choice((
            [data[at] ^ 1 << rng.randrange(8)], [rng.randrange(12)],
            encode(rng.getrandbits(rng.randint(1, 64)))))
    return bytes(data)


class Refusals(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.server = self.agent("--name", "a", "--cores", "1",
                                 "--memory", "256MB")
        self.build = self.m31d("--version").stdout.split()[1].encode()
        port, key = re.search(r":(\d+)/(.*)", self.server.address).groups()
        self.port, self.key = int(port), bytes.fromhex(key)

    def tearDown(self):
        def serves():
            done = self.on_agents("6 * 7", "away", self.server.address)
            return done.text == "42\n" and \
                agents.turn_counts(done.complaint)[0]
        eventually(serves, self.server)
        self.assertNotIn("secret", str(self.server))
        if not shell.SANITIZED:
            self.assertLess(int(status_of(self.server.pid, "VmHWM")), 600_000)

    def local(self):
        return self.enterContext(protocol.connect(self.path("m31/a.socket")))

    def dealer(self, has_key=True):
        dealer = zmq.Context.instance().socket(zmq.DEALER)
        self.addCleanup(dealer.close, 0)
        dealer.reconnect_ivl = -1
        if has_key:
            public, dealer.curve_secretkey = zmq.curve_keypair()
            dealer.curve_publickey, dealer.curve_serverkey = public, self.key
            self.m31d("admit", zmq.utils.z85.decode(public).hex())
        dealer.connect(f"tcp://127.0.0.1:{self.port}")
        return dealer

    def test_an_unknown_key_until_it_is_admitted_as_told(self):
        def attempt():
            return self.run_shell("--connect", self.server.address, "-c", "1",
                                  XDG_STATE_HOME=self.path("other"))
        done = attempt()
        self.assert_fails(done, "does not know this key")
        command = re.search("`m31d (admit .*)`", done.complaint)[1].split()
        self.server.await_log(f"auth: refused the unknown key {command[1]}")
        self.m31d(*command)
        self.assert_ok(attempt())

    def test_wrong_port_and_wrong_key_of_the_agent(self):
        for address, said in [
                (f"m31://127.0.0.1:1/{self.key.hex()}", "nothing listens"),
                (f"m31://127.0.0.1:{self.port}/{'1' * 64}", "m31d key")]:
            self.assert_fails(self.on_agents("1", connect=address), said)

    def test_no_key(self):
        self.dealer(has_key=False)
        self.server.await_log("auth: refused a connection: no CURVE")

    def test_garbage_on_the_port(self):
        with socket.create_connection(("127.0.0.1", self.port)) as port:
            port.sendall(b"GET / HTTP/1.1\r\n" * 10)
            self.server.await_log("before its first frame: refused")

    def test_frames_of_an_admitted_key(self):
        for parts, logged in [([b"\xff" * 9], "frame is not a hello"),
                              ([b"a", b"b"], "a frame of several parts"),
                              ([bytes(1 << 20)], "oversized")]:
            self.dealer().send_multipart(parts)
            self.server.await_log("wire: .*" + logged)

    @unittest.skipIf(shell.SANITIZED, "its allocator tells no totals")
    def test_a_zeromq_message_without_end(self):
        part = zmq.Frame(bytes(60_000))
        self.dealer().send_multipart([part] * 30_000, copy=False)
        self.server.await_log("rejected an incomplete message")

    def test_frames_on_the_local_socket(self):
        greeting = framed(protocol.hello(self.build))
        for sent, logged in [
                (b"\xff" * 4, "an oversized frame"),
                (greeting[:-1], "an unfinished frame"),
                (greeting * 2, "a second hello"),
                (framed(protocol.hello(b"0.0.9\n", b"")),
                 r"test has 0.0.9\?: install the same build"),
                (greeting + framed(encode(2, 5, 1, 0, b"")), "out of order"),
                (greeting + framed(encode(3, 99)), "that was not sent"),
                (greeting + framed(encode(2, 0, 1, 0, b"\x63")),
                 "a malformed message")]:
            connection = self.local()
            connection.sendall(sent)
            connection.shutdown(socket.SHUT_WR)
            self.server.await_log(logged)

    def test_a_message_without_end(self):
        link = protocol.Link(self.local(), self.build)
        with self.assertRaises(ConnectionError):
            for _ in range(10_000):
                link.send(bytes(1 << 16), is_last=False)
        self.server.await_log("exceed the agent's --memory")

    def test_two_keys_share_no_process_and_it_has_nothing(self):
        other = self.path("other")
        self.m31d("admit", self.m31d("key", XDG_STATE_HOME=other).stdout[:64])
        used = []
        for state in (other, self.environment["XDG_STATE_HOME"]):
            self.environment["XDG_STATE_HOME"] = state
            run = self.start("--connect", self.server.address, "--place=away",
                             "-c", SPIN + "print(1); sys.sleep(1h)")
            run.stdout.readline()       # its process is idle from now on
            used.append(set(children_of(self.server.pid)))
        self.assertEqual([len(each) for each in used], [1, 2])
        for pid in used[1]:
            self.assertEqual(len(os.listdir(f"/proc/{pid}/fd")), 4)
            with open(f"/proc/{pid}/environ") as environment:
                self.assertEqual(environment.read(), "")
            self.assertEqual(status_of(pid, "NoNewPrivs"), "1")
            if not shell.SANITIZED:
                self.assertEqual(status_of(pid, "Seccomp"), "2")

    def record(self, link):
        """The cell and the orders of VARIED, as it runs through `link`."""
        listener = self.enterContext(socket.create_server(
            self.path("m31/relay.socket"), family=socket.AF_UNIX))
        run = self.start("--connect=local:relay", "--place=away", "-c", VARIED)
        relay = protocol.Link(self.enterContext(listener.accept()[0]),
                              self.build, ignored=[protocol.ASK_REPORT])
        relay.send(link.receive())
        messages = []
        while (message := relay.receive())[0] != protocol.FORGET:
            messages.append(message)
            link.send(message)
            if message[0] == protocol.ORDER:
                relay.send(link.receive())
        self.assertEqual(run.wait(), 0, run.stderr.read())
        return messages

    def test_mutated_frames(self):
        rng = seeds.generator(1)
        # These announce the session, bring its code, and order a turn.
        messages = self.record(protocol.Link(self.local(), self.build))[:3]
        for _ in range(1000 // shell.SLOW):
            frames = [protocol.hello(self.build)] + [
                encode(2, i, 1, 0, each) for i, each in enumerate(messages)]
            with protocol.connect(self.path("m31/a.socket")) as connection, \
                    contextlib.suppress(ConnectionError):
                connection.sendall(mutated(rng, b"".join(map(framed, frames))))
                connection.shutdown(socket.SHUT_WR)
                while connection.recv(4096):
                    pass

    def test_mutated_states(self):
        rng = seeds.generator(2)
        link = protocol.Link(self.local(), self.build)
        orders = [each for each in self.record(link)
                  if each[0] == protocol.ORDER]
        link.socket.settimeout(0.3)
        ends = collections.Counter()
        count = int(os.environ.get("M31_TEST_STATES", 4000 // shell.SLOW))
        for turn in range(1000, 1000 + count):
            order = protocol.Reader(rng.choice(orders))
            kind, _, session = (order.number() for _ in range(3))
            link.send(encode(kind, turn, session, mutated(rng, order.text()))
                      + order.read())
            answer = encode(protocol.RESULT, turn)
            try:
                while not (result := link.receive()).startswith(answer):
                    pass
                ends[protocol.ENDS[result[len(answer)]]] += 1
            except TimeoutError:
                link.send(encode(protocol.WITHDRAW, turn))
                ends["withdrawn"] += 1
        print(dict(ends), "peak of the agent:",
              status_of(self.server.pid, "VmHWM"), "kB")
        self.assertGreater(ends["unreadable"], count // 4)
        self.assertGreater(ends["ran"], 0)
        self.server.await_log("turn: refused a turn: its state")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
