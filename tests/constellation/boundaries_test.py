#!/usr/bin/python3
"""A generated value means the same after each boundary as in a plain call."""
import os
import re
import unittest

import durable
import generated_values as values
import seeds

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS", "12"))
# T stands for the type of the value. The receivers start before the change.
PROGRAM = """
fn make(n: Int): {code}
fn declared(n: Int) -> T: make(n)
fn look(v): {look}
fn receive(inbox: Receiver[T]): look(inbox.recv())
fn receiveAny(inbox: Receiver[Any]): (v: T = inbox.recv(); look(v))
fn relay(inbox: Receiver[T], out: Sender[T]): out.send(inbox.recv())
fn lookUp(): look(net.lookup(PARENT.recv(), T))
fn tell(): PARENT.send(make(2))
fn result(fibril): fibril[1].recv()
direct, buffered, selected = chan(T), chan(T, 1), chan(T)
near, far, boxed, untyped = chan(T), chan(T), chan(T), chan(Any)
news = sys.topic(T)
box = sandbox({{}})
spawn relay(near[1], far[0])
finder = spawn lookUp()
receivers = [
  "message": spawn receive(direct[1]), "buffer": spawn receive(buffered[1]),
  "select": spawn receive(selected[1]), "relay": spawn receive(far[1]),
  "topic": spawn receive(news.subscribe()),
  "Any": spawn receiveAny(untyped[1]),
  "message to a sandbox": box.spawn(receive, [boxed[1]])]
early = spawn declared(2)
{change}
v = declared(2)
for out, _ in [direct, buffered, near, boxed]: out.send(v)
select:
  selected[0].send(v) => None
news.send(v)
untyped[0].send(v)
net.alias("v", v)
finder[0].send("v")
print("plain:", look(make(2)))
for name, fibril in receivers: print(name + ":", result(fibril))
print("alias:", result(finder))
print("argument:", result(spawn look(make(2))))
print("declared argument:", result(spawn look(v)))
print("variable:", result(spawn (() => look(v))()))
print("result:", look(result(spawn make(2))))
print("declared result:", look(result(early)))
print("result for another:", result(spawn receive((spawn declared(2))[1])))
print("PARENT:", look(result(spawn tell())))
print("parallel:", look(parallel([2], make)[0]))
print("item of parallel:", parallel([make(2)], look)[0])
print("declared item of parallel:", parallel([v], look)[0])
print("sandbox:", look(box.run(make, [2])))
"""
ON_A_NODE = """
node = last(sys.nodes()).name
print("call on a node:", sys.on(node, () => look(v)))
"""
# A stream cannot be sent, but it waits in its fibril while that moves.
STREAM = """
fn make(n: Int): {code}
fn later(): (s = make(2); _ = host.exists("n.txt"); list(s))
unread = make(2)
{change}
print("plain:", list(make(2)))
print("fibril:", (spawn later())[1].recv())
print("unread:", list(unread))
"""


def programs(count, more=""):
    generator = seeds.generator("values")
    for number in range(count):
        is_stream = number % 4 == 3
        value = (values.stream if is_stream else values.value)(generator)
        text = (STREAM if is_stream else PROGRAM + more).format(
            code=value.code, look=value.seen("v"),
            change=values.change(generator))
        yield "\n".join([*values.TYPES, *values.VARIABLES,
                         re.sub(r"\bT\b", value.type, text)])


class Boundaries(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.write("n.txt", values.NUMBERS)

    def assert_all_agree(self, program, done):
        self.assertEqual(done.status, 0, program + done.complaint)
        seen = dict(line.split(": ", 1) for line in done.text.splitlines())
        self.assertGreaterEqual(len(seen), program.count("print("))
        self.assertEqual(seen, dict.fromkeys(seen, seen["plain"]), program)

    def test_on_one_node(self):
        for program in programs(4 * ROUNDS):
            self.assert_all_agree(program, self.code(program))

    def test_in_machine_code(self):
        for program in programs(ROUNDS):
            self.assert_all_agree(program, self.code(program, M31_JIT="now"))

    def test_on_agents(self):
        self.agent("--local", "2", "--cores", "1")
        turns = 0
        for program in programs(ROUNDS, ON_A_NODE):
            done = self.on_agents(program)
            self.assert_all_agree(program, done)
            ran, _, _, lost, *_ = durable.agents.turn_counts(done.complaint)
            self.assertEqual(lost, 0, done.complaint)
            turns += ran
        self.assertGreater(turns, ROUNDS)

    def test_across_restarts_of_a_durable_session(self):
        self.start_agent(M31_RESTARTS="12")
        for number, program in enumerate(programs(ROUNDS // 3)):
            done = self.cell(program, f"p{number}")
            self.assert_all_agree(program, done)
            self.assertIn("was restarted from", done.complaint)


if __name__ == "__main__":
    unittest.main()
