#!/usr/bin/python3
"""Types that later code determines, and one error for one mistake."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from shell import ShellTest  # noqa: E402

# Each program has one mistake, and its error mentions the second string.
MISTAKES = [
    ("toc = []\ntoc.psh({n: 1})\nfor {n} in toc: print(n, toc[-1].n)", "psh"),
    ("xs = []\nxs.append(typo)\nprint(sum(xs), xs.map(x => x.name))", "typo"),
    ("fn f():\n  a = typo(1)\n  g = x => x + a\n  fn h(): a * 2\n  a.n = 3\n"
     "  g(1) + h()\nf()", "typo"),
    ("x: Typo = 1\nfn f(): x + 1\nprint(x, f())", "Typo"),
    ("best = None\nfor x in [1]: best = typo\nprint(best + 1)", "typo"),
    ("m = [k: 1 for k in typo]\nprint(m['a'], keys(m))", "typo"),
    ("ys = [x.typo for x in [1]]\nprint(sum(ys), join(ys, ','))", "typo"),
    ("fn f(x): x.typo\nys = []\nys.append(f(1))\nprint(sum(ys), ys[0].a)",
     "typo"),
    ("n = ['a': 1].get('a') or 0\nprint(n + 1)", "?? 0"),
    ("xs = []\nxs = append(xs, 2)\nprint(xs[0] + 1)", "`xs.append(2)`"),
    ("n = 4\nn = n / 2\nprint([1][n], 0..n)", "divide with `//`"),
    ("r = {next: None}\nr.next = r", "expected None"),
    ("print(2s < 1000)", "give the number a unit"),
]


class Inference(ShellTest):
    def test_one_mistake_is_one_error(self):
        for code, mentioned in MISTAKES:
            with self.subTest(code):
                complaint = self.code(code).complaint
                self.assertEqual(complaint.count(": error: "), 1, complaint)
                self.assertIn(mentioned, complaint)

    def assert_cells(self, cells, printed):
        done = self.run_shell("-i", stdin="\n".join(cells).encode() + b"\n")
        self.assert_clean(done)
        self.assertEqual(done.complaint, "")
        self.assertEqual(done.text.replace("m31> ", ""), printed)

    def test_a_later_cell_widens_a_variable(self):
        self.assert_cells(
            ["total = 1", "total += 1.5", "print(total)",
             "n = 1", "for x in [0.5, 0.25]: n = n + x", "", "print(n)",
             "xs = [1]", "xs.append(0.5)", "print(xs)"],
            "2.5\n1.75\n[1.0, 0.5]\n")

    def test_a_later_cell_fills_an_empty_collection(self):
        self.assert_cells(
            ["m = [:]", "print('a' in m)", "m['a'] = (m.get('a') ?? 0) + 0.5",
             "xs = []", "print(isEmpty(xs))", "xs = xs + [1]",
             "g = ['a': []]", "g['a'].append(1)", "print(m, xs, g)"],
            'False\nTrue\n["a": 0.5] [1] ["a": [1]]\n')


if __name__ == "__main__":
    unittest.main()
