#!/usr/bin/python3
"""The module `duck` with the real DuckDB."""
import os
import subprocess
import unittest

from formats_test import ROWS
from parquet_test import WithDuckDB
import jail

TYPES = ["true", "(-128)::tinyint", "18446744073709551615::ubigint",
         "0.7::float", "'nan'::double::varchar", "0.10::decimal(4, 2)",
         "12345678901234567.89", "'é'", "'\\xff'::blob", "uuid()",
         "date '2026-01-05'", "'infinity'::date", "time '10:30:00.5'",
         "timestamp '2026-01-05 10:00'", "timestamptz '2026-01-05 10:00Z'",
         "timestamp_ns '2026-01-05 10:00:00.000000001'",
         "timestamp '9999-12-31 23:59:59'", "interval 90 minute",
         "interval 1 month", "[1.50, null]", "{a: 1, b: [date '2026-01-05']}",
         "map {1: 'a'}", "'{\"a\": [1]}'::json",
         "{a: [1, 2], b: 'x'}::variant"]


class Queries(WithDuckDB):
    def test_an_older_library_is_refused(self):
        self.write("old.c",
                   'char* duckdb_library_version() {return "v1.5.6";}')
        subprocess.run(["cc", "-shared", "-fPIC", "-o", "old.so", "old.c"],
                       cwd=self.folder, check=True)
        for code in ('duck.query("select 1")',
                     '[{a: 1}] | host.save("b.parquet")'):
            self.assert_fails(self.code(code, M31_DUCKDB=self.path("old.so")),
                              "v1.5.6 is too old", "unset M31_DUCKDB")

    def test_parquet_there_and_back(self):
        self.assert_prints(
            ROWS + 'host.write("a.parquet", duck.toParquet(rows))\n'
            """typed(duck.query("from 'a.parquet'")) == rows""", "True")

    def test_values_come_back_unchanged(self):
        self.assert_prints(r"""day = time.date(2026, 1, 5)
at = time.at(day, 12, zone: "Asia/Tokyo")
values: List[Any] = ["10-11-12", "12:30", "2026-01-05", "", "NA", "1",
  "550E8400-E29B-41D4-A716-446655440000", Int.MIN, 0.1 + 0.2, 1e300,
  -Float.inf, True, day, at, at + 1ns, 90min, 49h, b"\x00a\\\xff", None,
  [day, day + 1], {a: [{b: "10-11-12"}], c: None},
  json("[1, \"a\", {\"b\": [null]}]")]
row = ["it's \(i)": x for i, x in enumerate(values)]
host.write("a.parquet", duck.toParquet([row]))
for back in [duck.query([row], "from rows"), duck.query("from 'a.parquet'")]:
  for name, x in first(back):
    assert x == row[name] and reflect(x).type[0..3] ==
      reflect(row[name]).type[0..3], name
print(duck.query([{x: Float.nan, d: -90min}], "from rows") | list)""",
                           "[{x: Float.nan, d: -1h 30min}]")

    def test_the_cells_of_a_table_have_their_types(self):
        self.assert_prints(
            r'csv("n,v,ID,id\n9,3.1,1,2\n,3.10,1,2\n10,3.9.2,1,2") | '
            'duck.query("select max(n), count(distinct v), max(id2) '
            'from rows")', "10\t3\t2")
        self.assert_prints(
            r'csv("n,s\n1,a") | filter(r => False) | duck.query('
            """"select count(n) from rows where s = 'a'")""", "0")

    def test_an_integer_that_no_int_holds_is_a_string(self):
        self.assert_prints(
            'duck.query("select 18446744073709551615::ubigint as h") | toJson',
            '[{"h":"18446744073709551615"}]')

    def test_each_type_has_the_cells_that_parquet_gives(self):
        for part in TYPES:
            self.duck(f"copy (select i, if(i = 1, null, {part}) x from "
                      "range(3) t(i)) to 't.parquet'")
            with self.subTest(part):
                self.assert_prints("""fn shown(rows):
  [(r.x, show(r.x), toJson(r.x), reflect(r.x).type) for r in rows]
shown(duck.query("from 't.parquet'")) == shown(files("t.parquet") | parquet)
""", "True")

    def test_types_that_parquet_lacks(self):
        self.assert_prints(
            """duck.query("select [1, 2]::int[2] a, ['x'::enum('y', 'x')] e,"""
            " [interval 1 month, interval 90 minute, null] i, '101'::bit b, "
            '9007199254740993.5 d") | first | print',
            '{a: [1, 2], e: ["x"], i: ["1 month", 1h 30min, None], b: "101", '
            "d: 9007199254740993.5}")

    def test_a_result_without_rows_has_its_columns(self):
        self.assert_prints('duck.query("select 1 a, 2 b limit 0") | toCsv',
                           "a,b")

    def test_a_large_result_is_split_and_can_be_left(self):
        query = 'duck.query("select i, (i / 100)::decimal(18, 2) m from %s")'
        self.assert_prints(query % "range(1000001) t(i)" + " | sumBy(.m)",
                           "5000005000.0")
        scratch = os.path.join(self.folder, "scratch")
        os.mkdir(scratch)
        self.assert_prints(
            (query % "range(3) t(i)")[:-1] + ", jail: False) | count", "3",
            TMPDIR=scratch)
        self.assertEqual(os.listdir(scratch), [])
        self.assert_prints(query % "range(1e15::bigint) t(i)"
                           + " | take(2) | map(.i)", "0\n1")

    def test_only_the_used_columns_are_computed(self):
        query = """duck.query("select i, error('x') e from range(3) t(i)")"""
        self.assert_prints(query + " | sumBy(.i)", "3")
        self.assert_prints(query + " | count", "3")
        self.assert_fails(self.code(query + " | sumBy(.j)"), "no field j")
        # A later cell may use other columns of the rows that are left.
        done = self.run_shell("-i", stdin=b"""
q = duck.query("select i a, 2 * i b from range(5) t(i)")
print(q | take(2) | map(.a) | list)
print(q | map(.b) | list)""")
        self.assertIn("[4, 6, 8]", done.text)

    def test_a_late_error_is_raised(self):
        self.assert_fails(self.code(
            """duck.query("select if(i < 500000, i, error('late')) n from """
            'range(600000) t(i)") | sumBy(.n)'), "late")

    def test_a_number_that_a_float_holds_does_not_warn(self):
        done = self.assert_ok(self.code(
            'duck.query("select 0.1::decimal(38, 30), 9007199254740993.00'
            "::varchar, 1180591620717411303424.00, -123456789012.3456, "
            "9007199254740993::decimal(18, 0), sqrt(i) * 1.1 ** (i - 999) "
            'from range(2000) t(i)") | count'))
        self.assertEqual((done.text, done.complaint), ("2000\n", ""))

    def test_the_order_of_a_query_is_kept(self):
        self.assert_prints(
            'duck.query("select i, i from range(3) t(i) order by 1 desc;")',
            "2\t2\n1\t1\n0\t0")


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
