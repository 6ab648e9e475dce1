#!/usr/bin/python3
"""pyarrow reads the Parquet files that M31 saves, and M31 reads pyarrow's.
`./m31 test all` installs it."""
import json
import os
import subprocess
import unittest

import generated_tables
from parquet_test import WithDuckDB

PEER = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                    "arrow_peer.py")


class WithPyarrow(WithDuckDB):
    def setUp(self):
        super().setUp()
        if not os.environ.get("M31_PYARROW_PYTHON"):
            self.skipTest("needs micromamba")
        self.peer("write", ".")

    def peer(self, *arguments):
        return subprocess.run(
            [os.environ["M31_PYARROW_PYTHON"], PEER, *arguments],
            cwd=self.folder, stdout=subprocess.PIPE, check=True).stdout

    def as_pyarrow_reads(self, items, name="o.parquet", options=""):
        self.assert_ok(self.code(f'{items} | host.save("{name}"{options})'))
        return json.loads(self.peer("read", name.split("/")[0]))

    def test_its_values_arrive(self):
        code = r"""
a, b, nulls = files("types.parquet") | parquet | list
assert [a.small, a.unsigned, a.big, b.big] == [-128, 2 ** 32 - 1, Int.MIN,
                                               Int.MAX]
assert a.real == 0.1 + 0.2 and b.real == -Float.inf and a.single == 0.5
assert a.flag == True and a.Text == "NA" and a.blob == b"\0\n\\x41\xff"
assert a.price * 2 == 25.0 and a.whole + 1 == 8
assert a.day == time.date(1, 1, 1) and b.day + 1 == time.date(2026, 3, 1)
assert a.ns - b.ns == 1s + 2ns and a.items[0][0] == 1
assert a.point.on == time.date(1969, 12, 31) and a.scores["b"] == 1.5
print(a.price, b.price, a.long, b.long, a.at, toJson(a.items))
print(toJson(nulls) == toJson([name: None for name in keys(a)]))
"""
        self.assert_prints(
            code, "12.50 -0.05 1234567890123456789012345678.0123456789 "
            "-0.0000000001 1969-12-31T12:30:01.123456Z [[1,null],[],null]\n"
            "True")

    def test_values_without_a_type_of_ours(self):
        self.assert_prints(
            'files("others.parquet") | parquet | first | toJson',
            '{"huge":"18446744073709551615","far":"9999-12-31T23:59:59",'
            '"clock":"90min","kind":"a",'
            '"id":"f0f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff","nothing":null}')

    def test_its_values_come_back_unchanged(self):
        theirs = json.loads(self.peer("read", "types.parquet"))
        for stage in ("", " | sortBy(r => 0)"):
            ours = self.as_pyarrow_reads(
                'files("types.parquet") | parquet' + stage)
            self.assertEqual(ours["rows"], theirs["rows"])
        for name in "Text", "blob", "long", "day", "at", "ns", "flag":
            self.assertEqual(ours["types"][name], theirs["types"][name])
        self.assertEqual(ours["types"]["price"], "decimal128(18, 2)")

    def test_a_long_decimal_is_never_rounded_silently(self):
        read = 'files("types.parquet") | parquet | '
        done = self.code(read + "map(.long) | first")
        self.assertEqual((done.text, done.complaint),
                         ("1234567890123456789012345678.0123456789\n", ""))
        self.assert_fails(self.code(read + "sumBy(.long)"), "`toFloat(x)`")
        self.assertEqual(self.code(read + "sumBy(.price)").complaint, "")

    def test_a_column_gets_the_type_of_all_its_cells(self):
        self.write("t.csv", "n,x,v,code,s\n1,1,3.10,007,NA\n,2.50,3.9.2,1,b\n")
        self.assertEqual(self.as_pyarrow_reads('files("t.csv") | csv'), {
            "types": {"n": "int64", "x": "double", "v": "string",
                      "code": "string", "s": "string"},
            "rows": [{"n": 1, "x": 1.0, "v": "3.10", "code": "007", "s": "NA"},
                     {"n": None, "x": 2.5, "v": "3.9.2", "code": "1",
                      "s": "b"}]})

    def test_late_columns_and_nested_values_of_json(self):
        rows = [{"a": 1, "o": {"p": [1]}}] * 200 + [
            {"it's \"b\"": "x", "a": 1.5, "o": {"q": True, "p": [0.5]}}]
        self.write("t.jsonl", "\n".join(map(json.dumps, rows)))
        self.environment["M31_SPLIT_BYTES"] = "100"
        read = self.as_pyarrow_reads('files("t.jsonl") | json')["rows"]
        self.assertEqual(read[-1], rows[-1])
        self.assertEqual(read[0], {"a": 1.0, "o": {"p": [1.0], "q": None},
                                   "it's \"b\"": None})

    def test_our_times(self):
        self.assertEqual(self.as_pyarrow_reads(
            '[{at: time.at(time.date(2026, 1, 5), 9, zone: "Asia/Tokyo")}]'
        )["rows"],
            [{"at": "2026-01-05 00:00:00+00:00"}])

    def test_generated_tables_pass_through_it_unchanged(self):
        tables = generated_tables.generate("parquet")
        for table in tables:
            self.assert_ok(self.code(table.saving()))
        self.peer("rewrite", "tables")
        for table in tables:
            self.assert_prints(table.differences(), "")

    def test_keys_in_both_directions(self):
        read = 'files("keyed/*/*.parquet") | parquet | sortBy(.n)'
        self.assert_prints(read + " | toJson",
                           '[{"n":1,"k":"a/b c"},{"n":2,"k":null}]')
        ours = self.as_pyarrow_reads(read + " | take(1)", "out/o.parquet",
                                     ", by: .k")
        self.assertEqual(ours["rows"], [{"n": 1, "k": "a/b c"}])
        self.assert_prints('files("keyed") | parquet | sumBy(.n)', "3")


if __name__ == "__main__":
    unittest.main()
