#!/usr/bin/python3
"""Ctrl-C and limits of sandboxes end what takes long within one word.

Looked at is processor time, not the clock: other tests run meanwhile.
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

SIZE = 2000000 if shell.RELEASE else 100000
ENDED_S = .6 if shell.RELEASE else 30      # each word takes longer than that
LONG = {
    "a conversion": """
xs: Any = [i for i in 0..SIZE]
fn word() -> List[Float]: xs
""",
    "a long list within a value": """
xs = [[i for i in 0..2 * SIZE]]
fn word(): show(xs)
""",
    "a table": """
xs = [{a: i, b: "x"} for i in 0..SIZE]
fn word(): table(xs)
"""}
BOX = """
box = sandbox({print}, limits: {LIMITS})
try: box.run(bomb)
catch (e: LimitExceeded): print(e.message)
"""
CONVERSIONS = """
fn floats(x: Any) -> List[Float]: x
fn bomb():
  xs: Any = [i for i in 0..SIZE]
  while True: floats(xs)
"""
# As wide as its widest cell, this table would take 20 GB.
WIDE_TABLE = """
fn bomb():
  rows = [{a: repeat("x", 1000000), b: 1}]
  len(table(rows + [{a: "b", b: 2} for _ in 0..20000]))
"""


class Interrupts(shell.ShellTest):
    def ended(self, bomb, limits, afterwards=""):
        """What a sandbox with these limits says of the bomb."""
        code = bomb.replace("SIZE", str(SIZE)) + BOX.replace("LIMITS", limits)
        return self.assert_ok(self.code(code + afterwards)).text

    def test_ctrl_c_ends_a_word(self):
        for name, code in LONG.items():
            with self.subTest(name):
                code += 'print("begins")\nwhile True: word()\n'
                process = self.start("-c", code.replace("SIZE", str(SIZE)))
                self.assertEqual(process.stdout.readline(), b"begins\n")
                shell.let_time_pass(0.2)
                _, used_s = shell.interrupt(process)
                self.assertEqual(process.returncode, 128 + signal.SIGINT)
                self.assertLess(used_s, ENDED_S)

    def test_a_limit_of_time_ends_a_word(self):
        message, limits = self.ended(
            CONVERSIONS, "time: 500ms",
            "print(sys.sandboxes()[0].limits)").splitlines()
        self.assertIn("processor time", message)
        used_s, _ = shell.charged_s(limits)
        self.assertLess(used_s, .5 + ENDED_S)

    def test_a_limit_of_memory_counts_what_a_word_makes(self):
        self.assertIn("memory", self.ended(WIDE_TABLE, "memory: 64mb"))

    def test_a_table_costs_what_is_in_it(self):
        # Nothing stands behind the wide cell: no row is as long as that one.
        before_s = shell.children_s()
        code = """
rows = [{a: repeat("x", 1000000)}]
len(table(rows + [{a: "b"} for _ in 0..20000]))
"""
        size = len("a\n") + len("b\n") * 20000 + 1000000 + len("\n")
        self.assert_prints(code, str(size), timeout_s=120)
        self.assertLess(shell.children_s() - before_s, ENDED_S)


if __name__ == "__main__":
    unittest.main()
