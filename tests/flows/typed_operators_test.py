#!/usr/bin/python3
"""Each operation that a typed loop replaces (kernel/code/typed/operators.h)
has the value, type, error and warning of the original, for all kinds of
operands."""
import itertools
import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
import typed_tables as tables  # noqa: E402

# So many expressions of each test are tried, chosen by the seed.
ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (75 if shell.RELEASE else 10))
PRELUDE = """fn cell(x: Any) -> Any: [x][0]
fn int(x: Int): x
fn float(x: Float): x
fn string(x: String): x
fn date(x: time.Date): x
fn instant(x: time.Time): (x, x.zone)
fn kind(x: Any):
  match x:
    n: Int => "Int \\(n)"
    y: Float => "Float \\(y)"
    s: String => "String \\(len(s))"
    b: Bool => "Bool \\(b)"
    d: time.Date => "Date \\(d)"
    t: time.Time => "Time \\(t)"
    None => "None"
    _ => "other"
fn told(x: Any): (kind(x), show(x) | take(60))
nan, least = Float.nan, Int.MIN
"""
CELLS = [f"r.{name}" for name in tables.COLUMNS]
NUMBERS = ["r.i", "r.h", "r.f", "r.m", "r.z", "r.u", "r.l", "(r.h - 1)",
           "(r.f * 2)", "0", "(-1)", "3", "2.5", "9007199254740993", "nan",
           "least", "cell(3)", "cell(r.m)", "cell(r.l)", "cell(None)"]
TEXTS = ["r.s", "r.l", "r.c", "r.d", '""', '"ab"', '"abcdefghi"', '"3.1"',
         '"007"', '"2024-02-29"', '"2024-02-30"', '"\\(r.i)"', "cell(r.s)"]
MOMENTS = ["r.d", "r.t", "time.date(2024, 2, 29)", "time.date(9999, 12, 31)",
           "time.Date(2024, 2, 30)", "time.at(2024, 2, 29, 0, 0)",
           'time.at(2024, 2, 29, 1, 0, zone: "Europe/Berlin")', "cell(r.d)",
           "cell(r.t)"]
ORDERS, EQUALITIES = ["<", "<=", ">", ">="], ["==", "!="]


def combinations(operands, operators):
    return [f"{a} {operator} {b}"
            for a, b in itertools.product(operands, operands)
            if a.lstrip("(").startswith("r.") or b.lstrip("(").startswith("r.")
            for operator in operators]


class Csv(shell.ShellTest):
    FORM = "csv"
    ROWS = 400

    def setUp(self):
        super().setUp()
        if self.FORM == "parquet" and not tables.has_parquet():
            self.skipTest("needs duckdb")
        # The owner of the flow reads the first file by itself.
        count = 40 if self.FORM == "csv" else 200
        tables.write_tables(self.folder, self.FORM, seeds.generator("cells"), {
            f"t{n}": (tables.COLUMNS, count)
            for n in range(self.ROWS // count)})

    def flow(self, expression):
        """Some operators are only replaced outside of `try`."""
        return (f'files("t?.{self.FORM}") | {self.FORM} | map(r => (why = '
                f'(try: (_ = ({expression}); "") catch e: show(e)); (r.id, '
                f'if why == "": told({expression}) else: (why, "")))) | toMap')

    def difference(self, expressions):
        code = PRELUDE + "".join(
            f"for id, x in {self.flow(each)}: print({number}, id, x)\n"
            for number, each in enumerate(expressions))
        expected = tables.run_rows(self.folder, code)
        self.assertEqual(expected[0], 0, expected[2])
        found = tables.first_difference(
            tables.run(self.folder, code, M31_JIT="now"), expected)
        return found and f"{dict(enumerate(expressions))}\n{found}"

    def check(self, expressions):
        self.assertGreater(tables.typed_rows(
            self.folder, self.flow(expressions[0]), PRELUDE), 0)
        seeds.generator(self.id()).shuffle(expressions)
        chosen = expressions[:ROUNDS]
        with ThreadPoolExecutor(2) as pool:
            found = pool.map(self.difference, [
                chosen[at:at + 15] for at in range(0, len(chosen), 15)])
        report = "\n".join(filter(None, found))
        self.assertTrue(report == "", report)

    def test_arithmetic(self):
        self.check(combinations(NUMBERS, ["+", "-", "*", "/", "//", "%"]))

    def test_comparisons_of_numbers(self):
        self.check(combinations(NUMBERS, ORDERS + EQUALITIES))

    def test_comparisons_of_strings(self):
        self.check(combinations(TEXTS, ORDERS + EQUALITIES + ["in"]))

    def test_dates_and_times(self):
        self.check(combinations(MOMENTS, ORDERS + EQUALITIES + ["-"]))

    def test_operands_of_different_kinds(self):
        self.check(combinations(CELLS + ["True"], ["<", "==", "+"]))

    def test_casts_and_tests_of_types(self):
        self.check([form.replace("#", cell) for form in [
            "#", "# == None", "# ?? 0", "not #", "int(#)", "float(#)",
            "string(#)", "date(#)", "instant(#)", "abs(#)", "round(#)",
            "len(#)", "#.year()", "#.minute()", '# in ["ab", "7"]',
            "# in [1, 3]"] for cell in CELLS])

    def test_functions_of_numbers(self):
        self.check([form.replace("#", x) for x in NUMBERS[:9] for form in [
            "abs(#)", "abs(#) * r.i", "sign(#)", "floor(#)", "ceil(#)",
            "toInt(#)", "round(#, 1)", "round(#, r.i)", "sqrt(#)", "log(#)",
            "max(#, 0)", "min(#, 2.5) + 1", "clamp(#, 0, 3)", "pow(#, 2)"]])

    def test_choices(self):
        self.check([f"(if r.i > 3: cell({a}) else: cell({b}))"
                    for a, b in itertools.product(NUMBERS, NUMBERS)] + [
            f"orNone({a} * {b})" for a in NUMBERS[:9] for b in NUMBERS[:9]])

    def test_uses_of_a_chosen_cell(self):
        chosen = [f"({a} ?? {b})" for a in NUMBERS[:7] for b in NUMBERS] + [
            f"(if r.i > 3: {a} else: cell({b}) ?? r.f)"
            for a in NUMBERS[:9] for b in NUMBERS]
        self.check([form.replace("#", each) for each in chosen for form in [
            "#", "# * r.f", "r.i + #", "# > 3", "# == r.m", "float(#)",
            "(if r.f > 0: # else: cell(1))"]])

    def test_periods(self):
        self.check([form.replace("#", cell) for form in [
            "#.hour", "#.minute", "#.weekday", "#.date", "(#.date, #.hour)",
            '#.floor("week")', '#.floor("hour")', "#.floor(7min)",
            "(#.floor(7min), #.hour)", "#.floor(-1h)"]
            for cell in ["r.d", "r.t", "r.s", "r.i"]])

    def test_fields(self):
        self.check([
            'r["m"]', "r?.s", "{...r, i: r.m}.i", "{i: 5, ...r}.i",
            "{...r, x: 1}.m", "{r.m, r.d}", "(r.f, r.i * 2)[1]",
            "{...r, x: r.m}", "{...r, x: 1}.absent", "{...r, ...r.i}"])


class Json(Csv):
    FORM = "json"
    # With fewer, the owner may have read all splits before a mapper does.
    ROWS = 2000


class Parquet(Csv):
    FORM = "parquet"


if __name__ == "__main__":
    unittest.main()
