#!/usr/bin/python3
"""`parquet` and `host.save` with the real DuckDB, and with pyarrow as a second
opinion. `./m31 test all` installs both."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

PEER = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                    "arrow_peer.py")
COUNT = 5_000 if shell.TORMENT else 300_000
SAVE_MANY = (f'0..{COUNT} | spread | map(i => {{n: i, k: "k\\(i % 3)"}}) | '
             'host.save("t.parquet")')


class WithDuckDB(shell.ShellTest):
    def setUp(self):
        super().setUp()
        if "not installed" in self.code('duck.query("select 1")').complaint:
            self.skipTest("needs duckdb")


class DateBounds(WithDuckDB):
    def test_one_filter_fits_csv_and_parquet(self):
        for reader in ("csv", "parquet"):
            self.assert_ok(self.code(
                "[{day: time.date(2026, 3, 30) + i} for i in 0..5]"
                f' | host.save("t.{reader}")'))
            for test in ("r.day < time.date(2026, 4, 1)",
                         'r.day.floor("month") == "2026-03-01"'):
                self.assert_prints(
                    f'files("t.{reader}") | {reader} | count(r => {test})',
                    "2")


class Floats(WithDuckDB):
    def test_each_magnitude_is_read_back_unchanged(self):
        self.assert_prints(r"""
xs = [Float.parse("\(digits)e\(power)") for power in -323..308
      for digits in ["1", "-1", "1.5"]] + [0.0, -0.0]
[{x, inner: [x]} for x in xs] | host.save("f.parquet")
rows = files("f.parquet") | parquet | list
show([(r.x, r.inner[0]) for r in rows]) == show(zip(xs, xs))""", "True")


class WithPyarrow(WithDuckDB):
    def setUp(self):
        super().setUp()
        if not os.environ.get("M31_PYARROW_PYTHON"):
            self.skipTest("needs micromamba")
        self.peer("write", ".")

    def peer(self, *arguments):
        return subprocess.run(
            [os.environ["M31_PYARROW_PYTHON"], PEER, *arguments],
            cwd=self.folder, stdout=subprocess.PIPE, check=True).stdout

    def as_pyarrow_reads(self, items, name="o.parquet", options=""):
        self.assert_ok(self.code(f'{items} | host.save("{name}"{options})'))
        return json.loads(self.peer("read", name.split("/")[0]))

    def test_its_values_arrive(self):
        code = r"""
a, b, nulls = files("types.parquet") | parquet | list
assert [a.small, a.unsigned, a.big, b.big] == [-128, 2 ** 32 - 1, Int.MIN,
                                               Int.MAX]
assert a.real == 0.1 + 0.2 and b.real == -Float.inf and a.single == 0.5
assert a.flag == True and a.Text == "NA" and a.blob == b"\0\n\\x41\xff"
assert a.price * 2 == 25.0 and a.whole + 1 == 8
assert a.day == time.date(1, 1, 1) and b.day + 1 == time.date(2026, 3, 1)
assert a.ns - b.ns == 1s + 2ns and a.items[0][0] == 1
assert a.point.on == time.date(1969, 12, 31) and a.scores["b"] == 1.5
print(a.price, b.price, a.long, b.long, a.at, toJson(a.items))
print(toJson(nulls) == toJson([name: None for name in keys(a)]))
"""
        self.assert_prints(
            code, "12.50 -0.05 1234567890123456789012345678.0123456789 "
            "-0.0000000001 1969-12-31T12:30:01.123456Z [[1,null],[],null]\n"
            "True")

    def test_values_without_a_type_of_ours(self):
        self.assert_prints(
            'files("others.parquet") | parquet | first | toJson',
            '{"huge":"18446744073709551615","far":"9999-12-31T23:59:59Z",'
            '"clock":"90min","kind":"a",'
            '"id":"f0f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff","nothing":null}')

    def test_its_values_come_back_unchanged(self):
        theirs = json.loads(self.peer("read", "types.parquet"))
        for stage in ("", " | sortBy(r => 0)"):
            ours = self.as_pyarrow_reads(
                'files("types.parquet") | parquet' + stage)
            self.assertEqual(ours["rows"], theirs["rows"])
        for name in "Text", "blob", "long", "day", "at", "ns", "flag":
            self.assertEqual(ours["types"][name], theirs["types"][name])
        self.assertEqual(ours["types"]["price"], "decimal128(18, 2)")

    def test_a_rounded_decimal_is_reported(self):
        read = 'files("types.parquet") | parquet | map(.%s) | count'
        self.assertIn("`long` has a DECIMAL",
                      self.code(read % "long").complaint)
        self.assertEqual(self.code(read % "price").complaint, "")

    def test_a_column_gets_the_type_of_all_its_cells(self):
        self.write("t.csv", "n,x,v,code,s\n1,1,3.10,007,NA\n,2.50,3.9.2,1,b\n")
        self.assertEqual(self.as_pyarrow_reads('files("t.csv") | csv'), {
            "types": {"n": "int64", "x": "double", "v": "string",
                      "code": "string", "s": "string"},
            "rows": [{"n": 1, "x": 1.0, "v": "3.10", "code": "007", "s": "NA"},
                     {"n": None, "x": 2.5, "v": "3.9.2", "code": "1",
                      "s": "b"}]})

    def test_late_columns_and_nested_values_of_json(self):
        rows = [{"a": 1, "o": {"p": [1]}}] * 200 + [
            {"it's \"b\"": "x", "a": 1.5, "o": {"q": True, "p": [0.5]}}]
        self.write("t.jsonl", "\n".join(map(json.dumps, rows)))
        self.environment["M31_SPLIT_BYTES"] = "100"
        read = self.as_pyarrow_reads('files("t.jsonl") | json')["rows"]
        self.assertEqual(read[-1], rows[-1])
        self.assertEqual(read[0], {"a": 1.0, "o": {"p": [1.0], "q": None},
                                   "it's \"b\"": None})

    def test_our_times_and_durations(self):
        self.assertEqual(self.as_pyarrow_reads(
            '[{at: time.at(time.date(2026, 1, 5), 9, zone: "Asia/Tokyo"), '
            "d: -1500ms}]")["rows"],
            [{"at": "2026-01-05 00:00:00+00:00", "d": -1.5}])

    def test_keys_in_both_directions(self):
        read = 'files("keyed/*/*.parquet") | parquet | sortBy(.n)'
        self.assert_prints(read + " | toJson",
                           '[{"n":1,"k":"a/b c"},{"n":2,"k":null}]')
        ours = self.as_pyarrow_reads(read + " | take(1)", "out/o.parquet",
                                     ", by: .k")
        self.assertEqual(ours["rows"], [{"n": 1, "k": "a/b c"}])


class Flows(WithDuckDB):
    def test_every_way_of_reading_gives_the_same_rows(self):
        self.assert_ok(self.code(SAVE_MANY + '\nfs.import(files("t.parquet"))'
                                 '\nfs.save([{n: 0, k: "k0"}], "/u.parquet")'))
        os.rename(self.path("t.parquet"), self.path("[it's] t*.parquet"))
        total = COUNT * (COUNT - 1) // 2
        for source in 'files("*.parquet")', 'fs.files("/*.parquet")', "stdin":
            for split in "0", "5000":
                for end, answer in {
                        "map(.n) | sum": total,
                        "sumBy(.k, .n) | values | sum": total,
                        'count({k: "k1"})': len(range(1, COUNT, 3)),
                        "filter(r => r.n > 0) | map(.n) | deltas | toSet | "
                        "keys | compact": 1}.items():
                    with open(self.path("[it's] t*.parquet"), "rb") as file:
                        self.assert_prints(
                            f"{source} | parquet | {end}", str(answer),
                            stdin=file, M31_SPLIT_BYTES=split)

    def test_only_the_used_columns_are_read(self):
        self.assert_ok(self.code(SAVE_MANY))
        rows = 'files("t.parquet") | parquet'
        # The first bytes belong to the column n, which is then unreadable.
        whole = pathlib.Path(self.path("t.parquet")).read_bytes()
        self.write("bad.parquet", whole[:4] + bytes(64) + whole[68:])
        bad = 'files("bad.parquet") | parquet'
        self.assert_fails(self.code(bad + " | map(.n) | sum"), "BadData")
        self.assert_prints(bad + " | map(.k) | toSet | len", "3")
        self.assert_prints(rows + " | count", str(COUNT))
        self.assert_prints(rows + " | withFile | first", "0\tk0\tt.parquet")
        self.assert_fails(self.code(rows + " | map(.m) | sum"),
                          "{n: Any, k: Any}", "t.parquet, row 1")

    def test_a_table_without_rows_keeps_its_columns(self):
        self.assert_prints(
            '[{a: 1, b: 2}] | take(0) | host.save("t.parquet")\n'
            'files("t.parquet") | parquet | toCsv', "a,b")

    def test_large_rows(self):
        self.assert_prints(
            '0..30 | map(i => {s: repeat("ab\\n", 100000)}) | '
            'host.save("t.parquet")\n'
            'files("t.parquet") | parquet | sumBy(r => len(r.s))', "9000000")

    def test_a_damaged_file_is_named(self):
        self.assert_ok(self.code(SAVE_MANY.replace(str(COUNT), "3000")))
        whole = pathlib.Path(self.path("t.parquet")).read_bytes()
        read = 'files("bad.parquet") | parquet | list | len'
        for contents in b"", b"a,b\n1,2\n" * 9, whole[:-9]:
            self.write("bad.parquet", contents)
            self.assert_fails(self.code(read), "BadData", "bad.parquet: it is "
                              "not a Parquet file, or its end is missing")
        chance = seeds.generator("damage")
        for _ in range(20):
            at = chance.randrange(len(whole))
            self.write("bad.parquet",
                       whole[:at] + chance.randbytes(8) + whole[at + 8:])
            done = self.code(read)
            self.assert_clean(done)
            self.assertIn(done.status, (0, 1))

    def test_a_sandbox_needs_nothing_but_the_files(self):
        path = self.path("t.parquet")
        self.assert_prints(
            f'sandbox({{host: host.only("{path}")}}).run(() => ('
            f'host.save([{{a: 1}}], "{path}"); '
            f'files("{path}") | parquet | count))', "1")


if __name__ == "__main__":
    unittest.main()
