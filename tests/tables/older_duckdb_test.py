#!/usr/bin/python3
"""The tests of Parquet with DuckDB 1.5, which `./m31 test ci` fetches."""
import os
import subprocess
import unittest

import duckdb_test
import fetched_parquet_test
import outliers_test
import parquet_saving_test
import parquet_test
import parquet_types_test
import round_trips_test
from parquet_test import shell
from parquet_types_test import ROWS

OLDER = os.path.join(shell.SOURCE_DIR, "build/duckdb/older/libduckdb.so")


def setUpModule():
    if not os.path.exists(OLDER):
        raise unittest.SkipTest("needs duckdb")
    os.environ["M31_DUCKDB"] = OLDER


class SameResults(duckdb_test.Queries, outliers_test.Outliers,
                  parquet_saving_test.Saving, parquet_test.Flows,
                  parquet_types_test.DeclaredTypes,
                  round_trips_test.Parquet):
    pass


class Fetching(fetched_parquet_test.Fetching):
    pass


class AwkwardColumns(parquet_types_test.AwkwardColumns):
    def test_wide_decimals(self):
        for name in "price", "parts":
            self.assert_fails(self.code(f"{ROWS} | map(.{name})"),
                              f"`{name}` has a DECIMAL", "unset M31_DUCKDB")

    def test_nanoseconds_with_a_zone(self):
        done = self.code(ROWS + " | map(r => r.t.nanosecond())")
        self.assertEqual(done.text, "0\n0\n")
        self.assertIn("`t` has nanoseconds", done.complaint)

    def test_a_still_older_version_is_named(self):
        self.write("old.c",
                   'char* duckdb_library_version() {return "v1.4.4";}')
        subprocess.run(["cc", "-shared", "-fPIC", "-o", "old.so", "old.c",
                        "-Wl,--no-as-needed", OLDER,
                        "-Wl,-rpath," + os.path.dirname(OLDER)],
                       cwd=self.folder, check=True)
        for code in ROWS + " | count", 'duck.query("select 2 n") | map(.n)':
            done = self.code(code, M31_DUCKDB=self.path("old.so"))
            self.assertEqual(done.text, "2\n")
            self.assertIn("DuckDB 1.4 is too old", done.complaint)


if __name__ == "__main__":
    unittest.main()
