#!/usr/bin/python3
"""Column expressions agree with pandas for lists, loaded tables and streams
(docs/guides/series.md). Names of columns, joins, parts of dates and absent
keys follow the rules of the guides."""
import datetime
import json
import math
import operator
import os
import sys
import unittest

import pandas

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

NEVER = {"M31_PACKED_ROWS": str(10**12)}
ALWAYS = {"M31_PACKED_ROWS": "1"}
SPLIT = {"M31_SPLIT_BYTES": "500"}
# Each source is what follows the parser of a file, and the environment.
SOURCES = {"list": (" | typed", NEVER), "untyped list": (" | list", NEVER),
           "packed": (" | typed", ALWAYS),
           "packed and split": (" | typed", {**ALWAYS, **SPLIT}),
           "stream": ("", {}), "split stream": ("", SPLIT)}
FUNCTIONS = """
fn twice(x): x * 2
fn half(x: Float) -> Float: x / 2
fn tagged(s: String, n: Int) -> String: "\\(s)-\\(n)"
fn cells(row: Any): values(row)
fn span(xs: List[Any]): max(xs) - min(xs)
"""


def plain(value):
    """Returns a value in a form that can be compared with JSON."""
    if isinstance(value, pandas.DataFrame):
        return plain(list(value.itertuples(index=False)))
    if isinstance(value, (list, tuple, pandas.Series)):
        return [plain(each) for each in value]
    if isinstance(value, dict):
        return {key: plain(each) for key, each in value.items()}
    if pandas.isna(value):
        return None
    return value.item() if hasattr(value, "item") else value


def is_close(a, b):
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(is_close, a, b))
    if isinstance(a, bool) or isinstance(b, bool):
        return a is b
    if isinstance(a, (int, float)) and isinstance(b, (int, float)):
        return math.isclose(a, b, rel_tol=1e-9, abs_tol=1e-9)
    return a == b


def choose(test, yes, no):
    """Returns the value of `if`, which is missing where its test is."""
    yes, no = (pandas.Series(each, test.index).convert_dtypes()
               for each in (yes, no))
    if pandas.api.types.is_numeric_dtype(yes):
        yes, no = yes.astype("Float64"), no.astype("Float64")
    return yes.where(test.fillna(False), no).mask(test.isna())


def number(r, depth):
    """Returns a random numeric expression: its code, and a function that
    computes it with pandas. Its values are exact, so ties compare alike."""
    if depth == 0:
        name = r.choice("abn")
        return f"t.{name}", lambda t: t[name].astype("Float64")
    (x, f), (y, g) = number(r, depth - 1), number(r, r.randrange(depth))
    (test, h), c = condition(r, depth - 1), r.randrange(1, 5)
    return r.choice([
        (f"({x} + {y})", lambda t: f(t) + g(t)),
        (f"({x} - {y})", lambda t: f(t) - g(t)),
        (f"({x} * {y})", lambda t: f(t) * g(t)),
        (f"({c} - {x} / 4)", lambda t: c - f(t) / 4),
        (f"(-{x})", lambda t: -f(t)),
        (f"abs({x})", lambda t: f(t).abs()),
        (f"twice({x})", lambda t: f(t) * 2),
        (f"({x} ?? {c})", lambda t: f(t).fillna(c)),
        (f"({x} ?? {y})", lambda t: choose(
            f(t).isna().astype("boolean"), g(t), f(t))),
        (f"min({x}, {y})", lambda t: choose(f(t) < g(t), f(t), g(t))),
        (f"max({x}, {c})", lambda t: choose(f(t) > c, f(t), c)),
        (f"(if {test}: {x} else: {y})", lambda t: choose(h(t), f(t), g(t))),
        (f"lag({x})", lambda t: f(t).shift()),
        (f"({x} - sum({y}))", lambda t: f(t) - g(t).sum())])


def condition(r, depth):
    """The same as `number`, for a test."""
    (x, f), (y, g) = number(r, depth), number(r, 0)
    sign, compare = r.choice([
        ("<", operator.lt), ("<=", operator.le), (">", operator.gt),
        (">=", operator.ge), ("==", operator.eq), ("!=", operator.ne)])
    choices = [
        (f"({x} {sign} {y})", lambda t: compare(f(t), g(t))),
        (f"({x} {sign} 2)", lambda t: compare(f(t), 2)),
        (f"isMissing({x})", lambda t: f(t).isna().astype("boolean")),
        (f"({x} != None)", lambda t: f(t).notna().astype("boolean"))]
    if depth:
        (p, h), (q, i) = condition(r, depth - 1), condition(r, depth - 1)
        choices += [(f"({p} and {q})", lambda t: h(t) & i(t)),
                    (f"({p} or {q})", lambda t: h(t) | i(t)),
                    (f"(not {p})", lambda t: ~h(t))]
    return r.choice(choices)


def seeded(purpose, count):
    r = seeds.generator("expressions", purpose)
    return dict(r.choice([number, number, condition])(r, r.randint(1, 3))
                for _ in range(count))


NUMBERS = {
    "t.a * t.b": lambda t: t.a * t.b,
    "t.a / (t.n + 1)": lambda t: t.a / (t.n + 1),
    "t.n % 3 + t.a ** 2": lambda t: t.n % 3 + t.a ** 2,
    't."Unit Price" * t.n': lambda t: t["Unit Price"] * t.n,
    "round(t.b / 3, 2)": lambda t: (t.b / 3).round(2),
    "floor(t.b)": lambda t: t.b // 1,
    "half(t.b) + twice(t.a)": lambda t: t.b / 2 + t.a * 2,
    "t.a ?? t.n": lambda t: t.a.fillna(t.n),
    "max(t.a, t.n)": lambda t: choose(t.a > t.n, t.a, t.n),
    "if t.a > 2: t.b else: 0": lambda t: choose(t.a > 2, t.b, 0),
    "if isMissing(t.a): -1 elif t.a < 3: 0 else: t.n": lambda t: choose(
        t.a.isna().astype("boolean"), -1, choose(t.a < 3, 0, t.n)),
    "t.a > 2 and t.b > 0": lambda t: (t.a > 2) & (t.b > 0),
    "t.a > 2 or t.b > 0": lambda t: (t.a > 2) | (t.b > 0),
    "not (t.a > 2)": lambda t: ~(t.a > 2),
    "isMissing(t.a) or t.a > 3": lambda t: t.a.isna() | (t.a > 3),
    "t.a == None": lambda t: t.a.isna(),
    "t.a != 1": lambda t: t.a != 1,
    "t.a in [1, 2]": lambda t: (t.a == 1) | (t.a == 2),
    't.s == "ox"': lambda t: t.s == "ox",
    't.s.startsWith("o")': lambda t: t.s.str.startswith("o"),
    "t.day.weekday": lambda t: pandas.to_datetime(t.day).dt.weekday + 1}
TEXTS = {
    '"\\(t.k):\\(t.a)"': lambda t: t.k + ":" + t.a.astype("string"),
    't.k + "/" + t.s': lambda t: t.k + "/" + t.s,
    "upper(t.s)": lambda t: t.s.str.upper(),
    't.s.replace("o", "a").title()':
    lambda t: t.s.str.replace("o", "a").str.title(),
    't.s.contains("o")': lambda t: t.s.str.contains("o"),
    't.s ?? "none"': lambda t: t.s.fillna("none"),
    "tagged(t.s, t.n)": lambda t: t.s + "-" + t.n.astype("string"),
    'if t.b < 0: "loss" else: t.k': lambda t: choose(t.b < 0, "loss", t.k)}
WINDOWS = {
    "lag(t.a * t.b) - t.n": lambda t: (t.a * t.b).shift() - t.n,
    "lead(t.a + 1, 2) * 2": lambda t: (t.a + 1).shift(-2) * 2,
    "deltas(t.a + t.n) > 0": lambda t: (t.a + t.n).diff() > 0,
    "cumulative(t.a * t.b)": lambda t: (t.a * t.b).fillna(0).cumsum(),
    "cumulative(t.n + 1) / sum(t.n + 1)":
    lambda t: (t.n + 1).cumsum() / (t.n + 1).sum(),
    "cumulative(t.n > 3)": lambda t: (t.n > 3).astype(int).cumsum(),
    "fill(t.a * 2) + 1": lambda t: (t.a * 2).ffill() + 1,
    "rank(t.a - t.n) * 2":
    lambda t: (t.a - t.n).astype(float).rank(method="min") * 2,
    "moving(t.a * t.b, 3, mean) + 1":
    lambda t: (t.a * t.b).astype(float).rolling(3, 1).mean() + 1,
    "interpolate(t.b * 2) + 1": lambda t: (t.b * 2).astype(float).interpolate(
        limit_area="inside") + 1,
    "ewm(t.n * 2, span: 3) - t.n":
    lambda t: (t.n * 2).astype(float).ewm(span=3).mean() - t.n,
    "(t.b - mean(t.b)) / stdev(t.b)": lambda t: (t.b - t.b.mean()) / t.b.std(),
    "t.a ?? median(t.a)": lambda t: t.a.astype(float).fillna(t.a.median()),
    "t.n / span(t.n)": lambda t: t.n / (t.n.max() - t.n.min()),
    "[0] + t.n[..-1]": lambda t: t.n.shift(fill_value=0),
    "t.n - ([0] + t.n[..-1])": lambda t: t.n - t.n.shift(fill_value=0),
    "t.n - t.n[0]": lambda t: t.n - t.n.iloc[0],
    "[n + 1 for n in t.n]": lambda t: t.n + 1,
    "t.n.map(n => n * 2) + t.a": lambda t: t.n * 2 + t.a,
    "7": lambda t: 7, '"x"': lambda t: "x", "None": lambda t: None,
    "sum(t.a * t.n)": lambda t: (t.a * t.n).sum(),
    '"ox" in t.s': lambda t: (t.s == "ox").any()}


class Tables(shell.ShellTest):
    def runs(self, code, sources=SOURCES):
        """Yields a run for each source. `@t` stands for the rows of t.csv,
        and `@j` for those of j.jsonl."""
        for source in sources:
            (load, environment), before, text = SOURCES[source], "", code
            for name, rows in (("t", 'files("t.csv") | csv'),
                               ("u", 'files("u.csv") | csv'),
                               ("j", 'files("j.jsonl") | json')):
                if load and f"@{name}" in code:
                    before += f"{name}Rows = {rows}{load}\n"
                text = text.replace(
                    f"@{name}", f"{name}Rows" if load else f"({rows})")
            yield source, self.code(FUNCTIONS + before + text, **environment)

    def check(self, queries, sources=SOURCES):
        """Each query is a line, and runs even if one before it raises."""
        code = "".join(f"try: print(toJson({query}))\n"
                       "catch e: print(toJson(e.message))\n"
                       for query in queries)
        expected = plain(list(queries.values()))
        for source, done in self.runs(code, sources):
            for line, query, value in zip(
                    self.assert_ok(done).text.splitlines(), queries, expected,
                    strict=True):
                with self.subTest(query, source=source):
                    if not is_close(json.loads(line), value):
                        self.assertEqual(line, json.dumps(value))

    def check_in_halves(self, queries):
        """Gives each query to one list, one packed table and one stream."""
        for half in (0, 1):
            self.check(dict(list(queries.items())[half::2]),
                       list(SOURCES)[half::2])

    def check_fails(self, code, *said, sources=("list", "packed", "stream")):
        for source, done in self.runs(code, sources):
            with self.subTest(code, source=source):
                self.assert_fails(done, *said)


class Agreement(Tables):
    def setUp(self):
        super().setUp()
        r = seeds.generator("columns")

        def gap(value):
            return None if r.random() < 0.2 else value
        # The days leave out a whole week.
        self.t = pandas.DataFrame([
            {"id": i, "k": r.choice("pqr"), "a": gap(r.randrange(-2, 7)),
             "b": gap(r.randrange(-20, 40) / 4), "n": r.randrange(8),
             "s": gap(r.choice(["ox", "Cow", "hen"])),
             "Unit Price": r.randrange(1, 99) / 8,
             "day": f"2026-03-{r.choice([2, 4, 8, 16, 20, 29, 30]):02}"}
            for i in range(120)]).convert_dtypes()
        self.write("t.csv", self.t.to_csv(index=False))

    def test_columns(self):
        self.check_in_halves({
            f"@t | columns(t => {{t.id, y: {code}}}) | map(.y)":
            self.t.assign(y=f(self.t)).y for code, f in {
                **NUMBERS, **TEXTS, **WINDOWS, **seeded("all", 30)}.items()})

    def test_columns_by(self):
        groups = [part.sort_values("id", ascending=False)
                  for _, part in self.t.groupby("k", sort=False)]
        self.check_in_halves({
            f"@t | columnsBy(.k, t => {{...t, y: {code}}}, "
            "orderBy: desc(.id)) | map(r => (r.id, r.y))":
            [row for g in groups for row in plain(
                g.assign(y=f(g))[["id", "y"]])] for code, f in {
                **NUMBERS, **TEXTS, **WINDOWS, **seeded("by", 10)}.items()})

    def summaries(self, purpose):
        """Yields the code of a summary, and its function in pandas."""
        for code, f in {**NUMBERS, **seeded(purpose, 8)}.items():
            yield (f"t => {{total: sum({code}), mean: mean({code})}}",
                   lambda t, f=f: [f(t).astype("Float64").sum(),
                                   f(t).astype("Float64").mean()])
        yield ("t => {low: min(t.n * t.n - t.id), top: max(max(t.n, t.id)), "
               "middle: median(t.a + t.b), kinds: len(uniq(t.n % 3))}",
               lambda t: [(t.n * t.n - t.id).min(), t[["n", "id"]].max().max(),
                          (t.a + t.b).median(), (t.n % 3).nunique()])
        yield ('t => {paid: sum(t.filter(r => r.k == "p").a * 2)}',
               lambda t: [(t.a[t.k == "p"] * 2).sum()])

    def test_summarize(self):
        self.check_in_halves({
            f"@t | summarize({code}) | cells": f(self.t)
            for code, f in self.summaries("whole")})

    def test_summarize_by(self):
        self.check_in_halves({
            f"@t | summarizeBy(.k, {code}) | map(values)":
            [[k, *f(g)] for k, g in self.t.groupby("k", sort=False)]
            for code, f in self.summaries("groups")})

    def test_resample(self):
        weeks = pandas.to_datetime(self.t.day).dt.to_period("W")
        groups = [(str(week.start_time.date()), self.t[weeks == week])
                  for week in pandas.period_range(weeks.min(), weeks.max())]
        self.assertIn(0, [len(g) for _, g in groups])
        self.check_in_halves({
            f'@t | resample(.day, "week", {code}) | map(values)':
            [[day, *f(g)] for day, g in groups]
            for code, f in self.summaries("weeks")})

    def test_contains_searches_each_cell_of_a_group(self):
        found = self.t.s.str.contains("o")
        summary = 'g => {n: sum(g.s.contains("o"))}'
        self.check({f"@t | summarize({summary}) | .n": found.sum(),
                    f"@t | summarizeBy(.k, {summary}) | map(.n)":
                    found.groupby(self.t.k, sort=False).sum()})

    def test_locals_in_a_block(self):
        t = self.t
        net = t.a * t.b - t.n
        for source, done in self.runs("""
rows = @t | columns(t =>
  gross = t.a * t.b
  net = gross - t.n
  total = sum(net)
  {y: net / total + lag(gross)}
)
sums = @t | summarizeBy(.k, g =>
  net = g.a * g.b - g.n
  {y: sum(net * net)}
)
print(toJson([rows.map(.y), sums.map(.y)]))"""):
            self.assertTrue(is_close(
                json.loads(self.assert_ok(done).text),
                plain([net / net.sum() + (t.a * t.b).shift(),
                       (net * net).groupby(t.k, sort=False).sum()])), source)

    def test_single_values_alone_fill_all_rows(self):
        self.check({"@t | columns(t => {y: sum(t.n)}) | map(.y)":
                    [self.t.n.sum()] * len(self.t)})

    def test_unequal_lengths(self):
        for step in ("columns(t => {y: t.a + t.n[1..]})",
                     "columns(t => {t.id, y: t.n[1..]})",
                     "columnsBy(.k, t => {y: t.a < t.n[..-1]})",
                     "summarize(g => sum(g.a * g.n[1..]))",
                     "summarizeBy(.k, g => "
                     "{y: sum(g.n * g.filter(r => r.n > 3).n)})"):
            self.check_fails(f"print(toJson(@t | {step}))", "length")

    def test_summaries_keep_no_rows(self):
        summary = "g => {y: sum(g.a * g.b), z: mean(g.a > 2)}"
        for step in (f"summarize({summary})", f"summarizeBy(.k, {summary})",
                     f'resample(.day, "week", {summary})',
                     f'resample(.day, "day", {summary}, by: .k)'):
            with self.subTest(step):
                plan = self.assert_ok(self.code(
                    f'explain(files("t.csv") | csv | {step})')).text
                self.assertRegex(plan, "kept: (for each key: )?sum")
                self.assertNotRegex(plan, "rows|values")


class Names(Tables):
    def setUp(self):
        super().setUp()
        self.write("t.csv", "a,b,Net Sum\n1,x,5\n1,y,7\n2,x,\n1,x,3\n")
        self.write("u.csv", "a,b,c\n1,x,10\n2,y,20\n")

    def test_any_name(self):
        self.check({
            '@t | map(."Net Sum")': [5, 7, None, 3],
            '@t | map(r => r."Net Sum" ?? 0)': [5, 7, 0, 3],
            '@t | sumBy(."a", ."Net Sum") | values': [15, 0],
            '@t | dropMissing(."Net Sum") | count': 3,
            '@t | keepColumns([."Net Sum"]) | first': {"Net Sum": 5},
            '{"a b": {"c.d": 1}}."a b"."c.d"': 1})

    def test_any_name_in_the_short_form_of_a_field(self):
        self.check({'@t | map(r => {r.a, r."Net Sum"}) | first':
                    {"a": 1, "Net Sum": 5},
                    '@t | map(r => {r."Net Sum", r.a}) | first':
                    {"Net Sum": 5, "a": 1}})

    def test_formatting_keeps_any_name(self):
        tidy = ('t | sortBy([."a b", desc(."if")]) | '
                'map(r => (r."a \\"b\\"", r?."1st".year))\n')
        for code in (tidy, tidy.replace(", ", ",")):
            done = self.run_shell("fmt", "-", stdin=code.encode())
            self.assertEqual(self.assert_ok(done).text, tidy)

    def test_several_columns(self):
        net, both = '."Net Sum"', "[.a, .b]"
        self.check({f"@t | {steps}": rows for steps, rows in {
            f"countBy({both}) | values": [2, 1, 1],
            f"sumBy({both}, {net}) | values": [8, 7, 0],
            f"meanBy({both}, {net}) | values": [4, 7, None],
            f"groupBy({both}) | values | map(len)": [2, 1, 1],
            f"summarizeBy({both}, g => {{n: len(g)}}) | first":
            {"a": 1, "b": "x", "n": 2},
            f"uniqBy({both}) | map({net})": [5, 7, None],
            f"sortBy({both}) | map({net})": [5, 3, 7, None],
            f"sortBy([.b, desc(.a), {net}]) | map({net})": [None, 3, 5, 7],
            f"sortBy([desc(.b), desc({net})]) | map({net})": [7, 5, 3, None],
            f"topBy({both}, 2) | map({net})": [None, 7],
            f"maxBy([.b, .a]) | {net}": 7,
            f"minBy([.b, desc(.a)]) | {net}": None,
            f"keepColumns({both}) | first": {"a": 1, "b": "x"},
            f"dropColumns({both}) | first": {"Net Sum": 5},
            f"dropMissing([.a, {net}]) | count": 3,
            f"unpivot({both}) | first | values": [1, "x", "Net Sum", 5],
            f"pivot({both}, .b, {net}, sum) | first | values":
            [1, "x", 8, None],
            f"joinBy(@u, {both}) | map(.c)": [10, None, None, 10],
            f"uniqBy({both}) | changes(@t | take(3), {both})": [],
            f"columnsBy({both}, t => {{y: cumulative(t{net})}}) | map(.y)":
            [5, 8, 7, 0],
            f"columnsBy(.a, t => {{y: t{net}}}, orderBy: [desc(.b), {net}])"
            " | map(.y)": [7, 3, 5, None],
            f"columnsBy(.b, t => {{y: t{net}}}, orderBy: desc({net}))"
            " | map(.y)": [5, 3, None, 7],
            f'resample(r => time.parse("2026-01-05"), "day", '
            f"g => {{n: len(g)}}, by: {both}) | map(r => (r.a, r.b, r.n))":
            [[1, "x", 2], [1, "y", 1], [2, "x", 1]]}.items()})

    def test_two_fields_in_a_join_are_refused_if_they_are_ambiguous(self):
        for how in ("", ', how: "inner"', ', how: "anti"', ', how: "semi"'):
            self.check_fails(f"print(toJson(@t | joinBy(@u, .a, .b{how})))",
                             "`[.a, .b]`", "`.a, right: .b`")
        self.assert_fails(self.code(
            "[{a: 1, b: 2}] | joinBy([{a: 2, b: 1}], .a, .b)"), "`[.a, .b]`")

    def test_two_fields_join_one_variable_with_itself(self):
        self.write("t.csv", "id,boss\n1,\n2,1\n3,2\n")
        self.check({'@t | joinBy(@t, .boss, .id, how: "semi") | map(.id)':
                    [2, 3]}, ("list", "packed", "untyped list"))

    def test_options_of_joins(self):
        self.check({
            "@t | joinBy(@u | dropColumns([.a]), .a, .c) | count": 4,
            '@t | joinBy(@u, .b, right: .b, suffix: "2") | map(.a2)':
            [1, 2, 1, 1],
            '@t | joinBy(@u, .a, right: .c, how: "anti") | count': 4,
            '@t | joinBy(@u, .a, suffix: "_u", unique: True) | first':
            {"a": 1, "b": "x", "Net Sum": 5, "b_u": "x", "c": 10},
            "@t | joinBy(@t | countBy(.b), .b, right: .key) | map(.value)":
            [3, 1, 3, 3],
            "@t | countBy(.b) | joinBy(@u, .key, right: .b) "
            "| map(r => (r.key, r.value, r.c))": [["x", 3, 10], ["y", 1, 20]]})
        self.check_fails(
            "print(toJson(@u | joinBy(@t, .a, unique: True)))", "unique")

    def test_entries_of_a_summary(self):
        self.check({
            "@t | countBy(.b) | map(r => (r.key, r.value))":
            [["x", 3], ["y", 1]],
            "@t | countBy(.b) | maxBy(.value) | .key": "x",
            "@t | countBy(.b) | sortBy(.value) | map(.key)": ["y", "x"],
            "@t | countBy(.b) | keys | max": "y"})
        for f in ("min", "max"):
            for summary in ("countBy(.b)", "sumBy(.b, .a)", "meanBy(.b, .a)"):
                self.assert_refused(
                    self.code(f'files("t.csv") | csv | {summary} | {f}'),
                    f"{f}By(.value)", f"keys | {f}")


class Dates(Tables):
    def test_parts(self):
        r = seeds.generator("dates")
        # The days around New Year belong to the ISO weeks of either year.
        times = [datetime.datetime(year, 12, 27) + datetime.timedelta(
            day, r.randrange(86400)) for year in range(2019, 2028)
            for day in [*range(10), r.randrange(365), r.randrange(365)]]
        self.write("t.csv", "on,at\n" + "".join(
            f"{at.date()},{at.isoformat()}+05:30\n" for at in times))
        of_dates = {
            "year": lambda d: d.year, "quarter": lambda d: (d.month + 2) // 3,
            "month": lambda d: d.month, "day": lambda d: d.day,
            "monthName": lambda d: d.strftime("%B"),
            "week": lambda d: d.isocalendar()[:2],
            "weekday": lambda d: d.isoweekday(),
            "weekdayName": lambda d: d.strftime("%A"),
            "yearDay": lambda d: d.timetuple().tm_yday}
        of_times = {**of_dates, "date": lambda d: str(d.date()),
                    "hour": lambda d: d.hour, "minute": lambda d: d.minute,
                    "second": lambda d: d.second}
        queries = {}
        for column, kind, parts in (("on", "Date", of_dates),
                                    ("at", "Time", of_times)):
            for part, f in parts.items():
                cell, values = f"{column}.{part}", list(map(f, times))
                queries |= dict.fromkeys([
                    f"@t | map(.{cell})",
                    f"@t | columns(t => {{y: t.{cell}}}) | map(.y)",
                    'files("t.csv") | csv({on: time.Date, at: time.Time}) | '
                    f"map(.{column}) | map((d: time.{kind}) => d.{part})"],
                    values)
                queries[f"@t | countBy(.{cell}) | values | sort"] = sorted(
                    map(values.count, set(values)))
        self.check(queries, ("list", "packed", "split stream"))


class AbsentKeys(Tables):
    UNTYPED = ("untyped list", "stream", "split stream")

    def setUp(self):
        super().setUp()
        self.write("j.jsonl", '{"id": 1, "x": 2, "p": {"q": {"r": 3}}}\n'
                   '{"id": 2, "p": {"q": {}}}\n{"id": 3, "x": null, "p": {}}\n'
                   '{"id": 4}\n' * 20)

    def test_they_are_gaps_where_a_program_asks(self):
        queries = {}
        for path, value in ((".x", 2), (".p.q.r", 3)):
            gaps = [False, True, True, True]
            for code, values in {
                    f"r{path.replace('.', '?.')}": [value, None, None, None],
                    f"r{path} ?? 0": [value, 0, 0, 0],
                    f"r{path} == None": gaps, f"isMissing(r{path})": gaps,
                    f"r{path} != None": [not gap for gap in gaps]}.items():
                queries[f"@j | map(r => {code})"] = values * 20
            queries |= {
                f"@j | map(r => orNone(r{path} + 1))":
                [value + 1, None, None, None] * 20,
                f"@j | dropMissing({path}) | map(.id)": [1] * 20,
                f"@j | summarize(g => sum(g{path} ?? 1))": (value + 3) * 20,
                f"@j | summarize(g => sum(isMissing(g{path})))": 60,
                f"@j | columns(t => {{y: t{path} ?? 0}}) | map(.y)":
                [value, 0, 0, 0] * 20}
        self.check({**queries,
                    "@j | dropMissing([.id, .x]) | count": 20,
                    "@j | dropMissing | count": 20,
                    "@j | fillMissing({x: 9}) | map(.x)": [2, 9, 9, 9] * 20},
                   self.UNTYPED)

    def test_a_plain_read_is_an_error(self):
        for steps in ("map(.x)", "sumBy(.x)", "map(.p.q.r)",
                      "filter(r => r.x > 1)", "summarize(g => sum(g.x))",
                      "summarize(g => sum(g.x * 2))",
                      "summarizeBy(.id, g => {y: sum(g.typo * g.id)})"):
            self.check_fails(f"print(toJson(@j | {steps}))", "has no field",
                             sources=self.UNTYPED)

    def test_a_column_that_a_csv_file_lacks_is_an_error(self):
        self.write("t.csv", "a,b\n1,2\n")
        for steps in ("map(r => r.typo ?? 0)", "map(r => isMissing(r.typo))",
                      "map(r => orNone(r.typo))", "dropMissing(.typo)",
                      "columns(t => {y: t.typo ?? 0})",
                      "summarize(g => sum(g.a * g.typo))"):
            self.check_fails(f"print(toJson(@t | {steps}))", "typo")


class SmallForms(Tables):
    def test_a_row_is_appended(self):
        self.write("t.csv", "k,x\na,1\nb,2\n")
        self.check({'(@t + [{k: "all", x: sumBy(@t, .x)}]) | map(values)':
                    [["a", 1], ["b", 2], ["all", 3]]},
                   ("list", "packed", "untyped list"))

    def test_what_users_of_other_tools_write(self):
        self.write("t.csv", "k,mail,a,b\np,x@u.org,1,4\np,y@v.org,,2\n"
                   "q,z@u.org,3,\nq,,2,8\n")
        self.check({
            f"@t | columns(t => {{y: {code}}}) | map(.y)": cells
            for code, cells in {
                "len(t)": [4] * 4, "(1..=len(t)) / len(t)": [.25, .5, .75, 1],
                't.mail.split("@")[0]': ["x", "y", "z", None],
                't.mail.split("@").last()': ["u.org", "v.org", "u.org", None],
                "mean([t.a, t.b])": [2.5, 2, 3, 5],
                "rank(desc(t.a))": [3, None, 1, 2],
                "cumulative(t.a, max)": [1, 1, 3, 3]}.items()})
        self.check({
            "@t | columnsBy(.k, t => {y: len(t)}) | map(.y)": [2] * 4,
            "@t | summarizeBy(.k, g => {y: count(g.a)}) | map(.y)": [1, 2],
            "@t | summarize(g => g.mail | uniq | count)": 3,
            "@t | summarize(g => sum(g.b[g.a < 3]))": 12})

    def test_a_function_for_lists_gets_the_whole_column(self):
        self.write("t.csv", "k,a\nab,1\ncd,2\nab,3\n")
        self.check({
            f"@t | columns(t => {{y: {code}}}) | map(.y)": cells
            for code, cells in {
                "t.k.map(s => s.upper())": ["AB", "CD", "AB"],
                "t.k.sortBy(s => lower(s))": ["ab", "ab", "cd"],
                "t.k | map(len)": [2, 2, 2],
                "zip(t.a, t.a) | map((a, b) => a + b)": [2, 4, 6],
                "enumerate(t.a).map(p => p[0]) * t.a": [0, 2, 6]}.items()})
        self.check({
            '@t | summarize(g => g.k.filter(s => s.startsWith("a")))':
            ["ab", "ab"],
            "@t | summarize(g => [any(g.a > 2), all(g.a > 2)])":
            [True, False]})

    def test_what_is_meant_for_each_row_never_fills_a_column(self):
        self.write("t.csv", "k,a\nab,1\ncd,\nab,3\n")
        self.check({
            f"@t | columns(t => {{y: {code}}}) | map(.y)": cells
            for code, cells in {
                '(match t.k: "ab" if t.a > 1 => t.a * 2; "ab" => 0; s => '
                "len(s))": [0, 2, 6],
                "(t.k, t.a + 1)": [["ab", 2], ["cd", None], ["ab", 4]],
                "{b: t.a}": [{"b": 1}, {"b": None}, {"b": 3}],
                "display(t.a)": ["1", None, "3"],
                "((a, b) => a + b)(t.a, t.a)": [2, None, 6],
                "t.k.upper().reverse()": ["BA", "DC", "BA"],
                "len(t.k.trim())": [2] * 3, "t.k.upper()[..1]": list("ACA"),
                "(if t.a > 1: 2 elif isMissing(t.a): 1 else: 0)": [0, 1, 2]
            }.items()})
        self.assert_refused(
            self.code('csv("k\\nab") | columns(t => {n: len(t.k)})'),
            "`len(t)`", "`t.k.map(len)`")

    def test_a_mean_of_no_rows_is_a_gap(self):
        self.write("t.csv", "day,a\n2026-01-01,1\n2026-01-03,4\n")
        self.check({
            '@t | resample(.day, "day", g => {y: max(g.a) ?? 0}) | map(.y)':
            [1, 0, 4],
            "@t | summarizeBy(.day, g => {y: mean(g.a[g.a > 3])}) | map(.y)":
            [None, 4]})

    def test_a_zone_applies_to_times_that_have_none(self):
        self.write("t.csv", "a,b\n2026-03-29 01:30,2026-03-29T01:30:00Z\n"
                   "2026-03-29 03:30,2026-03-29T01:30:00Z\n")
        for steps in ('csv(zone: "Europe/Oslo")',
                      'csv | typed(zone: "Europe/Oslo")'):
            self.assert_prints(
                f'print(files("t.csv") | {steps} | toCsv | trim)',
                "a,b\n2026-03-29T01:30:00+01:00,2026-03-29T01:30:00Z\n"
                "2026-03-29T03:30:00+02:00,2026-03-29T01:30:00Z")
        self.assert_fails(self.code('csv("a\\n1", zone: "Oslo")'), "Oslo")

    def test_typed_keeps_a_zone_that_is_a_word(self):
        self.write("t.csv", "a,b,c\n" + "2026-03-29T01:30:00Z,"
                   "2026-03-29 01:30 UTC,2026-03-29 01:30\n" * 40)
        zoned = "2026-03-29T01:30:00Z"
        self.check({f"@t | {steps} | toCsv | lines | drop(1) | uniq":
                    [f"{zoned},{zoned},{zoned[:-1]}"] for steps in (
                        "typed",
                        "typed({a: time.Time, b: time.Time, c: time.Time})")})

    def test_a_separator_of_several_characters(self):
        rows = [[i, f"x:{i}", 'a::"b', ":"] for i in range(9000)]
        for mark in ("::", " | ", "\u2192"):
            text = "\n".join(mark.join(line) for line in [
                "abcd", *((str(i), x, '"a::""b"', '":"')
                          for i, x, _, _ in rows)])
            for name in ("t.csv", "u.csv"):
                self.write(name, text)
            for environment in ({}, SPLIT):
                done = self.code(
                    f'print(files("*.csv") | csv(separator: "{mark}") | '
                    "map(r => [r.a, r.b, r.c, r.d]) | toJson)", **environment)
                self.assertEqual(json.loads(self.assert_ok(done).text),
                                 rows * 2)
        self.write("t.csv", "a::b\n1::x:")
        self.assert_prints(
            'files("t.csv") | csv(separator: "::") | map(.b)', "x:")

    def test_unusual_numbers_in_packed_arithmetic(self):
        self.write("t.csv", "i,f,z,big,long,price\n" + "".join(
            f"{i - 600},{(i - 600) / 8 if i % 7 else ''},{i % 5},"
            f"{2**53 + i},1.{i:021}1,{i / 4:.2f}\n" for i in range(1300)))
        for code in ("t.i * t.z", "t.i * t.z * t.f", "t.i / 3 - t.f",
                     "t.big - t.i", "t.big * t.big", "t.i / t.z", "t.f / t.i",
                     "t.i * 4503599627370497 + 1", "t.f * 1e308 * 1e308",
                     "t.f * 1e308 * 9 - t.f * 1e308 * 9", "t.long * 2",
                     "t.f / lag(t.f) - 1", "t.z / sum(t.z)", "lag(t.i) + 1",
                     "t.f > t.z", "t.f <= -3 or not t.i != t.z", "t.i * limit",
                     "t.f >= limit and t.z == 1", "t.big == 9007199254740993",
                     "if t.f < 0: t.i else: t.f", "if t.z > 2: t.f * 2",
                     "if t.z > 0: t.i / t.z else: 0", "if t.i > 0: t.long",
                     "if t.f > 9: 1 elif t.z > 1: False else: lag(t.i)",
                     "if t.z: 1 else: 2", "t.i > word", "t.f == nothing",
                     "(t.i > 0) + 1", "if t.i > 0: word else: t.price",
                     "if t.i > 0: t.price else: 0.0", "lag(t.f, 600) * 2",
                     "lead(t.i, 3) - t.f", "(t.f - mean(t.f)) / stdev(t.i)",
                     "-t.f", "-t.i * 1.0", "abs(t.f * 0)", "abs(t.price)",
                     "sqrt(t.z)", "sqrt(t.f)", "-(t.i > 0)", "t.f ?? t.price",
                     "t.f ?? 0", "(t.f ?? 0) * 2", "(t.f ?? limit) + t.i",
                     "lag(t.price) ?? word", "t.f ?? nothing ?? 1",
                     "deltas(t.f)", "deltas(t.big)", "deltas(t.price)",
                     "ewm(t.f, span: 5)", "ewm(t.f, span: 0)", "ewm(t.big, 2)",
                     "interpolate(t.f)", "interpolate(lead(t.i, 3))",
                     "interpolate(t.f * 1e306)", "max(t.f) - min(t.f)",
                     "t.price / (max(t.price) - min(t.price) * limit)",
                     "t.i - sqrt(2 * sum(t.z) + len(t.z))",
                     "sum(t.z) / sum(t.price)", "t.z - min(t.price * -0.0)"):
            plain, packed = (
                done for _, done in self.runs(
                    'limit, word, nothing = 2.5, "+", json("null")\n'
                    f"print(@t | columns(t => {{y: {code}}}) | toCsv)\n"
                    f"print(@t | columns(t => {{y: {code}}}) | map(.y))",
                    ("list", "packed")))
            with self.subTest(code):
                self.assertEqual((packed.out, packed.err),
                                 (plain.out, plain.err))

    def test_names_for_a_file_without_a_header(self):
        self.write("t.csv", "a,1\nb,2\n" * 200)
        for environment in ({}, SPLIT):
            self.assert_prints(
                'print(files("t.csv") | csv(header: ["k", "x y"]) | '
                'sumBy(.k, ."x y"))', '["a": 200, "b": 400]', **environment)

    def test_a_failed_assertion_shows_the_difference_briefly(self):
        for name, odd in (("t", 777), ("u", 888)):
            self.write(f"{name}.csv", "id,x\n" + "".join(
                f"{i},{odd if i == 1500 else 0}\n" for i in range(3000)))
        for source, done in self.runs("assert @t == @u", ("list", "packed")):
            with self.subTest(source):
                self.assert_fails(done, "1500", "777", "888")
                self.assertLess(len(done.err), 1000)

    def test_an_assertion_narrows(self):
        code = "fn next(x: Int?) -> Int:\n  assert x != None\n  x + 1\n"
        self.assert_prints(code + "next(2)", "3")
        self.assert_fails(self.code(code + "next(None)"), "x != None")

    def test_a_record_converts_to_a_declared_type(self):
        code = ("type Sale = {shop: String, paid: Float}\n"
                "fn paid(s: Sale) -> Float: s.paid\n")
        self.assert_prints(
            code + 'r = {shop: "a", paid: 2}\ns: Sale = r\nprint(s, paid(r))',
            'Sale(shop: "a", paid: 2.0) 2.0')
        self.assert_refused(self.code(code + 'r = {shop: "a"}\npaid(r)'))


if __name__ == "__main__":
    unittest.main()
