#!/usr/bin/python3
"""Parquet files that have a column with the name of their folder's key."""
import os
import pathlib
import subprocess
import unittest

from delta_test import DeltaTest, shell
from pyarrow_test import PEER

PYARROW = os.environ.get("M31_PYARROW_PYTHON") or os.path.join(
    shell.SOURCE_DIR, "build/python-packages/bin/python")
FILTER = "filter(r => r.k == 2)"


class KeyColumns(DeltaTest):
    def table(self, *with_column):
        """In the folders with these keys, a column says that `k` is 2."""
        for key in 1, 2, 3, 4:
            os.makedirs(self.path(f"t/k={key}"), exist_ok=True)
            column = "k: 2, " if key in with_column else ""
            self.assert_ok(self.code(
                f"[{{{column}n: {key}}}]"
                f' | host.save("t/k={key}/p.parquet")'))
        return [source + " | parquet" for source in self.sources("t", "/")]

    def filtered_in_bucket(self):
        done = self.code(f"{self.table(3)[-1]} | {FILTER} | map(.n)")
        self.assertEqual(self.take_fetched(), {"t/k=2/p.parquet"})
        self.assertEqual((done.text, done.complaint), ("2\n", ""))
        return done.text

    def test_duckdb_skips_the_same_folders(self):
        ours = self.filtered_in_bucket()
        self.duck("copy (select n from 't/*/*.parquet' where k = 2)"
                  " to 'n.csv' (header false)")
        self.assertEqual(ours, pathlib.Path(self.path("n.csv")).read_text())

    @unittest.skipUnless(os.path.exists(PYARROW), "needs pyarrow")
    def test_pyarrow_skips_the_same_folders(self):
        self.assertEqual(self.filtered_in_bucket(), subprocess.check_output(
            [PYARROW, PEER, "filter", self.path("t")], text=True))

    def test_a_contradiction_in_some_files_is_an_error(self):
        self.agent()
        for keys in (1, 2), (3, 4):
            for rows in self.table(*keys):
                self.assert_prints(f"{rows} | sumBy(.n)", "10")
                for run, end in [(self.code, "list"), (self.code, "sumBy(.k)"),
                                 (self.on_agents, "sumBy(.k)")]:
                    with self.subTest(rows=rows, end=end):
                        self.assert_fails(
                            run(f"{rows} | {end}", M31_SPLIT_BYTES="40"),
                            f"k={keys[0]}/p.parquet: the column `k` contra")

    def test_a_filter_finds_a_contradiction_outside_a_bucket(self):
        for rows in self.table(3)[:2]:
            self.assert_fails(self.code(f"{rows} | {FILTER} | sumBy(.n)"),
                              "k=3/p.parquet: the column `k` contradicts")

    def test_a_column_that_agrees_or_that_all_files_have_is_valid(self):
        for keys, total in ((), 2), ((2,), 2), ((1, 2, 3, 4), 10):
            for rows in self.table(*keys):
                done = self.code(f"print(len(list({rows})))\n"
                                 f"{rows} | {FILTER} | sumBy(.n)")
                self.assertEqual((done.text, done.complaint),
                                 (f"4\n{total}\n", ""))

    def test_strings_and_dates_are_compared_with_their_keys(self):
        day = "time.date(2026, 1, %d)"
        for key, same, other in [("a%20b", '"a b"', '"a"'), ("03", "3", "4"),
                                 ("2026-01-05", day % 5, day % 6)]:
            code = (f'host.mkdir("{key}/k=7"); host.mkdir("{key}/k={key}")\n'
                    f'[{{n: 1}}] | host.save("{key}/k=7/p.parquet")\n'
                    f'[{{k: {same}}}, {{k: CELL}}] | '
                    f'host.save("{key}/k={key}/p.parquet")\n'
                    f'files("{key}/") | parquet | toCsv | lines | len')
            self.assert_prints(code.replace("CELL", same), "4")
            for cell in other, "None":
                self.assert_fails(self.code(code.replace("CELL", cell)),
                                  "contradicts the key")


if __name__ == "__main__":
    unittest.main()
