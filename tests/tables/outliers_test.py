#!/usr/bin/python3
"""Integers and times beyond the range of our types keep their order."""
import os
import subprocess
import unittest

from parquet_test import WithDuckDB, seeds, shell
import jail

# Each list is in ascending order.
COLUMNS = [
    ("timestamp", ["-infinity", "0044-03-15 (BC)", "0001-01-01",
                   "1500-01-01 10:00:00", "1500-01-01 10:00:00.5",
                   "2025-01-01", "2262-04-11 23:00:00", "2262-04-11 23:59:00",
                   "9999-12-31 23:59:59", "10000-01-01", "infinity"]),
    ("date", ["-infinity", "0001-01-01", "9999-12-31", "infinity"]),
    ("decimal(38)", [-10**37, -2**63 - 1, -2**63, 5, 2**63 - 1, 2**63,
                     10**37, 10**37 + 1]),
    ("ubigint", [2**63, 2**63 + 1, 10**19, 2**64 - 1]),
]
CHECKS = """
fn rows(): files("t.parquet") | parquet
all = rows() | list
ranks = all | map(.rank) | sort
assert (all | sortBy(.x) | map(.rank)) == ranks
assert (all | sortBy(.x, True) | map(.rank)) == reverse(ranks)
assert (all | sortBy(r => (0, r.x)) | map(.rank)) == ranks
onDisk: List[Any] = []
for r in files("t.parquet") | parquet | sortBy(.x): onDisk.append(r.rank)
assert onDisk == ranks
assert (rows() | topBy(.x, 1) | map(.rank)) == [ranks[-1]]
assert [maxBy(rows(), .x).rank, minBy(all, .x).rank] == [ranks[-1], 0]
ends = files("t.parquet") | parquet | summarizeBy(r => 0, g => {
  low: g.map(.x).min(), high: g.maxBy(.x).rank})
assert [ends[0].low, ends[0].high] == [minBy(all, .rank).x, ranks[-1]]
gap: List[Any] = [None]
assert sort(gap + map(all, .x))[-2] == maxBy(all, .rank).x
for a in all: for b in take(all, 30): assert (a.x < b.x) == (a.rank < b.rank)
rows() | host.save("o.parquet")
assert show(files("o.parquet") | parquet | list) == show(all)
duck.query("describe from 'o.parquet'") | map(.column_type) | last(1)
"""


class Outliers(WithDuckDB):
    def make(self, kind, values):
        rows = [f"({rank}, '{value}'::{kind})"
                for rank, value in enumerate(values)] * 100
        seeds.generator(kind).shuffle(rows)
        subprocess.run(
            [os.path.join(shell.BUILD_DIR, "m31-duck"),
             f"copy (from (values {', '.join(rows)}) t(rank, x)) "
             "to 't.parquet'"], cwd=self.folder, check=True,
            env={**self.environment, "TMPDIR": self.folder})

    def test_each_way_of_ordering_and_saving(self):
        jail.require()
        for kind, values in COLUMNS:
            with self.subTest(kind):
                self.make(kind, values)
                self.assert_prints(CHECKS, {
                    "timestamp": "TIMESTAMP", "date": "DATE"
                }.get(kind, "DECIMAL(38,0)"))

    def test_a_comparison_with_a_date(self):
        jail.require()
        self.make(*COLUMNS[0])
        for rows in ('files("t.parquet") | parquet',
                     """duck.query("from 't.parquet' where rank != 1")"""):
            self.assert_prints(
                rows + " | count(r => r.x > time.date(2024, 12, 1))", "600")


if __name__ == "__main__":
    unittest.main()
