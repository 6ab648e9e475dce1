#!/usr/bin/python3
"""A result that is read once goes through the scratch file however it is
spelled, and equals that of the same program over a list."""
import json
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

SPILLING = {"M31_TABLE_KEYS": "2", "M31_SORT_BYTES": "1000"}
PRELUDE = """opts, settings = {n: 3}, json('{"n": 2}')
fn tidy(rows): rows | filter(r => r.id > 5) | sortBy(.n)
fn declared(rows) -> List[Any]:
  print("begun")
  return tidy(rows) | drop(2)
fn counts(rows): rows | countBy(.k)
fn stats(rows): rows | summarizeBy(.k, g => {n: len(g)})
fn loud(n): (print("asked"); n)
ordered = rows => sortBy(rows, .k)
"""
LISTS = [
    "tidy", "declared", "ordered", "stats", "stats | sortBy(.n)",
    'sortBy(.n) | dropColumns(["n"])',
    'sortBy(.n) | keepColumns(["code", "n", "id"])',
    'stats | renameColumns(["n": "m"])', "sortBy(.n) | dropMissing(.n)",
    "sortBy(.k) | fillMissing({n: 0})", "sortBy(.k) | sortBy(.n)",
    "reverse", "sortBy(.n) | reverse | uniqBy(.k)", 'unpivot(["id"])',
    "sortBy(.n) | map(.id) | scan(0, (+))", "counts | sort",
    "sortBy(.k) | map(.k) | countRuns",
    "sortBy(.k) | takeWhile(r => r.k < 200)",
    "columns(t => {...t, sum: cumulative(t.n), n: fill(t.n), d: deltas(t.n)})",
    "sortBy(.k) | columns(t => {t.k, a: t.id.cumulative(), b: t.k | lag})",
    "columns(t => {code: fill(t.code), late: cumulative(t.late)})",
    "changes(ROWS | filter(r => r.id % 9 > 0) | map(r => "
    "{...r, id: r.id + r.id // 1100, k: r.k % 290}), .id)"]
VALUES = [
    "countBy(.k) | top(opts.n)", "counts | top(settings.n + 1)",
    "countBy(.k) | top(loud(2))", "counts | count",
    "counts | filter((k, n) => n > 6)", "stats | topBy(.n, opts.n * 2)",
    "sortBy(.n) | take(loud(opts.n))", "tidy | first", "tidy | topBy(.k, 9)",
    "tidy | map(.id) | take(opts.n + 1)", "sample(5, seed: 1)",
    "sortBy(.n) | filter(r => r.id > opts.n) | sumBy(.id)",
    # The error of the earlier stage comes before that of the argument.
    "counts | mapValues(n => n // 0) | top([1][opts.n])",
    "tidy | map(r => 1 // (r.id - 900)) | take([1][opts.n])",
    "tidy | map(r => 1 // (r.id - 900)) | take(1)",
    "counts | mapValues(n => n + 1) | top([1][opts.n])",
    "changes(ROWS | map(r => {...r, id: min(r.id, 1198)}), .id)"]
SAVED = ' | host.save("o.csv"); print(host.read("o.csv"))'
CSV = 'files("t.csv") | csv'


class ReadOnce(shell.ShellTest):
    def setUp(self):
        super().setUp()
        rng = seeds.generator("rows")
        rows = [{"id": i, "k": rng.randrange(300),
                 "n": rng.choice([None, rng.randrange(50) / 4]),
                 "code": rng.choice(["NA", "DE", ""]) if i > 600 else "NA",
                 "late": 0.5 if i == 1100 else i} for i in range(1200)]
        self.write("t.csv", ",".join(rows[0]) + "\n" + "".join(
            ",".join("" if x is None else str(x) for x in row.values()) + "\n"
            for row in rows))
        rows[1000]["extra"] = "x"
        self.write("t.json", "\n".join(map(json.dumps, rows)))

    def outcome(self, rows, steps, **environment):
        done = self.code(PRELUDE + f"ROWS | {steps}".replace("ROWS", rows),
                         **environment)
        self.assertLess(done.status, 2, done.complaint)
        return done.text, re.findall(r"(?:error|warning): .*", done.complaint)

    def check(self, rows, all_steps, **mode):
        for steps in all_steps:
            with self.subTest(steps):
                self.assertEqual(self.outcome(rows, steps, **mode),
                                 self.outcome(rows + " | list", steps))

    def test_each_uses_the_scratch_file(self):
        for steps in [each + SAVED for each in LISTS] + LISTS + VALUES:
            _, said = self.outcome(CSV, steps, TMPDIR=self.path("missing"),
                                   **SPILLING)
            with self.subTest(steps):
                self.assertIn("set TMPDIR", "".join(said))

    def test_results_from_the_disk_equal_those_of_a_list(self):
        for rows in CSV, 'files("t.json") | json':
            self.check(rows, [each + SAVED for each in LISTS] + VALUES,
                       **SPILLING)

    def test_a_printed_table_has_the_columns_of_all_its_rows(self):
        self.check('files("t.json") | json', LISTS, **SPILLING)

    def test_an_empty_table_keeps_its_columns(self):
        self.check(CSV + " | filter(r => False)",
                   [each + SAVED for each in LISTS], **SPILLING)

    def test_a_function_still_returns_a_list_to_other_callers(self):
        self.check(CSV, ["tidy | count | print; x = tidy(ROWS); (x[3], x[0])"])

    def test_an_early_return_is_kept(self):
        self.assert_prints(
            "fn f(rows, n):\n  if n > 0: return []\n  rows | sortBy(.n)\n"
            f"print(f({CSV}, 0) | count, f({CSV}, 1) | count)", "1200 0")


if __name__ == "__main__":
    unittest.main()
