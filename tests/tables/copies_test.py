#!/usr/bin/python3
"""A copy between formats, or through Python, keeps digits, types and columns.
M31_TEST_ROUNDS sets the number of tables."""
import datetime
import itertools
import json
import os
import pathlib
import subprocess
import unittest
from decimal import Decimal

import openpyxl
from parquet_test import WithDuckDB, seeds, shell

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 4)
FULL_PYTHON = os.path.join(shell.SOURCE_DIR,
                           "build/python-packages/bin/python")
READERS = {"csv": 'files("%s") | csv', "jsonl": 'files("%s") | json',
           "parquet": 'files("%s") | parquet',
           "xlsx": 'host.readBytes("%s") | xlsx'}
# The first cell of each is in every table, so that it shows the kind.
COLUMNS = {
    "int": ["-7", "0", "9223372036854775807", "-9223372036854775808"],
    "float": ["0.1", "0.30000000000000004", "1.7976931348623157e308",
              "5e-324"],
    "amount": ["0.10", "12345678901234567.89", "-0.01", "9007199254740993"],
    "ratio": ["1.5", "0.33333333333333333333"],
    "bool": ["true", "false"],
    "text": ["word", "007", "1.10", "é😀", "a,b", "2026-01-01"],
    "phone": ["+4712345678", "+14155550100"],
    "date": ["2024-02-29", "0001-01-01", "9999-12-31"],
    "clock": ["2026-01-05T10:00:00", "1969-12-31T23:59:59.5",
              "2026-01-05T10:00:00.000001"],
    "instant": ["2026-01-05T10:00:00+02:00", "2026-07-05T00:30:00-06:00"],
    "empty": [""]}
PYARROW = """import json, sys, pyarrow.parquet
print(json.dumps(pyarrow.parquet.read_table(sys.argv[1]).to_pylist(),
                 default=str))"""


def meaning(name, cell):
    """A long number may be a string, because a workbook has no other form."""
    if cell is None or cell == "":
        return None
    if name in ("int", "float", "amount", "ratio"):
        return Decimal(str(cell))
    if name in ("date", "clock", "instant"):
        moment = datetime.datetime.fromisoformat(str(cell))
        if name == "instant" and not moment.tzinfo:  # A workbook has UTC.
            return moment.replace(tzinfo=datetime.UTC)
        return moment
    return str(cell).lower() if name == "bool" else cell


def meanings(rows):
    return [{name: meaning(name, row[name]) for name in row} for row in rows]


def make_rows(number):
    chance = seeds.generator("copies", str(number))
    count = [12, 1, 0, 40][number % 4]
    return [{name: chance.choice([*cells, ""]) if i else cells[0]
             for name, cells in COLUMNS.items()} for i in range(count)]


class Copies(WithDuckDB):
    def each_table(self):
        for rows in map(make_rows, range(ROUNDS)):
            self.write("t.csv", "".join(
                ",".join(f'"{each}"' if "," in each else each for each in line)
                + "\n" for line in [COLUMNS, *(row.values() for row in rows)]))
            yield meanings(rows)

    def assert_means(self, rows, expected):
        for row, wanted in zip(meanings(rows), expected, strict=True):
            for name, value in wanted.items():
                self.assertEqual(row[name], value, name)

    def check(self, code, expected, **options):
        """`code` ends with a table."""
        done = self.assert_ok(self.code(
            f"{code} | list\nprint(first(lines(toCsv(t))))\nprint(toJson(t))",
            **options))
        self.assertEqual(done.complaint, "")
        header, rows = done.text.split("\n", 1)
        self.assertEqual(header, ",".join(COLUMNS))
        self.assert_means(json.loads(rows, parse_float=Decimal), expected)

    def test_each_pair_of_formats(self):
        for expected in self.each_table():
            for first, second in itertools.product(READERS, repeat=2):
                if not expected and "jsonl" in (first, second):
                    continue  # JSON has no names without rows.
                with self.subTest(first=first, second=second):
                    self.check(
                        f'files("t.csv") | csv | typed | '
                        f'host.save("a.{first}")\n'
                        f'{READERS[first] % f"a.{first}"} | '
                        f'host.save("b.{second}")\n'
                        f't = {READERS[second] % f"b.{second}"}', expected)

    def test_openpyxl_reads_the_same(self):
        for expected in self.each_table():
            self.assert_ok(self.code(
                'files("t.csv") | csv | typed | host.save("a.xlsx")'))
            names, *rows = openpyxl.load_workbook(
                self.path("a.xlsx")).active.values
            self.assert_means((dict(zip(names, row)) for row in rows),
                              expected)

    @unittest.skipUnless(os.path.exists(FULL_PYTHON), "needs python-packages")
    def test_pyarrow_pandas_and_polars_read_the_same(self):
        self.write("same.py", "def same(table): return table\n")
        for expected in self.each_table():
            self.assert_ok(self.code(
                'files("t.csv") | csv | typed | host.save("a.parquet")'))
            read = subprocess.check_output(
                [FULL_PYTHON, "-c", PYARROW, self.path("a.parquet")])
            self.assert_means(json.loads(read), expected)
            for library in "pandas", "polars":
                with self.subTest(library):
                    self.check(
                        'same = python.function("same.py", "same", jail: '
                        f'False, table: "{library}")\n'
                        't = same(files("a.parquet") | parquet | list)',
                        expected, M31_PYTHON=FULL_PYTHON)

    def test_other_types_come_back_where_they_are_declared(self):
        declared = """type Row = {d: Duration, b: Bytes, l: List[Int?]}
rows = [Row(90min + 1ns, b"\\x00\\xff", [1, None]), Row(-5s, b"", [])]
"""
        self.assert_prints(declared + """rows | host.save("a.jsonl")
list(files("a.jsonl") | json(Row)) == rows""", "True")
        self.assert_prints(declared + """plain = rows | map(r => {r.b, r.l})
plain | host.save("a.parquet")
show(list(files("a.parquet") | parquet)) == show(plain)""", "True")
        for name, said in ("parquet", "`d`: Parquet has"), ("csv", "base64"):
            self.assert_fails(self.code(
                f'{declared}rows | host.save("b.{name}")'), said)
            self.assertFalse(os.path.exists(self.path(f"b.{name}")))

    def test_a_workbook_keeps_durations_and_instants(self):
        self.assert_prints("""at = time.at(2026, 7, 5, 10, zone: "Europe/Oslo")
rows = [{a: 90min, b: at, c: time.inZone(at, "America/St_Johns")}]
rows | host.save("a.xlsx")
back = xlsx(host.readBytes("a.xlsx"))[0]
print(back.a, back.b, back.c)
toXlsx([{d: -5s, e: 1ns, t: at + 1ns}]) | xlsx | toCsv""",
                           "1h 30min 2026-07-05T10:00:00+02:00 "
                           "2026-07-05T05:30:00-02:30\nd,e,t\n"
                           "-5s,1ns,2026-07-05T10:00:00.000000001+02:00")
        cell = openpyxl.load_workbook(self.path("a.xlsx")).active["B2"]
        self.assertEqual(cell.value, datetime.datetime(2026, 7, 5, 10))
        self.assertIn("+02:00", cell.number_format)

    def test_long_numbers_in_much_json_keep_their_digits(self):
        lines = ['{"a":1.5,"b":"12345678901234567890.1"}\n'] * 200_000
        lines[-2] = '{"a":12345678901234567.89,"b":0.12345678901234567891}\n'
        self.write("a.jsonl", "".join(lines))
        self.assert_ok(self.code(
            'files("a.jsonl") | json | host.save("b.jsonl")'))
        self.assertTrue(pathlib.Path(self.path("b.jsonl")).read_text()
                        == "".join(lines))
        self.assert_fails(self.code('files("a.jsonl") | json | sumBy(.a)'),
                          "`toFloat(x)`")

    def test_parquet_keeps_the_kinds_of_its_times(self):
        self.duck("copy (select timestamp '2026-01-05 10:00' + to_seconds(i) "
                  "a, timestamptz '2026-01-05 10:00Z' b, time '10:30:00.5' c, "
                  "null::int d, i from range(9000) t(i)) to 'a.parquet'")
        for stages in ["", "| list", "| filter(r => r.i > 0)", "| sortBy(.i)",
                       '| dropColumns(["i"])', "| map(r => {...r, j: 1})"]:
            self.assert_ok(self.code(f'files("a.parquet") | parquet {stages}'
                                     ' | host.save("b.parquet")'))
            self.duck("copy (select distinct typeof(a), typeof(b), typeof(c), "
                      "typeof(d) != 'VARCHAR' from 'b.parquet') to 'types' "
                      "(header false)")
            self.assertEqual(pathlib.Path(self.path("types")).read_text(),
                             "TIMESTAMP,TIMESTAMP WITH TIME ZONE,TIME,true\n",
                             stages)


class Columns(shell.ShellTest):
    def test_a_reshaped_stream_has_its_columns_with_and_without_rows(self):
        self.write("a.csv", "a,b,c\n" + "1,2,3\n" * 500)
        for (stages, header), test, split in itertools.product([
                ('dropColumns(["b"])', "a,c"), ('keepColumns(["c"])', "c"),
                ('renameColumns(["a": "b", "b": "a"])', "b,a,c"),
                ('renameColumns(n => "x" + n)', "xa,xb,xc"),
                ('keepColumns(split("c a"))', "c,a"),
                ('keepColumns(["c", "a"]) | take(1)', "c,a"),
                ('keepColumns(["c", "a"]) | dropColumns(["c"])', "a"),
                ('dropColumns(["b"]) | take(900)', "a,c"),
                ("map(r => {z: 1, ...r, a: 2.5}) | take(1)", "z,a,b,c"),
                ('dropColumns(["b"]) | map(r => {...r, b: 1})', "a,c,b"),
                ("map(r => {...r, z: 1}) | renameColumns(upper) | "
                 "map(r => {...r, y: 1}) | sortBy(.A)", "A,B,C,Z,y"),
                ('withFile | dropColumns(["a"]) | renameColumns(upper)',
                 "B,C,FILE")], ["r.a > 5", "r.a < 5"], ["50", "50000"]):
            with self.subTest(stages, test=test, split=split):
                self.assert_prints(
                    f'files("a.csv") | csv | filter(r => {test}) | {stages} | '
                    'host.save("o.csv")\nfirst(files("o.csv"))', header,
                    M31_SPLIT_BYTES=split)

    def test_taking_no_rows_keeps_the_columns(self):
        self.write("a.csv", "a,b,c\n1,2,3\n")
        self.assert_ok(self.code(
            'files("a.csv") | csv | host.save("a.parquet")'))
        for (stages, header), reader in itertools.product([
                ('dropColumns(["b"])', "a,c"), ('keepColumns(["c"])', "c"),
                ('renameColumns(["a": "z"])', "z,b,c"),
                ("map(r => {...r, z: 1 // (r.a - 1)})", "a,b,c,z"),
                ('withFile | dropColumns(["a"])', "b,c,file"),
                ('filter(r => (print(r); True)) | dropColumns(["a"])', "b,c"),
                ("joinBy([{a: 1, z: 2}], .a)", "a,b,c,z")],
                ["csv", "parquet"]):
            with self.subTest(stages, reader=reader):
                self.assert_prints(f'files("a.{reader}") | {reader} | {stages}'
                                   " | take(0) | toCsv", header)

    def test_taking_no_rows_never_hides_them_from_a_later_reader(self):
        self.write("a.csv", "a,b\n1,2\n3,4\n")
        code = ('held = [files("a.csv") | csv%s]\n'
                "print(held[0]%s | take(0) | count, held[0] | count)")
        drop = ' | dropColumns(["a"])'
        self.assert_prints(code % ("", drop), "0 2")
        self.assert_fails(self.code(code % (drop, "")), "read to its end")

    def test_a_map_has_a_header(self):
        self.assert_prints('toCsv(["a": 1])', "key,value\na,1")
        self.assert_prints('toTsv(["a": 1])', "key\tvalue\na\t1")
        self.assertEqual(self.run_shell("--csv", "-c", '["a": 1]').text,
                         "key,value\na,1\n")

    def test_a_query_cannot_name_two_columns_at_once(self):
        self.assert_fails(self.code(
            '[{Id: 1, id: 2}] | sql("select id from rows")'), "renameColumns")

    def test_a_time_out_of_range_keeps_its_hours(self):
        done = self.code('toml("a = 9999-12-31T23:59:59Z").a > time.now()')
        self.assertEqual((done.text, done.complaint), ("True\n", ""))

    def test_a_workbook_stays_within_the_limits_of_excel(self):
        for book, said in [
                ("{Übersicht: [{a: 1}], übersicht: [{a: 2}]}", "its case"),
                ("{History: [{a: 1}]}", "History"),
                ('[{a: repeat("\\u{1F600}", 20000)}]', "32,767")]:
            self.assert_fails(self.code(f"toXlsx({book})"), said)
        self.assert_prints(
            "toXlsx([{a: 1.5}, {a: Float.nan}]) | xlsx | sumBy(.a)", "1.5")

    def test_only_an_image_is_saved_as_one(self):
        self.assert_fails(self.code(
            'vegaLite({mark: "rect"}) | host.save("a.svg")'), ".json")


if __name__ == "__main__":
    unittest.main()
