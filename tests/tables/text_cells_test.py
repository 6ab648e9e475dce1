#!/usr/bin/python3
"""What operations do with numerals, undecided cells and empty cells."""
import decimal
import unittest

from oracle_test import LITTLE_MEMORY
from parquet_test import seeds, shell

STREAM = 'files("a.csv") | csv'
# The last one is an ordinary list of rows, and the second a packed one.
FORMS = (STREAM, f"({STREAM} | list)", f"[r for r in {STREAM}]")
NUMERALS = ["-5", "-05", "0", "00", "3.1", "3.10", "007", "7", "08", "9", "10",
            "100", "1e3", "9007199254740993", "09007199254740992",
            "18446744073709551615", "18446744073709551614"]
RANKINGS = ("map(.x) | max", "map(.x) | min", "maxBy(.x)", "minBy(.x)",
            "map(.x) | top(1)", "topBy(.x, 1)", "count(r => r.x < r.y)",
            "summarizeBy(.g, g => g.map(.x).max())",
            "summarizeBy(.g, g => g.topBy(.x, 1))")


def by_value(cells):
    return sorted(cells, key=lambda cell: (decimal.Decimal(cell), cell))


class Cells(shell.ShellTest):
    def table(self, cells):
        """The column `y` has the cells of `x` in reverse."""
        self.write("a.csv", "g,x,y\n" + "".join(
            f"1,{x},{y}\n" for x, y in zip(cells, reversed(cells))))

    def gives(self, words, expected, **environment):
        if isinstance(expected, list):
            words += ' | map(x => "\\(x)") | join(" ")'
            expected = " ".join(expected)
        code = "\n".join(f"print({rows} | {words})" for rows in FORMS)
        with self.subTest(words, **environment):
            done = self.assert_ok(self.code(code, **environment))
            self.assertEqual(done.complaint, "")
            self.assertTrue(done.text == f"{expected}\n" * len(FORMS),
                            done.text[:500])

    def refuses(self, words, *said, forms=FORMS):
        for rows in forms:
            with self.subTest(f"{rows} | {words}"):
                self.assert_fails(self.code(f"print({rows} | {words})"), *said)


class Numerals(Cells):
    def shuffled(self, cells, copies):
        cells = cells * copies
        seeds.generator("numerals").shuffle(cells)
        self.table(cells)
        return cells

    def test_a_sort_goes_by_value_and_puts_other_text_last(self):
        texts, numerals = ["3.9.2", "abc"], by_value(NUMERALS)
        for copies, environment in (1, {}), (300, {}), (300, LITTLE_MEMORY):
            self.shuffled(NUMERALS + texts + [""], copies)
            up, down = ([cell for cell in cells + ["None"]
                         for _ in range(copies)]
                        for cells in (numerals + texts,
                                      numerals[::-1] + texts[::-1]))
            for words, expected in [
                    ("map(.x) | sort", up), ("sortBy(.x) | map(.x)", up),
                    ("sortBy(r => (r.g, r.x)) | map(.x)", up),
                    ("sortBy(.x) | take(5) | map(.x)", up[:5]),
                    ("sortBy(.x, True) | map(.x)", down),
                    ("sortBy(.x, True) | take(5) | map(.x)", down[:5]),
                    ("sortBy(r => desc(r.x)) | map(.x)", down),
                    ("countBy(.x) | keys", ["None"] + numerals + texts)]:
                self.gives(words, expected, **environment)

    def test_many_different_keys_are_counted_in_order(self):
        cells = self.shuffled(["007"] + [str(n) for n in range(2000)], 1)
        for environment in {}, LITTLE_MEMORY:
            self.gives("countBy(.x) | keys", by_value(cells), **environment)

    def test_the_largest_and_the_smallest(self):
        for copies in 1, 300:
            cells = self.shuffled(NUMERALS + [""], copies)
            up = by_value(filter(None, cells))
            self.gives("map(.x) | max", up[-1])
            self.gives("minBy(.x) | .x", up[0])
            self.gives("map(.x) | top(3)", up[:-4:-1])
            self.gives("topBy(.x, 3) | map(.x)", up[:-4:-1])
            self.gives("summarizeBy(.g, g => {x: g.map(.x).max()}) | map(.x)",
                       up[-1:])
            self.gives("count(r => r.x < r.y)", sum(
                up.index(x) < up.index(y)
                for x, y in zip(cells, reversed(cells)) if x and y))

    def test_other_text_is_neither_larger_nor_smaller(self):
        many = [str(n) for n in range(6000)]
        for cells in ["007", "?"], ["?"] + many, many + ["?"]:
            self.table(cells)
            for words in RANKINGS:
                self.refuses(words, "TypeError", 'missing: ["?"]', "types:")
            self.gives("describe | map(.max) | last", "?")

    def test_a_numeral_that_meets_a_number(self):
        self.table(["09", "10", "007", "7"])
        for test, count in [
                ("r.x == 9", 1), ("r.x != 7", 2), ("r.x == 7.0", 2),
                ('r.x == "7"', 1), ("r.x <= 7", 2), ("r.x > 9", 1),
                ('r.x < "5"', 3), ("r.x in [7, 8]", 2), ("r.x in 8..10", 1),
                ("r.x + 1 == 10", 1), ("r.x * r.y == 63", 2)]:
            self.gives(f"count(r => {test})", count)
        self.gives("count({x: 9})", 1)
        self.gives("sumBy(.x)", 33)
        self.gives("countBy(.x) | len", 4)
        self.refuses("map(r => r.x + r.y) | list", "Float.parse")

    def test_digits_beyond_int_have_an_order_but_no_arithmetic(self):
        self.table(["5", "18446744073709551615"])
        self.gives("count(r => r.x > 6)", 1)
        self.refuses("map(r => r.x * 2) | list", "too many digits")

    def test_a_join_with_numbers_from_both_sides(self):
        self.table(["12", "7", "007", "abc", "-03", "08"] * 200)
        numbers = "[{x: n, g: 1} for n in [7, 12, -3, 5]]"
        for key in ".x", "r => (r.g, r.x)":
            for environment in {}, LITTLE_MEMORY:
                self.gives(f"joinBy({numbers}, {key}, inner: True) | count",
                           800, **environment)
                self.assert_prints(
                    f"{numbers} | spread | joinBy({STREAM}, {key}, "
                    "inner: True) | count", "800", **environment)
        self.gives(f'joinBy({STREAM} | uniqBy(.x), .x, inner: True) | count',
                   1200)


class Undecided(Cells):
    COLUMNS = [
        (['"1,200"', '"3,400"'], 'decimal: ","'),
        (["01/02/2025", "03/04/2025"], "dayFirst: True"),
        (["$5", "€7"], "formatted: True"),
        ([f"1/{day}/2025" for day in range(1, 31)] + ["soon"], "missing: [")]

    def test_they_can_be_grouped_and_compared_with_strings(self):
        for cells, _ in self.COLUMNS:
            self.table(cells)
            self.gives("countBy(.x) | len", len(cells))
            self.gives("describe | len", 3)
            self.gives('count(r => r.x == "%s")' % cells[0].strip('"'), 1)

    def test_each_reason_names_its_option(self):
        for cells, option in self.COLUMNS:
            self.table(cells)
            self.refuses("sortBy(.x)", option)
            self.refuses("sumBy(.x)", option)

    def test_they_have_no_order_and_no_value(self):
        self.table(self.COLUMNS[1][0])
        day = "time.date(2025, 1, 2)"
        for words in RANKINGS + (
                "map(.x) | sort", "sortBy(r => (r.g, r.x))",
                "sortBy(r => desc(r.x))", 'count(r => r.x < "2025")',
                "map(r => r.x - r.y)", "map(r => r.x + r.y)", "map(.x.month)",
                "map(.x.iso())", f"count(r => r.x == {day})", "count({x: 5})",
                f"count(r => r.x in [{day}])", "count(r => r.x != 5)",
                f"joinBy([{{x: {day}}}], .x)", "joinBy([{x: 5}], .x)",
                f"joinBy([{{g: 1, x: {day}}}], .g, asOf: .x)"):
            self.refuses(words, "dayFirst")


class Dates(Cells):
    def test_strings_whose_spelling_does_not_have_their_order(self):
        summer = [f"2025-03-01T10:{n:02}:00+02:00" for n in range(40)]
        for cells in (["12/30/2024", "1/15/2025"],
                      summer + ["2025-03-01T09:00:00Z"]):
            self.write("a.jsonl", "".join(f'{{"x":"{x}"}}\n' for x in cells))
            rows = 'files("a.jsonl") | json'
            for words in "sortBy(.x) | take(1)", "topBy(.x, 1)":
                self.refuses(words, "`| typed`",
                             forms=(rows, rows + " | list"))
            self.assert_prints(f"({rows} | typed | maxBy(.x)).x.year", "2025")
        self.assert_prints('xs: List[Any] = ["1/15/2025", "n"]\nsort(xs)[1]',
                           "n")
        self.assert_fails(self.code(
            'xs: List[Any] = ["2024-01-01", time.date(2025, 1, 1)]\nsort(xs)'),
            "`| typed`")

    def test_a_date_cell_is_compared_with_a_string_by_its_iso_spelling(self):
        for cells in (["12/30/2024", "1/15/2025", "10/2/2025"],
                      ["2024-12-30", "2025-01-15", "2025-10-02"]):
            self.table(cells)
            for typed in "", "typed | ":
                self.gives(typed + 'count(r => r.x >= "2025-01-01")', 2)
                self.gives(typed + 'count(r => r.x > "2025-02")', 1)

    def test_a_key_meets_its_text_whichever_keys_came_first(self):
        self.write("days.csv", "x\n13.1.2024\n14.1.2024\n")
        self.write("text.csv", "x\nunknown\n14.1.2024\n")
        for first in '"a", "b", "c"', "1, 2, 3", 'True, "b", 3':
            code = f"""
fn keys() -> List[Any]:
  first: List[Any] = [{first}]
  first + (files("days.csv") | csv | map(.x) | list)
text = files("text.csv") | csv | map(.x) | list
for all in [keys() + text, (keys() | take(3)) + text + (keys() | drop(3))]:
  print(len(all | distinct), len(all | freq), len(all | countBy(x => x)))
fn has(counts: Map[Any, Int], key: Any) -> Bool: key in counts
counts = keys() | freq
print(has(counts, text[1]), sys.gather([spawn has(counts, text[1])]))
"""
            with self.subTest(first):
                self.assertEqual(self.assert_ok(self.code(code)).text,
                                 "6 6 6\n6 6 6\nTrue [True]\n")

    def test_a_join_meets_its_text_whichever_keys_came_first(self):
        day, text = "time.date(2024, 1, 2)", '"2024-01-02"'
        for mine, theirs in (day, text), (text, day):
            for first in "5", '"x"', "True", "time.date(2020, 1, 1)":
                for source in "a", "spread(a)":
                    self.assert_prints(f"""
a: List[Any] = [{{k: {mine}}}, {{k: {mine}}}]
b: List[Any] = [{{k: {first}, v: 0}}, {{k: {theirs}, v: 1}}]
{source} | joinBy(b, .k) | map(.v)""", "1\n1")

    def test_a_text_cell_is_a_date_where_one_is_required(self):
        self.table(["2025-01-30", "2025-03-01"])
        self.gives("map(.x.month)", ["1", "3"])
        self.gives("map(.x.iso())", ["2025-01-30", "2025-03-01"])
        self.gives("map(r => r.y - r.x)", ["30", "-30"])
        self.table(["2025-01-30T10:00:00Z", "2025-01-30T11:00:00Z"])
        self.gives("map(.x.hour)", ["10", "11"])
        self.gives("map(r => r.y - r.x)", ["1h", "-1h"])
        for typed in "", "typed | ":
            self.refuses(typed + "count(r => r.x == time.date(2025, 1, 30))",
                         "`t.date()`")


class Empty(Cells):
    def test_the_functions_of_strings_pass_none_on(self):
        self.table(["Ab", ""])
        for call, expected in [
                ("r.x.trim()", "Ab"), ("lower(r.x)", "ab"), ("r.x[0..1]", "A"),
                ('r.x.replace("b", "c").upper()', "AC"), ("r.x[1..]", "b"),
                ('r.x.split("b")', '["A", ""]'), ("r.x.trimEnd()", "Ab"),
                ('r.x.padLeft(3, "0")', "0Ab")]:
            self.gives(f"map(r => {call})", [expected, "None"])
        self.gives("map(.x) | map(upper)", ["AB", "None"])
        for test in ('r.x.startsWith("A")', 'r.x.contains("b")', '"b" in r.x',
                     'r.x.matches("^A")', "isLetter(r.x)", "not isEmpty(r.x)"):
            self.gives(f"map(r => {test})", ["True", "False"])
        self.refuses("map(r => len(r.x))",
                     "does not take a value of type None")

    def test_comparing_none_with_an_empty_string_is_an_error(self):
        self.table(["a", "", ""])
        self.assert_fails(self.code(STREAM + ' | count(r => r.x == "")'),
                          "`x == None`")


if __name__ == "__main__":
    unittest.main()
