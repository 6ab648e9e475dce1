#!/usr/bin/python3
"""The current pandas, pyarrow, Polars and scikit-learn."""
import subprocess
import sys
import unittest

import python_case
import site_models
import values_test


@unittest.skipUnless(python_case.HAS_PACKAGES, "needs python-packages")
class Packages(values_test.Pandas):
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
