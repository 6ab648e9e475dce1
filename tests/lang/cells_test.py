#!/usr/bin/python3
"""Columns of random cells: a table is written back as it was read, and its
numbers are sorted, added up, counted and looked for as numbers.

  M31_BUILD_DIR=DIR [M31_SEED=N] cells_test.py
"""
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from collections import Counter

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

M31SH = os.path.join(os.environ["M31_BUILD_DIR"], "m31sh")
SEED = seeds.SEED
MISSING = ["", "NA", "N/A", "n/a", "NaN", "null"]

NUMBERS = r"""
rows = stdin | csv | list
xs = rows | map(.x)
fn numbers(xs): ["\(i)" for i in xs]
print(toJson(numbers(rows | sortBy(.x) | map(.i))))
print(toJson(numbers(rows | sortBy(.x, descending: True) | map(.i))))
print(toJson(numbers(rows | topBy(.x, 5) | map(.i))))
print(toJson([xs | max, xs | min, rows | spread | map(.x) | max,
              rows | spread | map(.x) | min]))
print(toJson([xs | sum, xs | mean, rows | spread | map(.x) | sum,
              rows | spread | map(.x) | mean,
              (rows | sumBy(r => 0, .x))[0]]))
print(toJson([rows | filter(r => r.x > 2) | count,
              rows | filter(r => r.x == 2) | count, rows | count({x: 2}),
              xs | freq | count, xs | uniq | count, xs | groupBy(x => x)
              | count]))
"""


def run(arguments, text):
    with tempfile.TemporaryDirectory() as folder:
        homes = dict.fromkeys(["HOME", "XDG_DATA_HOME", "XDG_STATE_HOME",
                               "XDG_CONFIG_HOME"], folder)
        done = subprocess.run([M31SH] + arguments, input=text.encode(),
                              env=dict(os.environ, **homes),
                              timeout=300 * shell.PATIENCE,
                              capture_output=True, check=False)
        return done.returncode, done.stdout.decode(), done.stderr.decode()


def number(chance):
    """A number in one of the ways in which people write it."""
    value = chance.choice([chance.randint(-5, 5), chance.randint(-9999, 9999)])
    decimals = chance.choice([0, 0, 1, 2, 2, 3, 8])
    text = f"{value / 10 ** chance.choice([0, 0, decimals]):.{decimals}f}"
    if chance.random() < 0.1:
        mark = chance.choice("eE")
        text = f"{float(text):.{decimals}e}".replace("e", mark)
    if chance.random() < 0.05:
        text = " " * chance.randint(0, 2) + text + " " * chance.randint(0, 2)
    if chance.random() < 0.03 and text[0].isdigit():
        text = "+" + text
    return text


def table(cells):
    return "i,x\n" + "".join(f"{i},{x}\n" for i, x in enumerate(cells))


class Cells(unittest.TestCase):
    def setUp(self):
        self.chance = random.Random(SEED)

    def test_written_as_read(self):
        words = ["Oslo", "1:30", "2026-01-02", "-", "1.2.3", "0x1F", "12 a"]
        for others in [], MISSING, MISSING + words, ["007", "9" * 30]:
            cells = [self.chance.choice(others) if others
                     and self.chance.random() < 0.2 else number(self.chance)
                     for _ in range(300)]
            text = table(cells)
            # A marker is None among numbers, and a string among text.
            copy = table(each if each not in MISSING[1:]
                         else "" if others == MISSING else f'"{each}"'
                         for each in cells)
            for program in ("stdin | csv", "stdin | csv | list",
                            "csv(host.read(\"/dev/stdin\"))",
                            "stdin | csv | sortBy(.x) | sortBy(.i)"):
                if "/dev/" in program and "M31_TEST_ATTACHED" in os.environ:
                    continue  # a file of the agent's machine
                self.assertEqual(run(["--csv", "-c", program], text),
                                 (0, copy, ""), program)

    def test_numbers(self):
        for _ in range(5):
            cells = [self.chance.choice(MISSING) if self.chance.random() < 0.1
                     else number(self.chance) for _ in range(200)]
            status, out, err = run(["-c", NUMBERS], table(cells))
            self.assertEqual((status, err), (0, ""))
            said = iter([json.loads(line) for line in out.splitlines()])
            there = [i for i, x in enumerate(cells) if x not in MISSING]
            value = [float(x) if x not in MISSING else None for x in cells]
            gone = [i for i, x in enumerate(cells) if x in MISSING]

            def places(found):
                return [str(i) for i in found]

            falling = sorted(there, key=lambda i: (-value[i], i))
            up = next(said)
            self.assertEqual(up[:len(there)],
                             places(sorted(there, key=value.__getitem__)))
            self.assertEqual(sorted(up[len(there):], key=int), places(gone))
            down = next(said)
            self.assertEqual(down[:len(there)], places(falling))
            self.assertEqual(next(said), places(falling[:5]))
            numbers = [value[i] for i in there]
            self.assertEqual(next(said), [max(numbers), min(numbers)] * 2)
            total, mean, *others = next(said)
            self.assertAlmostEqual(total, sum(numbers))
            self.assertAlmostEqual(mean, sum(numbers) / len(numbers))
            self.assertEqual(others, [total, mean, total])
            kinds = len(Counter(numbers)) + bool(gone)
            self.assertEqual(next(said), [sum(n > 2 for n in numbers)]
                             + [numbers.count(2)] * 2 + [kinds] * 3)

    def test_codes(self):
        cells = [self.chance.choice(["", "", "", "0"])
                 + str(self.chance.randint(1, 99))
                 for _ in range(200)] + ["007"]
        done = run(["--json", "-c", "stdin | csv | map(.x) | sort"],
                   table(cells))
        self.assertEqual(done[::2], (0, ""))
        self.assertEqual(json.loads(done[1]),
                         sorted(cells, key=lambda cell: (int(cell), cell)))

    def test_a_late_code_in_a_pipe_is_an_error(self):
        cells = [str(self.chance.randint(1, 9999)) for _ in range(20000)]
        cells += ["0042", "17"]
        program = "stdin | csv | map(.x) | sort"
        status, out, err = run(["--json", "-c", program], table(cells))
        self.assertEqual((status, out), (1, ""))
        self.assertIn('20001: column `x`: "0042" does not fit', err)
        self.assertIn('`types: {"x": String}`', err)
        advice = 'csv(types: {"x": String})'
        done = run(["--json", "-c", program.replace("csv", advice)],
                   table(cells))
        self.assertEqual(done[::2], (0, ""))
        self.assertEqual(json.loads(done[1]), sorted(cells))

    def test_a_code_in_a_later_file_decides_the_column(self):
        with tempfile.TemporaryDirectory() as folder:
            for name, cells in ("a", ["11", "9"]), ("b", ["7", "08"]):
                path = os.path.join(folder, name + ".csv")
                with open(path, "w", encoding="utf-8") as file:
                    file.write(table(cells))
            program = f"files(\"{folder}/*.csv\") | csv | map(.x)"
            status, out, err = run(["--json", "-c", program], "")
            self.assertEqual((status, json.loads(out), err),
                             (0, ["11", "9", "7", "08"], ""))
            status, out, err = run(["--json", "-c", program + " | sort"], "")
            self.assertEqual([str(x) for x in json.loads(out)],
                             ["7", "08", "9", "11"])


if __name__ == "__main__":
    print(f"M31_SEED={SEED}", file=sys.stderr)
    unittest.main()
