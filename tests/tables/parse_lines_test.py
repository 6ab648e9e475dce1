#!/usr/bin/python3
"""`parseLines` turns lines into rows, also in a flow that is split."""
import collections
import json
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PATTERN = r'r"^(?P<verb>[A-Z]+) (?P<size>\S+)( (?P<day>\S+))?$"'


class ParseLinesTest(shell.ShellTest):
    def test_a_log_with_gaps(self):
        chance = random.Random(31)
        lines, sums = [], collections.Counter()
        for _ in range(1000):
            verb, size = chance.choice(["GET", "PUT"]), chance.randrange(9)
            lines += [f"{verb} {size or '-'} 2026-01-31\r\n", "  at main\n"]
            sums[verb] += 100 * size
        self.write("log", "".join(lines) * 100)
        for row in "", "{verb: String, size: Int?, day: time.Date}, ":
            done = self.code(f'''
fn sums(pattern: String):
  files("log") | parseLines(pattern, {row}skipOthers: True, missing: ["-"])
    | sumBy(.verb, .size)
toJson(sums({PATTERN}))''')
            self.assertEqual(json.loads(self.assert_ok(done).text), sums)

    def test_cells(self):
        self.assert_prints(
            f'"A 3.10\\n\\nB 007 NO" | parseLines(re({PATTERN})) | toCsv',
            "verb,size,day\nA,3.10,\nB,007,NO")
        self.assert_prints(
            f'["A 1 01/02/2025"] | parseLines({PATTERN}, {{day: time.Date}}, '
            "dayFirst: True) | map(.day.month)", "2")

    def test_errors(self):
        self.write("log", "A 1 30/01/2025\nB x 01/02/2025\nother\n")
        for arguments, message in [
                (PATTERN, '"other": `skipOthers: True`'),
                (PATTERN + ", {size: Int}", 'expected Int, found "x"'),
                (PATTERN + ", {day: time.Date}", "dayFirst"),
                (PATTERN + ", {bytes: Int}", "no group for the column"),
                ('"(a)"', "named groups"), ('"("', "bad regular expression")]:
            self.assert_fails(
                self.code(f'files("log") | parseLines({arguments}) | count'),
                message)


if __name__ == "__main__":
    unittest.main()
