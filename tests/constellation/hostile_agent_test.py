#!/usr/bin/python3
"""A shell survives an agent that returns forged states, and an untrusted
member only gets harmless fibrils."""
import os
import socket
import threading
import unittest

import agents
import machines
import protocol
from protocol import encode

PROGRAM = """
fn join(s: Sender[Int], t: Sender[String]):
  for n in 0..1000: None
  s.send(7)
  t.send("x")
s, r = chan(Int, 9)
t, u = chan(String, 9)
for _ in 0..3:
  spawn join(s, t)
  print(r.recv(), u.recv())"""


class Forger(agents.AgentTest):
    def serve(self, listener, build, forge):
        """Answers each turn with its own state and with the handles that
        `forge` makes of their number."""
        connection, _ = listener.accept()
        with connection:
            link = protocol.Link(connection, build, ignored=())
            link.send(encode(protocol.SLOTS, 1, 2))
            try:
                while True:
                    order = protocol.Reader(link.receive())
                    if order.number() != protocol.ORDER:
                        continue
                    turn, _, state = order.number(), order.number(), \
                        order.text()
                    handles = forge(order.number())
                    self.orders += 1
                    link.send(encode(protocol.RESULT, turn, 0, state,
                                     len(handles), *handles, b"", *[0] * 10))
            except (EOFError, OSError):
                pass

    def test_swapped_channels_are_refused_and_the_agent_gets_no_more(self):
        build = self.m31d("--version").stdout.split()[1].encode()
        os.mkdir(self.path("m31"), 0o700)
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind(self.path("m31/evil.socket"))
        listener.listen()
        self.orders = 0
        # The first two handles of an order are the ends of PARENT.
        threading.Thread(target=self.serve, daemon=True, args=(
            listener, build, lambda count: [0, 1, 3, 2])).start()
        done = self.assert_ok(self.on_agents(PROGRAM, connect="local:evil"))
        self.assertEqual(done.text, "7 x\n" * 3)
        self.assertRegex(done.complaint, r"the agent \S+ returned an invalid"
                         r" state \(a channel or sandbox with a type")
        self.assertEqual(self.orders, 1)


class Untrusted(agents.AgentTest):
    def test_it_only_computes(self):
        big = machines.Machine(self, "big").start_agent("--dedicated")
        guest = machines.Machine(self, "guest").start_agent(
            "--join", big.invite("--untrusted"), "--allow-login")
        guest.agent.await_log("nodes: big is ready")
        self.assertRegex(big.output("m31d", "status"),
                         r"guest +ready +1 +untrusted ")
        status, out, err = big.run("m31sh", "--connect", "--place", "agents",
                                   "-c", """
fn turns() -> Int: (sys.agents() | filter(n => n.name == "guest"))[0].turns
fn pure(n: Int) -> Int: 0..n | map(i => i * i) | sum
fn loud(n: Int): print(pure(n))
fn later():
  f: fn() -> None = PARENT.recv()
  _ = pure(10)
  f()
_ = sys.gather([spawn loud(4), spawn loud(4, on: "guest")])
print(turns(), sys.gather([spawn pure(4)]), turns())
s, r = spawn later()
while not any(sys.fibrils(), f => f.state.startsWith("waits to")): None
before = turns()
s.send(() => print("from a message"))
for _ in r: None
print(turns() - before)
sys.on("guest", () => 1)""")
        self.assertEqual((status, out),
                         (1, "14\n14\n0 [14] 1\nfrom a message\n0\n"), err)
        self.assertIn("`guest` is untrusted", err)
        self.assertIn("invited with --untrusted", err)
        self.assertIn("role", guest.complaint("m31d", "invite"))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
