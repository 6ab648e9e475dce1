#!/usr/bin/python3
"""Columns by name, keys of several columns, pivots, fits and saved summaries.
pandas and NumPy provide the expected results."""
import re
import unittest

import numpy
import pandas

from penguins import LOAD, STREAM, PenguinTest

# These are a loaded table, a stream and an ordinary list.
SOURCES = "t", STREAM, "[r for r in t]"


class LargeTable(PenguinTest):
    ROWS = 20_000

    def test_results_agree_with_pandas(self):
        frame = pandas.read_csv(self.path("p.csv"))
        whole = frame.dropna(subset="mass")
        long = frame.flipper > 200
        shares = long.groupby(frame.species, sort=False).mean()
        cases = {
            "countBy(.species, .island) | values":
                frame.groupby(["species", "island"]).size(),
            "sortBy(.species, desc(.mass), .flipper) | map(.flipper)":
                frame.sort_values(["species", "mass", "flipper"],
                                  ascending=[True, False, True]).flipper,
            "uniqBy(.species, .island) | map(.flipper) | list":
                frame.drop_duplicates(["species", "island"]).flipper,
            "meanBy(r => r.flipper > 200)": long.mean(),
            "meanBy(.species, r => r.flipper > 200) | values": shares,
            "summarizeBy(.species, g => {m: g.meanBy(r => r.flipper > 200)})"
            " | map(.m)": shares,
            "sumBy(r => r.flipper > 200)": long.sum(),
            "sumBy(.species, r => r.flipper > 200) | values":
                long.groupby(frame.species, sort=False).sum(),
            "typed | sumBy(.species, .ringed) | values":
                frame.groupby("species", sort=False).ringed.sum().tolist(),
            "typed | meanBy(.ringed)": frame.ringed.mean(),
            "typed | meanBy(.sex, .ringed) | (m => m[None])":
                frame.ringed[frame.sex.isna()].mean(),
            "typed | summarize(g => [g.meanBy(.ringed), g.sumBy(.ringed)])":
                [frame.ringed.mean(), frame.ringed.sum()],
            "typed | countBy(.when.month) | values":
                frame.groupby(frame.when.str[5:7]).size(),
            'countBy(.when.floor("hour")) | values':
                frame.groupby(frame.when.str[:13]).size(),
            "pivot(.species, .island, .mass, mean) | sortBy(.species)"
            " | map(r => [r.Biscoe, r.Dream])":
                frame.pivot_table("mass", "species", "island"),
            "fitLine(.flipper, .mass) | (f => [f.slope, f.intercept, f.r2])":
                [*numpy.polyfit(whole.flipper, whole.mass, 1),
                 whole.flipper.corr(whole.mass) ** 2]}
        for source in SOURCES:
            found = self.values(*(f"{source} | {code}" for code in cases))
            for code, value in zip(cases, found, strict=True):
                with self.subTest(f"{source} | {code}"):
                    numpy.testing.assert_allclose(value, cases[code])

    def test_columns_are_kept_in_order_and_renamed(self):
        for source in SOURCES:
            found, expected = self.values(
                f'{source} | keepColumns(["mass", "species"])'
                " | renameColumns(upper) | list | toCsv",
                "t | map(r => {MASS: r.mass, SPECIES: r.species}) | toCsv")
            self.assertTrue(found == expected, found[:100])
            self.assert_errors({
                f'{source} | keepColumns(["mas"]) | list': "no column `mas`",
                f'{source} | renameColumns(n => "a") | list': "two columns"})

    def test_the_reader_skips_the_columns_that_are_not_kept(self):
        self.write("w.csv", 'a,"b ""\\(c)",d\n' + "1,2,3\n" * 800_000)
        flow = r'files("w.csv") | csv | keepColumns(["b \"\\(c)", "a"])'
        plan, row = self.values(f'explain({flow} | host.save("o.csv"))',
                                f"{flow} | first")
        self.assertRegex(plan, r"(?m)read: a, b[^,]*$")
        self.assertEqual(list(row.items()), [('b "\\(c)', 2), ("a", 1)])

    def test_several_keys_get_the_plan_of_a_tuple(self):
        for source in "t", STREAM:
            for call in "countBy(%s)", 'sortBy(%s) | host.save("o.csv")':
                plans = self.values(*(
                    f"explain({source} | {call % key})"
                    for key in (".sex, .mass", "r => (r.sex, r.mass)")))
                self.assertEqual(*(re.sub(r"By\(.*?mass\)+", "", plan)
                                   for plan in plans))


class SmallTable(PenguinTest):
    def test_objects_may_lack_a_kept_column(self):
        self.write("a.jsonl", '{"a": 1}\n{"b": 2, "c": 3}\n')
        self.assertEqual(
            self.values('files("a.jsonl") | json | keepColumns(["b"]) | list'),
            [[{"b": None}, {"b": 2}]])

    def test_parts_of_a_time_refer_to_its_zone(self):
        self.assert_prints("""
fn parts(x): (x.year, x.month, x.day, x.hour, x.minute, x.second)
a = time.at(1969, 1, 1, 2, 45, 7, 5, zone: "Asia/Kolkata")
b: Any = a
for p in [show(parts(a)), show(parts(b))]: print(p)
print(a.floor("hour"), b.floor("minute"))""", "(1969, 1, 1, 2, 45, 7)\n" * 2
                           + "1969-01-01T02:00:00+05:30 "
                           "1969-01-01T02:45:00+05:30")

    def test_a_day_may_be_padded_with_a_space(self):
        self.assert_prints(
            'time.parseAs("Jul  1 00:21:28", "%b %d %H:%M:%S").day', "1")

    def test_short_rows_do_not_hide_the_separator(self):
        self.write("s.csv", "a;b;c;d\n" + "x;1;2;\n" * 5 + "x;1;2\n" * 15)
        self.assert_prints('files("s.csv") | csv | describe | len', "4")

    def test_a_test_for_an_empty_string_is_an_error(self):
        self.assert_fails(self.code(LOAD + 't | count(r => r.sex != "")'),
                          "isMissing")

    def test_a_saved_map_and_its_table_have_a_header(self):
        for source in "t", STREAM:
            means = f"{LOAD}{source} | meanBy(.species, .mass) | "
            for path, option in (("o.csv", ""),
                                 ("n=1/o.csv", ", by: p => {n: 1}")):
                done = self.code(means + f'host.save("o.csv"{option})')
                self.assertEqual(done.complaint, "")
                saved = pandas.read_csv(self.path(path))
                self.assertEqual((list(saved), len(saved)),
                                 (["key", "value"], 3))
            for end in ('host.save("o.json")',
                        'toTable(["kind", "g"]) | host.save("o.csv")'):
                self.assertEqual(self.code(means + end).complaint, "")
            saved = pandas.read_csv(self.path("o.csv"))
            self.assertEqual((list(saved), len(saved)), (["kind", "g"], 3))

    def test_workbooks_are_saved(self):
        self.assert_ok(self.code(LOAD + STREAM + r""" | host.save("0.xlsx")
t | host.save("\(1).xlsx")
{A: t, B: [{text: "=1+1"}]} | host.save("2.xlsx")
name = "3.xlsx"; t | toXlsx | host.save(name)"""))
        masses = pandas.read_csv(self.path("p.csv")).mass
        for i in range(4):
            numpy.testing.assert_array_equal(
                pandas.read_excel(self.path(f"{i}.xlsx")).mass, masses)
        self.assertEqual(
            pandas.read_excel(self.path("2.xlsx"), "B").text[0], "=1+1")

    def test_only_a_prompt_reports_a_renamed_column(self):
        code = LOAD + "t | joinBy(u, .species) | sumBy(.mass2)\n"
        self.assertEqual(self.assert_ok(self.code(code)).complaint, "")
        done = self.run_shell("-i", stdin=code.encode())
        self.assertEqual(done.complaint.count("`mass` is called `mass2`"), 1)

    def test_errors_say_what_to_change(self):
        self.assert_errors({
            "t | map(r => r.mass / 1000)": "`mass` is missing, first in row 6",
            "t | pivot(.species, .island, .mass)": ".value, sum)",
            't | countBy(.sex) | toTable(["a"])': "each of the 2 columns",
            't | countBy(.sex) | toTable(["a", "a"])': "twice",
            "t | keepColumns([])": "at least one name",
            "t | fitLine(r => 1, .mass)": "different x values",
            'unit = "hour"; time.now().floor(unit)': "the duration 1h",
            '{A: t} | host.save("o.csv")': "end the name in .xlsx",
            't | host.save("o.xlsx", by: .sex)': "a single file"})

    def test_a_programs_own_functions_win(self):
        for name in "keepColumns", "toTable", "fitLine", "boxPlot":
            self.assert_prints(
                f"r = {{{name}: () => 7}}; a: Any = r\n"
                f"print(r.{name}(), (a.{name})())", "7 7")
            self.assert_prints(f"fn {name}(x): 7\n{name}([1: 2])", "7")
            self.assert_prints(f"{name} = x => 7\n{name}([1: 2])", "7")
        self.assert_prints("""
fn sortBy(xs, f, g): 1
fn mean(xs: List[Bool]): 2
fn floor(t: time.Time, unit: String): unit
fn save(x, path): x.a
fn hist(xs, column): column
print(sortBy([{a: 1}], .a, .a), mean([True]), time.now().floor("hour"),
      save({a: 3}, "a.xlsx"), hist([{a: 1}], "a"))""", "1 2 hour 3 a")


if __name__ == "__main__":
    unittest.main()
