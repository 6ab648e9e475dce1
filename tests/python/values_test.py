#!/usr/bin/python3
"""Values survive the way to Python and back. M31_TEST_ROUNDS sets how many."""
import ast
import collections
import dataclasses
import datetime
import decimal
import enum
import graphlib
import os
import pathlib
import unittest

import numpy
import pandas

import python_values
from python_case import ROOT, PythonTest, function, shell
import jail
import seeds

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 200 // shell.SLOW)


def exactly(value):
    """Unlike `==`, this tells 1 from 1.0, and one zone from another."""
    if isinstance(value, dict):
        return type(value), exactly(list(value.items()))
    if isinstance(value, (list, tuple)):
        return type(value), list(map(exactly, value))
    if isinstance(value, datetime.datetime):
        return value.isoformat(), getattr(value.tzinfo, "key", None)
    return value if isinstance(value, set) else repr(value)


class ValuesTest(PythonTest):
    def open(self, table="records"):
        self.session = self.connect(table=table)
        self.session.run(python_values.PRELUDE + "\nsame = "
                         + function("same", f'table: "{table}"'))

    def assert_survives(self, code):
        self.assertEqual(*self.session.run(
            f"x = a({code}); (show(x), show(same(x)))"))

    def assert_arrives(self, *cases):
        for value, code in cases:
            self.assertEqual(*self.session.run(
                f"(show(given), show(a({code})))", given=value))

    def assert_tables_survive(self, table, zones=tuple(python_values.ZONES)):
        self.open(table)
        rng = seeds.generator(table)
        for _ in range(ROUNDS // 2):
            rows, code = python_values.table(rng, zones)
            self.assert_survives(code)
            frame = self.session.run("x")
            self.assertEqual(frame.shape, (len(rows), 3))
            if len(rows) > 1:
                self.assert_arrives((frame[1:], "x[1..]"))


class Plain(ValuesTest):
    def test_random_values(self):
        self.open()
        rng = seeds.generator("values")
        for _ in range(ROUNDS):
            value, code = python_values.value(rng)
            self.assert_survives(code)
            self.assertEqual(exactly(self.session.run("x")), exactly(value))
            self.assert_arrives((value, "x"))

    def test_a_packed_table_arrives_like_its_rows(self):
        self.write("t.csv", "n,x,code,version,text,large,day\n"
                   "1,1.50,007,3.10,a,99999999999999999999,2026-01-02\n"
                   ",NA,12,3.9.2,,1,\n3,2e3,,3.1,NA,2,2026-01-03\n")
        self.write("cells.py", "def of(t): return repr(t.to_dict())")
        for stage in "list", "typed", "list | sortBy(.text)":
            code = (f'rows = files("t.csv") | csv | {stage}\n'
                    'python.function("cells.py", "of", table: "pandas")(rows)')
            self.assertEqual(*(
                self.assert_ok(self.code(code, M31_PACKED_ROWS=rows)).text
                for rows in ("1", "1000")))

    def test_what_python_has_no_type_for(self):
        self.open()
        for code in ("[-1ns, 1001ns]", "Float.nan", "[{k: [1]}: 1]",
                     'time.Time(1698543000s + 1ns, "Europe/Berlin")',
                     "Set([([1: [2]], Set([1]))])",
                     "sh(r\"printf 'a\\377'\")"):
            self.assert_survives(code)
        self.assertTrue(self.session.run(
            "type P = {x: Int}\ntype S = Circle(at: P) | Dot\n"
            "back: List[S] = same([Circle(P(1)), Dot])\n"
            "back == [Circle(P(1)), Dot]"))

    def test_what_m31_has_no_type_for(self):
        self.open()
        self.assert_arrives(
            (dataclasses.make_dataclass("D", ["x"])(1), "{x: 1}"),
            (collections.namedtuple("N", "x y")(1, 2), "{x: 1, y: 2}"),
            (collections.Counter("aa"), '["a": 2]'), ((1,), "[1]"),
            (enum.Enum("E", "a").a, "1"), (pathlib.Path("p"), '"p"'),
            (iter([1]), "[1]"), (range(4, 0, -2), "[4, 2]"),
            (decimal.Decimal("-0.25"), "-0.25"),
            (datetime.datetime(2026, 1, 2), "time.at(2026, 1, 2)"))
        far = [2**100, 1, datetime.datetime(9999, 12, 31, tzinfo=datetime.UTC)]
        self.assertEqual(self.session.run("x", x=far), far)

    def test_what_cannot_cross_is_refused(self):
        self.open()
        cycle, deep = [], 1
        cycle += [cycle] * 9
        for _ in range(32):
            deep = {"a": deep, "b": None}
        for value, message in ((cycle, "contain itself"), ([deep], "32 level"),
                               (2**200, "128 bits"), (object(), "type object"),
                               (datetime.timedelta.max, "292 years")):
            with self.assertRaisesRegex(Exception, message):
                self.session.run("1", x=value)
        self.assertEqual(self.session.run("x", x=deep), deep)
        self.assertIn("32 levels", self.error_of(self.session, "same([x])"))


class Pandas(ValuesTest):
    def test_random_tables(self):
        self.assert_tables_survive("pandas")

    def test_a_long_column_of_repeated_strings(self):
        self.open("pandas")
        rng = seeds.generator("repeated")
        words = [None, "", "\udcff"] + [
            first + "a" * size + last
            for size in range(22) for first in "aé" for last in "ab"]
        column = rng.choices(words, k=25_000)
        self.assertTrue(column == list(
            self.session.run("[{s} for s in column]", column=column).s))

    def test_the_cells_of_a_csv_file(self):
        self.open("pandas")
        self.write("t.csv", "n,x,land,zip,v\n,1,NA,007,3.9.2\n3,2.5,DE,08,3.10"
                   "\nNA,,FR,09,3\n")
        pandas.testing.assert_frame_equal(
            self.session.run('files("t.csv") | csv'), pandas.DataFrame({
                "n": pandas.array([None, 3, None], "Int64"),
                "x": [1, 2.5, None], "land": ["NA", "DE", "FR"],
                "zip": ["007", "08", "09"], "v": ["3.9.2", "3.10", "3"]}))

    def test_a_table_has_the_columns_of_all_its_rows(self):
        self.open("pandas")
        self.assertEqual(self.session.run(
            """show(same(json('[{"a":1},{"b":2,"a":3},{}]')))"""),
            "[{a: 1, b: None}, {a: 3, b: 2}, {a: None, b: None}]")
        tables = self.session.run(
            "same([1: [{a: 1}] | take(0) | a, 2: [{b: 2}] | a])")
        self.assertEqual([list(each) for each in tables.values()],
                         [["a"], ["b"]])

    def test_the_usual_results_of_pandas_and_numpy(self):
        self.open()
        frame = pandas.DataFrame({"k": ["a", "b", "a"], "n": [1, 2, 3]})
        self.assert_arrives(
            (frame[frame.n == 3], '[{index: 2, k: "a", n: 3}]'),
            (frame[frame.n == 3].reset_index(drop=True), '[{k: "a", n: 3}]'),
            (frame.groupby("k").agg({"n": ["sum"]}),
             '[{k: "a", n_sum: 4}, {k: "b", n_sum: 2}]'),
            (frame.k.value_counts(), '["a": 2, "b": 1]'),
            (frame.n.astype("uint8"), "[1, 2, 3]"), (frame.n.sum(), "6"),
            (frame.n.mean(), "2.0"), (frame.columns, '["k", "n"]'),
            (pandas.Series(["a", None], dtype="category"), '["a", None]'),
            (pandas.Series(["a", None], dtype="string"), '["a", None]'),
            (pandas.Series(pandas.to_timedelta(["1s", None])), "[1s, None]"),
            ([pandas.NA, pandas.NaT, pandas.Timedelta(-1)],
             "[None, None, -1ns]"),
            (pandas.Timestamp(1, tz="Asia/Tokyo"),
             'time.Time(1ns, "Asia/Tokyo")'),
            (numpy.eye(2, dtype="f4"), "[[1.0, 0.0], [0.0, 1.0]]"),
            (numpy.arange(4, dtype=">i4")[::2], "[0, 2]"),
            (numpy.longdouble(2), "2.0"),
            (numpy.datetime64(1, "ns"), 'time.Time(1ns, "UTC")'))


class Modules(unittest.TestCase):
    def test_the_imports_have_no_cycle_even_inside_functions(self):
        imports = {
            path.stem: {node.module or alias.name
                        for node in ast.walk(ast.parse(path.read_text()))
                        if isinstance(node, ast.ImportFrom) and node.level
                        for alias in node.names}
            for path in ROOT.glob("python/m31/*.py")}
        self.assertIn("_format", imports["_encode"])
        graphlib.TopologicalSorter(imports).prepare()


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
