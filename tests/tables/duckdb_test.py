#!/usr/bin/python3
"""The module `duck` with the real DuckDB."""
import re
import unittest

from formats_test import ROWS
from parquet_test import WithDuckDB
import jail


class Queries(WithDuckDB):
    def test_lambdas_keep_their_arrow(self):
        self.assert_prints('duck.query("select list_transform([1], x -> x + 1)'
                           '[1] as n") | map(.n)', "2")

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
  [day, day + 1], json("{\"a\": [{\"b\": \"10-11-12\"}], \"c\": null}")]
row = ["it's \(i)": x for i, x in enumerate(values)]
host.write("a.parquet", duck.toParquet([row]))
for back in [duck.query([row], "from rows"), duck.query("from 'a.parquet'")]:
  for name, x in first(back):
    assert x == row[name] and reflect(x).type[0..3] ==
      reflect(row[name]).type[0..3], name
print(duck.query([{x: Float.nan, d: -90min}], "from rows") | list)""",
                           '[["x": Float.nan, "d": -1h 30min]]')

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

    def test_a_decimal_that_is_rounded_warns_once_for_its_column(self):
        done = self.assert_ok(self.code(
            'duck.query("select 9007199254740993.5 + i as a, 1.5 as b, '
            "[{x: 0.1234567890123456789}] as c, "
            "map {'k': 0.10000000000000001} as d "
            'from range(3) t(i)") | map(r => r.b * 2) | sum'))
        self.assertEqual(float(done.text), 9)
        self.assertEqual(
            re.findall(r"column `(\w)` has a DECIMAL", done.complaint),
            ["a", "c", "d"])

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
