#!/usr/bin/python3
"""The lists of `sys` have each fibril once, also while fibrils move between
processors."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

# Fibrils that use up their slices are sent to other processors.
PRELUDE = """fn busy():
  total = 0
  while True:
    steps: Int = PARENT.recv()
    for i in 0..steps: total = (total + i) %% 1000003
    PARENT.send(total)
fn listed() -> Int: sys.fibrils() | count(f => f.name == "busy")
fn working() -> Int:
  sys.work() | filter(w => w.function == "busy") | map(.fibrils) | sum
fn counts(counted):
  found = []
  for _ in 0..%d:
    all = [sys.spawn(busy, [], name: "busy") for _ in 0..6]
    for each in all: each[0].send(400000)
    for _ in 0..10: found.append(counted())
    for each in all: (_ = each[1].recv(); sys.kill(each))
    while listed() > 0: sys.sleep(1ms)
  found | uniq | list
""" % (50 if shell.RELEASE else 5)


class Moving(shell.ShellTest):
    def check(self, code, expected):
        done = self.run_shell("--processors", "3", "-c",
                              f"{PRELUDE}print({code})")
        self.assertEqual(self.assert_ok(done).text, f"[{expected}]\n")

    def test_all_fibrils_are_listed(self):
        self.check("counts(listed)", 6)

    def test_all_fibrils_of_a_sandbox_are_listed(self):
        self.check("sandbox({sys}).run(() => counts(listed))", 6)

    def test_a_sandbox_counts_all_of_its_fibrils(self):
        self.check("sandbox({sys}).run("
                   "() => counts(() => sys.sandboxes()[0].fibrils))", 7)

    def test_work_counts_all_fibrils(self):
        self.check("counts(working)", 6)

    def test_work_counts_all_fibrils_of_a_sandbox(self):
        self.check("sandbox({sys}).run(() => counts(working))", 6)


if __name__ == "__main__":
    unittest.main()
