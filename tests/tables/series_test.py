#!/usr/bin/python3
"""Time series, bands, pivots and quantiles of times agree with pandas, and
`ntile` with SQLite, for lists, loaded tables and streams."""
import itertools
import json
import math
import os
import sqlite3
import sys
import unittest

import pandas

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

ZONE = "Europe/Berlin"
LOADED = 'files("t.csv") | csv | typed'
# Each source is the code before the queries, and the rows of a query.
SOURCES = (
    (f"t = {LOADED}", "t"),
    ("", 'files("t.csv") | csv'),
    ("type Row = {id: Int, at: time.Time, k: String, c: String, x: Float?, "
     f"n: Int}}\nt: List[Row] = {LOADED}", "t"))
SUMMARY = ("g => {rows: len(g), total: g.sumBy(.n), "
           "top: (try: g.map(.n).max() catch e: None)}")


def plain(value):
    """Returns a value in a form that can be compared with JSON."""
    if isinstance(value, (list, tuple)):
        return [plain(each) for each in value]
    if isinstance(value, pandas.Timestamp):
        return value.isoformat().replace("+00:00", "Z")
    if pandas.isna(value):
        return None
    return value.item() if hasattr(value, "item") else value


def is_close(a, b):
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(is_close, a, b))
    if isinstance(a, float) and isinstance(b, (int, float)):
        return math.isclose(a, b, rel_tol=1e-9, abs_tol=1e-9)
    return a == b


class Agreement(shell.ShellTest):
    def setUp(self):
        super().setUp()
        r = seeds.generator("series")
        # The rows are close to two changes of clocks, and many share a time.
        times = sorted(
            pandas.Timestamp(day, tz="UTC")
            + pandas.Timedelta(minutes=30 * r.randrange(150))
            for day in ("2026-03-27", "2026-10-23") for _ in range(60))
        self.t = pandas.DataFrame([
            {"id": i, "at": at, "k": r.choice("ab"), "c": r.choice("xyz"),
             "x": r.choice([None, r.randrange(-40, 200) / 4, r.random()]),
             "n": r.randrange(12)} for i, at in enumerate(times)])
        self.write("t.csv", self.t.assign(
            at=self.t["at"].map(plain)).to_csv(index=False))

    def check(self, queries):
        for before, rows in SOURCES:
            code = before + "".join(f"\nprint(toJson({rows} | {query}))"
                                    for query in queries)
            done = self.assert_ok(self.code(code, M31_SPLIT_BYTES="1000"))
            for line, (query, expected) in zip(
                    done.text.splitlines(), queries.items(), strict=True):
                with self.subTest(query, source=before or rows):
                    found, expected = json.loads(line), plain(list(expected))
                    if not is_close(found, expected):
                        self.assertEqual(found, expected)

    def test_resample(self):
        local = self.t.assign(at=self.t["at"].dt.tz_convert(ZONE))
        queries = {}
        for (unit, rule), by in itertools.product(
                (('"year"', "YS"), ('"quarter"', "QS"), ('"month"', "MS"),
                 ('"week"', "W-MON"), ('"day"', "D"), ("1d", "D"),
                 ('"hour"', "60min"), ("30min", "30min")), ([], ["k"])):
            groups = [(key, part.resample(
                rule, on="at", closed="left", label="left").n.agg(
                    ["size", "sum", "max"]))
                for key, part in (local.groupby("k") if by else [(0, local)])]
            is_date = unit[1:-1] in ("year", "quarter", "month", "week", "day")
            queries[
                f'resample(r => time.inZone(time.parse("\\(r.at)"), "{ZONE}"),'
                f' {unit}, {SUMMARY}{", by: .k" if by else ""}) | map(values)'
            ] = [[key] * len(by) + [str(at.date()) if is_date else at, *rest]
                 for key, part in groups for at, *rest in part.itertuples()]
        self.check(queries)

    def test_resample_within_limits(self):
        days = self.t.resample("D", on="at").size().reindex(pandas.date_range(
            "2026-03-20", "2026-10-24", tz="UTC"), fill_value=0)
        self.check({
            'resample(.at, "day", g => {n: len(g)}, from: "2026-03-20", '
            "to: time.at(2026, 10, 24, 1)) | map(r => (r.at, r.n))":
            [(str(at.date()), n) for at, n in days.items()]})

    def test_moving(self):
        x, queries = self.t.set_index("at").x, {}
        for (size, window), (f, theirs), least in itertools.product(
                (("1", 1), ("7", 7), ("500", 500), ("3h, ", "180min"),
                 ("2d, ", "2D")),
                (("sum", "sum"), ("mean", "mean"), ("min", "min"),
                 ("max", "max"), ("median", "median"),
                 ("w => sum(w)", "sum")), (1, 3)):
            if least == 1 or f == "mean" and window != 1:
                at = ", at: t.at" if "," in size else ""
                queries[
                    f"columns(t => {{y: moving(t.x, {size.strip(', ')}, {f}"
                    f"{at}, least: {least})}}) | map(.y)"
                ] = x.rolling(window, min_periods=least).agg(theirs)
        queries["map(.x) | moving(4, len, least: 0)"] = x.rolling(
            4, min_periods=0).count()
        self.check(queries)

    def test_interpolate_and_ewm(self):
        distinct = self.t.drop_duplicates("at")
        self.check({
            "map(.x) | interpolate": self.t.x.interpolate(limit_area="inside"),
            **{f"uniqBy(.at) | columns(t => {{y: interpolate(t.x, at: t.{at})"
               "}) | map(.y)": distinct.set_index(at).x.interpolate(
                   "index", limit_area="inside") for at in ("at", "id")},
            **{f"map(.x) | ewm(span: {span})": self.t.x.ewm(span=span).mean()
               for span in (1, 2.5, 30)}})

    def test_bands(self):
        edges, queries = [0, 3, 4, 9], {}
        for column, right in itertools.product("xn", (False, True)):
            for names in None, ["low", "middle", "high"]:
                given = f", names: {json.dumps(names)}" if names else ""
                queries[
                    f"map(r => bands(r.{column}, {edges}{given}, "
                    f"right: {right})) | list"
                ] = pandas.cut(self.t[column], edges, right,
                               names or edges[:-1])
        self.check(queries)

    def test_ntile(self):
        peer = sqlite3.connect(":memory:")
        self.addCleanup(peer.close)
        self.t[["id", "x", "n"]].to_sql("t", peer)
        self.check({
            f"map(.{column}) | ntile({n})": [row[0] for row in peer.execute(
                f"select {column} * 0 + ntile({n}) over (partition by {column}"
                f" is null order by {column}, id) from t order by id")]
            for column in "xn" for n in (1, 7, 500)})

    def test_pivot(self):
        queries = {}
        for (key, index), (f, theirs), totals in itertools.product(
                ((".k", ["k"]), ("r => (r.k, r.n)", ["k", "n"]),
                 ("r => {r.k, r.n}", ["k", "n"])),
                (("mean", "mean"), ("last", lambda all: all.iloc[-1])),
                (False, True)):
            table = self.t.pivot_table("id", index, "c", theirs,
                                       margins=totals)
            heads = ["z", "x", "y"] + ["All"] * totals
            fields = ", ".join(f"r.{name}" for name in index)
            pivot = (f"pivot({key}, .c, .id, {f}, totals: {totals}, "
                     'order: ["z", "w"])')
            queries[pivot + " | first | keys"] = index + heads
            queries[f'{pivot} | sortBy(r => (r.k == "All", {fields})) '
                    "| map(values)"] = [
                [None if cell == "" else cell for cell in row]
                for row in table[heads].reset_index().values]
        self.check(queries)

    def test_sorting_in_a_given_order(self):
        expected = self.t.sort_values(
            "n", key=lambda n: n.map({7: 0, 2: 1}), kind="stable").id
        sort = "sortBy(.n, order: [7, 2, 7, 99])"
        self.check({sort + " | map(.id)": expected,
                    sort + " | take(3) | map(.id)": expected[:3]})

    def test_quantiles_of_times_and_durations(self):
        at = 'map(r => time.parse("\\(r.at)"))'
        waits = pandas.to_timedelta(self.t.id ** 2, "s")
        cells = "map(r => (d: Any = if r.n < 2: None else: 1s * r.id ** 2; d))"
        some = waits[self.t.n >= 2]
        self.check({
            f"{at} | median | (m => [m])": [self.t["at"].median()],
            f"{at} | quantile([0.0, 0.25]) | map((_, q) => q)":
            self.t["at"].quantile([0, 0.25]),
            f"{cells} | quantile(0.75) | (q => [q / 1s])":
            [some.quantile(0.75).total_seconds()],
            f"{cells} | describe | flatMap(r => [r.q1 / 1s, r.mean / 1s])":
            [some.quantile(0.25).total_seconds(), some.dt.seconds.mean()]})


class Details(shell.ShellTest):
    def test_resample_names_its_keys_and_ignores_rows_without_a_time(self):
        self.assert_prints(
            'csv("day,a,b,n\\n2026-01-03,x,1,5\\n,x,1,6\\n2026-01-01,x,1,7") '
            '| resample(.day, "day", g => {n: g.meanBy(.n)}, '
            "by: r => (r.a, r.b)) | toCsv",
            "a,b,day,n\nx,1,2026-01-01,7.0\nx,1,2026-01-02,\n"
            "x,1,2026-01-03,5.0")

    def test_resample_without_rows(self):
        call = 'csv("at\\n") | resample(.at, 1h, g => {n: len(g)}%s) | toCsv'
        self.assert_prints(call % "", "at,n")
        self.assert_prints(call % ', from: "2026-01-01", to: "2026-01-01"',
                           "at,n\n2026-01-01T00:00:00Z,0")

    def test_an_empty_sum_has_the_type_of_the_others(self):
        self.assert_prints(
            "[{at: 0s, d: 1h}, {at: 2s, d: 2h}] "
            "| resample(.at, 1s, g => {d: g.sumBy(.d)}) | map(.d) | show",
            "[1h, 0s, 2h]")

    def test_periods_are_those_of_floor_when_the_clocks_change(self):
        self.assert_prints(
            'for zone in ["Europe/Berlin", "Australia/Lord_Howe"]:\n'
            "  for month, day in [(3, 28), (4, 4), (10, 3), (10, 24)]:\n"
            "    start = time.at(2026, month, day, zone: zone)\n"
            "    all = range(start, start + 3d, 5min)\n"
            "    for step in [20min, 1h, 2h, 3h, 12h, 1d]:\n"
            "      found = [all[0], all[-1]] | resample(t => t, step, len)\n"
            "      assert map(found, r => show(r.time)) == "
            "uniq([show(floor(t, step)) for t in all])", "")

    def test_a_program_can_have_its_own_mean(self):
        self.assert_prints("fn mean(xs: List[Any]): 7\n"
                           "show([1, 2] | moving(2, mean))", "[7, 7]")

    def test_large_windows_are_not_slow(self):
        self.assert_prints(
            "for f in [moving(0..100000, 50000, max), "
            "moving(0..100000, 50000, sum)]: print(f[-1])",
            "99999\n3749975000")

    def test_combinations_and_ranges_of_times(self):
        for k in range(6):
            self.assert_prints(f"show(combinations(0..4, {k}))", str(
                [list(each) for each in itertools.combinations(range(4), k)]))
        self.assert_prints(
            f'day = time.at(2026, 10, 25, zone: "{ZONE}")\n'
            'len(range(day, time.addDays(day, 1), "hour"))', "25")

    def test_wrong_arguments_are_explained(self):
        days = "[time.date(2026, 1, 2), time.date(2020, 1, 1)]"
        resample = f"[{{at}} for at in {days}] | resample(.at, %s)"
        for code, said in (
                (resample % '"second", len', "more than ten million periods"),
                (resample % '"days", len', 'not "days"'),
                (resample % "-1h, len", "must be positive"),
                (resample % "1d, g => {at: 1}", "would replace the key"),
                ("[1] | moving(0, sum)", "at least 1"),
                ("[1] | moving(1d, sum)", "as in `at: t.day`"),
                ("[1] | moving(1, sum, at: [1])", "must be a duration"),
                (f"[1] | moving(1d, sum, at: {days})", "`at` has 2"),
                (f"[1, 2] | moving(1d, sum, at: {days})", "must ascend"),
                ('["a"] | moving(1, sum)', '"a"'),
                ("[1, 2] | interpolate(at: [1, None])", "1 of `at` is miss"),
                ('["a"] | interpolate', "expected a number"),
                ("[1] | ewm(span: 0.5)", "at least 1"),
                ("bands(1, [2, 2])", "ascending order"),
                ('bands(1, [0, 1, 2], names: ["a"])', "require 2 names"),
                ("[1] | ntile(0)", "at least 1"),
                ("[1] | combinations(-1)", "at least 0"),
                ("[{a: 1}] | pivot(.a, .a, .a, totals: True)", "`sum`"),
                ("xs: List[Any] = [1h, 2]; median(xs)", "of one type")):
            with self.subTest(code):
                self.assert_fails(self.code(code), said)


if __name__ == "__main__":
    unittest.main()
