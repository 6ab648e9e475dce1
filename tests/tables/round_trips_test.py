#!/usr/bin/python3
"""Generated tables are saved in each format, and read back."""
import unittest

import generated_tables
from parquet_test import WithDuckDB, shell


def check_tables(test, ending):
    for table in generated_tables.generate(ending):
        with test.subTest(table.folder):
            test.assert_ok(test.code(table.saving()))
            test.assert_prints(table.differences(), "")


class Text(shell.ShellTest):
    def test_each_format(self):
        for ending in "csv", "tsv", "jsonl", "json":
            check_tables(self, ending)


class Parquet(WithDuckDB):
    def test_the_values(self):
        check_tables(self, "parquet")


if __name__ == "__main__":
    unittest.main()
