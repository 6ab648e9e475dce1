#!/usr/bin/python3
"""A typed loop looks up the keys of a whole block at once, and keeps distinct
values packed. Python computes the expected answers."""
import collections
import csv
import os
import subprocess
import unittest

from typed_operators_test import seeds, shell, tables

ROWS = int(os.environ.get("M31_TEST_ROUNDS")
           or (60_000 if shell.RELEASE else 3000))
# Some of these only differ in their length, or after 8 or 16 bytes.
WORDS = ["a", "b", "aa", "abcdefgh", "abcdefghi", "abcdefghj", "x" * 16,
         "x" * 16 + "1", "x" * 16 + "2", "\u00e9"]
COLUMNS = {"word": "varchar", "name": "varchar", "small": "bigint",
           "wide": "bigint", "sorted": "bigint", "n": "bigint"}
KEYS = [("word",), ("name",), ("small",), ("wide",), ("sorted",),
        ("word", "small"), ("small", "word", "n"), ("wide", "name")]


def random_row(chance, number):
    many = chance.randrange(ROWS // 3)
    row = {"word": chance.choice(WORDS), "name": f"name{many}",
           "small": chance.randrange(-1, 9), "sorted": number // 3,
           "wide": (many - 99) * 2**44 + 1}
    return {name: None if chance.random() < 0.02 else x
            for name, x in row.items()} | {"n": chance.randrange(1, 4)}


def key_of(row, columns):
    return tuple(row[name] for name in columns)


def key_function(columns):
    return "r => (" + ", ".join(f"r.{name}" for name in columns) + ")"


class Parquet(shell.ShellTest):
    FORM = "parquet"

    def setUp(self):
        super().setUp()
        if self.FORM == "parquet" and not tables.has_parquet():
            self.skipTest("needs duckdb")
        chance = seeds.generator("batch lookups")
        self.rows = [random_row(chance, number) for number in range(ROWS)]
        self.source = self.table("t", self.rows)

    def table(self, name, rows):
        with open(os.path.join(self.folder, name + ".csv"), "w", newline="",
                  encoding="utf-8") as file:
            csv.writer(file).writerows(
                [COLUMNS, *(key_of(row, COLUMNS) for row in rows)])
        if self.FORM == "parquet":
            subprocess.run(
                [os.path.join(shell.BUILD_DIR, "m31-duck"),
                 f"copy (from read_csv('{name}.csv', columns = {COLUMNS}, "
                 f"header = true)) to '{name}.parquet'"], cwd=self.folder,
                check=True, env={**os.environ, "TMPDIR": self.folder})
        return f'files("{name}.{self.FORM}") | {self.FORM}'

    def check(self, cases, **environment):
        """Each case is a flow, and the list of Ints that it has to return."""
        environment["M31_SPLIT_BYTES"] = str(3 * ROWS)
        self.assertGreater(
            tables.typed_rows(self.folder, cases[0][0], **environment), 0)
        status, out, err = tables.run(
            self.folder, "\n".join(f'print({flow} | map(show) | join(" "))'
                                   for flow, _ in cases), **environment)
        self.assertEqual((status, err), (0, ""))
        for (flow, wanted), line in zip(cases, out.splitlines(), strict=True):
            self.assertTrue(list(map(int, line.split())) == wanted, flow)

    def groups(self, columns):
        found = collections.defaultdict(list)
        for row in self.rows:
            found[key_of(row, columns)].append(row)
        return found.values()

    def sums(self):
        return [(f"{self.source} | sumBy({key_function(key)}, .n) | values",
                 [sum(row["n"] for row in rows) for rows in self.groups(key)])
                for key in KEYS]

    def distinct_counts(self):
        return [(f"{self.source} | groupBy(.small) | values"
                 f" | map(g => g.map(.{name}).{count})",
                 [len({row[name] for row in rows})
                  for rows in self.groups(["small"])])
                for name in ("word", "name", "wide")
                for count in ("distinct().count()", "toSet().len()")]

    def test_sums_by_key(self):
        self.check(self.sums())

    def test_counts_of_distinct_values(self):
        self.check(self.distinct_counts())

    def test_a_table_that_moves_to_partitions_inside_of_a_block(self):
        self.check(self.sums() + self.distinct_counts(), M31_TABLE_KEYS="90")

    def test_joins(self):
        cases = []
        for size in 5, ROWS // 5:
            others = self.rows[:size]
            second = self.table(f"u{size}", others)
            for key in KEYS:
                matches = collections.Counter(key_of(x, key) for x in others)
                if max(matches.values()) > 50 and size > 50:
                    continue
                total = sum(row["n"] * matches[key_of(row, key)]
                            for row in self.rows
                            if None not in key_of(row, key))
                cases.append((
                    f"{self.source} | joinBy({second}, {key_function(key)}, "
                    "inner: True) | sumBy(r => 0, .n) | values",
                    [total] if total else []))
        self.check(cases)


class Csv(Parquet):
    FORM = "csv"


if __name__ == "__main__":
    unittest.main()
