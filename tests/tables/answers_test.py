#!/usr/bin/python3
"""Answers about gaps and keys that the generator of oracle_test.py does not
ask for, and their messages."""
import unittest

from oracle_test import LITTLE_MEMORY
from parquet_test import WithDuckDB, shell

A, B = 'files("a.csv") | csv', 'files("b.csv") | csv'
FORMS = (A, A + " | list", A + " | typed")


class Answers(shell.ShellTest):
    def check(self, code, expected, warning=None):
        for environment in ({}, LITTLE_MEMORY):
            with self.subTest(code, **environment):
                done = self.assert_ok(self.code(f"print({code})",
                                                **environment))
                self.assertEqual(done.text.strip(), expected)
                if warning:
                    self.assertIn(warning, done.complaint)
                else:
                    self.assertEqual(done.complaint, "")


class Gaps(Answers):
    def setUp(self):
        super().setUp()
        self.write("a.csv", "id,sex,grams\n1,F,3000\n2,,NA\n3,NA,\n4,,5000\n")

    def test_dropping_and_filling_agree_with_describe(self):
        for rows in FORMS:
            self.check(rows + " | describe | map(.missing)", "[0, 2, 2]")
            for stage, expected in [
                    ("dropMissing", "[1]"), ("dropMissing(.sex)", "[1, 3]"),
                    ('dropMissing(["grams"])', "[1, 4]"),
                    ("filter(r => isMissing(r.sex))", "[2, 4]")]:
                self.check(f"{rows} | {stage} | map(.id)", expected)
            self.check(rows + ' | fillMissing({sex: "?", grams: 0})'
                       ' | map(r => "\\(r.sex)\\(r.grams)") | join(" ")',
                       "F3000 ?0 NA0 ?5000")
            self.check(rows + " | drop(1) | dropMissing | toCsv",
                       "id,sex,grams")
            for stage in ('dropMissing(["gram"])', "fillMissing({gram: 0})"):
                self.assert_fails(self.code(f"{rows} | {stage}"), "gram")

    def test_a_key_that_an_object_lacks_is_missing(self):
        self.write("a.jsonl", '{"a":1,"b":2}\n{"a":3}\n')
        rows = 'files("a.jsonl") | json'
        self.check(rows + " | list | dropMissing | map(.a)", "[1]")
        self.check(rows + ' | dropMissing(["b"]) | map(.a)', "[1]")
        self.check(rows + " | fillMissing({b: 5}) | map(.b)", "[2, 5]")

    def test_a_row_is_incomplete_if_another_has_more_columns(self):
        self.write("a.jsonl", '{"a":0}\n{"a":1,"b":2}\n{"a":3}\nnull\n'
                   '{"b":5,"a":4}\n{"b":6}\n')
        self.check('files("a.jsonl") | json | dropMissing | map(.a)', "[1, 4]")
        self.write("b.csv", "id,sex,grams,age\n5,M,1,2\n")
        self.check('files("?.csv") | csv | dropMissing | map(.id)', "[5]")
        self.write("a.jsonl", '{"a":0}\n' * 10_001)
        self.check('files("a.jsonl") | json | dropMissing | count', "10001")
        self.write("b.jsonl", '{"a":1,"b":2}\n')
        self.assert_fails(self.code('files("*.jsonl") | json | dropMissing'),
                          "the new column `b`")

    def test_codes_after_a_file_without_rows_cause_no_warning(self):
        self.write("a.csv", "zip\n")
        self.write("b.csv", "zip\n01001\n")
        self.check('files("?.csv") | csv | map(.zip)', '["01001"]')

    def test_or_none_passes_gaps_on(self):
        for rows in (*FORMS, A + "({id: Int, grams: Int?})"):
            self.check(rows + " | map(r => orNone(r.id + abs(r.grams) / 1e3))",
                       "[4.0, None, None, 9.0]")
            self.check(rows + " | sumBy(r => orNone(r.id + (r.grams ?? 0)))",
                       "8010")
        self.assert_fails(self.code(A + " | map(r => orNone(r.sex / 2))"),
                          "no such operation")
        self.assert_prints("fn orNone(x): 7\norNone(1)", "7")

    def test_arithmetic_names_the_row_the_column_and_the_way_out(self):
        for rows, place in zip(FORMS, ["line 3", "row 2", "row 2"]):
            for jit in ("off", "now"):
                self.assert_fails(
                    self.code(rows + " | map(r => {...r, kg: r.id / r.grams})",
                              M31_JIT=jit),
                    "`grams` is missing", place, "orNone")

    def test_an_empty_cell_is_none_and_not_the_empty_string(self):
        for rows in FORMS:
            self.check(rows + " | count(r => r.sex != None)", "2")
            self.assert_fails(self.code(rows + ' | count(r => r.sex != "")'),
                              "isMissing")

    def test_a_missing_cell_is_in_no_collection_and_has_no_order(self):
        for rows in FORMS:
            for test in ("r.grams in 0..4000", "r.grams in Set([3000])",
                         "r.grams in [3000: 1]", "r.grams in [3000.0]",
                         "(r.id, r.grams) in [(1, 3000), (2, 0)]",
                         "r.grams <= r.grams and r.id < 4"):
                self.check(f"{rows} | count(r => {test})", "1")
        self.check('json("[1, 2.5, [], null]") | count(x => x in [1, 2])', "1")

    def test_missing_items_come_last_both_ways(self):
        for rows in FORMS:
            for ending in ("sort", "sort(descending: True)", "top(4)"):
                self.check(f"{rows} | map(.grams) | {ending} | take(2) | sum",
                           "8000")
                self.check(f"{rows} | map(r => (r.grams, r.id)) | {ending}"
                           " | take(2) | sumBy(p => p[1])", "5")
            for best, expected in [("maxBy", "4"), ("minBy", "1")]:
                self.check(f"({rows} | {best}(r => (r.grams, r.id))).id",
                           expected)
        self.check(f"{A} | columns(t => {{n: sort(t.grams, descending: True)}}"
                   ") | take(2) | map(.n)", "[5000, 3000]")

    def test_a_group_without_numbers_has_no_ranks(self):
        self.check(A + " | columnsBy(.id, t => {n: rank(t.grams)}) | map(.n)",
                   "[1, None, None, 1]")

    def test_counts_find_their_gaps_by_none(self):
        self.check(f"(n = {A} | countBy(.grams); (len(n), n[None]))", "(3, 2)")

    def test_a_workbook_has_missing_words(self):
        book = 'toXlsx([{n: 1, s: "x"}, {n: "n/a", s: "NA"}]) | xlsx'
        self.check(book + " | sumBy(.n)", "1")
        self.check(book + " | dropMissing(.s) | toCsv", 'n,s\n1,x\n,"NA"')

    def test_a_summary_may_not_replace_its_key(self):
        self.assert_fails(
            self.code(A + " | summarizeBy(.sex, g => {sex: len(g)})"),
            "`sex` would replace the key")
        self.check(A + " | summarizeBy(.sex, g => {sex: g[0].sex}) | len", "3")


class Keys(Answers):
    def test_a_join_of_dates_with_strings_may_find_nothing(self):
        self.write("a.csv", "day,n\n2026-01-02,1\n")
        self.write("b.csv", "day,n\n2026-01-31,1\n")
        for rows in FORMS:
            self.check(f"{rows} | joinBy({B} | typed, r => (r.day, r.n), "
                       "inner: True) | len", "0")

    def test_dates_are_never_ordered_as_strings(self):
        self.write("a.csv", "k,day,n\na,10/15/2025,1\na,9/30/2025,2\n")
        self.write("a.jsonl", '{"k":"a","day":"10/15/2025","n":1}\n'
                   '{"k":"a","day":"9/30/2025","n":2}\n')
        for stage, expected in [
                ("sortBy(.day)", "[2, 1]"),
                ("topBy(r => (r.k, r.day))", "[1, 2]"),
                ("sortBy(r => desc(r.day))", "[1, 2]"),
                ("columnsBy(.k, t => {n: cumulative(t.n)}, orderBy: .day)"
                 " | sortBy(.n)", "[2, 3]")]:
            for rows in *FORMS, 'files("a.jsonl") | json | typed':
                self.check(f"{rows} | {stage} | map(.n)", expected)
            self.assert_fails(
                self.code(f'files("a.jsonl") | json | {stage}'), "typed")

    def test_only_the_part_with_labels_is_joined_by_its_spelling(self):
        self.write("a.csv", "v,price,t\n3.1,2.5,5\n3.10,2.5,5\n3.9.2,1,5\n")
        self.write("b.csv", "v,price,t,n\n3.1,2.50,1,1\n3.10,2.50,2,2\n"
                   "3.10,2.5,3,3\n")
        for rows in FORMS:
            join = f"{rows} | joinBy({B}, r => (r.v, r.price)%s) | map(.n)"
            self.check(join % "", "[1, 2, 3, None]")
            self.check(join % ", asOf: .t", "[1, 3, None]")

    def test_a_time_matches_all_of_its_spellings_from_both_sides(self):
        self.write("a.csv", "at,n\n2026-01-31 10:00,1\n"
                   "2026-01-31T11:00:00+01:00,2\n2026-01-31 11:00,4\n")
        times = "[{at: time.at(2026, 1, 31, 10, 0)}] | spread"
        for first, second in [(A, times), (times, A)]:
            self.check(f"{first} | joinBy({second}, .at, inner: True)"
                       " | sumBy(.n)", "3")

    def test_keys_that_nearly_match_are_converted_or_refused(self):
        self.write("a.jsonl", '{"id":1}\n{"id":"1"}\n')
        self.assert_fails(
            self.code('files("a.jsonl") | json | joinBy([{id: 1}], .id)'),
            "a string in one table")
        self.write("a.csv", "day\n31/01/2026\n01/02/2026\n")
        self.check(A + " | joinBy([{day: time.date(2026, 1, 31) + n} for n in "
                   '0..2], .day, how: "semi") | count', "2")

    def test_rows_without_a_key_do_not_fill_one_partition(self):
        if not shell.RELEASE:
            self.skipTest("only the release build has this limit on memory")
        self.write("a.csv", "user\n10\n20\n")
        self.write("b.csv", "user,note\n" + "".join(
            f"{'' if n % 10 else n},{'n' * 900}\n" for n in range(80_000)))
        for how, rows in [("left", 2), ("full", 80_000)]:
            done = self.assert_ok(self.run_shell(
                "--memory", "64MB", "-c", f'{A} | joinBy({B}, .user, how: '
                f'"{how}") | sumBy(r => len(r.note))'))
            self.assertEqual(int(done.text), 900 * rows)


class Columns(Answers):
    def test_a_full_join_without_rows_keeps_the_names(self):
        self.write("a.csv", "shop,amount\na,5\n")
        join = (A + " | filter(r => r.amount > 9) | map(r => {%s}) | "
                f'joinBy({A}, .shop, how: "full") | sumBy(.amount)')
        self.check(join % "r.shop, r.amount", "0")
        self.check(join % "...r, twice: 2 * r.amount", "0")
        self.write("a.jsonl", "")
        self.assert_fails(self.code(
            f'files("a.jsonl") | json | joinBy({A}, .shop, how: "full")'),
            "columns of a full join are not known")

    def test_the_keys_of_folders_are_not_lost(self):
        self.assert_ok(self.code('[{km: 8, year: 2025}, {km: 9, year: 2026}]'
                                 ' | host.save("a.csv", by: .year, parts: '
                                 'True)'))
        self.check(A + " | toCsv", "km,year\n8,2025\n9,2026")
        self.check(A + " | withKeys | toCsv", "km,year\n8,2025\n9,2026")
        self.check(A + " | sumBy(.km)", "17")

    def test_rows_may_leave_out_their_last_cells(self):
        for separator in ";\t|":
            self.write("a.csv", "Day;North;Closed\nMon;4;\nTue;5\nWed;6\n"
                       .replace(";", separator))
            self.check(A + " | sumBy(.North)", "15")


class Parquet(Answers, WithDuckDB):
    ALL = 'files("?.parquet") | parquet'

    def save(self, *rows):
        for number, row in enumerate(rows):
            self.duck(f"copy (select {row}) to '{number}.parquet'")

    def test_whole_rows_have_the_columns_of_all_files(self):
        self.save("1 a", "2 a, 3 b", "4 b")
        self.check(self.ALL,
                   "[{a: 1, b: None}, {a: 2, b: 3}, {b: 4, a: None}]")
        self.assert_fails(self.code(
            self.ALL + " | joinBy([{a: 1}], .a) | sumBy(.c)"), "no field c")

    def test_a_column_that_changes_its_kind_is_reported(self):
        self.save("1 id, 1 n", "'1' id, null::varchar n", "1 id, 0.5 n")
        self.check(self.ALL + " | countBy(.id) | len", "2", "`id` has strings")
        self.check(self.ALL + " | sumBy(.n)", "1.5")

    def test_long_decimals_differ_in_their_fractions_too(self):
        self.save(*(f"0.10000000000000000{n}::decimal(38, 18) x"
                    for n in (1, 2, 1)))
        self.check(self.ALL + " | countBy(.x) | len", "2")

    def test_a_filter_does_not_trust_deprecated_statistics(self):
        """The file has the prices 1, 2 and 24, with a minimum of 2."""
        path = f"{shell.SOURCE_DIR}/tests/tables/signed_statistics.parquet"
        for test in ("< 1.5", "== 1"):
            self.check(f'files("{path}") | parquet'
                       f" | filter(r => r.price {test}) | count", "1")


if __name__ == "__main__":
    unittest.main()
