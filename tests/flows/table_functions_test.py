#!/usr/bin/python3
"""Flows are split and skip columns through `renameColumns`, `dropColumns` and
`typed`, and print what they print for whole rows on one core."""
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROWS = 4000
RENAMED = 'T | renameColumns(["k": "key"])'
# Each of these runs in a typed loop, and does not need the column `w`.
TYPED_LOOPS = [
    RENAMED + " | sumBy(.key, .n)",
    RENAMED + ' | renameColumns(["key": "n", "n": "k"]) | sumBy(.n, .k)',
    'T | dropColumns(["n"]) | renameColumns(["k": "n"]) | countBy(.n)',
    "T | filter(r => r.n > 1) | map(r => {...r, m: r.n * 2})"
    ' | renameColumns(["m": "x"]) | sumBy(.x)',
    f"rows = {RENAMED} | filter(r => r.n > 1)\nrows | sumBy(.key, .n)",
    'rows = T\nrows | dropColumns(["w"]) | sumBy(.n)',
    'fn tidy(t): t | renameColumns(["k": "key"])\nT | tidy | countBy(.key)',
]
RESHAPINGS = TYPED_LOOPS + [
    RENAMED + " | list | last(2)",
    RENAMED + " | sortBy(.n) | map(.key) | last(2)",
    RENAMED + " | sumBy(.k)",
    f'[{{n: 1, key: 0}}] | spread | joinBy({RENAMED}, .n) | countBy(.key2)',
    'T | renameColumns(["k": "w"]) | sumBy(.n)',
    'T | renameColumns(["k": "extra"]) | sumBy(.n)',
    'T | dropColumns(["extra"]) | count',
    'T | filter(r => r.id > 3000) | dropColumns(["nope"]) | count',
    'T | filter(r => r.id * 2 == 1) | dropColumns(["nope"]) | count',
    'T | map(r => {n: show(r)}) | dropColumns(["n"]) | dropColumns(["n"])'
    " | count",
    "fn row(r) -> Any: if r.id == 0: r else: {r.n}\n"
    'T | map(row) | dropColumns(["k"]) | sumBy(.n)',
    'for old in ["k", "w"]: print(T | renameColumns([old: "x"]) | map(.x)'
    " | max)",
    f'rows = {RENAMED}\nif len("ab") > 9: rows = T | renameColumns(["w": '
    '"key"])\nrows | map(.key) | max',
    f"print({RENAMED} | map(.key) | max)\n"
    'T | renameColumns(["w": "key"]) | map(.key) | max',
    f"rows = {RENAMED}\nfn rest(): last(rows)\n"
    "print(rows | any(r => r.id == 3000))\nrest()",
]
CONVERSIONS = [
    "T | typed | sumBy(.k, .n)",
    "T | typed | sumBy(.late)",
    "T | typed | sumBy(.nope)",
    "T | typed | filter(r => r.n > 3) | sortBy(.id) | last",
    't = T | typed(missing: ["?"])\n(len(t), t[7].w)',
    "t = T | typed\n(t.maxBy(.id).w, t.countBy(.k))",
    "T | typed({late: Int}) | sumBy(.n)",
    "T | filter(r => r.id > 500) | typed | sumBy(.n)",
]


def row(i):
    """The last five columns cause warnings long after their first rows."""
    cells = [i, f"k{i % 7}", i % 5, f"w{i}", "x" if i == 3500 else i,
             "007" if i == 3600 else i, "008" if i == 3650 else "c",
             "never" if i == 3700 else "2026-01-02",
             "?" if i < 200 else "1/2/2026"]
    return ",".join(map(str, cells))


class TableFunctions(shell.ShellTest):
    def setUp(self):
        super().setUp()
        names = "id,k,n,w,late,code,word,day,open"
        self.write("a.csv", names + "\n"
                   + "".join(row(i) + "\n" for i in range(ROWS)))
        self.write("b.csv", names + ",extra\n"
                   + "".join(row(i) + ",3/4/2026\n" for i in range(ROWS)))

    def run_split(self, program, source):
        return self.run_shell("--processors", "2", "-c",
                              re.sub(r"\bT\b", source, program),
                              M31_SPLIT_BYTES="5000")

    def outcome(self, program, source):
        done = self.run_split(program, source)
        return done.text, re.findall("(?:error:|warning:|while reading) .*",
                                     done.complaint)

    def assert_like_whole_rows(self, programs, source):
        # The compiler does not follow a stream through a recursive call.
        hiding = ("fn hidden(s: Stream[Any], n = 1) -> Stream[Any]:\n"
                  "  if n == 0: [s][0] else: hidden(s, 0)\n")
        for program in programs:
            with self.subTest(program=program, source=source):
                whole = self.outcome(hiding + program, f"hidden({source})")
                self.assertTrue(whole[0] or re.search(
                    "Error|BadData", str(whole[1])), whole)
                self.assertEqual(self.outcome(program, source), whole)

    def assert_typed_loops(self, source):
        for program in TYPED_LOOPS:
            before, _, flow = program.rpartition("\n")
            with self.subTest(program):
                plan = self.assert_ok(self.run_split(
                    f"{before}\nexplain({flow}, run: True)", source)).text
                self.assertRegex(plan, r"splits .*Columns.*; read: [^w\n]*\n")
                self.assertRegex(plan, r"typed +\d+ rows")

    def test_reshaping_csv(self):
        self.assert_like_whole_rows(RESHAPINGS, 'files("*.csv") | csv')

    def test_reshaped_rows_run_in_typed_loops(self):
        self.write("big.csv", "k,n,w\n" + "abcdef,1234,x\n" * 400_000)
        self.assert_typed_loops('files("big.csv") | csv')

    def test_converting_csv(self):
        self.assert_like_whole_rows(CONVERSIONS, 'files("*.csv") | csv')

    def test_reshaping_parquet(self):
        if not shell.HAS_DUCKDB:
            self.skipTest("needs duckdb")
        for name, more in ("a", "1 as kind"), ("b", "'x' as kind, 1 as extra"):
            subprocess.run(
                [os.path.join(shell.BUILD_DIR, "m31-duck"),
                 "copy (select id, 'k' || id % 7 as k, id % 5 as n, 'w' || id "
                 f"as w, 1234567890.123456789 as long, {more} from "
                 f"range(9000) t(id)) to '{name}.parquet'"],
                cwd=self.folder, check=True, stdout=subprocess.DEVNULL,
                env={**self.environment, "TMPDIR": self.folder})
        source = 'files("*.parquet") | parquet'
        self.assertEqual(len(self.outcome(TYPED_LOOPS[0], source)[1]), 1)
        self.assert_like_whole_rows(RESHAPINGS, source)
        self.assertIn("rows.needed", self.run_shell(
            "--dump=bytecode", "-c", source + TYPED_LOOPS[0][1:]).text)

    def test_a_key_of_json_may_come_late(self):
        self.write("t.json", '{"n": 1}\n' * ROWS + '{"n": 1, "k": 2}\n')
        self.assertEqual(
            self.outcome(RENAMED + " | count", 'files("t.json") | json'),
            (f"{ROWS + 1}\n", []))

    def test_typed_keeps_no_unused_strings(self):
        self.write("wide.csv", "n,w\n" + "".join(
            f"1,{i:x>300}\n" for i in range(200_000)))
        code = 'files("wide.csv") | csv | typed | sumBy(.n)'
        done = self.run_shell("--memory", "40M", "-c", code)
        self.assertEqual(self.assert_ok(done).text, "200000\n")


if __name__ == "__main__":
    unittest.main()
