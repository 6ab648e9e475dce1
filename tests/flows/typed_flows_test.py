#!/usr/bin/python3
"""Generated flows over generated tables print the same with typed loops as
row by row, including warnings and errors. M31_TEST_ROUNDS sets the number of
cases."""
import os
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
import typed_tables as tables  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (16 if shell.RELEASE else 3))
PRELUDE = """fn grade(r, least: Int):
  if r.i == None: return -1
  total = 0
  for n in 0..3: if r.i > n + least: total += 1
  total
fn grown(var xs: List[Int], x): (xs.append(len(show(x))); sum(xs))
fn width(r): (xs = [1]; ys = xs; grown(xs, r.i) + grown(xs, r.s) + len(ys))
limit, known = 2, toSet([1, 7, 2.5, "ab"] | map(x => (y: Any = x; y)))
"""
TESTS = ["r.i > 0", "r.m <= 2.5", "r.f >= r.m", 'r.s != "a"', "r.m != None",
         "r.d < time.date(2024, 3, 1)", "r.i != limit", "grade(r, 0) > 0",
         '"a" in (r.s ?? "")', "r.id % 3 > 0", "1 <= r.i < 100", "r.i == 7",
         'r.s in ["a", "b", "ab"]', 'r.s >= "ab"', 'r.s == "ab"', "r.m > 1",
         "r.d == time.date(2024, 2, 29)", "r.t >= time.date(2024, 2, 29)",
         "r.i in known", "r.f < limit", "r.h > 2.5", "r.z <= 1"]
VALUES = ["r.i", "r.m", "r.f", "r.z", "r.h", "r.id", "r.m * (1 - r.i)",
          "(r.m ?? 0) * (r.i ?? 1)", "r.id / 4", "r.id * r.h", "width(r)",
          "(if r.i > 1: r.m else: 0)", "(try: 10 // r.i catch e: 0)"]
KEYS = [f"r.{name}" for name in tables.COLUMNS] + [
    "r.id % 50", "r.id", "grade(r, 1)", '"k\\(r.id % 3)"', "r.i > 1",
    "(if r.id % 2 == 0: r.i else: r.c)"]


class Program:
    def __init__(self, chance, form):
        self.pick, self.chance, self.form = chance.choice, chance, form
        self.keys, self.values = list(KEYS), list(VALUES)

    def source(self, pattern):
        return f'files("{pattern}.{self.form}") | {self.form}'

    def key(self):
        a, b = self.pick(self.keys), self.pick(self.keys)
        return self.pick([a, a, f"({a}, {b})", f"{{a: {a}, b: {b}}}"])

    def value(self):
        return self.pick(self.values)

    def test(self):
        return self.pick([" and ", " and ", " or "]).join(
            self.chance.sample(TESTS, self.pick([1, 1, 2, 3])))

    def join(self):
        how = self.pick(["left", "inner", "inner", "semi", "anti"])
        ours = self.pick(["r.i", "r.s", "r.c", "r.l", "r.h", "r.id % 9",
                          "(r.i, r.s)", "r.z", "r.t", "(r.f, r.id % 2)"])
        theirs = self.pick([ours] * 6 + ["r.i", "r.c", "r.m"])
        if how in ("left", "inner"):
            self.keys += ["r.d2", "r.b2", "r.m2", "r.id2"] * 2
            self.values += ["r.m2", "r.id2 * 2", "r.m - r.m2"] * 2
        return (f"joinBy({self.source('other')}{self.pick(['', ' | list'])}, "
                f'r => {ours}, r => {theirs}, how: "{how}")')

    def stage(self):
        return self.pick([
            self.join, self.join, lambda: f"filter(r => {self.test()})",
            lambda: f"filter(r => {self.test()})",
            lambda: f"map(r => {{...r, f: {self.value()}}})",
            lambda: "flatMap(r => if r.i > 2: [r, r] else: [r])"])()

    def end(self):
        key, value = f"r => {self.key()}", f"r => {self.value()}"
        return self.pick([
            "count", f"sumBy({value})", f"meanBy({value})", f"countBy({key})",
            f"sumBy({key}, {value})", f"sumBy({key}, {value}) | top(3)",
            f"map({key}) | list", f"map({key}) | distinct | count", "last(2)",
            f"map({key}) | toSet", f"topBy({value}, 2) | map(.id)",
            "find(r => r.id > 200)", f"map({value}) | take(230) | list",
            *[f"summarizeBy({key}, g => {{n: len(g), a: g.sumBy({value}), "
              f"b: g.filter(r => {self.test()}).map(r => {self.value()})"
              f".{self.pick(['sum', 'toSet', 'list', 'count'])}()}})"] * 4])

    def flow(self):
        stages = [self.stage() for _ in range(self.chance.randrange(4))]
        return " | ".join([self.source("t?"), *stages, self.end()])


def columns_of_file(chance, may_differ):
    columns = dict(tables.COLUMNS)
    if may_differ and chance.random() < 0.4:
        a, b, c = chance.sample(sorted(columns), 3)
        columns[a] = columns.pop(a) if chance.random() < 0.5 else columns[b]
        if chance.random() < 0.3:
            del columns[c]
    return columns


def difference(form, number):
    chance = seeds.generator(form, number)
    files = {f"t{n}": (columns_of_file(chance, n > 0 and number % 2), 80)
             for n in range(5)}
    flows = [Program(chance, form).flow() for _ in range(6)]
    # The error of the last flow is not caught, and so names its row.
    code = PRELUDE + "".join(f"try: print({flow}) catch e: print(e)\n"
                             for flow in flows[1:]) + flows[0]
    with tempfile.TemporaryDirectory() as folder:
        tables.write_tables(folder, form, chance, {
            **files, "other": (tables.COLUMNS, 9)},
            chance.choice([0, 0.003, 0.1]))
        expected = tables.run_rows(folder, code)
        if expected[0] > 1:
            return expected[2]
        found = tables.first_difference(
            tables.run(folder, code, chance.choice([1, 2]),
                       M31_JIT=chance.choice(["now", "now", "off"])), expected)
    return found and f"case {number}:\n{code[len(PRELUDE):]}\n{found}"


class Csv(shell.ShellTest):
    FORM = "csv"

    def setUp(self):
        super().setUp()
        if self.FORM == "parquet" and not tables.has_parquet():
            self.skipTest("needs duckdb")

    def test_generated_flows(self):
        with ThreadPoolExecutor(2) as pool:
            found = pool.map(difference, [self.FORM] * ROUNDS, range(ROUNDS))
        report = "\n".join(filter(None, found))
        self.assertTrue(report == "", report)

    def test_missing_values_stay_in_the_typed_loop(self):
        columns = {name: (*tables.COLUMNS[name][:2], [None], [])
                   for name in "imsd"}
        tables.write_tables(
            self.folder, self.FORM, seeds.generator("missing"),
            {name: (columns, 200)
             for name in ("t0", "t1", "t2", "t3", "t4", "other")})
        source = Program(seeds.generator(), self.FORM).source
        for processors, rest in enumerate([
                "filter(r => r.i > 1) | sumBy(r => (r.m ?? 0) * 2)",
                "summarizeBy(r => (r.s, r.d), g => g.meanBy(.m))",
                f"joinBy({source('other')}, .i) | countBy(.s2)",
                "filter(r => grade(r, limit) > 0) | map(.m) | list"], 1):
            # A join needs whole objects of JSON, which are not typed.
            if self.FORM == "json" and "join" in rest:
                continue
            with self.subTest(rest):
                flow = f"{source('t?')} | {rest}"
                self.assertGreater(tables.typed_rows(
                    self.folder, flow, PRELUDE, processors=processors), 0)
                self.assertEqual(tables.typed_rows(
                    self.folder, flow, PRELUDE, M31_TYPED="off"), 0)

    @unittest.skipUnless(tables.has_parquet(), "needs duckdb")
    def test_untidy_rows_are_saved_as_parquet_alike(self):
        source = Program(seeds.generator(), self.FORM).source
        stages = ["", "filter(r => r.id % 3 > 0) | map(r => {r.m, r.s, r.d, "
                  "r.l, x: (r.m ?? 0) * 2, y: r.f, z: r.id + 1}) | "]
        for rarity in 0, 0.1:
            tables.write_tables(
                self.folder, self.FORM, seeds.generator(f"saved {rarity}"),
                {f"t{i}": (tables.COLUMNS, 60) for i in range(3)}, rarity)
            code = "".join(
                f'{source("t?")} | {stage}host.save("o.parquet")\n'
                'for r in files("o.parquet") | parquet: print(show(r))\n'
                for stage in stages)
            expected = tables.run_rows(self.folder, code)
            self.assertEqual(expected[0], 0, expected[2])
            self.assertIsNone(tables.first_difference(
                tables.run(self.folder, code, M31_SPLIT_BYTES="3000"),
                expected))


class Json(Csv):
    FORM = "json"


class Parquet(Csv):
    FORM = "parquet"


if __name__ == "__main__":
    unittest.main()
