#!/usr/bin/python3
"""What a new user types first works, or the prompt proposes what does."""
import re
import unittest

from screens import ScreenTest
from terminal import SLOW

LEAVE = ["exit", "quit", "exit()", "quit()", "q()", ".exit"]
# A line, and what it shows in the end; or a second line that shows it.
LINES = [
    # shell
    ("help", ":undo"), ("ls", "sales.csv"), ("ls -la", "drwx"),
    ("pwd", '"/'), ("cat sales.csv", "Rome,2"), ("echo hello", "hello"),
    ('echo "hello"', "hello"), ("echo $TERM", "xterm"), ("man map", "map("),
    ("head -1 sales.csv", "city"), ("grep Oslo sales.csv", "Oslo,1"),
    ("wc -l sales.csv", "3 sales"), ("history", "wc -l"),
    ("!echo $((6*7))", "42"),
    # Python
    ('print("hi")', "hi"), ('print "hi"', "hi"), ("2 ** 10", "1024"),
    ("import os", "mkdir"), ("import pandas as pd", "table"),
    ("from math import sqrt", "sqrt"),
    ("def f(x): return x + 1", "f(1)", "2"),
    ("h = lambda x: x * 2", "h(4)", "8"),
    ("for i in range(3): print(i)", "0\n1\n2"),
    ("[x**2 for x in range(4)]", "[0, 1, 4, 9]"), ('f"a {1}"', '"a 1"'),
    ("type(1)", "Int"), ("dir()", "function"), ("str(1)", '"1"'),
    ('open("sales.csv").read()', "Rome,2"), ("%timeit 1 + 1", "±"),
    ('df = pd.read_csv("sales.csv")', "len(df)", "2"),
    # R
    ("x <- 5", "x", "5"), ("c(1, 2, 3)", "[1, 2, 3]"), ("1:3", "sum(_)", "6"),
    ('read.csv("sales.csv")', "city  amount"), ("library(dplyr)", "table"),
    ("?sum", "sum("), ("TRUE", "True"), ("2^3", "8"),
    ('paste("a", "b")', '"a b"'),
    # JavaScript
    ('console.log("hi")', "hi"), ("let y = 1", "y", "1"),
    ("const z = 2", "z", "2"), ("[1, 2].length", "2"),
    ("function g(x) { return x }", "g(7)", "7"), ("1 === 1", "True"),
    ("`a ${1}`", '"a 1"'), ("Math.sqrt(4)", "2.0"), ("typeof 1", "Int"),
    ("cd /", "pwd", '"/"'), ("cd ..", "pwd", '"/"')]


@unittest.skipIf(SLOW > 1, "the advice is the same in every build")
class FirstLines(ScreenTest):
    def shown_by(self, line):
        return "\n".join(self.terminal.run(line)[1])

    def test_each_works_or_its_advice_does(self):
        for line, *then, expected in LINES:
            with self.subTest(line):
                shown = self.shown_by(line)
                if re.match(r"\[\d+\].* error: ", shown):
                    self.assertIn("try: ", shown)
                    proposed = self.terminal.all_lines()[-1][5:]
                    self.assertTrue(proposed, shown)
                    shown = self.shown_by(proposed)
                self.assertNotIn("error: ", shown[:30])
                self.assertIn(expected,
                              self.shown_by(*then) if then else shown)

    def test_leaving(self):
        for line in LEAVE:
            self.open()
            self.gives(line + "<Enter>", "exit=0")

    def test_clear(self):
        self.type("clear<Enter>")
        self.until(lambda: self.terminal.screen().strip() == "m31>")


if __name__ == "__main__":
    unittest.main()
