#!/usr/bin/python3
"""`explain` lists each operator that holds data, with what it keeps, and
whether it may use the disk or why not."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PRELUDE = """fn load(): files("t.csv") | csv
fn tidy(rows): rows | filter(r => r.v > 0) | sortBy(.v)
fn counts(rows): rows | countBy(.k)
joined = load() | joinBy(load(), .k)
"""
GROUPS = ("groups in partitions if they are many, and on disk if they do not "
          "fit in memory; {} keeps for each key: {}")
ON_DISK = "{} on disk if it does not fit in memory; {} keeps {}"
SORT = ON_DISK.format("sort", "sortBy(..)", "all items")
JOIN = ON_DISK.format("join", "joinBy(..)", "the rows of load()")
NO_SORT = "sort in memory, because {}; sortBy(..) keeps all items"
NO_GROUPS = ("groups in one table in memory, because {}; sumBy(..) keeps for "
             "each key: sum")
PLANS = {
    "map(.v) | sum": [],
    "sumBy(.k, .v) | top(3)": [GROUPS.format("sumBy(..)", "sum")],
    "counts | top(1 + 2)": [GROUPS.format("countBy(..)", "count")],
    "summarizeBy(.k, g => {n: len(g), m: g.meanBy(.v)}) | sortBy(.n) | first":
        [GROUPS.format("summarizeBy(..)", "count, mean"),
         SORT.replace("all items", "the items that may come first")],
    "sumBy(.k, .v)": [NO_GROUPS.format("its whole result is kept")],
    "sumBy(.k, r => [r.v]) | count":
        [NO_GROUPS.format("its values are not numbers")],
    "sumBy(.k, .v) | mapValues(n => (print(n); n))":
        [NO_GROUPS.format("a function that gets the groups has effects")],
    'tidy | host.save("o.csv")': [SORT],
    "tidy | reverse | uniqBy(.k) | last": [
        SORT, ON_DISK.format("buffer", "reverse", "all items"),
        ON_DISK.format("buffer", "uniqBy(..)", "the distinct keys")],
    "tidy | toCsv": [NO_SORT.format("a later step needs its whole result")],
    "typed | sortBy(.v)": [NO_SORT.format("its input is not a stream")],
    "sortBy(.v) | map(r => (print(r); 1)) | sum":
        [NO_SORT.format("the function of `map` has effects")],
    "joinBy(load(), .k)": [JOIN],
    "joinBy(tidy(load()), .k) | count": [
        NO_SORT.format("its whole result is kept"),
        "join in memory, because its second table is not a stream; "
        "joinBy(..) keeps the rows of tidy(load())"],
}


class Operators(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("t.csv", "k,v\n" + "abcdef,1234\n" * 400_000)

    def plan(self, code):
        done = self.run_shell("--processors=2", "-c", PRELUDE + code)
        return re.sub(" +", " ", self.assert_ok(done).text)

    def operators(self, code):
        return re.findall(r"(?m)^(?:groups|sort|join|buffer) .*",
                          self.plan(code))

    def test_each_operator_is_listed(self):
        for steps, expected in PLANS.items():
            with self.subTest(steps):
                self.assertEqual(self.operators(
                    f'explain(files("t.csv") | csv | {steps})'), expected)

    def test_a_join_keeps_its_second_table_also_in_a_variable(self):
        self.assertEqual(self.operators("explain(joined | count)"), [JOIN])
        self.assertIn("; kept: the rows of load()",
                      self.plan("explain(load() | joinBy(load(), .k))"))

    def test_a_restricted_sandbox_gets_no_disk(self):
        self.assertEqual(
            self.operators("sandbox({}).run(() => "
                           "explain([{v: 1}] | spread | tidy | first))"),
            [NO_SORT.format("this code gets no scratch file")])

    def test_counting_the_strings_of_a_large_input_is_listed(self):
        self.assertEqual(
            self.operators('explain(files("t.csv") | words | freq | top(3))'),
            ["groups in one table in memory, because it has a compact table "
             "for strings, unlike countBy(x => x); freq keeps for each key: "
             "count"])

    def test_a_sort_in_a_function_is_split(self):
        for end in 'host.save("o.csv")', "map(.k) | take(1 + 2)":
            self.assertIn("splits csv | filter(..) | sortBy(..): on 2 cores",
                          self.plan(f"explain(load() | tidy | {end})"))


if __name__ == "__main__":
    unittest.main()
