#!/usr/bin/python3
"""A DataFrame that passes through M31 unchanged comes back equal."""
import contextlib
import io
import unittest
import uuid
from decimal import Decimal

import pandas
from dateutil import tz

import python_frames
import values_test
from python_case import function, m31
import jail
import seeds

VISITS = pandas.DataFrame({
    "at": pandas.date_range("2024-03-01", periods=3),
    "n": pandas.array([3, 1, 2], "int8"), "none": float("nan"),
    "price": [*python_frames.DECIMALS, None],
    "size": pandas.Categorical(["S", "L", "S"], ["S", "M", "L"], True)},
    index=pandas.Index(["x", "y", "z"], name="key"))


def assert_equal(left, right):
    pandas.testing.assert_frame_equal(left, right, check_exact=True)


class Frames(values_test.ValuesTest):
    def assert_frames_return(self, table, make, check):
        self.open(table)
        rng = seeds.generator("frames of " + table)
        for number in range(values_test.ROUNDS // 4):
            frame = make(rng)
            with self.subTest(number=number):
                check(self.session.run("x", x=frame), frame)
                check(self.session.run("same(x)"), frame)

    def test_random_frames_of_pandas(self):
        self.assert_frames_return("pandas", python_frames.pandas_frame,
                                  assert_equal)

    def test_a_frame_passes_through_other_values_and_fibrils(self):
        self.open("pandas")
        pure = function("same", 'table: "pandas", pure: True')
        for code in ("same({t: x}).t", "sys.gather([spawn same(x)])[0]",
                     f"([1: x] | mapValues({pure}))[1]"):
            with self.subTest(code):
                assert_equal(self.session.run(code, x=VISITS), VISITS)

    def test_unchanged_rows_keep_their_dtypes(self):
        self.open("pandas")
        flat = VISITS.reset_index().astype({"n": "int64"})
        for code, rows in (
                ("x | filter(r => r.n > 1)", [0, 2]), ("x | take(1)", [0]),
                ("x | filter(r => r.n > 0)", [0, 1, 2]),
                ("x | take(9)", [0, 1, 2]), ("x | sortBy(.key)", [0, 1, 2]),
                ("x | filter(r => r.n > 9)", []), ("reverse(x)", [2, 1, 0]),
                ("x | sortBy(.n)", [1, 2, 0]), ("x | topBy(.n, 1)", [0]),
                ('groupBy(x, .size)["S"]', [0, 2]),
                ("[x[1], same(x)[0]]", [1, 0])):
            with self.subTest(code):
                assert_equal(self.session.run(code, x=VISITS),
                             flat.iloc[rows].reset_index(drop=True))

    def warnings_of(self, value, code="x"):
        m31._format.warn_once.cache_clear()
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            self.session.run(code, x=value)
        return errors.getvalue()

    def test_categories_do_not_outlast_their_session(self):
        self.open("pandas")
        self.session.run("x", x=pandas.DataFrame({"n": [1]}, dtype="category"))
        self.session.close()
        self.open("pandas")
        self.assertEqual(self.session.run("[{n: 1}]").n.dtype, "int64")

    def test_a_loss_of_digits_or_attrs_causes_a_warning(self):
        self.open("pandas")
        rows = pandas.DataFrame({"n": range(100)})
        noted = rows.copy()
        noted.attrs["unit"] = "kg"
        for value, warning in [
                (Decimal("1." + "1" * 40), "38 digits"), (noted, "`attrs`")]:
            self.assertIn(warning, self.warnings_of(value))
        for value in (Decimal("1e60"), rows[rows.n < 7], rows[rows.n < 0],
                      rows.tail(2).rename_axis("key"), pandas.DataFrame(),
                      VISITS, [{"n": 2**53}, {"n": 0.5}]):
            self.assertEqual(self.warnings_of(value), "")

    def test_integer_labels_are_kept_unless_they_number_the_rows(self):
        self.open("pandas")
        years = pandas.DataFrame({"total": [5, 7]}, index=[2024, 2025])
        self.assertEqual(self.session.run("x | map(.index)", x=years),
                         [2024, 2025])
        self.assertEqual(self.session.run("x", x=years.total),
                         {2024: 5, 2025: 7})
        given = self.session.run("[{k: k} for k in 0..9]")
        left = given[given.k > 6]
        self.assertEqual(self.session.run("show(x)", x=left),
                         "[{k: 7}, {k: 8}]")
        self.assertEqual(self.session.run("x", x=left.k), [7, 8])

    def test_an_int_among_floats_keeps_its_digits(self):
        self.open("pandas")
        frame = self.session.run("x", x=[{"n": 2**53 + 1}, {"n": 0.5}])
        self.assertEqual(list(frame.n), [2**53 + 1, Decimal("0.5")])

    def test_unchanged_columns_of_changed_rows_keep_their_types(self):
        self.open("pandas")
        for code in "x | map(r => {...r, n: 0})", "[{...r, m: 1} for r in x]":
            self.assertEqual(self.warnings_of(VISITS, code), "")
            frame = self.session.run(code, x=VISITS)
            for name in "size", "price", "at":
                self.assertEqual(list(frame[name]), list(VISITS[name]))
            self.assertEqual(frame["size"].dtype, VISITS["size"].dtype)
        self.assertEqual(self.session.run("x[1].price"), VISITS.price["y"])
        self.assertEqual(list(self.session.run(
            'x | map(r => {size: "new"})')["size"]), ["new"] * 3)

    def test_a_frame_keeps_its_flags(self):
        self.open("pandas")
        frame = VISITS.set_flags(allows_duplicate_labels=False)
        for code in "x", "same(x)", "take(x, 1)":
            self.assertEqual(self.session.run(code, x=frame).flags,
                             frame.flags)

    def test_a_frame_that_returns_changed_causes_a_warning(self):
        self.open("pandas")
        days = pandas.bdate_range("2024-03-01", periods=3, freq="C",
                                  holidays=["2024-12-25"])
        for frame, warning in [
                (VISITS.set_axis(days), "frequency"),
                (pandas.DataFrame().rename_axis(columns="k"), "neither rows"),
                (VISITS.assign(o=[b"a", None, pandas.NA]), "kinds of gaps"),
                (VISITS.assign(o=[1, uuid.UUID(int=7), 2]), "UUID"),
                (VISITS.assign(o=[[], python_frames.TIMES, []]), "datetime"),
                (VISITS.assign(o=[VISITS.n.to_numpy()] * 3), "ndarray")]:
            with self.subTest(warning):
                self.assertIn(warning, self.warnings_of(frame))
        with self.assertRaisesRegex(ValueError, "labels of a DataFrame"):
            self.warnings_of(VISITS.rename_axis(1j))
        many = pandas.DataFrame({"n": range(9000)}, dtype="category")
        self.assertIn("categories", self.warnings_of(many, "take(x, 1)"))

    def test_a_zone_of_dateutil_keeps_its_name(self):
        self.open("pandas")
        times = VISITS["at"].dt.tz_localize
        given = times(tz.gettz("Europe/Paris")).to_frame()
        assert_equal(self.session.run("x", x=given),
                     times("Europe/Paris").to_frame())

    def test_small_groups_do_not_each_carry_all_labels(self):
        if values_test.shell.SLOW > 1:
            self.skipTest("the table is too large for this build")
        self.open("pandas")
        frame = pandas.DataFrame({"n": range(200_000)}).sample(
            frac=1, random_state=1)
        for each in frame, frame.astype("category"):
            groups = self.session.run("x | take(600) | groupBy(.n)", x=each)
            self.assertEqual(
                {key: list(rows.n) for key, rows in groups.items()},
                {key: [key] for key in frame.n[:600]})
        first, *others = (rows.n.cat.categories for rows in groups.values())
        self.assertEqual(list(first), list(range(200_000)))
        self.assertTrue(all(each is first for each in others))

    def test_a_changed_row_is_not_forced_into_its_old_dtype(self):
        self.open("pandas")
        for change in "y[0].n = 300.5", "y[0] = {...y[0], n: 300.5}":
            frame = self.session.run(
                f"y: List[Any] = same(x); {change}; y", x=VISITS)
            self.assertEqual(list(frame.n), [300.5, 1, 2])


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
