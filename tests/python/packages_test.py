#!/usr/bin/python3
"""The current pandas, pyarrow, Polars and scikit-learn."""
import subprocess
import sys
import unittest

import frames_test
import python_case
import python_frames
import site_models
import values_test


@unittest.skipUnless(python_case.HAS_PACKAGES, "needs python-packages")
class Packages(values_test.Pandas, frames_test.Frames):
    def test_random_frames_of_polars(self):
        from polars.testing import assert_frame_equal
        self.assert_frames_return(
            "polars", python_frames.polars_frame,
            lambda *pair: assert_frame_equal(*pair, check_exact=True))

    def test_random_frames_of_arrow(self):
        self.assert_frames_return(
            "arrow", lambda rng: python_frames.polars_frame(rng).to_arrow(),
            lambda *pair: self.assertEqual(
                *[(each.schema, each.to_pylist()) for each in pair]))

    def test_a_time_of_day_keeps_its_nanoseconds(self):
        import polars
        self.open("polars")
        frame = polars.DataFrame({"at": [1, None, 10**12, 1000]}).cast(
            polars.Time)
        self.assertTrue(self.session.run("x", x=frame).equals(frame))
        self.assertEqual(self.session.run("x[0].at"), "00:00:00.000000001")

    def test_large_integers_stay_exact_in_new_rows(self):
        self.open("polars")
        keys = [7, 2**63 + 1, None, 2**63 + 2]
        frame = self.session.run("[{k} for k in keys]", keys=keys)
        self.assertEqual(frame["k"].to_list(), keys)

    def test_counts_of_integers_keep_their_labels(self):
        import pandas
        self.open()
        self.assert_arrives(
            (pandas.Series([404, 200, 404]).value_counts(),
             "[404: 2, 200: 1]"),
            (pandas.Series([0, 0, 1]).value_counts(), "[0: 2, 1: 1]"),
            (pandas.DataFrame({"count": [2, 3, 1]}).sort_values("count")[
                "count"], "[2: 1, 0: 2, 1: 3]"))

    def test_random_tables_of_arrow(self):
        self.assert_tables_survive("arrow")

    def test_random_tables_of_polars(self):
        # Polars has no zones that are only an offset.
        self.assert_tables_survive("polars", ["UTC", "Europe/Berlin"])

    def test_other_types_of_arrow(self):
        import pyarrow as arrow
        self.open("arrow")
        pairs = arrow.map_(arrow.string(), arrow.int8())
        self.assert_arrives(
            (arrow.array(["a", None]).dictionary_encode(), '["a", None]'),
            (arrow.chunked_array([[True], [], [None]]), "[True, None]"),
            (arrow.array([[("a", 1)], None], pairs), '[["a": 1], None]'),
            (arrow.array([[]], pairs), "[[:]]"), (arrow.scalar(1), "1"),
            (arrow.array([2**64 - 1], "uint64"), f'["{2**64 - 1}"]'))
        self.assert_survives("[{m: [1: 2]}, {m: [3: 4]}]")
        self.assertIn("`x` (it mixes int64 and string)", self.error_of(
            self.session, 'same([{x: 1}, {x: "a"}])'))

    def test_polars_gets_offsets_as_utc(self):
        self.open("polars")
        self.assertTrue(self.session.run(
            't = [{at: time.Time(1s, "+05:30")}]; same(t)[0].at == t[0].at'))

    def test_a_table_of_arrow_keeps_its_metadata(self):
        import pyarrow
        self.open("arrow")
        table = pyarrow.table({"n": [1, 2]}, metadata={b"unit": b"\xff"})
        for code in "x", "same(x)", "take(x, 1)":
            self.assertEqual(self.session.run(code, x=table).schema.metadata,
                             table.schema.metadata)
        self.assertEqual(len(self.session.run("x", x=table.select([]))), 2)

    def test_a_lost_zone_or_type_causes_a_warning(self):
        import pyarrow
        code = "[{at: time.Time(1s, zone)} for zone in x]"
        self.open("polars")
        self.assertIn("UTC", self.warnings_of(["+05:30"], code))
        self.open("arrow")
        self.assertIn("UTC", self.warnings_of(["UTC", "Asia/Tokyo"], code))
        union = pyarrow.UnionArray.from_sparse(
            pyarrow.array([0], "int8"), [pyarrow.array([1])])
        self.assertIn("could not be restored",
                      self.warnings_of(pyarrow.table({"u": union})))

    def test_changed_rows_of_polars_keep_their_types(self):
        import polars
        self.open("polars")
        frame = polars.DataFrame({"grade": ["a"], "seen": [1]}).cast(
            {"grade": polars.Categorical, "seen": polars.Datetime})
        self.assertEqual(self.warnings_of(frame, "take(x, 1)"), "")
        changed = self.session.run("[{...x[0], n: 1}]", x=frame)
        self.assertEqual(changed["grade"].dtype, polars.Categorical)
        self.assertIsNone(changed["seen"].dtype.time_zone)

    def test_twenty_models_here_and_on_two_agents(self):
        site_models.write_inputs(self.folder, 200)
        expected = subprocess.check_output(
            [sys.executable, "-c", site_models.IN_PANDAS], text=True)
        self.assertEqual(len(expected.splitlines()), 20)
        self.assertEqual(self.code(site_models.IN_M31 % "").text, expected)
        self.write("model.py", site_models.MODEL + "print('loaded')")
        done = self.run_shell(
            "--connect=exec:a=env", "--connect=exec:b=env", "-c",
            site_models.IN_M31 % "pure: True, on: sys.agents()",
            M31_AGENT_CORES="1")
        self.assertEqual(done.text, expected)
        for agent in "ab":
            self.assertIn(f"on {agent}: loaded", done.complaint)


if __name__ == "__main__":
    python_case.restart_with_packages()
    unittest.main()
