#!/usr/bin/python3
"""Wishes, migrations, anchors, clones and dedicated agents."""
import re
import unittest

import agents
import steered
from steered import nodes_of


class Migrations(steered.SteeredTest):
    def test_a_computing_fibril_is_there_when_the_call_returns(self):
        done = self.assert_steered("""
c = sys.spawn(spin, [], name: "hot")
for node in ["a", "big", "a", "here"]:
  reached = sys.migrate(c, node)
  print(reached, [f.node for f in sys.fibrils() if f.name == "hot"])""",
                                   'a ["a"]', 'b ["b"]', 'a ["a"]',
                                   'here ["here"]')
        self.assertRegex(done.complaint, r"hot#\w+ migrates to big")

    def test_inspecting_names_the_node(self):
        self.assert_steered("""
c = sys.spawn(spin, [])
print(sys.migrate(c, "a"), sys.inspect(c).node)""", "a a")

    def test_a_waiting_fibril_is_only_marked(self):
        done = self.assert_steered("""
c = spawn counter()
print(ask(c, 1), sys.migrate(c, "b"), ask(c, 2), ask(c, 3))""", "1 b 3 6")
        self.assertEqual(set(nodes_of(done.complaint, "counter")), {"b"})

    def test_refusals_leave_the_fibril_as_it_was(self):
        done = self.steer("""
c = spawn counter()
print(refusal(() => sys.migrate(c, "nowhere")))
sys.anchor(c, "a")
print(refusal(() => sys.migrate(c, "b")))
print(refusal(() => sys.migrate(sys.fibrils() | filter(f => f.parent == "")
                                | first, "b")))
ended = spawn Int.incr(1)
for _ in ended[1]: None
print(refusal(() => sys.migrate(ended, "b")))
print(ask(c, 5))""")
        self.assertRegex(done.text, r"NotFound: no node .* `nowhere`.*\n"
                         r".*ValueError: counter#\w+ is anchored to a.*\n"
                         r".*ValueError: the main program cannot be moved.*\n"
                         r".*Stale: .*\n5\n")

    def test_a_stream_in_a_variable_moves_but_is_not_cloned(self):
        self.write("three.txt", "a\nb\nc\n")
        done = self.steer("""
fn reader():
  all = files("three.txt") | lines
  for line in files("three.txt") | lines: PARENT.send(PARENT.recv() + 1)
  for line in all: print(line)
c = spawn reader()
print(ask(c, 1))
print(sys.migrate(c, "a"), ask(c, 2))
print(refusal(() => sys.clone(c)))
sys.anchor(c, "b")
c[0].send(3)
for _ in c[1]: None""")
        self.assertRegex(done.text, r"^2\na 3\n.*ValueError: reader#\w+ cannot"
                         r" be cloned: it holds a stream\na\nb\nc\n$")
        self.assertEqual(set(nodes_of(done.complaint, "reader")), {"a", "b"})


class Anchors(steered.SteeredTest):
    def test_children_inherit_an_anchor_until_it_is_lifted(self):
        done = self.assert_steered("""
fn child(n: Int) -> Int: 0..n | map(i => i % 7) | sum
fn parent():
  while True:
    n: Int = PARENT.recv()
    _, r = sys.spawn(child, [1000], name: "child\\(n)", on: "a")
    PARENT.send(r.recv())
c = spawn parent()
sys.anchor(c, "big")
print(ask(c, 1))
sys.anchor(c, None)
print(ask(c, 2))""", "2997", "2997")
        self.assertEqual(set(nodes_of(done.complaint, "child1")), {"b"})
        self.assertEqual(set(nodes_of(done.complaint, "child2")), {"a"})

    def test_turns_wait_while_the_node_is_away(self):
        process, go_on = self.converse("""
c = spawn counter()
sys.anchor(c, "b")
print(ask(c, 1))
for step, _ in enumerate(stdin):
  if step == 1: break
  while any(sys.agents(), n => n.name == "b" and n.state == "ready"):
    sys.sleep(5ms)
  c[0].send(2)
  select:
    n = c[1].recv() => print("it ran elsewhere")
    after 300ms => print("waiting")
print(c[1].recv())
print([n.name for n in sys.agents() if n.turns > 0])""")
        self.assert_next(process, "1")
        self.agents["b"].kill()
        go_on()
        self.assert_next(process, "waiting")
        self.start_agent("b")
        go_on()
        self.assert_next(process, "3", '["b"]')


class Clones(steered.SteeredTest):
    def test_a_clone_and_its_original_answer_alike(self):
        for place in ("auto", "agents"):
            self.assert_steered("""
c = sys.spawn(counter, [], name: "sum")
_ = ask(c, 40)
copies = [sys.clone(c) for _ in 0..3]
print([ask(each, 2) for each in copies + [c]], ask(copies[0], 1))
print(sys.fibrils() | count(f => f.name == "sum"))""",
                                "[42, 42, 42, 42] 43", "4", place=place)

    def test_a_fibril_that_computes_on_an_agent_is_cloned(self):
        self.assert_steered(agents.COUNT + """
fn work() -> Int:
  answer = 0
  while answer == 0:
    _ = count(300ms)
    select:
      n = PARENT.recv() => answer = n
      after 0ms => None
  answer
c = sys.spawn(work, [], on: "b")
print(where("work"), [ask(each, 7) for each in [sys.clone(c), c]])""",
                            "b [7, 7]")


class Wishes(steered.SteeredTest):
    def test_memory_and_near_choose_the_node(self):
        done = self.assert_steered("""
s, r = chan(Int)
fn f() -> Int: 0..1000 | map(i => i % 2) | sum
print(sys.gather([sys.spawn(f, [], {memory: 1gb, name: "large"}),
                  sys.spawn(f, [], near: "/node/a", name: "close"),
                  sys.spawn(f, [], near: r, name: "local"),
                  sys.spawn(f, [], memory: 900gb),
                  sys.spawn(f, [], near: "/no/such/file")]))""",
                                   "[500, 500, 500, 500, 500]", place="agents")
        self.assertEqual([set(nodes_of(done.complaint, name))
                          for name in ("large", "close", "local")],
                         [{"b"}, {"a"}, set()])
        self.assertIn("may run the fibril has 900000 MB", done.complaint)
        self.assertIn("the wish `near` is ignored", done.complaint)

    def test_on_an_unknown_node_is_an_error(self):
        code = 'spawn Int.incr(1, on: "trusted")'
        self.assert_fails(self.code(code), "NotFound", "`trusted`")
        self.assert_steered(f"try: _ = {code}\n"
                            'catch (e: errors.NotFound): print("refused")',
                            "refused")

    def test_the_earliest_deadline_gets_a_slot_first(self):
        done = self.steer("""
busy = [spawn spin(on: "a") for _ in 0..2]
while (sys.agents() | sumBy(.running)) < 2: sys.sleep(2ms)
cs = [sys.spawn(Int.incr, [1], on: "a", deadline: 1min * minutes,
                name: "in\\(minutes)") for minutes in [3, 1, 2]]
sys.gather(cs)""")
        self.assertEqual(re.findall(r": (in\d)#\w+ runs on", done.complaint),
                         ["in1", "in2", "in3"])

    def test_a_dedicated_agent_only_takes_what_asks_for_it(self):
        self.start_agent("gpu1", "--dedicated", "--label", "gpu")
        self.write("words.txt", "a b c\n" * 100_000)
        self.assert_steered("""
fn turns() -> Int: (sys.agents("gpu") | first).turns
_ = sys.gather([spawn Int.incr(n) for n in 0..200])
sys.policy((work, machines) => machines | map(.name))
_ = sys.gather([spawn Int.incr(n) for n in 0..200])
print(files("words.txt") | words | count, turns())
_ = sys.gather([spawn Int.incr(1, on: "gpu"), spawn Int.incr(1, on: "gpu1")])
print(turns())""", "300000 0", "2", place="agents")


if __name__ == "__main__":
    unittest.main()
