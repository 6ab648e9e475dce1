#!/usr/bin/python3
"""The module `duck` with the real DuckDB, which `./m31 test all` installs."""
import unittest

from formats_test import ROWS, shell


class WithDuckDB(shell.ShellTest):
    def test_parquet_there_and_back(self):
        if "not installed" in self.code('duck.query("select 1")').complaint:
            self.skipTest("needs duckdb")
        self.assert_prints(
            ROWS + 'host.write("a.parquet", duck.toParquet(rows))\n'
            """typed(duck.query("from 'a.parquet'")) == rows""", "True")


if __name__ == "__main__":
    unittest.main()
