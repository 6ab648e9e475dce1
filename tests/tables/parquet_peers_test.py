#!/usr/bin/python3
"""pyarrow, Polars and DuckDB write random tables, and `parquet` reads each
cell as pyarrow does. `./m31 test all` installs pyarrow."""
import json
import os
import pathlib
import subprocess
import unittest

from parquet_test import WithDuckDB, shell

PEER = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                    "parquet_peer.py")
PYTHON = os.environ.get("M31_PYARROW_PYTHON", "")
# Only the second file has nanoseconds.
CHANGED_BY_DUCKDB = """import decimal, pyarrow as pa, pyarrow.parquet as pq
for n in 0, 1:
    whole, time = 1700000000123456000, pa.timestamp("ns")
    pq.write_table(pa.table({
        "n": [n], "whole": pa.array([whole], time),
        "at": pa.array([whole + n], time),
        "ats": pa.array([[whole + n]], pa.list_(time)),
        "wide": pa.array([decimal.Decimal("1." + "0" * 21 + "1")],
                         pa.decimal256(50, 25)),
        "wait": pa.array([1500], pa.duration("ms"))}), f"{n}.parquet",
        use_deprecated_int96_timestamps=True)
"""


def shown_rows(columns, numbers):
    return ["{" + ", ".join(f"{name}: {cells[i]}"
                            for name, cells in columns.items()) + "}"
            for i in numbers]


@unittest.skipUnless(PYTHON, "needs micromamba")
class WithPeer(shell.ShellTest):
    def tables(self, case):
        """Returns the expected columns of each file, by its name."""
        subprocess.run([PYTHON, PEER, case], cwd=self.folder, check=True,
                       timeout=300 * shell.PATIENCE)
        return {path.stem: json.loads(path.read_text())
                for path in sorted(pathlib.Path(self.folder).glob("*.json"))}

    def lines(self, code, *options, **environment):
        done = self.run_shell(*options, self.write("read.m31", code),
                              timeout_s=300, **environment)
        return self.assert_ok(done).text.split("\n")[:-1]

    def assert_rows(self, got, expected):
        """Reports only the surroundings of the first difference."""
        for number, (ours, theirs) in enumerate(zip(got, expected)):
            if ours != theirs:
                same = len(os.path.commonprefix([ours, theirs]))
                near = slice(max(0, same - 100), same + 100)
                self.fail(f"row {number} differs\nexpected {theirs[near]}\n"
                          f"     got {ours[near]}")
        self.assertEqual(len(got), len(expected))

    def assert_reads(self, tables, *options, **environment):
        self.assertTrue(tables)
        for name, columns in tables.items():
            count = len(next(iter(columns.values())))
            code = (f'files("{name}.parquet") | parquet | '
                    "map(r => show(r)) | printLines")
            with self.subTest(file=name, **environment):
                self.assert_rows(self.lines(code, *options, **environment),
                                 shown_rows(columns, range(count)))


class Pyarrow(WithPeer):
    def test_every_type(self):
        self.assert_reads(self.tables("types"))

    def test_every_encoding(self):
        self.assert_reads(self.tables("encodings"))

    def test_every_codec(self):
        self.assert_reads(self.tables("codecs"))

    def test_nested_columns(self):
        self.assert_reads(self.tables("nesting"))

    def test_extreme_sizes_of_values_pages_and_row_groups(self):
        self.assert_reads(self.tables("sizes"))

    def test_reading_in_ranges(self):
        tables = self.tables("ranges")
        for split in "1500", "40000":
            self.assert_reads(tables, "--processors", "4",
                              M31_SPLIT_BYTES=split)

    def assert_filters(self, name, columns, filters, *options, **environment):
        code, expected = [], []
        for column, condition, kept in filters:
            used = {key: columns[key]
                    for key in ("n", column, "inner", "pairs")}
            record = ", ".join(f"{key}: r.{key}" for key in used)
            code.append(
                f'print(files("{name}.parquet") | parquet | filter(r => '
                f'{condition}) | map(r => show({{{record}}})) | join("\\t"))')
            expected.append(shown_rows(used, kept))
        lines = self.lines("\n".join(code), *options, **environment)
        self.assertEqual(len(lines), len(filters))
        for line, rows, (_, condition, _) in zip(lines, expected, filters):
            with self.subTest(file=name, condition=condition, **environment):
                self.assert_rows(line.split("\t") if line else [], rows)

    def test_filters(self):
        for name, columns in self.tables("filters").items():
            filters = json.loads(
                pathlib.Path(self.path(f"{name}.filters")).read_text())
            self.assert_filters(name, columns, filters)
            self.assert_filters(name, columns, filters[::11], "--processors",
                                "4", M31_SPLIT_BYTES="5000")


class Polars(WithPeer):
    def test_its_files(self):
        if subprocess.run([PYTHON, "-c", "import polars"],
                          capture_output=True).returncode != 0:
            self.skipTest("needs polars")
        self.assert_reads(self.tables("polars"))


class DuckDB(WithPeer, WithDuckDB):
    CODECS = {"snappy": 2500, "zstd": 300, "gzip": 100, "lz4_raw": 100,
              "brotli": 100, "uncompressed": 1}

    def copy_source(self, version):
        self.duck(*(f"copy (from read_parquet('source') limit {rows}) to "
                    f"'{codec}.parquet' (PARQUET_VERSION {version}, "
                    f"COMPRESSION {codec}, ROW_GROUP_SIZE 2048)"
                    for codec, rows in self.CODECS.items()))

    def test_its_files(self):
        self.tables("duckdb")
        self.copy_source("v1")
        tables = self.tables("expect")
        with self.subTest(version="v1"):
            self.assert_reads(tables)
        # pyarrow cannot read DuckDB's delta encoding of some uint32 columns,
        # so the expected cells remain those of the first version.
        self.copy_source("v2")
        with self.subTest(version="v2"):
            self.assert_reads(tables)

    def test_a_query_refuses_columns_that_it_would_change(self):
        subprocess.run([PYTHON, "-c", CHANGED_BY_DUCKDB], cwd=self.folder,
                       check=True, timeout=300 * shell.PATIENCE)

        def query(text):
            return f'duck.query("{text}", jail: False)'

        for name, change in [("at", "drop the nanoseconds"),
                             ("ats", "drop the nanoseconds"),
                             ("wide", "round the decimals"),
                             ("wait", "turn the durations into integers")]:
            with self.subTest(name):
                code = query("from '*.parquet'") + f" | map(.{name}) | list"
                self.assertRegex(self.run_shell("-c", code).complaint,
                                 f"DuckDB would {change}.* `{name}`")
        latest = query("select max(ats[1]) as last from '*.parquet'")
        self.assertIn("drop the nanoseconds",
                      self.run_shell("-c", latest).complaint)
        for text, fields in [
                ("from '*.parquet'", "r.n, r.whole"),
                ("from read_parquet('*.parquet', int96_as = 'timestamp_ns')",
                 "r.at, r.ats"),
                ("select n, to_microseconds(wait * 1000) as wait "
                 "from '*.parquet'", "r.n, r.wait")]:
            shown = f" | map(r => show(({fields}))) | printLines"
            with self.subTest(text):
                self.assertEqual(
                    self.lines(query(text) + shown),
                    self.lines('files("*.parquet") | parquet' + shown))


if __name__ == "__main__":
    unittest.main()
