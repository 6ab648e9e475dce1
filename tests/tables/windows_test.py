#!/usr/bin/python3
"""The kinds of join, the window functions and `desc` agree with SQLite, for
lists, for streams and from partitions, also in functions and sandboxes."""
import itertools
import json
import os
import sqlite3
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

LATEST = ("b.id = (select id from b where k = a.k and t <= a.t "
          "order by t desc, id desc limit 1)")
PLACES = ("%s\n%s",
          "fn query():\n  %s\n  %s\nquery()",
          "fn query():\n  %s\n  %s | list\nsandbox({host}).run(query)")
WAYS = (("| list", {}), ("", {"M31_SPLIT_BYTES": "100"}),
        ("", {"M31_TABLE_KEYS": "2"}))


class Agreement(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.peer = sqlite3.connect(":memory:")
        self.addCleanup(self.peer.close)
        for name, keys in ("a", range(8)), ("b", range(3, 12)):
            r = seeds.generator(name)
            rows = [(i, r.choice([*keys, None]), r.choice([*range(9), None]),
                     r.choice(["", "a", "ab", "B", "é"])) for i in range(90)]
            self.peer.execute(f"create table {name}(id, k, t, s)")
            self.peer.executemany(f"insert into {name} values(?,?,?,?)", rows)
            self.write(name, "".join(
                json.dumps(dict(zip(("id", "k", "t", "s"), row))) + "\n"
                for row in rows))

    def check(self, stages, query):
        expected = [list(row) for row in self.peer.execute(query)]
        self.assertTrue(expected)
        for place, (middle, way) in itertools.product(PLACES, WAYS):
            code = place % (f'b = files("b") | json {middle}',
                            f'files("a") | json {middle} | {stages}')
            with self.subTest(code, **way):
                done = self.run_shell("--json", "-c", code, **way)
                self.assertEqual(json.loads(self.assert_ok(done).out),
                                 expected)

    def test_semi_and_anti_joins(self):
        for how, test in ("semi", "exists"), ("anti", "not exists"):
            self.check(f'joinBy(b, .k, how: "{how}") | map(values)',
                       f"select * from a where {test} "
                       "(select 1 from b where k = a.k)")

    def test_a_full_join_ends_with_the_unmatched_rows(self):
        self.check('joinBy(b, .k, how: "full") | map(r => (r.k, r.id, r.id2))',
                   "select k, a.id, b.id from a full join b using (k) "
                   "order by a.id nulls last, b.id")

    def test_as_of_joins(self):
        for how in "left", "inner":
            self.check(f'joinBy(b, .k, asOf: .t, how: "{how}") '
                       "| map(r => (r.id, r.id2))",
                       f"select a.id, b.id from a {how} join b on {LATEST} "
                       "order by 1")

    def test_window_functions(self):
        for ours, theirs in (
                ("lag(t.t, 2)", "lag(t, 2) over w"),
                ("lead(t.t, default: 0)", "lead(t, 1, 0) over w"),
                ("cumulative(t.id)", "sum(id) over w"),
                ("movingSum(t.t, 3)", "sum(t) over (w rows 2 preceding)"),
                ("movingSum(t.t, 1)", "t"),
                ("movingMean(t.t, 4)", "avg(t) over (w rows 3 preceding)"),
                ("rank(t.t)", "t * 0 + rank() over (k order by t nulls last)"),
                ("rank(t.t, descending: True, dense: True)",
                 "t * 0 + dense_rank() over (k order by t desc)")):
            self.check(f"columnsBy(.k, t => {{...t, x: {ours}}}, "
                       "orderBy: r => desc(r.s)) | map(r => (r.id, r.x))",
                       f"select id, {theirs} from a window k as (partition by "
                       "k), w as (partition by k order by s desc, id) "
                       "order by min(id) over k, s desc, id")

    def test_descending_parts_of_a_key(self):
        self.check("sortBy(r => (r.id % 2, desc(r.s), desc(r.t))) "
                   "| map(r => [r.id])",
                   "select id from a order by id % 2, s desc, t desc, id")


class Details(shell.ShellTest):
    def test_times_are_compared_as_instants_however_they_are_spelt(self):
        self.write("q.csv", "k,at,n\n1,2026-03-01T12:00+02:00,1\n"
                   "1,13.2.2026,2\n1,2026-03-01 10:30,3\n1,9999-12-31,4\n")
        self.assert_prints(
            "day = time.date(2026, 3, 1)\n"
            "times: List[Any] = [day - 30, day, time.at(day, 10, zone: "
            '"UTC"), day + 1]\n[{k: 1, t} for t in times] | joinBy('
            'files("q.csv") | csv, .k, asOf: (.t, .at)) | map(.n) | show',
            "[None, 2, 1, 3]")

    def test_dates_and_times_come_out_of_a_join_as_they_went_in(self):
        self.assert_prints(
            'zones = ["UTC", "UTC", "Asia/Tokyo"]\n'
            "ys = [{k, d: time.date(2026 - k * 300, 2, k + 1), t: time.at("
            "time.date(1969, 5, 1), k, zone: zones[k % 3])} for k in 0..7]\n"
            "joined = ys | spread | map(r => {r.k}) | joinBy(ys, .k)\n"
            "toCsv(joined) == toCsv(ys)", "True")

    def test_an_infinity_leaves_a_moving_sum_again(self):
        self.assert_prints(
            "show([0.1, Float.inf, 1e20, 0.25, 0.5] | movingSum(2) | last(1))",
            "[0.75]")

    def test_an_empty_result_has_its_columns(self):
        self.assert_prints(
            '[{k: 1, a: 2}] | joinBy([{k: 1}], .k, how: "anti") | toCsv',
            "k,a")

    def test_wrong_arguments_are_explained(self):
        join = '[{k: 1, t: "noon"}] | joinBy([{k: 1, t: 5}], .k, %s)'
        for code, said in (
                (join % 'how: "outer"', '"full", "semi" or "anti", not'),
                (join % 'inner: True, how: "anti"', "contradicts"),
                (join % "asOf: .t", 'as in the second table, not "noon"'),
                ("[1] | movingSum(0)", "at least 1")):
            self.assert_fails(self.code(code), said)


if __name__ == "__main__":
    unittest.main()
