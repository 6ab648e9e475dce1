#!/usr/bin/python3
"""Files whose columns or quoting differ, and errors that name a line."""
import csv
import io
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ALL = 'files("20*.csv") | csv'


class Uneven(shell.ShellTest):
    def runs(self, code):
        for processors in "1", "2":
            yield self.run_shell("--processors", processors, "-c", code,
                                 M31_SPLIT_BYTES="100")

    def write_years(self):
        self.write("2023.csv", "cab,fare\n" + "x,10\n" * 90)
        self.write("2024.csv", "cab,fare\n" + "y,10\n" * 90)
        self.write("2025.csv", "cab,Tip,fare\n" + "x,2,20\n" * 90)

    def test_a_column_that_only_a_later_file_has(self):
        self.write_years()
        for ending, printed in [
                (" | sumBy(.Tip)", "180"), (" | count({Tip: 2})", "90"),
                (" | sumBy(.cab, .Tip)", "x\t180\ny\t0"),
                (" | count(r => r.Tip == 2 and r.fare > 0)", "90"),
                (" | topBy(.Tip, 1) | toCsv", "cab,fare,Tip\nx,20,2"),
                (" | dropMissing(.cab) | sumBy(.cab, .Tip)", "x\t180\ny\t0"),
                (" | sortBy(.cab) | sumBy(.cab, .Tip)", "x\t180\ny\t0"),
                ("({Tip: Int?}) | count(r => r.Tip == None)", "180")]:
            for done in self.runs(ALL + ending):
                self.assertEqual(self.assert_ok(done).text.strip(), printed)
                self.assertNotIn("2023.csv", done.complaint)

    def test_a_column_that_no_file_has_is_an_error(self):
        self.write_years()
        for ending, error in [(" | sumBy(.top)", "TypeError"),
                              (" | sumBy(.cab, .top)", "BadData"),
                              ("({top: Int?}) | count", "BadData")]:
            for done in self.runs(ALL + ending):
                self.assert_fails(done, error, "`top`: the columns are cab, "
                                  "fare, Tip")
        self.assert_fails(self.code(f"{ALL} | sumBy(.Fare)"), "letter case")
        self.assert_fails(self.code(f"{ALL} | filter(r => r.top > 0)"),
                          "add `| typed`")
        self.assert_prints(f"{ALL} | typed | filter(r => r.Tip == 2) | len",
                           "90")

    def test_backslashes_before_quotes(self):
        rng = random.Random(1)
        cells = ['said "no" twice'] + [
            "".join(rng.choices('"\\,\n a', k=rng.randint(1, 5))) + "."
            for _ in range(12000)]
        text = io.StringIO()
        csv.writer(text, doublequote=False, escapechar="\\",
                   quoting=csv.QUOTE_ALL).writerows(
            [["id", "note"]] + list(enumerate(cells)))
        self.write("a.csv", text.getvalue())
        for done in self.runs('files("a.csv") | csv | map(.note) | list'
                              ' | map(s => "\\(s)") | join("|")'):
            self.assertEqual(self.assert_ok(done).text, "|".join(cells) + "\n")

    def test_a_backslash_before_a_closing_quote_stays(self):
        self.write("a.csv", 'path,n\n"C:\\\\in\\",1\n"D:\\",2\n')
        self.assert_prints('files("a.csv") | csv({path: String}) | map(.path)',
                           "C:\\\\in\\\nD:\\")

    def test_a_late_backslash_is_named(self):
        for cell in '"a \\"b\\" c"', '"5\\""':
            self.write("a.csv", "id,note\n" + "1,x\n" * 20000 + f"2,{cell}\n")
            self.assert_fails(self.code('files("a.csv") | csv | list'),
                              "line 20002", "backslash")

    def test_an_error_about_a_value_names_its_line(self):
        good = '{"page":"a","ms":3}\n' * 70
        for bad in '{"page":"a"}', '{"page":"a","ms":"x"}', "7":
            self.write("a.jsonl", f"{good}{bad}\n{good}")
            for ending in ["sumBy(.page, .ms)", "map(r => r.ms * 2) | sum",
                           "filter(r => r.ms - 1 > 0)"]:
                for done in self.runs(f'files("a.jsonl") | json | {ending}'):
                    self.assert_fails(done, "a.jsonl, line 71")

    def test_an_item_from_another_core_keeps_its_line(self):
        for name in "ab":
            numbers = [0 if (name, n) == ("b", 7000) else n
                       for n in range(1, 9000)]
            self.write(name + ".csv", "n,note\n" + "".join(
                f'{n},"two\nlines"\n' for n in numbers))
            self.write(name + ".json", "".join(
                f'{{"n":{n}}}\n' for n in numbers))
        for reader, line in ("csv", 14000), ("json", 7000):
            for size in "100", "3000", "100000":
                done = self.run_shell(
                    "--processors", "2", "-c",
                    f'for n in files("*.{reader}") | {reader} | map(.n)'
                    " | filter(n => n % 3 == 0): _ = 1 // n",
                    M31_SPLIT_BYTES=size)
                self.assert_fails(
                    done, f"while reading b.{reader}, line {line}\n")

    def test_an_error_after_the_reading_names_no_line(self):
        self.write("a.jsonl", '{"ms":3}\n' * 9)
        for ending in "list", "take(2) | list":
            done = self.code(f'rows = files("a.jsonl") | json | {ending}\n'
                             "rows[0].nope")
            self.assert_fails(done, "nope")
            self.assertNotIn("while reading", done.complaint)


if __name__ == "__main__":
    unittest.main()
