#!/usr/bin/python3
"""Parquet files that have a column with the name of their folder's key."""
import os
import pathlib
import shutil
import subprocess
import unittest

from delta_test import DeltaTest, shell
from pyarrow_test import PEER

PYARROW = os.environ.get("M31_PYARROW_PYTHON") or os.path.join(
    shell.SOURCE_DIR, "build/python-packages/bin/python")
FILTER = "filter(r => r.k == 2)"
UNCHECKED = "t/: the filter skipped folders .* own column `k`"


class KeyColumns(DeltaTest):
    def table(self, *with_column, name="p"):
        """In the folders with these keys, a column says that `k` is 2."""
        for key in 1, 2, 3, 4:
            os.makedirs(self.path(f"t/k={key}"), exist_ok=True)
            column = "k: 2, " if key in with_column else ""
            self.assert_ok(self.code(
                f"[{{{column}n: {key}}}]"
                f' | host.save("t/k={key}/{name}.parquet")'))
        return [source + " | parquet" for source in self.sources("t", "/")]

    def assert_warns(self, done, answer, key):
        self.assertEqual(done.text, f"{answer}\n", done.complaint)
        self.assertEqual(done.complaint.count("warning"), 1, done.complaint)
        self.assertRegex(done.complaint,
                         f"k={key}/p.parquet: the column `k` .* rename")

    def filtered_in_bucket(self):
        done = self.code(f"{self.table(3)[-1]} | {FILTER} | map(.n)")
        self.assertEqual(self.take_fetched(), {"t/k=2/p.parquet"})
        self.assertEqual(done.text, "2\n")
        self.assertEqual(done.complaint.count("warning"), 1, done.complaint)
        self.assertRegex(done.complaint, UNCHECKED)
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

    def test_a_column_of_some_files_is_reported_once(self):
        self.agent()
        for keys, total in ((1, 2), 11), ((3, 4), 7):
            for rows in self.table(*keys):
                for run, end, answer in [(self.code, "count", 4),
                                         (self.code, "list | len", 4),
                                         (self.code, "sumBy(.k)", total),
                                         (self.on_agents, "sumBy(.n)", 10)]:
                    with self.subTest(rows=rows, end=end):
                        self.assert_warns(
                            run(f"{rows} | {end}", M31_SPLIT_BYTES="40"),
                            answer, keys[0])

    def test_a_filter_reports_the_files_that_it_sees(self):
        local, stored, bucket = self.table(3)
        for code, answer in [
                (f"{local} | {FILTER} | sumBy(.n)", 5),
                (f"{stored} | {FILTER} | sumBy(.n)", 5),
                (f"{bucket} | list | {FILTER} | sumBy(.n)", 5)]:
            self.assert_warns(self.code(code), answer, 3)
        done = self.code(f"print({bucket} | {FILTER} | list)")
        self.assertEqual(done.text, "[{n: 2, k: 2}]\n")
        self.assertRegex(done.complaint, "k=3/p.parquet: the column `k`")

    def test_unchecked_folders_are_reported_wherever_the_flow_runs(self):
        self.agent()
        flow = f"{self.table(3)[-1]} | {FILTER} | sumBy(.n)"
        for run, code in [(self.code, f"fn f(): {flow}\nf()\nf()"),
                          (self.on_agents, flow)]:
            done = run(code, M31_SPLIT_BYTES="40")
            self.assertEqual(done.complaint.count("warning"), 1, code)
            self.assertRegex(done.complaint, UNCHECKED)

    def test_the_files_of_one_write_need_no_check(self):
        for name in ("part-00000-1b4e28ba-2fa1-41d2-883f-0016d3cca427.c000",
                     "1b4e28ba2fa141d2883f0016d3cca427-0",
                     "part-000000-0123456789abcdef"):
            shutil.rmtree(self.path("t"), ignore_errors=True)
            flow = f"{self.table(name=name)[-1]} | {FILTER} | sumBy(.n)"
            done = self.code(flow)
            self.assertEqual((done.text, done.complaint), ("2\n", ""), name)
            self.table(3, name=name.replace("2", "9"))
            self.assertRegex(self.code(flow).complaint, UNCHECKED)

    def test_a_column_of_all_files_or_of_none_is_not_reported(self):
        for keys in (), (1, 2, 3, 4):
            for rows in self.table(*keys):
                done = self.code("\n".join(
                    f"print({rows} | {end})" for end in
                    ("count", "list", "sumBy(.n)", f"{FILTER} | count")))
                if keys or not rows.startswith("http"):
                    self.assertEqual(done.complaint, "")
                else:
                    self.assertEqual(done.complaint.count("warning"), 1)
                    self.assertRegex(done.complaint, UNCHECKED)


if __name__ == "__main__":
    unittest.main()
