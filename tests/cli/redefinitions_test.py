#!/usr/bin/python3
"""Names that are defined again, and warnings that refuse nothing."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from shell import ShellTest  # noqa: E402


class Scripts(ShellTest):
    def test_the_last_of_two_definitions_counts_everywhere(self):
        twice = "fn tax(n: Int): n // 5\nfn tax(n: Int): n // 4\n"
        self.write("rates.m31", twice)
        inside = "fn f():\n  " + twice.replace("\n", "\n  ") + "tax(20)\nf()"
        for code in (twice + "tax(20)", "import rates; rates.tax(20)", inside):
            done = self.assert_ok(self.code(code))
            self.assertEqual(done.text, "5\n")
            self.assertEqual(done.complaint.count("defined twice"), 1)

    def test_what_is_called_for_what_it_does_is_not_warned_of(self):
        done = self.code("""xs = [1, 2, 3]
fn told(n: Int): print(n); n
fn checked(n: Int): assert n > 0; n
fn shrink(var ys: List[Int]): if len(ys) > 0: ys.pop()
fn sum3():
  total = 0
  for x in xs:
    f = n => n + total
    total = f(x)
  total
xs.pop()
told(1)
checked(1)
shrink(xs)
_ = xs.sort()
try: Int.parse("x")
catch e: None
sum3()""")
        self.assertEqual((done.text, done.complaint), ("1\n1\n", ""))

    def test_a_named_addition_adds(self):
        self.assert_prints("""fs.addSpace({key: "k", value: {n: Int}})
ten = Int.incr(10)
fn more(): fs.invoke({k: "a", n: ten})
more()
more().n""", "20")


class Prompt(ShellTest):
    def cells(self, *lines):
        done = self.run_shell("-i", stdin="\n".join(lines).encode() + b"\n")
        self.assert_clean(done)
        return done

    def test_an_old_overload_is_told_and_can_be_forgotten(self):
        new = "fn cost(n: Float): n * 1.5"
        done = self.cells("fn cost(n: Int): n * 7", new, "cost(100)",
                          ":forget cost", new, "cost(100)")
        self.assertRegex(done.text, r"(?s)700.*150\.0")
        self.assertEqual(done.complaint.count("`cost(n: Int)` from"), 1)

    def test_functions_for_other_types_are_overloads(self):
        done = self.cells("fn f(x: Int): 1", "fn f(x: String): 2")
        self.assertNotIn("warning", done.complaint)

    def test_a_loop_reads_a_variable_to_which_it_gives_another_type(self):
        for first, loop, expected in [
                ("0", 'for r in csv("n\\n1\\n2.5"): x = x + r.n', "3.5"),
                ("1", "for _ in 0..3: x = [x]", "[[[1]]]"),
                ('json("1")', "for _ in 0..2: x = [x, x]", "[[1, 1], [1, 1]]"),
                ("0.5", "for _ in 0..3: x = floor(x) + 1", "3.0"),
                ("1", 'while len(show(x)) < 5: x = "a\\(x)"', "aa1"),
                ("1", 'for _ in 0..2: x = "a\\(old())"', "aa1"),
                ("1", 'for _ in 0..2: x, y = "a\\(x)", 0', "aa1"),
                ("2.5", "for i in 0..ceil(x): x = i", "2")]:
            done = self.cells(f"x = {first}", "fn old(): x", loop,
                              'print("<\\(x)>")')
            self.assertIn(f"<{expected}>", done.text, done.complaint)

    def test_a_refused_cell_changes_nothing(self):
        done = self.cells("fn f(): 4711", "x = 42",
                          ":forget x; (fn f(): 1); (fn g(): 2); unknown",
                          "print(f(), x)", "g()")
        self.assertIn("4711 42", done.text)
        self.assertIn("`g` is not known", done.complaint)

    def test_a_warning_is_told_once(self):
        done = self.cells("fn f(s: String): s.trim(); s", 'f("a")', 'f("b")')
        self.assertEqual(done.complaint.count("is unused"), 1)

    def test_a_value_in_the_middle_of_a_cell_is_warned_of(self):
        done = self.cells("x = 815; x + 1; print(x)")
        self.assertIn("815", done.text)
        self.assertIn("`view(x + 1)` shows it", done.complaint)

    def test_a_value_of_a_changed_type_is_named(self):
        done = self.cells("type P = {x: Int}", "ps = [P(1)]",
                          "type P = {x: Int, y: Int?}", "fn px(p: P): p.x",
                          "ps | map(px)", "qs: List[P] = ps", "ps[0].y")
        self.assertEqual(done.complaint.count("`P` was redefined in"), 3)


if __name__ == "__main__":
    unittest.main()
