#!/usr/bin/python3
"""The roles in kernel/code/flows/flow_roles.h, as `explain` shows them."""
import os
import pathlib
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROLES = pathlib.Path(__file__).parents[2] / "kernel/code/flows/flow_roles.h"
LINES, ROWS = 'files("t.csv")', 'files("t.csv") | csv'
NUMBERS = ROWS + " | map(.n)"
# Each flow is split up to its last function.
SPLIT = {
    "csv": ROWS + " | count",
    "tsv": LINES + " | tsv(header: False) | count",
    "json": LINES + " | json | count",
    "column": LINES + " | column(1) | freq",
    "findAll": LINES + ' | findAll("a") | freq',
    "matches": LINES + ' | matches("a") | freq',
    "replace": LINES + ' | replace(re("a"), "b") | freq',
    **{name: f"{LINES} | {name} | freq" for name in
       ("lines", "lower", "split", "trim", "upper", "words")},
    "compact": NUMBERS + " | compact | sum",
    "dropMissing": ROWS + " | dropMissing(.n) | count",
    "fillMissing": ROWS + " | fillMissing({n: 0}) | sumBy(.n)",
    "filter": NUMBERS + " | filter(n => n > 0) | sum",
    "flatMap": NUMBERS + " | flatMap(n => [n]) | sum",
    "flatten": ROWS + " | map(r => [r.n]) | flatten | sum",
    "map": NUMBERS + " | sum",
    "parse": LINES + " | parse(Int) | sum",
    "parseLines": LINES + ' | parseLines("(?P<k>.)") | countBy(.k)',
    "joinBy": ROWS + " | joinBy([{k: 1, v: 2}], .k) | sumBy(.k, .v)",
    "parquet": LINES + " | parquet | count",
    "withKeys": ROWS + " | withKeys | countBy(.k)",
    "withFile": ROWS + " | withFile | countBy(.file)",
    "distinct": NUMBERS + " | distinct | count",
    "contains": NUMBERS + " | contains(1)",
    "toMap": ROWS + " | map(r => (r.k, r.n)) | toMap",
    "summarizeBy": ROWS + " | summarizeBy(.k, g => {n: len(g)})",
    "summarize": ROWS + " | summarize(g => (len(g), g.sumBy(.n)))",
    "enumerate": NUMBERS + " | enumerate | sumBy((i, n) => i * n)",
    "window": LINES + " | words | window(2) | freq",
    "chunk": NUMBERS + " | chunk(7) | map(sum)",
    "uniq": LINES + " | uniq",
    "uniqBy": ROWS + " | uniqBy(.k)",
    "meanBy": ROWS + " | meanBy(.k, .n)",
    **{name: f"{NUMBERS} | {name}(n => n > 1)" for name in
       ("all", "any", "find")},
    **{name: f"{ROWS} | {name}(.n)" for name in
       ("countBy", "maxBy", "minBy", "sumBy", "topBy")},
    **{name: f"{NUMBERS} | {name}" for name in
       ("Set", "count", "freq", "isEmpty", "last", "len", "max", "mean",
        "min", "sum", "toSet", "top")},
}
SPLIT_ROLES = ("reader", "text_stage", "lazy_stage", "adds_columns",
               "mergeable", "carries", "sieve")
# These have a form for streams, but no role.
WITHOUT_ROLE = {
    "they hold all items":
        "join list persist table timeline toCsv toJson toTsv",
    "they have effects": "gather import parallel progress sh stderr",
    "they carry a state that cannot be merged": "cumulative product",
}


class RolesTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("t.csv", "k,n\n" + "abcdef,1234\n" * 400_000)

    def plans(self, flows):
        code = "\n".join(f'print(explain({flow}) + "\\n--")' for flow in flows)
        done = self.run_shell("--processors", "2", "-c", code)
        self.assert_ok(done)
        return done.out.decode().split("\n--\n")[:-1]

    def test_each_function_is_split_as_its_role_says(self):
        for name, roles in re.findall(r'with_roles\("([^_]\w+)",(.*)\)',
                                      ROLES.read_text()):
            if any(role in roles for role in SPLIT_ROLES):
                self.assertIn(name, SPLIT)
        plans = self.plans(SPLIT.values())
        for (name, flow), plan in zip(SPLIT.items(), plans, strict=True):
            last = re.match(r"\w+", flow.rsplit("| ", 1)[1])[0]
            with self.subTest(name):
                self.assertRegex(plan, rf"splits .*\b{name}\b")
                self.assertRegex(plan, rf"splits .*{last}(\(..\))?: on 2 co")

    def test_each_function_for_streams_has_a_role_or_a_reason(self):
        library = "".join(each.read_text() for each in
                          (ROLES.parents[3] / "share/m31").glob("*.m31"))
        names = re.findall(r"(?m)^fn ([a-z]\w*)(?:\[.*?])?\(\w+: Stream",
                           library)
        self.assertEqual(
            {name for name in names if f'"{name}"' not in ROLES.read_text()},
            set(" ".join(WITHOUT_ROLE.values()).split()))

    def test_a_mapper_reads_a_split_of_each_flow(self):
        # The ends that stop at their first hit must not find one at once.
        self.write("t.csv", "k,n\n" + "1,2\n" * 20_000)
        self.write("t.txt", "0\n" + "1\n" * 40_000)
        flows = {**SPLIT, "any": NUMBERS + " | any(n => n > 2)",
                 "find": NUMBERS + " | find(n => n > 2)",
                 "isEmpty": NUMBERS + " | filter(n => n > 2) | isEmpty"}
        for name in "json", "parse", "tsv":
            flows[name] = flows[name].replace("t.csv", "t.txt")
        for name in "chunk", "uniq", "uniqBy":
            flows[name] += " | list"
        del flows["parquet"]  # It needs DuckDB; see tables/pruning_test.py.
        done = self.assert_ok(self.run_shell(
            "--processors", "2", "-c", "\n".join(
                f'if sys.spans(() => {flow}) | any(s => s.kind == "split"): '
                f'print("{name}")' for name, flow in flows.items()),
            M31_SPLIT_BYTES="300"))
        self.assertEqual(done.text.split(), list(flows))

    def test_explain_reports_what_a_summary_keeps(self):
        kept = {
            "{n: len(g), m: g.meanBy(.n)}": "for each key: count, mean",
            "{a: g.map(.n).max(), b: g.topBy(.n, 2)}": "each key: max, top",
            "{n: g.map(.n).uniq().len()}": "for each key: distinct values",
            "{m: g.map(.n).median()}": "for each key: all values",
            "{r: correlation(g, .n, .k)}": "key: all values, all values",
            "{e: g.filter(r => r.n > 1).isEmpty()}": "for each key: count",
            "{n: g[0].n}": "all rows",
            "{n: g.sumBy(r => (print(r.n); 1))}": "all rows",
            "{n: (m = 2; g.sumBy(r => r.n * m))}": "all rows",
        }
        plans = self.plans(f"{ROWS} | summarizeBy(.k, g => {record})"
                           for record in kept)
        for expected, plan in zip(kept.values(), plans, strict=True):
            self.assertIn(expected, plan)

    def test_only_used_fields_are_read_through_groups_and_lists(self):
        for plan in self.plans([
                ROWS + " | groupBy(.n) | values | flatMap(.topBy(.n, 2))"
                " | map(.n)",
                ROWS + " | sortBy(.n) | take(2) | map(.n)",
                ROWS + " | joinBy([{n: 1}], .n) | count"]):
            self.assertRegex(plan, r"read: n$")
        self.assertNotIn("read:", self.plans([ROWS + " | sortBy(.n)"])[0])

    def test_a_long_chain_of_groupings_is_checked_quickly(self):
        step = " | spread | groupBy(n => n % 5) | map((k, g) => k + len(g))"
        self.assert_prints("[1]" + step * 40, "1")

    def test_map_over_a_list_is_advised_to_use_parallel(self):
        over_range, after_flow = self.plans([
            "0..9 | map(n => n + 1) | map(n => n * 2)",
            NUMBERS + " | top(3) | map(n => n + 1)"])
        self.assertEqual(over_range.count("`parallel`"), 1)
        self.assertNotIn("`parallel`", after_flow)


if __name__ == "__main__":
    unittest.main()
