#!/usr/bin/python3
"""A table that is kept as columns behaves exactly as a list of rows does
(kernel/dataflow/kept/README.md)."""
import collections
import json
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import kept_cases  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402
from prompts import Prompt  # noqa: E402

NEVER = {"M31_PACKED_ROWS": str(10**12)}
ALWAYS = {"M31_PACKED_ROWS": "1"}
MODES = [ALWAYS, {**ALWAYS, "M31_SPLIT_BYTES": "100"},
         {"M31_PACKED_ROWS": "20"}, {**ALWAYS, "M31_TYPED": "off"}]
LOADS = ['files("NAME.csv") | csv | typed', 'files("NAME.csv") | csv | list']
ROUNDS = int(os.environ.get("M31_TEST_ROUNDS", 60 // shell.SLOW))
END = "the cell has ended"


class Session(shell.ShellTest):
    def answers(self, start, cells, *flags, **environment):
        """Returns what each cell has printed, and all complaints."""
        script = start + "".join(f'\nprint("{END}")\n{cell}\n'
                                 for cell in cells)
        done = self.run_shell(*flags, "-i", stdin=script.encode(),
                              **environment)
        parts = done.text.replace("m31> ", "").split(END + "\n")[1:]
        self.assertEqual(len(parts), len(cells), done.complaint[-2000:])
        return parts, done.complaint


def shown(question):
    """Unlike the prompt, `show` leaves out no row, and quotes strings."""
    before, last = kept_cases.parts_of(question)
    return f"{before}; a = {last}; print(show(a)); a"


class SameAsRows(Session):
    def compare(self, load, mode):
        start = kept_cases.FUNCTIONS + "".join(
            f"{name} = {load.replace('NAME', name)}\n" for name in "tu")
        cells = [shown(each) for each in kept_cases.OTHERS + [
            "t | " + steps for steps in kept_cases.ON_COLUMNS]]
        expected, complaints = self.answers(start, cells, **NEVER)
        found, found_complaints = self.answers(start, cells, **mode)
        for cell, mine, theirs in zip(cells, found, expected):
            with self.subTest(cell):
                self.assertEqual(mine[:20000], theirs[:20000])
                self.assertTrue(mine == theirs)
        self.assertEqual(found_complaints, complaints)
        return expected

    def test_values_errors_and_warnings_for_all_kinds_of_columns(self):
        rng, names = seeds.generator("tables"), list(kept_cases.KINDS)
        for number in range(ROUNDS):
            kinds = [names[number % len(names)],
                     rng.choice(names + ["ints", "floats"] * 6)]
            self.write("t.csv", kept_cases.table(rng, 90, kinds))
            self.write("u.csv", kept_cases.table(rng, 12, kinds))
            load, mode = LOADS[number % 2], rng.choice(MODES)
            with self.subTest(kinds=kinds, load=load, mode=mode):
                answers = self.compare(load, mode)
                self.assertGreater(sum(map(bool, answers)), len(answers) / 2)

    @unittest.skipUnless(shell.HAS_DUCKDB, "it needs DuckDB")
    def test_rows_from_parquet(self):
        rng = seeds.generator("parquet")
        for name in "tu":
            self.write("in.csv", kept_cases.table(rng, 70, ["days", "floats"]))
            self.code('files("in.csv") | csv | typed | '
                      f'host.save("{name}.parquet")')
        self.assertIn("2024-", self.compare(
            'files("NAME.parquet") | parquet | list', MODES[1])[0])

    def test_strings_that_equal_times_are_all_counted(self):
        self.write("t.csv", "a,b\n" + "x,2026-01-01T00:00:00Z\n"
                   "2026-01-01,\n1.0,2026-01-01T01:00:00+01:00\n" * 3)
        start = 't = files("t.csv") | csv | typed | unpivot([]) | map(.value)'
        cells = ["print(freq(t))", "print(uniq(t))",
                 "print(t | summarizeBy(x => x, g => {n: len(g)}))"]
        self.assertEqual(self.answers(start, cells, **ALWAYS),
                         self.answers(start, cells, **NEVER))

    def test_computed_strings_among_other_keys(self):
        """A persisted table is counted as a stream, so this is not among the
        questions of kept_cases.py."""
        rng = seeds.generator("mixed keys")
        start = "t = " + LOADS[0].replace("NAME", "t")
        cells = ['t | map(r => if r.n == 0: "\\(r.k)" else: r.k) | freq']
        for kind in kept_cases.KINDS:
            self.write("t.csv", kept_cases.table(rng, 90, [kind, "ints"]))
            self.assertEqual(self.answers(start, cells, **ALWAYS),
                             self.answers(start, cells, **NEVER), kind)

    def test_best_rows_of_many_groups(self):
        rng = seeds.generator("best rows")
        self.write("t.csv", "id,k,v,n\n" + "".join(
            f"{i},{rng.randrange(5000)},{rng.choice(['', 1, 2.5, '2.50'])},"
            f"{rng.randrange(99)}\n" for i in range(40_000)))
        start = "t = " + LOADS[0].replace("NAME", "t")
        cells = [f"print(t | groupBy(.k) | mapValues(g => g.{pick}) | show)"
                 for pick in ("maxBy(.v).id", "minBy(.n).id",
                              "topBy(.v, 2).map(.id)", "topBy(.n, 3)")]
        self.assertTrue(self.answers(start, cells, M31_PACKED_ROWS="1000")
                        == self.answers(start, cells, **NEVER))

    @shell.long_case
    def test_files_with_different_columns(self):
        rng = seeds.generator("files")
        for name in "tu":
            text = kept_cases.table(rng, 60, ["stray", "ints"])
            self.write(f"{name}1.csv", text)
            self.write(f"{name}2.csv", text.replace("k,v", "v,more", 1))
        for load in LOADS:
            self.compare(load.replace("NAME", "NAME?"), MODES[1])


class StaysPacked(Session):
    def setUp(self):
        super().setUp()
        rng = seeds.generator("rows")
        self.rows = [(i, rng.choice(["ant", "bee", "cat"]),
                      rng.randrange(10**5) / 8, rng.randrange(4))
                     for i in range(150_000 // shell.SLOW)]
        self.write("t.csv", "id,k,v,n\n" + "".join(
            ",".join(map(str, row)) + "\n" for row in self.rows))

    def ask(self, *cells):
        # A torment build would otherwise pack the small results too.
        answers, complaint = self.answers("t = " + LOADS[0].replace(
            "NAME", "t"), cells, M31_PACKED_ROWS="1000")
        self.assertEqual(complaint, "")
        return answers

    def test_questions_make_no_rows(self):
        cells = [f"print(explain(t | {steps}, run: True))"
                 for steps in kept_cases.ON_COLUMNS]
        for cell, plan in zip(cells, self.ask(*cells)):
            with self.subTest(cell):
                self.assertIn(": on columns", plan)
                self.assertNotIn("unpack", plan)

    def test_chosen_columns_and_added_tables_are_packed(self):
        for plan in self.ask(*(
                f"u = {table}; print(explain(u | sumBy(.v), run: True))"
                for table in ("t + t", 'files("t.csv") | csv'
                              " | map(r => {r.v, one: 1}) | list"))):
            self.assertIn(": on columns", plan)

    def test_tables_that_fill_each_others_columns_stay_packed(self):
        _, plan = self.ask(
            kept_cases.FUNCTIONS.split("\n", 1)[1] + "\nu = mixed(t, t)",
            "print(explain(u | sortBy(.n) | sumBy(.n, .b), run: True))")
        self.assertIn(": on columns", plan)
        self.assertNotIn("unpack", plan)

    def test_answers_equal_those_of_python(self):
        sums = collections.Counter()
        for _, key, value, n in self.rows:
            sums[key] += value * n if value > 100 else 0
        order = [row[0] for row in sorted(self.rows, key=lambda r: r[1:3])]
        self.assertEqual([json.loads(each) for each in self.ask(
            "print(t | filter(r => r.v > 100) | map(r => {...r, w: r.v * r.n})"
            " | sumBy(.k, .w) | toJson)",
            "print(t | sortBy(r => (r.k, r.v)) | map(.id) | toJson)")],
            [sums, order])

    def test_explain_says_why_rows_are_made(self):
        whole, effects = self.ask(
            "print(explain(t | filter(r => r.n >= 0) | toJson, run: True))",
            "print(explain(t | map(r => random.float())))")
        self.assertIn("toJson: unpacks the rows, because it has no form for "
                      "columns", whole)
        self.assertIn(f"unpacked {len(self.rows)} rows all at once", whole)
        self.assertIn("unpacks the rows, because it has effects", effects)

    def test_saving_and_querying_do_not_unpack(self):
        calls = 'host.save("o.csv")', 'sql("select sum(v) from rows")'
        for plan in self.ask(*(f"print(explain(t | {call}, run: True))"
                               for call in calls)):
            self.assertNotRegex(plan, r"unpacked [1-9]")

    @unittest.skipUnless(shell.RELEASE, "it needs the large table")
    def test_columns_count_for_a_sandbox_but_only_once(self):
        job = ('sandbox({host}, limits: {memory: LIMIT}).run(() => '
               '(u = files("t.csv") | csv | typed; v = u | drop(1); '
               'w = v | dropColumns(["n"]); len(u) + len(v) + len(w)))')
        (fits, _), complaint = self.answers("", [
            job.replace("LIMIT", limit) for limit in ("8mb", "2mb")])
        self.assertEqual(fits.strip(), str(3 * len(self.rows) - 2))
        self.assertEqual(len(re.findall("LimitExceeded", complaint)), 1)

    @unittest.skipUnless(shell.RELEASE, "it needs the large table")
    def test_it_is_shown_and_checked_where_its_rows_would_not_fit(self):
        self.write("t.csv", "a,b,c,d\n" + "1,2,3,4\n" * 2_000_000)
        prompt = Prompt(self.start(
            "--memory", "120mb", "-i", stdin=subprocess.PIPE,
            stderr=subprocess.STDOUT))
        self.assertEqual(prompt.run('t = files("t.csv") | csv | typed'), "")
        self.assertNotIn("error", prompt.run("t"))
        self.assertIn("warning", prompt.run("if False: print(t | sumBy(.aa))"))
        self.assertIn("LimitExceeded", prompt.run("both = [t, t]"))

    def test_an_error_of_typed_names_a_line_that_a_mapper_has_read(self):
        days = ["2025-01-31"] * len(self.rows)
        days[-7] = "soon"
        self.write("d.csv", 'note,day\n"a\nb",2025-01-01\n' + "".join(
            f"x,{day}\n" for day in days))
        self.assertIn(f"d.csv, line {len(days) - 3}, column `day`", self.code(
            'files("d.csv") | csv | typed({day: time.Date})').complaint)


if __name__ == "__main__":
    unittest.main()
