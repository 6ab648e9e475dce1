#!/usr/bin/python3
"""Slices keep fibrils on some of the agents, and policies choose among
them."""
import unittest

import steered
from steered import nodes_of

WORK = """
fn work(name: String):
  sys.gather([sys.spawn(Int.incr, [n], name: name) for n in 0..40])
fn names(): sys.nodes() | map(.name) | sort
"""


class Slices(steered.SteeredTest):
    def test_a_slice_sees_and_uses_only_its_nodes(self):
        self.start_agent("c")
        done = self.steer(WORK + """
fn inner():
  _ = work("inner")
  print(names(), sys.machines() | map(.name), sys.links() | map(.to))
  print(refusal(() => sys.slice(nodes: 2)))
  print(refusal(() => sys.slice(nodes: "a")))
  c = sys.spawn(counter, [], on: "a", name: "inner")
  print(ask(c, 1), refusal(() => sys.migrate(c, "c")))
fn outer():
  _ = work("outer")
  print(names())
  sys.slice({nodes: "big", memory: 1gb}).run(inner)
sys.slice(nodes: ["b", "c"]).run(outer)""", "agents")
        self.assertRegex(
            done.text, r'\["b", "c", "here"\]\n'
            r'\["b", "here"\] \["here", "b"\] \["b"\]\n'
            r".*ValueError: .* asks for 2 of the agents, but can only use 1.*"
            r"\n.*ValueError: .* no node has the name or label `a`.*\n"
            r"1 .*NotFound: .* `c` is accepting work in its slice")
        self.assertEqual(set(nodes_of(done.complaint, "outer")), {"b", "c"})
        self.assertEqual(set(nodes_of(done.complaint, "inner")), {"b"})

    def test_the_limits_hold_for_calls_on_other_nodes(self):
        done = self.steer("""
fn forever():
  while True: _ = 0
fn hoard(): print(sort([show(n) for n in 0..20_000_000])[0])
fn caught(f):
  try: sys.on("b", f)
  catch e: print("caught inside")
fn chat():
  for _ in 0..3: sys.on("b", () => print(repeat("x", 39)))
fn busy(): sh("while :; do :; done", on: "b")
print(sys.slice(nodes: "b", time: 1min).run(() => sys.on("b", () => 7)))
print(refusal(() => sys.slice(nodes: "b", time: 300ms).run(
  () => caught(forever))))
print(refusal(() => sys.slice(nodes: "b", memory: 8mb).run(
  () => caught(hoard))))
print(refusal(() => sys.slice(nodes: "b", output: 100).run(chat)))
print(refusal(() => sys.slice(nodes: "b", time: 300ms).run(busy)))
print(sys.on("b", () => len([show(n) for n in 0..1_000_000])))""")
        time = r".*LimitExceeded: .*300 ms of processor time.*\n"
        self.assertRegex(
            done.text, rf"^7\n{time}.*LimitExceeded: .*8 MB of memory.*\n"
            rf"(x{{39}}\n){{2}}.*LimitExceeded: .* of output.*\n"
            rf"({time}|.*no jail can be created.*\n)1000000\n$")

    def test_a_slice_without_agents_runs_here(self):
        done = self.assert_steered(
            WORK + 'print(sys.slice(nodes: 0).run(() => len(work("w"))))',
            "40", place="agents")
        self.assertEqual(nodes_of(done.complaint, "w"), [])

    def test_a_counted_node_that_dies_is_replaced(self):
        process, go_on = self.converse("""
one = sys.slice(nodes: 1)
fn member() -> String: sys.agents() | map(.name) | join(",")
first = one.run(member)
print(first)
for _ in stdin: break
while one.run(member) in [first, ""]: sys.sleep(5ms)
print(one.run(member))""")
        first = process.stdout.readline().strip()
        self.agents[first].kill()
        go_on()
        self.assert_next(process, {"a": "b", "b": "a"}[first])


class Policies(steered.SteeredTest):
    def test_a_new_policy_moves_fibrils_that_are_running(self):
        self.assert_steered("""
fn reach(node: String):
  while sys.fibrils() | any(f => f.name == "spin" and f.node != node):
    sys.sleep(2ms)
  print(node)
cs = [spawn spin() for _ in 0..2]
for node in ["a", "b", "here", "a"]:
  sys.policy((work, machines) => [node])
  reach(node)
print(sys.work() | map(.function) | sort)""",
                            "a", "b", "here", "a", '["main", "spin"]')

    def test_a_policy_learns_of_new_functions(self):
        self.assert_steered("""
sys.policy((work, machines) => if work.function == "left": ["a"] else: ["big"])
cs = [sys.spawn(spin, [], name: name) for name in ["left", "right"]]
while (where("left"), where("right")) != ("a", "b"): sys.sleep(2ms)
print("placed")""", "placed")

    def test_a_slice_has_its_own_policy(self):
        self.assert_steered("""
fn reach(name: String, node: String):
  while where(name) != node: sys.sleep(2ms)
  print(name, node)
fn inside():
  sys.policy((work, machines) => if work.function == "inner": ["b"] else: [])
  c = sys.spawn(spin, [], name: "inner")
  reach("inner", "b")
  PARENT.send(1)
  _: Int = PARENT.recv()
  sys.policy("auto")
  reach("inner", "a")
  PARENT.send(2)
sys.policy((work, machines) => if work.function == "inside": ["here"]
                               else: ["a"])
outer = sys.spawn(spin, [], name: "outer")
s, r = sys.slice(nodes: ["a", "b"]).spawn(inside, [])
_ = r.recv()
reach("outer", "a")
s.send(0)
_ = r.recv()""", "inner b", "outer a", "inner a")

    def test_a_policy_that_loops_or_raises_loses_no_turn(self):
        done = self.assert_steered("""
fn endless(work, machines) -> List[String]:
  while True: None
c = spawn counter()
sys.policy((work, machines) => ["b"])
print(ask(c, 1))
sys.policy(endless)
print(ask(c, 1))
sys.policy((work, machines) => [machines[99].name])
print(ask(c, 1))
for name in ["load", "locality", "auto"]:
  sys.policy(name)
  _ = sys.gather([spawn Int.incr(n) for n in 0..20])
print(kind(() => sandbox({sys}).run(() => sys.policy("auto"))))
""", "1", "2", "3", "Denied")
        self.assertEqual(set(nodes_of(done.complaint, "counter")), {"b"})
        self.assertRegex(done.complaint, "(?s)the last plan stays: .*50 ms"
                         ".*the last plan stays: .*99")

    def test_a_policy_that_prints_or_names_no_node_gets_a_warning(self):
        done = self.assert_steered("""
c = spawn counter()
sys.policy((work, machines) => (print(work); ["a"]))
sys.policy((work, machines) => ["nowhere", "big", "here"])
print(ask(c, 1))""", "1")
        self.assertRegex(done.complaint, "the last plan stays: .*print")
        self.assertEqual(done.complaint.count("no node has that name"), 1)
        self.assertIn('chose "nowhere"', done.complaint)

    def test_a_policy_does_not_hide_a_deadlock(self):
        done = self.run_shell("--connect", "-c", steered.PRELUDE + """
sys.policy("load")
s, r = spawn counter()
r.recv()""")
        self.assert_fails(done, "Deadlock")


if __name__ == "__main__":
    unittest.main()
