#!/usr/bin/python3
"""All cells of a column together decide its kind, wherever they stand.
M31_TEST_ROUNDS sets the number of shuffled tables."""
import itertools
import json
import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402
import shuffled_tables  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 30 // shell.SLOW)
# Each has a separator, the cells of a column, and their values in JSON.
UNSPELT = """map(r => (match r.v:
  (day: time.Date) => (x: Any = day + 0; x)
  (at: time.Time) => (x: Any = at + 0s; x)
  other => other))"""
DECIDED = [
    (",", ["1", "2.5", "", "NA", "#N/A", " "], [1, 2.5] + [None] * 4),
    (",", ["NA", "DE", "", '""'], ["NA", "DE", None, ""]),
    (",", ['"red"', "NA", '"NA"'], ["red", None, "NA"]),
    (",", ["10", "08"], ["10", "08"]),
    (",", ["3.10", "3.9.2"], ["3.10", "3.9.2"]),
    (",", ["1.250"], [1.25]),
    (",", ['"1,200"', '"1,250.40"'], [1200, 1250.4]),
    (",", ["$900", '"$1,200"', "($3.50)"], [900, 1200, -3.5]),
    (",", ["9%", "100%"], [0.09, 1]),
    (",", ["555 123 456"], ["555 123 456"]),
    (";", ["1.500", "2,5"], [1500, 2.5]),
    (";", ["1.500", "0.5"], [1.5, 0.5]),
    (";", ["1 200,50 €", "3 €"], [1200.5, 3]),
    ("\t", ["192.168.100.200"], ["192.168.100.200"]),
    (",", ["1/2/2025", "12/30/2024"], ["2025-01-02", "2024-12-30"]),
    (",", ["1.2.2025", "NULL"], ["2025-02-01", None]),
    (",", ["2025-01-31", "2 Feb 2025"], ["2025-01-31", "2025-02-02"]),
    (",", ["true", "FALSE", "null"], [True, False, None]),
]
# These also have the option that the error names, and the largest cell.
UNDECIDED = [
    (",", ["900", '"1,200"'], 'decimal: "."', "1,200"),
    (";", ["900", "1.200"], 'decimal: ","', "1.200"),
    (",", ['"1,5"', "1"], 'decimal: ","', "1,5"),
    (",", ["$5", "€7"], "formatted: True", "€7"),
    (",", ["01/02/2025", "02/01/2025"], "dayFirst: True", "01/02/2025"),
    (",", ["30.09.25", "01.10.25"], "dayFirst: True", "01.10.25"),
]
# This many rows of LONG_ROW are more than a reader surveys in advance.
LONG_ROW, LONG_ROWS = "," + "x" * 1000 + "\n", 17_000


def table(separator, cells):
    rows = [f"v{separator}note", *(f"{c}{separator}x" for c in cells)]
    return "\n".join(rows) + "\n"


class Kinds(shell.ShellTest):
    def printed(self, code, **options):
        done = self.assert_ok(self.code(f"print({code})", **options))
        self.assertEqual(done.complaint, "")
        return done.text.strip()

    def assert_error(self, code, *texts, **options):
        done = self.code(code, **options)
        self.assertEqual(done.status, 1, done.text + done.complaint)
        for text in texts:
            self.assertIn(text, done.complaint)

    def write_large(self, usual, last):
        rows = (usual + LONG_ROW) * LONG_ROWS
        self.write("a.csv", f"v,note\n{rows}{last},y\n")

    def test_all_cells_decide_and_a_copy_keeps_them(self):
        for separator, cells, values in DECIDED:
            with self.subTest(cells):
                self.write("a.csv", table(separator, cells))
                rows = 'files("a.csv") | csv'
                self.assertEqual(
                    json.loads(self.printed(f"{rows} | {UNSPELT} | toJson")),
                    values,
                )
                spelt = self.printed(f"{rows} | map(r => [r.v]) | toTsv")
                for cell, value in zip(cells, values):
                    if value:
                        self.assertIn(cell.strip('"'), spelt)

    def test_an_undecided_column_names_an_option_that_works(self):
        for separator, cells, option, largest in UNDECIDED:
            with self.subTest(cells):
                self.write("a.csv", table(separator, cells))
                rows = 'files("a.csv") | csv'
                self.assertEqual(
                    self.printed(f"{rows} | countBy(.v) | len"), "2"
                )
                self.assert_error(f"{rows} | maxBy(.v)", option)
                self.assertEqual(
                    self.printed(f"({rows}({option}) | maxBy(.v)).v"), largest
                )

    def test_other_columns_show_the_decimal_mark(self):
        self.write("a.csv", "litres;price\n40,5;1.500\n")
        for reader in ["csv", "csv({price: Int})", "csv(types: {price: Int})"]:
            self.assertEqual(
                self.printed(f'files("a.csv") | {reader} | sumBy(.price)'),
                "1500",
            )

    def test_files_with_other_separators_keep_their_notations(self):
        self.write("1.csv", 'v,day\n"1,500.5",12/30/2024\n')
        self.write("2.csv", "v;day\n1.000,25;30.11.2024\n")
        rows = 'files("?.csv") | csv'
        self.assertEqual(self.printed(f"{rows} | sumBy(.v)"), "2500.75")
        self.assertEqual(
            self.printed(f"{rows} | map(r => r.day + 0) | toJson"),
            '["2024-12-30","2024-11-30"]',
        )

    def test_a_date_has_the_type_of_the_library(self):
        self.assertEqual(
            self.printed(
                r'csv("d,t\n1/13/2025,1/13/2025 9:00") | map(r => '
                "(d: time.Date = r.d; t: time.Time = r.t; (d.day, t.hour())))"
            ),
            "[(13, 9)]",
        )

    def test_types_keep_the_other_columns(self):
        rows = r'csv("zip,n,day\n10001,007,1/1/2025\n,,\n2,3,", types: '
        self.assertEqual(
            self.printed(
                rows + "{zip: String, n: Int, day: time.Date}) | toCsv"
            ),
            'zip,n,day\n10001,7,2025-01-01\n"",,\n2,3,',
        )
        self.assert_error(rows + "{zap: Int})", "no column `zap`")
        self.assert_error(rows + "{day: Int})", "expected Int", "1/1/2025")
        self.assert_error(rows + "5)", "such as {zip: String}")

    def test_none_and_the_empty_string_survive_a_round_trip(self):
        self.assertEqual(
            self.printed(
                '[{a: 1, b: "x"}, {a: 2, b: ""}, {a: 3, b: None}] | toCsv'
                " | csv | map(.b)"
            ),
            '["x", "", None]',
        )

    def test_looking_for_empty_cells_as_strings_is_an_error(self):
        self.write("a.csv", "v,note\n9,x\n,x\n")
        for rows in ['files("a.csv") | csv', 'files("a.csv") | csv | list']:
            for test in ['r => r.v == ""', 'r => "" != r.v', '{v: ""}',
                         'r => r.v in ["?", ""]']:
                self.assert_fails(self.code(f"{rows} | count({test})"),
                                  "an empty cell is None")
            for test in ['r.v == "" or r.v == None', "isMissing(r.v)"]:
                self.assertEqual(
                    self.printed(f"{rows} | count(r => {test})"), "1")
        self.assertEqual(self.printed(
            """json('[[null, ""]]') | count(p => p[0] == p[1])"""), "0")

    def test_a_late_contradiction_starts_the_flow_again(self):
        self.write_large("3.10", "3.9.2")
        self.write("b.csv", "v,w\n3.1,1\n3.10,2\nx,3\n")
        rows = 'files("a.csv") | csv'
        for flow, result in [
            ("countBy(r => toJson(r.v)) | keys", r'["\"3.10\"", "\"3.9.2\""]'),
            ("list | len", "17001"),
            ("typed | len", "17001"),
            ("map(.v) | uniq | list", '["3.10", "3.9.2"]'),
            ("dropMissing | count", "17001"),
            ('joinBy(files("b.csv") | csv, .v) | sumBy(.w)', "34000"),
        ]:
            with self.subTest(flow):
                self.assertEqual(self.printed(f"{rows} | {flow}"), result)
        self.assert_ok(self.code(f'{rows} | host.save("copy.csv")'))
        subprocess.run(
            ["cmp", "a.csv", "copy.csv"], cwd=self.folder, check=True
        )
        self.assertEqual(
            sorted(n for n in os.listdir(self.folder) if "copy" in n),
            ["copy.csv"],
        )

    def test_a_flow_from_a_function_or_a_cell_starts_again(self):
        self.write_large("3.10", "3.9.2")
        self.write("b.csv", "v,w\n3.1,1\n3.10,2\nx,3\n")
        rows, other = 'files("a.csv") | csv', 'files("b.csv") | csv'
        for program in [
            f"fn load(): {rows}\nload() | joinBy({other}, .v) | sumBy(.w)",
            f"fn load(): {rows} | joinBy({other}, .v)\nload() | sumBy(.w)",
        ]:
            with self.subTest(program):
                done = self.assert_ok(self.code(program))
                self.assertEqual(done.text, "34000\n")
        cells = f"xs = {rows} | compact\nxs | map(.v) | uniq | list | show\n"
        done = self.run_shell("-i", stdin=cells.encode())
        self.assertIn('["3.10", "3.9.2"]', done.text, done.complaint)

    def test_a_join_does_not_read_a_pipe_twice(self):
        self.write_large("3.10", "3.9.2")
        for source, end in itertools.product(
            ["stdin", 'files("/dev/stdin")'],
            [", .v) | sumBy(.w)", " | list, .v, inner: True) | uniq | count"],
        ):
            with self.subTest(source=source, end=end):
                code = f'files("a.csv") | csv | joinBy({source} | csv{end}'
                done = self.code(code, stdin=b"v,w\n3.10,1\nx,2\n")
                self.assertEqual(done.text, "")
                self.assertIn("BadData: a.csv, line 17002", done.complaint)

    def test_a_join_does_not_repeat_an_effect(self):
        self.write_large("3.10", "3.9.2")
        self.write("b.csv", "v,w\n3.10,2\nx,3\n")
        done = self.code("""fn name(): (print("asked"); "b.csv")
files("a.csv") | csv | joinBy(files(name()) | csv, .v) | sumBy(.w)""")
        self.assertEqual(done.text, "asked\n")
        self.assertIn("BadData: a.csv, line 17002", done.complaint)

    def test_a_join_with_a_join_starts_again(self):
        self.write_large("3.10", "3.9.2")
        self.write("b.csv", "v,w\n3.1,1\n3.10,2\nx,3\n")
        other = 'files("b.csv") | csv'
        for inner in [other, "other", f"{other} | list"]:
            with self.subTest(inner):
                code = f"""other = {other}
files("a.csv") | csv | joinBy({other} | joinBy({inner}, .v), .v) | sumBy(.w)"""
                done = self.assert_ok(self.code(code))
                self.assertEqual(done.text, "34000\n")

    def test_a_join_reads_a_file_of_any_format_twice(self):
        self.write_large("3.10", "3.9.2")
        rows = '[{v: "3.1", w: 1}, {v: "3.10", w: 2}]'
        for name, reader in [("b.jsonl", "json"), ("b.parquet", "parquet")]:
            with self.subTest(name):
                self.assert_ok(self.code(f'{rows} | host.save("{name}")'))
                other = f'files("{name}") | {reader}'
                code = f'files("a.csv") | csv | joinBy({other}, .v)'
                done = self.assert_ok(self.code(code + " | sumBy(.w)"))
                self.assertEqual(done.text, "34000\n")

    def test_a_contradiction_after_an_effect_is_an_error(self):
        self.write_large("5", "007")
        loop = 'for r in files("a.csv") | csv{}: if r.v != 5: print(r.v)'
        advice = 'types: {"v": String}'
        self.assert_error(
            loop.format(""), "BadData", "a.csv, line 17002", "`v`", advice
        )
        done = self.assert_ok(self.code(loop.format(f"({advice})")))
        self.assertEqual(done.text, "007\n")

    def test_only_used_columns_and_their_values_can_contradict(self):
        for usual, last, use in [
            ("5", "007", "r.note == 'y'"),
            ("", "DE", "r.v != None"),
            ("5", '"1,250.40"', "r.v > 5"),
            ("01/02/2025", "13/02/2025", "r.v.day == 13"),
        ]:
            with self.subTest(last):
                self.write_large(usual, last)
                code = f"for r in files('a.csv') | csv: if {use}: print(1)"
                done = self.assert_ok(self.code(code.replace("'", '"')))
                self.assertEqual(done.text, "1\n")

    def test_a_live_row_comes_before_the_sample_is_full(self):
        for source in ["stdin", 'stdin | filter(x => x != "")']:
            process = self.start(
                "-c",
                f"for r in {source} | csv: print(r.n + 1)",
                stdin=subprocess.PIPE,
            )
            process.stdin.write(b"n,m\n1,2\n")
            process.stdin.flush()
            self.assertEqual(process.stdout.readline(), b"2\n")
            _, complaint = process.communicate(b"x,3\n")
            self.assertIn(b"does not fit the earlier cells", complaint)

    def test_computed_lines_are_sampled(self):
        self.write("a.csv", "# note\nzip,n\n10001,1\n01001,2\n")
        self.assertEqual(
            self.printed(
                'files("a.csv") | filter(x => x[0..1] != "#") | csv'
                " | map(.zip) | list"
            ),
            '["10001", "01001"]',
        )

    def test_shuffled_tables_give_the_same_answers(self):
        with ThreadPoolExecutor(2) as pool:
            found = pool.map(shuffled_tables.difference, range(ROUNDS))
            self.assertEqual([each for each in found if each], [])


if __name__ == "__main__":
    unittest.main()
