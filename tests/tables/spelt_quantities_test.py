#!/usr/bin/python3
"""Amounts and times of day that are strings are not ranked by spelling."""
import json
import unittest

import openpyxl
import yaml

from parquet_test import shell

RANKINGS = ("sortBy(.x) | last", "sortBy(.x, descending: True) | first",
            "topBy(.x, 1) | first", "maxBy(.x)",
            "summarizeBy(.g, g => {x: g.map(.x).max()}) | first",
            "summarizeBy(.g, g => {x: g.topBy(.x, 1)[0].x}) | first")
SOURCES = ('files("a.jsonl") | json', 'files("a.jsonl") | json | list',
           'yaml(host.read("a.yaml"))')
SHEET = 'host.readBytes("a.xlsx") | xlsx'


class Ranking(shell.ShellTest):
    def save(self, cells):
        rows = [{"g": 1, "x": cell} for cell in cells]
        self.write("a.jsonl", "".join(json.dumps(row) + "\n" for row in rows))
        self.write("a.yaml", yaml.safe_dump(rows))
        self.write("a.csv", "g,x\n" + "".join(f'1,"{x}"\n' for x in cells))

    def save_sheet(self, cells, number_format="General"):
        book = openpyxl.Workbook()
        book.active.append(["g", "x"])
        for row, cell in enumerate(cells, 2):
            book.active.append([1, cell])
            book.active.cell(row, 2).number_format = number_format
        book.save(self.path("a.xlsx"))

    def refuses(self, sources, advice, rankings=RANKINGS, **environment):
        for source in sources:
            for ranking in rankings:
                with self.subTest(f"{source} | {ranking}"):
                    self.assert_fails(
                        self.code(f"{source} | {ranking}", **environment),
                        "TypeError", advice)

    def gives(self, sources, largest):
        code = [f"print(({source} | {ranking}).x)"
                for source in sources for ranking in RANKINGS]
        self.assert_prints("\n".join(code), "\n".join([largest] * len(code)))

    def test_amounts_need_typed(self):
        for cells, largest in ((["$900.50", "$1,200.50"], "1200.5"),
                               (["9%", "N/A", "150%"], "1.5"),
                               (["900", "1200", "85"], "1200"),
                               (["-1", "-20"], "-1"),
                               ([900, "1200"], "1200")):
            with self.subTest(cells):
                self.save(cells)
                self.refuses(SOURCES, "typed")
                self.gives([f"{each} | typed | dropMissing"
                            for each in SOURCES], largest)

    def test_a_decimal_comma_has_to_be_named(self):
        self.save(["900,5", "1.200,5"])
        self.refuses(SOURCES, "typed")
        self.refuses([SOURCES[0] + " | typed"], "decimal:")
        self.gives([SOURCES[0] + ' | typed(decimal: ",")'], "1200.5")

    def test_a_wider_amount_is_found_in_any_split(self):
        self.save(["900"] * 6000 + ["1200"] * 200 + ["900"] * 6000)
        for processors in 1, 2:
            for ranking in RANKINGS:
                self.assert_fails(self.run_shell(
                    f"--processors={processors}", "-c",
                    f"{SOURCES[0]} | {ranking}", M31_SPLIT_BYTES="2000"),
                    "typed")

    def test_the_keys_of_all_splits_are_judged_together(self):
        def sort(cells):
            self.save(cells)
            return self.run_shell(
                "--processors=2", "-c", f"{SOURCES[0]} | map(.x) | sort",
                M31_SPLIT_BYTES="1")
        self.assert_ok(sort(["9", "10"] * 50 + ["abc"] * 50 + ["9"]))
        self.assert_fails(sort(["2025-03-01T10:00:00+02:00"] * 50
                               + ["2025-03-01T09:00:00Z"] * 50), "typed")

    def test_strings_whose_spelling_has_the_right_order_are_ranked(self):
        for cells in (["2024", "2025"], ["02139", "90210"], ["09:05", "14:30"],
                      ["10 Oak", "9 Elm"], ["+4930", "+49301"]):
            with self.subTest(cells):
                self.save(cells)
                self.gives(SOURCES[1:], cells[-1])

    def test_strings_can_still_be_ordered_as_text(self):
        self.save(["9", "abc", "10"])
        self.assert_prints(f"{SOURCES[0]} | map(.x) | sort", "10\n9\nabc")
        self.save(["900", "1200"])
        self.assert_prints(f'{SOURCES[0]} | maxBy(r => "\\(r.x)") | .x', "900")

    def test_times_of_day_need_a_layout(self):
        for cells, layout in ((["9:05", "14:30"], "%H:%M"),
                              (["11:05 AM", "02:30 PM"], "%I:%M %p")):
            self.save(cells)
            self.refuses([SOURCES[0], 'files("a.csv") | csv'], layout)
            self.assert_prints(
                'files("a.csv") | csv | '
                f'maxBy(r => time.parseAs(r.x, "{layout}")) | .x', cells[-1])

    def test_amounts_of_a_sheet_need_typed(self):
        self.save_sheet([900, "$1,200.50"])
        self.refuses([SHEET], "typed")

    def test_a_sheet_keeps_the_zeros_that_its_format_shows(self):
        self.save_sheet([2139, 10001], "00000")
        self.assert_prints(f"print({SHEET} | map(.x))", '["02139", "10001"]')

    def test_a_query_refuses_an_undecided_column_that_it_names(self):
        self.save(["1,200", "900"])
        rows = 'files("a.csv") | csv'
        queries = ["sql"] + ["duck.query"] * shell.HAS_DUCKDB
        for query in queries:
            self.assert_fails(
                self.code(f'{rows} | {query}("select max(X) from rows")'),
                "the query uses the column `x`", "decimal:")
        self.assert_prints(
            f'{rows} | sql("select max(g) m from rows") | map(.m)', "1")
        self.assert_prints(
            f'{rows}(decimal: ".") | sql("select sum(x) s from rows") '
            "| map(.s)", "2100")


if __name__ == "__main__":
    unittest.main()
