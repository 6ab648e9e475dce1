#!/usr/bin/python3
"""The types of columns survive on their way into and out of Parquet files."""
import os
import shutil
import unittest

from parquet_test import WithDuckDB
import jail

AWKWARD = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                       "awkward.parquet")
ROWS = 'files("t.parquet") | parquet'
TYPES = """
duck.query("describe from 'o.parquet'") | map(.column_type) | join("; ")"""


class AwkwardColumns(WithDuckDB):
    def setUp(self):
        super().setUp()
        shutil.copy(AWKWARD, self.path("t.parquet"))

    def test_wide_decimals(self):
        done = self.code(
            ROWS + " | map(r => (r.price, r.parts)) | list | show")
        self.assertEqual((done.text, done.complaint),
                         ("[(1.5, [{n: 1, N: 0.1}]), (-20.25, [])]\n", ""))

    def test_digits_that_cannot_be_read_are_an_error(self):
        for stages in "sumBy(.long)", "list", 'host.save("o.csv")':
            self.assert_fails(self.code(f"{ROWS} | {stages}"),
                              "`long` is a DECIMAL", "`dropColumns`")
        self.assert_prints(ROWS + ' | dropColumns(["long"]) | list | len', "2")

    def test_names_that_differ_in_case(self):
        self.assert_prints(ROWS + " | sumBy(.T)", "601")
        self.assertIn("`T` is saved as `T2`", self.code(
            '[{t: 1, T: 2}] | host.save("o.parquet")').complaint)

    def test_nanoseconds_with_a_zone(self):
        jail.require()
        for rows in ROWS, """duck.query("select t from 't.parquet'")""":
            self.assert_prints(rows + " | map(r => r.t.nanosecond())", "1\n2")

    def test_lists_of_nulls(self):
        self.assert_prints(ROWS + " | map(.nones) | toJson", "[[null],[]]")


class DeclaredTypes(WithDuckDB):
    def assert_types(self, items, types):
        self.assert_prints(f'{items} | host.save("o.parquet")' + TYPES, types)

    def test_columns_without_values(self):
        jail.require()
        declared = """type Link = {on: time.Date?, next: Link?}
type Row = {a: Float?, b: Bool?, c: Bytes?, d: List[Int], e: Link?,
            f: Map[String, Duration], g: time.Time?}
rows = [Row(None, None, None, [], None, [:], None)]
rows"""
        types = ('DOUBLE; BOOLEAN; BLOB; BIGINT[]; STRUCT("on" DATE, "next" '
                 '"NULL"); MAP(VARCHAR, DOUBLE); TIMESTAMP WITH TIME ZONE')
        for stages in "", " | spread", " | take(0)":
            self.assert_types(declared + stages, types)
            self.assert_types('files("o.parquet") | parquet', types)
        self.assert_types('files("o.parquet") | parquet | take(0)', types)

    def test_rows_without_names(self):
        jail.require()
        self.assert_types("[(1, 0.5)] | take(0)", "BIGINT; DOUBLE")
        self.assert_types("[True] | take(0)", "BOOLEAN")

    def test_types_that_a_reader_or_typed_declares(self):
        jail.require()
        for text in "tip,n\n", "tip,n\n,\n":
            self.write("t.csv", text)
            for stages in "csv", "csv | typed", "csv | list | typed":
                self.assert_types(
                    'files("t.csv") | %s({tip: Float?, n: Int?})' % stages,
                    "DOUBLE; BIGINT")


if __name__ == "__main__":
    unittest.main()
