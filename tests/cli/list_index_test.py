#!/usr/bin/python3
"""A long list gets an index once it has been searched often. `in` then still
agrees with the search of a short list, for every pair of kinds of values."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TABLE = """n;comma;code;version;day;at;flag;text
7;1,5;007;3.1;2024-01-02;2024-01-02T00:00:00Z;true;7
1;7,0;010;3.10;NA;2024-01-02T01:00:00+01:00;FALSE;seven
;NA;;3.2;2024-03-04;;;
"""
PROGRAM = """
plain: List[Any] = [7, 7.0, 1.5, 3.1, 0.0, -0.0, float.parse("nan"), 7ns, "7",
  "007", "1,5", "3.10", "", "NA", "true", "2024-01-02", True, None, [7], [7.0],
  time.date(2024, 1, 2), 9007199254740993, 9007199254740992.0, b"7", {n: 7}]
rows = (files("t.csv") | csv | list) + (files("t.csv") | csv | typed)
all = plain + (rows | flatMap(r =>
  [r.n, r.comma, r.code, r.version, r.day, r.at, r.flag, r.text]))
fn asAny(x: Any): x
fn has(xs: Any, x: Any): try: x in xs catch e: show(e)
fn compare(items, wanted, filler):
  found = 0
  for item in items:
    short, long = [filler, item], [filler for _ in 0..70] + [item]
    held, heldShort = asAny(long), asAny(short)
    for _ in 0..20: assert filler in long
    for x in wanted:
      assert (x in long) == (x in short), "\\(x) in \\(short)"
      if x in long: found += 1
    for x in all: assert has(held, x) == has(heldShort, x), "\\(x) \\(short)"
  found
print(compare(all, all, asAny([0])) > 2 * len(all))
pairs = all | map(x => ("a", x))
print(compare(pairs, pairs, ("b", asAny([0]))) > 2 * len(all))
print(compare([7, 1], [1, 2, 7], 0), compare([-0.0, 1.5], [0.0, 1.5], 9.0),
      compare(["7", "7.0", "007", "1,5", "true"], ["7", "x"], "filler"))
"""
CHANGES = """
xs = list(0..100)
fn found(): [x for x in 0..300 if x in xs] | sum
sums = [found()]
xs[5] = 205; sums.append(found())
xs.append(100); sums.append(found())
xs.pop(); xs.append(101); sums.append(found())
xs = xs[2..]; sums.append(found())
print(sums)
"""


class ListIndex(shell.ShellTest):
    def test_it_agrees_with_a_search(self):
        self.write("t.csv", TABLE)
        self.assert_prints(PROGRAM, "True\nTrue\n2 2 1")

    def test_it_follows_changes(self):
        self.assert_prints(CHANGES, "[4950, 5150, 5250, 5251, 5250]")


if __name__ == "__main__":
    unittest.main()
