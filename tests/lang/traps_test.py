#!/usr/bin/python3
"""Habits from Python, Go and JavaScript get advice that can be followed."""
import json
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

# Each line must print the given text once all its edits have been applied.
PRELUDE = 'xs = [1, 2, 3, 4, 5]; m = ["a": 1]; x = 1234.5; s = "ab"\n'
REWRITTEN = [
    ("for i := 0; i < 2; i++ { print(i) }", "0\n1"),
    ("for i := 2; i >= 1; i-- { print(i) }", "2\n1"),
    ("for i := 0; i < 5; i += 3 { print(i) }", "0\n3"),
    ("for i, c := range chars(s) { print(i, c) }", "0 a\n1 b"),
    ("for _, c := range s { print(c) }", "a\nb"),
    ("for i := range 2 { print(i) }", "0\n1"),
    ("for len(xs) > 3 { print(xs.pop()) }", "5\n4"),
    ("for {\n  print(1)\n  break\n}", "1"),
    ("for (const [k, v] of m) { print(k, v) }", "a 1"),
    ('if _, ok := m["a"]; ok { print(1) }', "1"),
    ("func add(a, b int) int {\n  return a + b\n}\nprint(add(1, 2))", "3"),
    ("type P = {n: Int}\nfunc (p *P) grow(by int) {\n  p.n += by\n}\n"
     "p = P(1)\np.grow(2)\nprint(p.n)", "3"),
    ("print(xs.map(func(n int) int { return -n })[0])", "-1"),
    ("var n int\nvar names []string\nprint(n, names)", "0 []"),
    ('print([]int{1}, make([]bool, 1), map[string]int{"b": 2})',
     '[1] [False] ["b": 2]'),
    ("tx, rx = chan(Int)\nfn f(out): out.send(7)\ngo f(tx)\nprint(<-rx)",
     "7"),
    ("type N = {c: Int[], d: map[string][]int}\nprint(N([1], [:]).c)", "[1]"),
    ("print(len(new Set(xs)), new Array(2).fill(0))", "5 [0, 0]"),
    ("async fn f(): 1\nprint(await f())", "1"),
    (r"""print("A'(b/".replace(/[a'(]|\//gi, "-"))""", "---b-"),
    ("print({n % 2 for n in xs}, {1, 2})", "Set([1, 0]) Set([1, 2])"),
    ("print({c: 1 for c in s})", '["a": 1, "b": 1]'),
    ("print(sum(n * n for n in xs))", "55"),
    ("print(xs[::2], xs[1::2], xs[0:3:2], s[::-1])",
     "[1, 3, 5] [2, 4] [1, 3] ba"),
    ("head, *rest = xs\nprint(head, rest)", "1 [2, 3, 4, 5]"),
    ('del m["a"]\nm["b"] ??= 2\nprint(m)', '["b": 2]'),
    ('try: print(xs[9])\ncatch (KeyError, IndexError) as e: print("no")',
     "no"),
    ("print(1) // a comment", "1"),
    (r'print("\(x:.2f)")', "1234.50"),
    ('print(f"{x:>10,.1f}|{s:*^6}|{s:3s}|{s!r}|{0.25:.0%}|{255:04X}|{{}}")',
     '   1,234.5|**ab**|ab |"ab"|25%|00FF|{}'),
    ('print(f"{s=} {xs[0]:+d} {s:>{xs[2]}}")', "s=ab +1  ab"),
]

EXPLAINED = [
    ("defer f(1)", "`finally: f(1)`"),
    ("go func() { f() }()", "`spawn work(..)`"),
    ("do {\n  f()\n} while (x)", "`while True:`"),
    ("switch (x) {\n  case 1: f()\n}", "`match (x):`"),
    ("for n in xs: break outer", "`return`"),
    ("with f() as g:\n  g", "`g = f()`"),
    ("if (n := len(xs)) > 1: f()", "`n = len(xs)`"),
    ("c = make(chan int, 3)", "`tx, rx = chan(Int, 3)`"),
    ("select:\n  case v := <-c: f()", "`v = c.recv() =>`"),
    ("print(xs[i++])", "`i += 1`"),
    ("for n in xs: f()\nelse: f()", "`if not found:`"),
    ("fn f(Int n): n", "`n: Int`"),
    ("fn f(a b): a", "`,`"),
    ("for i, n in xs: print(i, n)", "`for i, n in enumerate(xs)`"),
    ("print([i for i, c in s])", "`for i, c in enumerate(s)`"),
    ("for _, n in xs: print(n)", "`for n in xs`"),
    ("for a, b, c in [(1, 2)]: print(a)", "write 2 names"),
    ("print(xs.map(((a, b)) => a))", "use a single name"),
    ("_, rx = chan(Int)\nselect:\n  v, ok = rx.recv() => print(v)", "`Ended`"),
    ("_, rx = chan(Int)\nv, ok = rx.recv()", "`Ended`"),
    ('_, seen = m["a"]', '`seen = "a" in m`'),
    ("n, err = Int.parse(s)", "`n = Int.parse(s)`"),
    ('match 1:\n  "a" => print(1)\n  _ => print(2)', "delete the arm"),
]

# The program runs, with one warning.
ROWS = "rows = [{n: 1}]\n"
WARNED = [
    ("r = rows[0]\nr.n += 1", "`rows[0] = r`"),
    ("fn f(all):\n  r = all.find(r => r.n == 1)\n  if r == None: return\n"
     "  r.n -= 1\nf(rows)", "`all[rIndex] = r`"),
    ('m = ["a": [1]]\nl = m.get("a", [])\nl.append(2)', '`m["a"] = l`'),
    ("for r in rows: r.n = r.n + 1", "`rows[i] = r`"),
    ("for i in 0..1:\n  r = rows[i]\n  if r.n > 0: r.n = 0", "`rows[i] = r`"),
    ("fn swap(p): p[0], p[1] = p[1], p[0]\nswap([1, 2])", "`var p`"),
    ("i = 0\nprint(rows[--i])", "`i -= 1`"),
]

NOT_WARNED = [
    "r = rows[0]\nr.n += 1\nrows[0] = r",
    "r = rows[0]\nfn f(): r.n\nr.n += 1\nprint(f())",
    "r = rows[0]\nwhile r.n < 3: r.n += 1",
    "r = rows[0]\nfor i in 0..2:\n  print(r)\n  r.n += 1",
    "r = {n: 0}\nfor i in 0..2:\n  print(r)\n  r = rows[0]\n  r.n += 1",
    "fn top(all):\n  rest = all\n  rest.pop()\nprint(top(rows))",
    "fn f(var r, other):\n  r = other\n  r.n = 2\nf(rows[0], {n: 5})",
    "i = 1\nprint(2--i, -(-i))",
]

FAILING = [
    ('m["b"] += 1', '`m["b"] = m.get("b", 0) + 1`'),
    ('g = ["a": [1]]; g[s].append(1)', "`if s not in g: g[s] = []`"),
    ("print(m[s])", "`m.get(s, default)`"),
    ("xs[5] = 6", "`xs.append(..)`"),
    ('print(s.split(""))', "`chars(s)`"),
    ("while True: xs.pop()", "`isEmpty`"),
    ('print(json("[1]").reduce((a, b) => a + b, 0))', "`fold("),
    ('print(json("[1]").length)', "`len(x)`"),
    ('print(json("[1]").includes(1))', "`contains`"),
    ('print(time.parse("2006-01-02", "2026-03-02"))', "`time.parse(text)`"),
    ('print(time.parse("2026-03-02", "%F"))', "`time.parseAs("),
]


class Traps(shell.ShellTest):
    def diagnostics(self, code):
        path = self.write("program.m31", code + "\n")
        return json.loads(self.run_shell("check", "--json", path).text)

    def run_script(self, code):
        return self.run_shell(self.write("program.m31", code + "\n"))

    def test_the_edits_make_the_program_run(self):
        for line, expected in REWRITTEN:
            with self.subTest(line):
                code = PRELUDE + line
                edits = [
                    (edit["span"]["begin"]["offset"],
                     edit["span"]["end"]["offset"], edit["text"])
                    for each in self.diagnostics(code)
                    for edit in each["edits"]]
                self.assertTrue(edits)
                for begin, end, text in sorted(edits, reverse=True):
                    code = code[:begin] + text + code[end:]
                done = self.assert_ok(self.run_script(code))
                self.assertEqual(done.text, expected + "\n", code)

    def test_the_advice_names_the_form_to_use(self):
        for line, advice in EXPLAINED:
            with self.subTest(line):
                first = self.diagnostics(PRELUDE + line)[0]
                self.assertEqual(first["severity"], "error")
                self.assertIn(advice, first["advice"])

    def test_a_lost_change_is_a_warning(self):
        for code, advice in WARNED:
            with self.subTest(code):
                done = self.assert_ok(self.run_script(ROWS + code))
                self.assertEqual(done.complaint.count("warning:"), 1)
                self.assertIn(advice, done.complaint)

    def test_a_change_that_is_seen_is_not_reported(self):
        for code in NOT_WARNED:
            with self.subTest(code):
                self.assertEqual(self.diagnostics(ROWS + code), [])

    def test_an_error_at_run_time_has_advice(self):
        for line, advice in FAILING:
            with self.subTest(line):
                self.assert_fails(self.run_script(PRELUDE + line), advice)

    def test_the_advice_is_not_part_of_the_message(self):
        self.assert_prints(
            PRELUDE + 'try: m["b"] += 1\ncatch e: print(e.message)',
            'no key "b"')

    def test_division_is_not_a_regular_expression(self):
        self.assert_prints(
            "g = 2.0; print([2.0].fold(8.0, (/)), 8 /g/ g)", "4.0 2.0")

    def test_a_long_wrong_line_is_refused(self):
        for part in "a := ", "x[::", "[]", "for a; ":
            with self.subTest(part):
                self.assertTrue(self.diagnostics("for " + part * 300))


if __name__ == "__main__":
    unittest.main()
