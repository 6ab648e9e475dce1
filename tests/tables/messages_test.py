#!/usr/bin/python3
"""What warnings and errors say about cells, and what they never contain."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

READ = 'files("a.csv") | csv'


class Warnings(shell.ShellTest):
    def run_on(self, text, words):
        self.write("a.csv", text)
        return self.assert_ok(self.code(f"{READ} | {words}"))

    def assert_warns(self, text, words, *said):
        complaint = self.run_on(text, words).complaint
        self.assertEqual(complaint.count("warning"), 1, complaint)
        for each in said:
            self.assertIn(each, complaint)

    def test_a_column_of_dates_that_stays_undecided(self):
        for text, said in [
                ("01/02/2025\n03/04/2025", "dayFirst: True"),
                ("30.09.25\n01.10.25", "dayFirst: True"),
                ("13/01/2025\n01/13/2025", "missing: ["),
                ("2025-09-30\n1.10.2025\nsoon", "missing: [")]:
            with self.subTest(text):
                done = self.run_on("day\n" + text, "typed")
                self.assertEqual(done.complaint, "")
                self.assert_fails(
                    self.code(READ + " | typed | sortBy(.day)"), said)

    def test_a_comparison_that_can_never_match(self):
        text = "day,at,paid,month,n,answer\n" + 2 * (
            "2026-01-05,2026-01-05 10:00,true,09,1,yes\n")
        for words, said in [
                ("count(r => r.answer == True)", "String never equals"),
                ("count(r => r.n != True)", "Int never equals"),
                ("typed | count(r => r.paid == 1)", "Bool never equals"),
                ('typed | count(r => r.paid == "yes")', 'string "yes"'),
                ('typed | count(r => r.day == "2026-01")', '"2026-01"')]:
            with self.subTest(words):
                self.assert_warns(text, words, said)
        for test, said in [("r.day == 2026", "Date never equals"),
                           ("r.at == r.day", "`t.date()`")]:
            self.assert_fails(
                self.code(f"{READ} | typed | count(r => {test})"), said)

    def test_everyday_comparisons_are_quiet(self):
        text = ("room,day,paid,v\n12,2026-01-05,true,3.10.11\n"
                "12a,,false,3.9.2\n")
        for test in ("r.room == 12", 'r.room != "12a"',
                     "r.day == None", 'r.day == "2026-01-06"',
                     "r.paid == False", "r.day == time.date(2026, 1, 6)"):
            for typed in "", "typed | ":
                with self.subTest(typed + test):
                    done = self.run_on(text, f"{typed}count(r => {test})")
                    self.assertEqual(done.complaint, "")

    def test_a_join_over_a_stream_loses_no_cell(self):
        rows = b'{"id":1}\n{"id":2,"note":"mine"}\n'
        join = 'joinBy([{id: 2, note: "theirs"}], .id) | last | toJson'
        self.assert_fails(self.code(f"stdin | json | {join}", stdin=rows),
                          "`note`", "`| list`")
        done = self.code(f"stdin | json | list | {join}", stdin=rows)
        self.assertEqual(done.text,
                         '{"id":2,"note":"mine","note2":"theirs"}\n')

    def test_the_last_column_takes_the_rest_of_its_line(self):
        self.write("a.csv", " PID CMD\n   1 init\n  22 sh -c ls\n")
        done = self.code(READ + '(separator: "blanks") | map(.CMD)')
        self.assertEqual(done.text, "init\nsh -c ls\n")
        self.assertIn("a.csv, line 3", done.complaint)

    def test_a_time_after_2262_keeps_its_value(self):
        text = "until\n9999-12-31 23:59:59\n2026-01-05 10:00:00\n"
        done = self.run_on(text, "typed | sortBy(.until) | map(.until)")
        self.assertEqual((done.text, done.complaint),
                         ("2026-01-05T10:00:00Z\n9999-12-31 23:59:59\n", ""))


class Errors(shell.ShellTest):
    def test_they_name_the_file_line_and_column_of_a_cell(self):
        self.write("a.csv", 'id,n,day\n"1\n1",5,2025-09-30\n\n'
                   "2,?,2025年9月30日\n")
        for words in (" | map(.n) | sum", " | sumBy(.id, .n)", "({n: Int})",
                      " | map(r => r.n * 2)", " | typed | map(.n) | max",
                      " | map(.n) | median", " | typed({n: Int})",
                      " | map(r => round(r.n))", " | map(.n) | stdev"):
            with self.subTest(words):
                self.assert_fails(self.code(READ + words), "a.csv, line 5",
                                  "column `n`", 'missing: ["?"]')
        for words in "({day: time.Date})", " | typed({day: time.Date})":
            self.assert_fails(self.code(READ + words), "a.csv, line 5",
                              "column `day`", '"%Y年%m月%d日"')

    def test_they_name_the_cause(self):
        for code, said in [
                ('json("[{\\"n\\": 1}, {\\"n\\": \\"1,5\\"}]") | typed '
                 "| sumBy(.n)", 'add `decimal: "."` or `decimal: ","`'),
                ('csv("Day\\n1")[0].day', "it has Day"),
                ('csv("d\\n45696")[0].d.floor("month")', "(1899, 12, 30)"),
                ('["[{}]"] | spread | json | typed', "`flatten`"),
                ('json("```json\\n1\\n```")', "Markdown")]:
            with self.subTest(code):
                self.assert_fails(self.code(code), said)

    def test_the_order_of_day_and_month_is_not_guessed(self):
        self.write("a.csv", "day\n01/02/2025\n")
        for words in "({day: time.Date})", " | typed({day: time.Date})":
            self.assert_fails(self.code(READ + words), "dayFirst: True")

    def test_they_hold_no_terminal_escapes_of_the_data(self):
        self.write("a.csv", "a,b\033]0;title\007\n\033[2J\u009b1mx,1\n")
        self.write("n\033[2J.csv", "a\n1\n")
        for code in (READ + "({z: Int})", READ + ' | sql("select z")',
                     READ + " | map(r => Int.parse(r.a))",
                     READ + " | map(r => r.z)", 'files("n*") | csv({a: Bool})',
                     READ + " | each(r => raise errors.ValueError(r.a))",
                     f"r = first({READ})\n"
                     "_ = sys.spawn(() => Int.parse(r.a), [])\n"
                     "while len(fibrils()) > 1: sys.sleep(1ms)"):
            with self.subTest(code):
                done = self.code(code)
                self.assert_fails(done)
                self.assertNotRegex(done.complaint, "[\033\007\u009b]")


class Files(shell.ShellTest):
    def test_rows_know_their_file(self):
        for name, n in ("a", 1), ("b", 2):
            self.write(name + ".csv", f"n\n{n}\n{n}\n")
            self.write(name + ".json", f'{{"n": {n}}}\n' * 2)
        for form, reader in [("csv", "csv"), ("csv", "csv({n: Int})"),
                             ("json", "json | filter(r => r.n > 0)")]:
            self.assert_prints(
                f'files("*.{form}") | {reader} | withFile | sumBy(.file, .n)',
                f"a.{form}\t2\nb.{form}\t4")
        self.assert_fails(self.code("stdin | csv | withFile", stdin=b"n\n1"),
                          "files(pattern)")
        self.assert_fails(self.code(READ + ' | withFile("n")'), "`n`")


if __name__ == "__main__":
    unittest.main()
