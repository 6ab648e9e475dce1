#!/usr/bin/python3
"""The types and cells of saved Parquet files and of tables for `duck.query`,
as DuckDB sees them."""
import itertools
import json
import os
import pathlib
import signal
import subprocess
import unittest
from struct import pack

from parquet_test import SAVE_INPUT, WithDuckDB, shell, writer_of
import jail

DAY, NOON = "time.date(1969, 12, 31)", "time.at(1969, 12, 31, 12)"
# The cells of a column, its type, and what it holds in the file.
COLUMNS = [
    ("None, True, False", "BOOLEAN", [None, True, False]),
    ("Int.MIN, None, Int.MAX", "BIGINT", [-2**63, None, 2**63 - 1]),
    ("1, 2.5", "DOUBLE", [1, 2.5]),
    ('"", None, "é\\n"', "VARCHAR", ["", None, "é\n"]),
    ('"a", text(unhex("ff"))', "VARCHAR", ["a", "\ufffd"]),
    ('b"a", None, unhex("00ff")', "BLOB", ["a", None, "\\x00\\xFF"]),
    (f"{DAY}, time.date(1, 1, 1), time.date(12345, 1, 1)", "DATE",
     ["1969-12-31", "0001-01-01", "12345-01-01"]),
    (f"{DAY}, {NOON} + 1us", "TIMESTAMP WITH TIME ZONE",
     ["1969-12-31 00:00:00+00", "1969-12-31 12:00:00.000001+00"]),
    (f"{DAY}, {NOON} + 1ns", "TIMESTAMPTZ_NS",
     ["1969-12-31 00:00:00+00", "1969-12-31 12:00:00.000000001+00"]),
    (f"time.date(2262, 1, 1), {NOON} + 1ns", "VARCHAR",
     ["2262-01-01", "1969-12-31T12:00:00.000000001Z"]),
    (f'1, -0.0, 2.0, True, "\\"\\t", {DAY}, {NOON} + 1ms, b"a", None',
     "VARCHAR", ["1", "-0.0", "2.0", "true", '"\t', "1969-12-31",
                 "1969-12-31T12:00:00.001Z", "\\x61", None]),
    ('1, "a", [2], None', "JSON", [1, "a", [2], None]),
    (f"[{DAY}], None, []", "DATE[]", [["1969-12-31"], None, []]),
    ('{a: 1}, ["b": "it\'s"]', "STRUCT(a BIGINT, b VARCHAR)",
     [{"a": 1, "b": None}, {"a": None, "b": "it's"}]),
]
ROWS = 3_000 if shell.TORMENT else 300_000
SOURCE = f"""select i, case when i % 7 > 0 then i / 8 end x,
  ((i - 900) / 100)::decimal(18, 2) price, i % 3 = 0 flag,
  case when i % 1000 < 900 then 'é' || i % 50 end word,
  date '1969-01-01' + (i % 999)::int as day, to_timestamp(i - 500) as moment,
  case when i % 5000 = 1 then [i, null] end items
  from range({ROWS}) t(i)"""


def sized(contents):
    return len(contents).to_bytes(4, "little") + contents


class Saving(WithDuckDB):
    def rows(self, query):
        self.duck("set timezone = 'UTC'", f"copy ({query}) to 'rows.json'")
        lines = pathlib.Path(self.path("rows.json")).read_text().splitlines()
        return [json.loads(line) for line in lines]

    def assert_saved(self, cells, name, values):
        self.assertEqual(
            self.rows("select typeof(x) t, x from 't.parquet'"),
            [{"t": name, "x": value} for value in values], cells)

    def assert_same(self, ours, theirs):
        """The types, the cells and the order of the rows are equal."""
        self.assertEqual(self.rows(f"from (describe {ours})"),
                         self.rows(f"from (describe {theirs})"))
        a, b = (f"(select row_number() over (), * from ({each}))"
                for each in (ours, theirs))
        self.assertEqual(self.rows(
            f"from (({a} except {b}) union all ({b} except {a})) limit 3"), [])

    def test_each_mixture_of_cells(self):
        for cells, name, values in COLUMNS:
            self.assert_ok(self.code(
                f"xs: List[Any] = [{cells}]\n"
                '[{x} for x in xs] | host.save("t.parquet")'))
            self.assert_saved(cells, name, values)

    def assert_refuses_wrong_date(self, end):
        for cell in "day", "[day]":
            self.assert_fails(self.code(
                "day = time.Date(2026, 2, 30)\n"
                f"[{{x: {cell}}}] | {end}"), "2026-02-30")

    def test_a_date_that_does_not_exist_is_not_saved(self):
        self.assert_refuses_wrong_date('host.save("t.parquet")')

    def test_a_date_that_does_not_exist_is_not_queried(self):
        jail.require()
        self.assert_refuses_wrong_date('duck.query("from rows")')

    def test_the_last_row_decides_the_type_of_all_batches(self):
        self.write("t.csv", "x,y\n" + "1.50,NA\n2,\n" * (ROWS // 2))
        for last, name, values in [('"a"', "VARCHAR", ["1.50", "2", "a"]),
                                   ("3", "DOUBLE", [1.5, 2, 3])]:
            self.assert_ok(self.code(
                f"fn changed(r, i: Int) -> Any: if i < {ROWS - 1}: r else: "
                f"{{x: {last}, y: {last}}}\n"
                'files("t.csv") | csv | enumerate | '
                'map((i, r) => changed(r, i)) | host.save("t.parquet")'))
            self.assertEqual(
                self.rows("select distinct typeof(x) t, x from 't.parquet' "
                          "order by x"),
                [{"t": name, "x": value} for value in values])
            self.assertEqual(
                self.rows("select count(y) n from 't.parquet'"),
                [{"n": 1}])

    def test_typed_loops_save_what_rows_do(self):
        self.duck(f"copy ({SOURCE}) to 's.parquet'")
        stages = {
            "": "from 's.parquet'",
            "filter(r => r.i % 3 == 1) | map(r => {...r, y: r.i * 2.5, "
            'z: r.x, s: "\\(r.i)"}) | ':
            "select *, i * 2.5::double y, x z, i::text s from 's.parquet' "
            "where i % 3 = 1",
            'dropColumns(["i"]) | ': "select * exclude i from 's.parquet'"}
        for (stage, query), typed in itertools.product(stages.items(),
                                                       ["on", "off"]):
            done = self.assert_ok(self.code(
                f'explain(files("s.parquet") | parquet | {stage}'
                'host.save("t.parquet"), run: True)',
                M31_TYPED=typed, M31_SPLIT_BYTES="20000"))
            self.assertEqual("typed " in done.text, typed == "on", done.text)
            self.assert_same("from 't.parquet'", query)

    def test_sparse_columns_in_folders(self):
        self.assert_ok(self.code(
            '0..9000 | spread | map(i => ["k": i % 2, "c\\(i % 301)": i]) | '
            'host.save("out/t.parquet", by: "k")'))
        self.assertEqual(
            self.rows("select sum(c7)::int total, count(c300) n, count(*) m "
                      "from 'out/*/t.parquet'"),
            [{"total": sum(range(7, 9000, 301)),
              "n": len(range(300, 9000, 301)), "m": 9000}])

    def test_a_query_over_columns_without_values(self):
        jail.require()
        for row, types in [("{a: None}", ['"NULL"']),
                           ("{a: None, b: 1}", ['"NULL"', "BIGINT"])]:
            self.assert_prints(
                f'[{row}, {row}] | duck.query("select typeof(columns(*)) '
                'from rows") | flatMap(r => values(r))', "\n".join(types * 2))

    def test_a_column_without_values_may_stand_for_strings(self):
        jail.require()
        self.assert_prints(
            "[{a: None}] | duck.query(\"select coalesce(upper(a), 'x') t "
            "from rows where a is distinct from 'abc'\") | map(.t)", "x")

    def test_a_damaged_batch_is_refused(self):
        def load(batch):
            table = sized(b"\1\1s\x0a\0\0\0\2c0")
            return subprocess.run(
                [os.path.join(shell.BUILD_DIR, "m31-duck"), "--rows",
                 "--query", "from rows"], input=table + sized(batch),
                env={**self.environment, "TMPDIR": self.folder},
                capture_output=True, timeout=60)

        head = b"\2\x0c\0\1\1s\x08\0"
        strings = pack("<3I", 0, 1, 3) + b"abc"
        self.assertTrue(load(head + strings).stdout.endswith(strings))
        for batch in [head + pack("<3I", 0, 1, 4) + b"abc",
                      head + pack("<3I", 0, 9, 3) + b"abc", head, b"",
                      head.replace(b"s", b"t") + bytes(12),
                      head.replace(b"\x08", b"\2") + bytes(16)]:
            done = load(batch)
            self.assertEqual(done.returncode, 1, batch)
            self.assertIn(b"the rows cannot be decoded", done.stderr)

    def test_a_query_may_read_its_rows_twice(self):
        jail.require()
        self.assert_prints(
            f'[{{n: i, s: "k\\(i % 3)"}} for i in 0..{ROWS}] | duck.query('
            '"select count(*) c, max(b.s) s from rows a join rows b using (n)"'
            ") | map(r => (r.c, r.s))", f"{ROWS}\tk2")


class Writer(WithDuckDB):
    def begin_to_save(self):
        """Returns the shell and the process id of its writer."""
        process = self.start("-c", SAVE_INPUT, stdin=subprocess.PIPE)
        return process, writer_of(process)

    def test_it_runs_in_the_jail_and_ends_with_the_shell(self):
        jail.require()
        process, writer = self.begin_to_save()
        status = pathlib.Path(f"/proc/{writer}/status").read_text()
        self.assertIn("Seccomp:\t2", status)
        self.assertNotEqual(os.readlink(f"/proc/{writer}/ns/net"),
                            os.readlink("/proc/self/ns/net"))
        process.communicate()
        self.assertEqual(process.returncode, 0)
        self.assertFalse(os.path.exists(f"/proc/{writer}"))

    def test_outside_the_jail_it_cannot_open_a_file(self):
        def written(selected):
            head = b"\1\1a\1\0\0\0" + bytes([len(selected)]) + selected
            return subprocess.run(
                [os.path.join(shell.BUILD_DIR, "m31-duck"),
                 "--write-confined", "0", str(1 << 31)],
                cwd=self.folder, capture_output=True, timeout=60,
                input=sized(head) + b"\xff" * 4).stdout
        self.duck("copy (select 1 a) to 't.parquet'")
        self.assertIn(b"PAR1", written(b"c0"))
        self.assertIn(b"No files found", written(b"(from 't.parquet')"))

    def test_its_death_is_an_error_that_names_the_file(self):
        process, writer = self.begin_to_save()
        os.kill(writer, signal.SIGKILL)
        self.assertIn(b"cannot write t.parquet", process.communicate()[1])
        self.assertEqual(process.returncode, 1)
        self.assertFalse(os.path.exists(self.path("t.parquet")))


if __name__ == "__main__":
    unittest.main()
