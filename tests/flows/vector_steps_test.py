#!/usr/bin/python3
"""A typed loop runs its usual rows as steps over whole blocks, and the other
rows after those. Neither may change a result (kernel/code/typed/README.md)."""
import collections
import decimal
import math
import os
import unittest

from typed_operators_test import seeds, shell, tables

ROWS = int(os.environ.get("M31_TEST_ROUNDS")
           or (30_000 if shell.RELEASE else 1200))
SPLITS = {"M31_SPLIT_BYTES": str(8 * ROWS)}
SOURCE = 'files("t.csv") | csv'
# Each function returns the text of a cell.
CELLS = {
    "few": lambda r: r.randrange(5),
    "many": lambda r: r.randrange(ROWS // 10),
    "word": lambda r: r.choice(["garden", "a garden", "gardener", "toy"]),
    "n": lambda r: r.randrange(-50, 1000),
    "large": lambda r: r.randrange(-2**45, 2**46) >> r.choice([0, 9, 9, 9]),
    "cents": lambda r: f"{r.uniform(-9, 99):.{r.choice([1, 2, 2, 2])}f}",
    "spelt": lambda r: r.choice(["1.5", "1.50", "2", "2.0", "2.00"]),
    "real": lambda r: repr(r.uniform(-1, 1) * 10.0 ** r.randrange(-3, 3)),
    "spread": lambda r: repr(r.uniform(-1, 1) * 10.0 ** r.randrange(-60, 9)),
    "day": lambda r: f"2026-0{r.randrange(1, 10)}-1{r.randrange(10)}"}
NUMBERS = ["n", "large", "cents", "spelt", "real", "spread"]
QUESTIONS = [
    *(f"sumBy(.{name})" for name in NUMBERS),
    *(f"{total}(.{key}, .{name})" for name in NUMBERS
      for total in ("sumBy", "meanBy") for key in ("few", "many")),
    *(f"summarizeBy(.{key}, g => {{n: len(g), s: g.sumBy(.{name}), "
      f"low: g.map(.{name}).min(), high: g.map(.{name}).max(), "
      f"first: g.map(.day).min()}})"
      for name in NUMBERS for key in ("word", "many")),
    "count(r => r.word != None and r.word.startsWith(\"garden\"))",
    "count(r => r.word?.endsWith(\"garden\") == True or r.few == 2)",
    "filter(r => r.word != None) | count(r => r.word.contains(\"den\"))",
    "filter(r => r.few == 1 or r.n == 7) | map(.id) | list",
    "dropMissing | filter(r => r.n > 9 and r.cents <= 50) | countBy(.few)",
    "dropMissing | map(r => {a: r.n * r.few - r.id, b: r.real / 3}) | list",
    "dropMissing | sumBy(r => r.n // (r.few + 1) + r.n % 7 - r.n // -3)",
    "dropMissing | sumBy(.few, r => if r.n > 500: r.cents else: -r.real)",
    "dropMissing | sumBy(r => r.large * r.large)",
    "dropMissing | sumBy(r => r.cents / r.n)"]


class SameResults(shell.ShellTest):
    def table(self, gaps):
        chance = seeds.generator("vector steps")
        rows = [{"id": i} | {
            name: "" if chance.random() < gaps else cell(chance)
            for name, cell in CELLS.items()} for i in range(ROWS)]
        self.write("t.csv", "".join(",".join(map(str, cells)) + "\n" for cells
                                    in [rows[0], *map(dict.values, rows)]))
        return rows

    def answers(self, questions, loaded=False, **environment):
        start = f"t = {SOURCE} | typed\n" if loaded else ""
        return tables.run(self.folder, start + "\n".join(
            f"try: print(show({'t' if loaded else SOURCE} | {question}))\n"
            "catch e: print(e)" for question in questions), **environment)

    def compare(self, questions, loaded=False, **environment):
        _, expected, warnings = self.answers(
            questions, loaded, M31_TYPED="off", M31_PACKED_ROWS=str(10**12))
        status, found, err = self.answers(questions, loaded, **environment)
        self.assertEqual((status, err), (0, warnings))
        for question, mine, theirs in zip(questions, found.splitlines(),
                                          expected.splitlines(), strict=True):
            self.assertTrue(mine == theirs, question)

    def test_as_the_row_path_gives(self):
        for gaps in 0, 0.002, 0.2:
            self.table(gaps)
            self.assertGreater(tables.typed_rows(
                self.folder, f"{SOURCE} | {QUESTIONS[0]}", **SPLITS), 0)
            with self.subTest(gaps=gaps):
                self.compare(QUESTIONS, **SPLITS)
                self.compare(QUESTIONS, True, M31_PACKED_ROWS="100")

    def test_without_machine_code(self):
        self.table(0.002)
        self.compare(QUESTIONS, True, M31_JIT="off", M31_PACKED_ROWS="100")

    def test_sums_are_exact(self):
        rows = self.table(0.01)
        for key in "few", "many":
            groups = collections.defaultdict(list)
            for row in rows:
                groups[row[key]].append(row)
            for name, add, number in (("cents", sum, decimal.Decimal),
                                      ("spread", math.fsum, float)):
                _, out, _ = self.answers(
                    [f"sumBy(.{key}, .{name}) | values | map(x => x + 0.0)"],
                    True, M31_PACKED_ROWS="100")
                exact = [float(add(number(row[name]) for row in group
                                   if row[name])) for group in groups.values()]
                found = list(map(float, out.strip("[]\n").split(", ")))
                self.assertTrue(found == exact, (key, name))

    def test_an_overflow_depends_on_the_order_of_the_rows(self):
        """The large term is left to the loop, and the small ones are not."""
        for later in [10, -10], [-10, 10]:
            terms = [0] * (ROWS // 2) + [2**63 - 6] + later + [0] * (ROWS // 2)
            self.write("t.csv", "k,n\n" + "".join(f"1,{n}\n" for n in terms))
            questions = ["sumBy(.n)", "sumBy(.k, .n)",
                         "summarizeBy(.k, g => {s: g.sumBy(.n)})"]
            self.compare(questions, M31_SPLIT_BYTES=str(ROWS))
            self.compare(questions, True, M31_PACKED_ROWS="100")


if __name__ == "__main__":
    unittest.main()
