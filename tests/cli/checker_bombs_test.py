#!/usr/bin/python3
"""Programs that are short to write and endless to check: the checker says where it gives up, and soon."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

SECONDS_MAX = 10
STEPS = 40
TYPE, FUNCTIONS = "more than 10000 parts", "more than 20000 function instances"


def steps(first, step, last=""):
    return "\n".join([first] + [step.format(n, n + 1) for n in range(STEPS)] + [last.format(STEPS)]) + "\n"


BOMBS = {
    "tuples that double": (steps("x0 = 1", "x{1} = (x{0}, x{0})"), TYPE),
    "records that double": (steps("x0 = {a: 1}", "x{1} = {{a: x{0}, b: x{0}}}"), TYPE),
    "maps that double": (steps("x0 = 1", "x{1} = [1: (x{0}, x{0})]"), TYPE),
    "functions that double": (steps("f0 = () => 1", "f{1} = () => (f{0}(), f{0}())", "f{0}()"), TYPE),
    "lists whose type comes later": (steps("a0 = [1]", "a{1} = []\na{1}.append((a{0}, a{0}))"), TYPE),
    "abbreviations that double": (steps("type A0 = (Int, Int)", "type A{1} = (A{0}, A{0})"), TYPE),
    "abbreviations squared": (steps("type A0[T] = (T, T)", "type A{1}[T] = A{0}[A{0}[T]]"), TYPE),
    "abbreviations that forget": (steps("type A0[T] = Int", "type A{1}[T] = A{0}[(A{0}[T], A{0}[T])]"), TYPE),
    "an argument doubled from call to call": (steps("", "fn f{0}(x): f{1}((x, x))", "fn f{0}(x): x\nf0(1)"), TYPE),
    "a call in a call": ("fn d(x): (x, x)\n" + "d(" * STEPS + "1" + ")" * STEPS + "\n", TYPE),
    "two instances from each": (steps("", "fn f{0}(x):\n  f{1}((x, 1))\n  f{1}((x, 2.5))", "fn f{0}(x): 0\nf0(1)"), FUNCTIONS),
    "two instances from each, in lambdas": (steps("", "fn f{0}(x):\n  [1] | map(y => f{1}((x, 1)))\n  [2] | map(y => f{1}((x, 2.5)))",
                                                  "fn f{0}(x): 0\nf0(1)"), FUNCTIONS),
    "two instances from each, given back": (steps("", "fn f{0}(x): (f{1}([x]), f{1}([1: x]))", "fn f{0}(x): x\nf0(1)"), TYPE),
}


class CheckerBombs(shell.ShellTest):
    def test_each_is_refused_soon_with_its_place(self):
        for name, (text, said) in shell.one_in(5, BOMBS.items()):
            with self.subTest(name):
                before_s = shell.children_s()
                done = self.run_shell("check", self.write("bomb.m31", text))
                self.assertEqual((done.status, done.out), (2, b""), done.complaint[:500])
                self.assertRegex(done.complaint, r"bomb\.m31:\d+:\d+: error: .*" + said)
                self.assertIn("\n  try: ", done.complaint)
                self.assertLess(len(done.complaint), 100_000)
                self.assertLess(shell.children_s() - before_s, SECONDS_MAX * shell.SLOW)

    def test_what_is_large_without_doubling_is_not_refused(self):
        done = self.run_shell("check", self.write("long.m31", "x = (" + ", ".join(str(n) for n in range(5000)) + ")\n" +
                                                  "".join(f"fn f{n}(x): x\nf{n}({n})\nf{n}('{n}')\n" for n in range(3000))))
        self.assertEqual(done.status, 0, done.complaint[:500])

    def test_the_prompt_goes_on(self):
        text, said = BOMBS["tuples that double"]
        done = self.run_shell("-i", stdin=(text.replace("\n", "\n\n") + "1 + 41\n").encode())
        self.assertIn(said, done.text + done.complaint)
        self.assertIn("42", done.text)


if __name__ == "__main__":
    unittest.main()
