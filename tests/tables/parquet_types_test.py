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

    def test_a_wide_decimal_keeps_all_its_digits(self):
        digits = "1.234567890123456789"
        self.assert_prints(ROWS + " | map(.long)", digits + "\nNone")
        self.assert_prints(ROWS + " | list | map(.long) | first", digits)
        for form in "csv", "parquet":
            self.assert_prints(
                f'{ROWS} | host.save("o.{form}")\n'
                f'files("o.{form}") | {form} | map(.long) | first', digits)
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


class TypesOfDuckDB(WithDuckDB):
    def test_a_variant_is_read_like_json(self):
        values = ["{a: 1, b: [1.5::double, null], c: {d: 'é'}}", "7", "'s'",
                  "null", "[true, false]", "{a: 'x'}"]
        lines = ['{"a":1,"b":[1.5,null],"c":{"d":"é"}}', "7", '"s"', "null",
                 "[true,false]", '{"a":"x"}']
        # DuckDB stores the most common type in columns of its own.
        for common in range(len(values)):
            order = [*range(len(values)), *[common] * 9]
            cells = ", ".join(f"({values[i]}::variant)" for i in order)
            self.duck(f"copy (from (values {cells}) t(v)) to 't.parquet'")
            self.assert_prints(ROWS + " | map(r => toJson(r.v))",
                               "\n".join(lines[i] for i in order))
        self.assert_prints(ROWS + " | take(1) | map(r => r.v.b[0] + r.v.a)",
                           "2.5")

    def test_a_geometry_is_read_as_well_known_text(self):
        shapes = ["POINT (1 -2.5)", "LINESTRING Z (0 0 1, 1.5 2 3)",
                  "POLYGON EMPTY",
                  "POLYGON ((0 0, 9 0, 0 9, 0 0), (1 1, 2 1, 1 2, 1 1))",
                  "MULTILINESTRING ((0 0, 1 1), (2 2, 3 3))",
                  "MULTIPOLYGON (((0 0, 1 0, 0 1, 0 0)))",
                  "GEOMETRYCOLLECTION (POINT (1 2), MULTIPOINT (1 2, 3 4))"]
        measured = [*shapes, "POINT M (1 2 4)", "POINT ZM (1 2 3 4)"]
        # Version 1 of GeoParquet has no measures. It marks the column only in
        # the metadata of the file, and NONE marks it only by its logical type.
        for version, texts in [("V1", shapes), ("V2", measured),
                               ("NONE", measured)]:
            self.duck(f"copy (select unnest({texts} || [null])::geometry g) "
                      f"to 't.parquet' (geoparquet_version '{version}')")
            self.assert_prints(ROWS + " | map(.g)",
                               "\n".join([*texts, "None"]))

    def test_a_time_of_day_is_a_duration(self):
        self.duck("copy (select time '01:30:00' c, {c: c} r, [c] l) "
                  "to 't.parquet'")
        for end, text in [
                ("map(r => r.c == 90min)", "True"),
                ("map(show)", "{c: 90min, r: {c: 90min}, l: [90min]}"),
                ("toJson", '[{"c":"90min","r":{"c":"90min"},"l":["90min"]}]')]:
            self.assert_prints(f"{ROWS} | {end}", text)
        written = self.code("print([{c: 90min, r: {c: 90min}, l: [90min]}])")
        self.assert_prints(f"print({ROWS} | list)", written.text.rstrip())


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
