#!/usr/bin/python3
"""The reader leaves out the rows and row groups of a Parquet file that a
filter would drop, and nothing else changes."""
import itertools
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "tables"))
import parquet_test  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402
import typed_tables as tables  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (100 if shell.RELEASE else 10))
NUMBERS = ["0", "-1", "3", "2.5", "0.07", "-7.25", "1e308", "Float.nan",
           "9007199254740993", "9999999999999.99", "-9223372036854775807"]
TEXTS = ['""', '"ab"', '"é"', '"3.1"', '"2024-02-29"', "\"') or ('\""]
MOMENTS = ["time.date(2024, 2, 29)", "time.date(1, 1, 1)",
           "time.at(2024, 2, 29, 12, 30, 59)", "time.date(2024, 2, 30)",
           'time.at(2024, 2, 29, 1, 0, zone: "Europe/Berlin")']
PARTS = [("year()", "2024"), ("year", "2024"), ("year()", "-99999999999"),
         ("year()", "2024.0"), ("month()", "2"), ("month", "2"),
         ("day()", "29"), ("hour()", "12"), ("date()", MOMENTS[0]),
         ("date()", MOMENTS[2]), ("date()", '"2024-02-29"')]
SHAPES = ["{}", "{} and {}", "{} or {}", "({} or {}) and {}",
          "{} and {} or {} and {}", "{} or {} and ({} or {})",
          "{} and r.id // (r.id - 7) >= 0 or {}"]
SORTED = """copy (select i n, i / 8 x, (i / 100)::decimal(18, 2) price,
  printf('k%07d', i) k, date '2020-01-01' + (i // 500)::int d,
  timestamp '2020-01-01' + to_seconds(i) t, to_timestamp(i) z, md5(i::text) pad
  from range(400000) t(i)) to 's.parquet' (row_group_size 10240)"""


def condition(chance):
    column = chance.choice(sorted(tables.COLUMNS))
    fitting = (MOMENTS if column in "dt" else TEXTS if column in "slc"
               else NUMBERS)
    value = chance.choice(chance.choice([fitting] * 9 + [TEXTS + NUMBERS]))
    operator = chance.choice(["<", "<=", ">", ">=", "==", "!="])
    if column in "dt" and chance.random() < 0.5:
        part, value = chance.choice(PARTS)
        column += "." + part
    return chance.choice([
        f"r.{column} in [{value}]", f"r.{column} != None",
        f"{value} in r.{column}",
        *[f"r.{column} {operator} {value}",
          f"{value} {operator} r.{column}"] * 4])


def bytes_read_by(pid):
    return int(pathlib.Path(f"/proc/{pid}/io").read_text().split()[1])


class Skipping(parquet_test.WithDuckDB):
    def test_under_a_tenth_of_a_sorted_file_is_read(self):
        self.duck(SORTED)
        counts = {
            "r.n < 0": 0, "r.n >= limit": 1000, "1000 <= r.n < 1500": 500,
            "r.x < 2.5": 20, "r.price > 3999.5": 49, "is_late(r)": 1000,
            'r.k == "k0000007"': 1, '"k02" <= r.k < "k02001"': 100,
            "r.n in [5, 300000]": 2, "r.z < time.at(1970, 1, 1, 1)": 3600,
            "r.d != None and r.d == time.date(2021, 1, 1)": 500,
            "r.t < time.at(2020, 1, 1, 0, 1) and r.n % 2 == 0": 30,
            "r.n < 10 or r.n >= limit": 1010,
            "5 <= r.n < 10 or 200000 <= r.n < 200005 and r.n % 2 == 0": 8,
            "r.d.year() == 2022 and r.d.month() == 3": 5000,
            "r.d.year > 2021 and r.d.month > 2": 5000,
            "r.t.year() < 2020": 0, "r.z.year() in [1969, 1971]": 0,
            "r.t.date() > time.date(2020, 1, 5)": 0,
            "r.z.date() == time.date(1970, 1, 5) and r.n > 390000": 9999}
        process = self.start(
            "-c", "limit = 399000\nfn is_late(r): r.n >= limit\n"
            'print("ready")\nfor line in stdin:\n' + "".join(
                f'  if line == "{i}": '
                f'(rows{i} = files("s.parquet") | parquet; print(rows{i} | '
                f"filter(r => {test}) | map(show) | list | len))\n"
                for i, test in enumerate(counts)),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.assertEqual(process.stdout.readline(), b"ready\n")
        size = os.path.getsize(self.path("s.parquet"))
        for i, (test, count) in enumerate(counts.items()):
            before = bytes_read_by(process.pid)
            process.stdin.write(b"%d\n" % i)
            process.stdin.flush()
            self.assertEqual(int(process.stdout.readline()), count, test)
            read = bytes_read_by(process.pid) - before
            self.assertLess(read, size / 10, test)
            # Each row has a hash of 16 bytes, which cannot be compressed.
            self.assertGreater(read, 16 * count, test)
        process.communicate()

    def test_each_spelling_skips_rows(self):
        self.duck("copy (from range(9000) t(n)) to 't.parquet'")
        source = 'files("t.parquet") | parquet'
        for flow in [f"{source} | filter(r => r.n < 7) | map(.n) | list",
                     f"{source} | below(9) | below(7) | count",
                     f"{source} | below(7) | joinBy([{{n: 1}}], .n) | count",
                     f"{source} | below(7) | summarizeBy(.n, len)"]:
            done = self.assert_ok(self.code(
                "fn below(xs, n: Int): xs | filter(r => r.n < n)\n"
                f"explain({flow}, run: True)"))
            self.assertRegex(done.text, r"rows +7 read")

    def test_the_reader_drops_rows_for_alternatives_of_two_columns(self):
        self.duck("copy (select n, -n m from range(9000) t(n)) to 't.parquet'")
        done = self.assert_ok(self.code(
            'explain(files("t.parquet") | parquet | '
            "filter(r => r.n < 4 or r.m < -8996) | count, run: True)"))
        self.assertRegex(done.text, r"rows +7 read")

    def test_the_reader_drops_the_strings_that_lack_a_part(self):
        self.duck("copy (select if(n % 2 = 0, null, 'a%' || n) s, [s] list "
                  "from range(9000) t(n)) to 't.parquet'")
        for test, count, read in [('"%899" in r.s', 6, 6),
                                  ('"a%7" in r.list', 1, 9000),
                                  ('"%899" not in r.s', 8994, 9000)]:
            flow = f'files("t.parquet") | parquet | filter(r => {test})'
            self.assert_prints(f"{flow} | count", str(count))
            done = self.code(f"explain({flow} | count, run: True)")
            self.assertRegex(done.text.replace(",", ""), f"rows +{read} read")

    def test_a_join_skips_the_groups_outside_of_its_keys(self):
        self.duck(SORTED)
        keys = "[{n: 5000, a: 1}, {n: 5009, a: 2}]"
        for stages, count, read in [
                (f"joinBy({keys}, .n, inner: True)", 2, 10),
                (f'joinBy({keys}, r => r.n, r => r.n, how: "semi")', 2, 10),
                (f"filter(r => r.x > 625) | joinBy({keys}, .n, inner: True)",
                 1, 9),
                (f"joinBy({keys}, .n)", 400000, 400000),
                (f'joinBy({keys}, .n, how: "anti")', 399998, 400000),
                (f"joinBy({keys}, r => r.n - 9, .n, inner: True)", 2, 400000),
                (f"joinBy({keys}, .x, .n, inner: True)", 2, 400000),
                ("joinBy([{n: 7.0}], .n, inner: True)", 1, 400000),
                (f"map(r => {{n: r.n // 2}}) | joinBy({keys}, .n, "
                 "inner: True)", 4, 400000)]:
            flow = f'files("s.parquet") | parquet | {stages} | count'
            done = self.assert_ok(self.code(
                f"print({flow})\nexplain({flow}, run: True)"))
            self.assertRegex(done.text, rf"(?s)^{count}\n.*rows +{read} read")
        for test in "1 // (r.n - 7) < 5", "r.n > 1 // zero", "r.k > 3":
            self.assert_fails(self.code(
                f'zero = 0\nfiles("s.parquet") | parquet | filter(r => {test})'
                " | joinBy([{n: -1}], .n, inner: True) | count"), "row ")

    def test_count_only_reads_the_footer(self):
        self.duck("copy (from range(9000) t(n)) to 't.parquet' "
                  "(row_group_size 2048)")
        data = pathlib.Path(self.path("t.parquet")).read_bytes()
        footer = len(data) - 8 - int.from_bytes(data[-8:-4], "little")
        self.write("t.parquet", data[:4] + bytes(footer - 4) + data[footer:])
        for cores, split in itertools.product("124", ["0", "3000"]):
            done = self.assert_ok(self.run_shell(
                "--processors", cores, "-c",
                'files("t.parquet") | parquet | count', M31_SPLIT_BYTES=split))
            self.assertEqual(done.text, "9000\n")

    def test_an_error_names_its_row_in_the_file(self):
        self.duck("copy (from range(9000) t(n)) to 't.parquet'")
        self.assert_fails(self.code(
            'files("t.parquet") | parquet | filter(r => r.n > 5000) | '
            "sumBy(r => 1 // (r.n - 7000))"), "t.parquet, row 7001")

    def test_only_a_row_that_is_kept_can_have_too_many_digits(self):
        self.duck("copy (from (values (1, 1.5), (2, 1234567890123456.71)) "
                  "t(n, m)) to 't.parquet'")
        flow = 'files("t.parquet") | parquet | filter(r => %s) | sumBy(.m)'
        self.assert_prints(flow % "r.n == 1", "1.5")
        self.assert_fails(self.code(flow % "r.n == 2"), "`toFloat(x)`")

    def test_generated_conditions_change_nothing(self):
        chance = seeds.generator("conditions")
        for _ in range(0, ROUNDS, 10):
            tables.write_tables(self.folder, "parquet", chance,
                                {"t": (tables.COLUMNS, 60)},
                                chance.choice([0, 0.03, 0.2]))
            tests = [shape.format(*(condition(chance) for _ in range(4)))
                     for shape in SHAPES * 3]
            code = "".join(
                f'try: print({i}, files("t.parquet") | parquet | filter(r => '
                f"{test}) | map(.id) | list) catch e: print({i}, e)\n"
                for i, test in enumerate(tests))
            expected = tables.run_rows(self.folder, code)
            self.assertEqual(expected[0], 0, expected[2])
            self.assertIsNone(tables.first_difference(
                tables.run(self.folder, code), expected), tests)


if __name__ == "__main__":
    unittest.main()
