#!/usr/bin/python3
"""A fibril that holds a stream, in a loop or in a variable, can be moved to
another node."""
import unittest

import steered
from steered import nodes_of

FILES = r"""
fs.write("/n.csv", "n\n" + join([show(n) for n in 0..30], "\n"))
fs.write("/w.txt", "a bb\nccc")
fn work(n: Int) -> Int: (for _ in 0..300000: n = (n * n + 1) % 1000003); n
"""
LOOPS = [
    'for l in fs.files("/n.csv") | lines: total += work(len(l))',
    'for r in fs.files("/n.csv") | csv: total += work(r.n)',
    'for n in fs.files("/n.csv") | csv | map(r => r.n + 1) | chunk(4):'
    ' total += work(len(show(n)))',
    """for r in fs.files("/n.csv") | csv | filter(r => r.n % 5 == 0):
    for w in fs.files("/w.txt") | words:
      total += work(r.n + len(w))
      if w == "bb": break""",
    """try:
    for r in fs.files("/n.csv") | csv: total += work(r.n) // (9 - r.n)
  catch e: total += fs.files("/w.txt") | words | count""",
    """rest = fs.files("/n.csv") | lines
  for l in fs.files("/w.txt") | lines: total += work(len(l))
  for l in rest: total += work(len(l))"""]
# Each keeps a stream in `kept` while it computes, and then reads that.
KEPT = [
    ('fs.files("/n.csv")', "kept | lines | count"),
    ('fs.files("/n.csv") | csv', "kept | map(.n) | sum"),
    ('fs.files("/n.csv") | csv | map(r => r.n * factor)', "kept | sum"),
    ('fs.files("/w.txt") | words', "len(show(kept | freq))"),
    ('sh("echo a; echo b") | lines', "len(kept | list)"),
    ('[fs.files("/w.txt") | words, fs.files("/n.csv") | lines]',
     "kept | map(s => s | count) | sum"),
    ('{name: "w", all: fs.files("/w.txt") | lines}', "kept.all | count"),
    ('(s => () => s | count)(fs.files("/w.txt") | words)', "kept()"),
    ('fs.space("k")', "kept | map(.n) | sum")]
READER = FILES + """fn reader():
  total = 0
  for r in fs.files("/n.csv") | csv | map(r => r):
    total += work(PARENT.recv()) * 0 + r.n
    PARENT.send(total)
c = spawn reader()
fn ten(): [ask(c, 1) for _ in 0..10][-1]
"""


class Loops(steered.SteeredTest):
    def test_the_result_is_the_same_on_another_node(self):
        for loop in LOOPS:
            with self.subTest(loop):
                done = self.assert_steered(FILES + f"""fn reader():
  total = 0
  {loop}
  total
print(reader() == sys.spawn(reader, [], on: "b")[1].recv())""", "True")
                self.assertGreater(nodes_of(done.complaint, "reader")
                                   .count("b"), 4)

    def test_a_stream_in_a_variable_is_read_after_a_move(self):
        for stream, total in KEPT:
            with self.subTest(stream):
                done = self.assert_steered(FILES + f"""
fs.addSpace({{key: "k", value: {{n: Int}}}})
fs.put({{k: "one", n: 5}})
fn reader(factor: Int):
  kept = {stream}
  for _ in 0..2: PARENT.send(work(PARENT.recv()))
  PARENT.send({total})
fn run(nodes: List[String]):
  c = spawn reader(3)
  before = ask(c, 1)
  for node in nodes: _ = sys.migrate(c, node)
  (before, ask(c, 2), c[1].recv())
print(run([]) == run(["a", "b"]))""", "True")
                self.assertIn("b", nodes_of(done.complaint, "reader"))
                self.assertNotIn("warning", done.complaint)

    def test_it_goes_on_at_its_row_after_each_move(self):
        done = self.assert_steered(READER + """
print(ten(), sys.migrate(c, "a"), ten())
sys.anchor(c, "b")
print(ten())""", "45 a 190", "435")
        self.assertEqual(set(nodes_of(done.complaint, "reader")), {"a", "b"})

    def test_it_goes_on_at_its_row_when_the_node_is_lost(self):
        process, go_on = self.converse(READER + """
print(ten(), sys.migrate(c, "a"), ten())
_ = stdin | lines | first
print(ten())""")
        self.assert_next(process, "45 a 190")
        self.agents["a"].kill()
        go_on()
        self.assert_next(process, "435")

    def test_a_quick_body_stays_beside_its_stream(self):
        done = self.assert_steered(r"""
fs.write("/many.txt", repeat("ab\n", 100000))
fn reader():
  total = 0
  for line in fs.files("/many.txt") | lines: total += len(line)
  total
print(sys.spawn(reader, [], on: "b")[1].recv())""", "200000")
        self.assertIn("each item takes less time than its", done.complaint)


if __name__ == "__main__":
    unittest.main()
