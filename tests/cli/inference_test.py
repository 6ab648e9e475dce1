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
    ("n = 4\nn = 9 / 2\nprint([1][n], 0..n)", "divide with `//`"),
    ("n = 9\nwhile n > 0: n /= 10", "write `n //= 10`"),
    ("n = 4\nn = n / 2\nprint([1][n], 0..n)", "write `n // 2`"),
    ("n = 4\nn = (n + 1) / 2 - 1", "write `(n + 1) // 2 - 1`"),
    ("n = 7\nn = if n % 2 == 0: n / 2 else: 3 * n + 1", "n // 2 else"),
    ("n, c = 7, 0\nn, c = n / 10, c + 1", "write `n // 10, c + 1`"),
    ("xs = [4]\nxs[0] /= 2", "write `xs[0] //= 2`"),
    ("r = {a: 4}\nr.a = r.a / 2", "write `r.a // 2`"),
    ("fn f(n: int): n > 1\nprint(f(2))", "write `Int`"),
    ("fn f(x: Int) -> Typo?: x\nprint(f(1).a)", "Typo"),
    ("fn f(e: Error?): print(e)\nf(ValueError('x'))", "`Error`"),
    ("fn f(x: List[Typo]): 1\nfn f(x: String): 2\nf([1])", "Typo"),
    ("type P = {x: (Typo, Int)}\nprint(P((1, 2)).x)", "Typo"),
    ("import typo\nfn g(): typo.g(1)\nprint(typo.f(1), g())", "typo"),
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

    def complaints_of(self, cells):
        stdin = "\n".join(cells).encode() + b"\n"
        return self.run_shell("-i", stdin=stdin).complaint

    def test_a_later_cell_keeps_a_declared_type(self):
        for change in ("z += 1.5", "xs[0] = 0.5", "xs.append(0.5)",
                       "for x in [0.5]: z = z + x\n", "z += 1\nz += 0.5"):
            with self.subTest(change):
                self.assertIn("expected Int, found Float", self.complaints_of(
                    ["z: Int = 0", "xs: List[Int] = [1]", change]))
        self.assert_cells(
            ["z: Int = 0", "z = [1]", "z.append(0.5)", "print(z)"],
            "[1.0, 0.5]\n")

    def test_a_later_cell_does_not_widen_by_dividing(self):
        for change in ("n /= 10", "while n > 0: n = n / 10\n"):
            self.assertIn("integer division",
                          self.complaints_of(["n = 12", change]))
        self.assert_cells(["n = 3", "n, m = n / 2, 1", "print(n)"], "1.5\n")

    def test_a_broken_function_is_reported_once_each_time_it_breaks(self):
        cells = ["n = 0", "fn g(): [1, 2][n]", "n += 0.5",
                 "q = []", "q.append(1)", "q = 1"]
        for more, count in (([], 1), (["n = 0", "n += 0.5"], 2)):
            complaint = self.complaints_of(cells + more)
            self.assertEqual(complaint.count("no longer checks"), count)

    def test_a_generic_display_that_does_not_check_is_not_used(self):
        done = self.code(
            "type Box[T] = {x: T}\n"
            "fn display[T](b: Box[T]) -> String: b.x + '!'\n"
            "print(Box('a'), Box(1), [Box(2)])")
        self.assertEqual(done.text, "a! Box(x: 1) [Box(x: 2)]\n")
        self.assertIn("warning: the generic `display` is not used",
                      done.complaint)

    def test_a_stream_of_a_function_that_always_raises(self):
        for call in ("parallel(bad)", "spread | parallel(bad) | list",
                     "spread | map(bad) | list"):
            with self.subTest(call):
                self.assert_prints(
                    "fn bad(i: Int): raise ValueError('x')\n"
                    f"print(0..0 | {call})\n"
                    f"try: print(0..3 | {call})\n"
                    "catch (e: ValueError): print(e.message)", "[]\nx")

    def test_a_later_cell_fills_an_empty_collection(self):
        self.assert_cells(
            ["m = [:]", "print('a' in m)", "m['a'] = (m.get('a') ?? 0) + 0.5",
             "xs = []", "print(isEmpty(xs))", "xs = xs + [1]",
             "g = ['a': []]", "g['a'].append(1)", "print(m, xs, g)"],
            'False\nTrue\n["a": 0.5] [1] ["a": [1]]\n')


if __name__ == "__main__":
    unittest.main()
