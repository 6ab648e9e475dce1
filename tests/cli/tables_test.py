#!/usr/bin/python3
"""Tables as people, devices and spreadsheets save them: what csv and tsv
make of them, and what they tell of it."""
import json
import os
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TREES = "kind,height\nfir,31\noak,24\n"


class Tables(shell.ShellTest):
    def read(self, text, word="csv", code=""):
        """The rows, and what was told."""
        data = text if isinstance(text, bytes) else text.encode()
        done = self.assert_ok(self.run_shell(
            "--json", "-c", f"stdin | {word} {code}| list", stdin=data))
        return json.loads(done.out), done.complaint

    def read_files(self, texts, code="csv | list"):
        for name, text in texts.items():
            self.write("in/" + name, text)
        return self.run_shell("--json", "-c", f'files("in/*") | {code}')

    def setUp(self):
        super().setUp()
        os.mkdir(self.path("in"))

    def assert_files(self, texts, expected, told=()):
        done = self.assert_ok(self.read_files(texts))
        self.assertEqual(json.loads(done.out), expected)
        for words in told:
            self.assertIn(words, done.complaint)
        if not told:
            self.assertEqual(done.complaint, "")

    def test_columns_of_files_are_matched_by_name(self):
        rows = [{"kind": "fir", "height": 31}, {"kind": "oak", "height": 24},
                {"kind": "elm", "height": 19}]
        for later in ("height,kind\n19,elm\n", '"kind","height"\n"elm",19\n',
                      "KIND,Height \nelm,19\n", "elm,19\n",
                      "\ufeffkind,height\r\nelm,19\r\n"):
            with self.subTest(later):
                self.assert_files({"a.csv": TREES, "b.csv": later}, rows)

    def test_a_column_that_a_file_lacks_is_empty_there(self):
        self.assert_files(
            {"a.csv": TREES, "b.csv": "height\n19\n"},
            [{"kind": "fir", "height": 31}, {"kind": "oak", "height": 24},
             {"kind": None, "height": 19}],
            ["in/b.csv, line 1: there is no column `kind`"])

    def test_a_column_that_a_file_adds_is_kept(self):
        done = self.assert_ok(self.read_files(
            {"a.csv": "kind\nfir\n", "b.csv": "age,kind\n80,elm\n",
             "c.csv": "kind\nyew\n"}))
        self.assertEqual(json.loads(done.out)[1:], [
            {"kind": "elm", "age": 80}, {"kind": "yew", "age": None}])

    def test_typed_columns_of_files(self):
        files = {"a.csv": TREES, "b.csv": "height,kind\n19,elm\n"}
        done = self.read_files(files, "csv({height: Int}) | map(.height)")
        self.assertEqual(self.assert_ok(done).out, b"[31,24,19]\n")
        files["b.csv"] = "kind,height\nelm,tall\n"
        done = self.read_files(files, "csv({height: Int}) | list")
        self.assertIn('in/b.csv, line 2: column `height`: expected Int, '
                      'found "tall"', done.complaint)
        files["b.csv"] = "kind,h\nelm,19\n"
        done = self.read_files(files, "csv({height: Int}) | list")
        self.assertIn("in/b.csv, line 1: there is no column `height`",
                      done.complaint)

    def test_rows_that_may_be_names(self):
        done = self.read_files(
            {"a.csv": TREES, "b.csv": "Baum,Meter\nTanne,31\n"})
        self.assert_fails(done, "in/b.csv, line 1: this line names no column")
        self.assertEqual(self.read(TREES + TREES),
                         (self.read(TREES)[0] * 2, ""))

    def test_a_quote_that_no_file_closes(self):
        done = self.read_files(
            {"a.csv": 'kind\nfir\n"oak\n', "b.csv": "elm\n"})
        self.assertIn("in/a.csv, line 3: a quote is not closed",
                      done.complaint)

    def test_pieces_of_one_file(self):
        text = 'kind,note\nfir,"old\nand tall"\noak,x\nelm,"a\nb"\n'
        pieces = text.splitlines(keepends=True)
        done = self.read_files({f"p{i}": p for i, p in enumerate(pieces)},
                               "csv(continued: True) | list")
        whole = self.run_shell("--json", "-c", "stdin | csv | list",
                               stdin=text.encode())
        self.assertEqual(self.assert_ok(done).out, self.assert_ok(whole).out)

    def test_separators_and_decimal_marks(self):
        rows = [{"kind": "fir", "m": 31.5}, {"kind": "oak", "m": 24.25}]
        for word, text, told in (
                ("csv", "kind;m\nfir;31,5\noak;24,25\n", ""),
                ("csv", "kind\tm\nfir\t31.5\noak\t24.25\n", ""),
                ("tsv", "kind,m\nfir,31.5\noak,24.25\n", ""),
                ("csv", "sep=;\nkind;m\nfir;31,5\noak;24,25\n", ""),
                ("csv", "Trees of May\n\nkind,m\nfir,31.5\noak,24.25\n",
                 "in line 3, below `Trees of May`"),
                ("csv", "# Trees, all\n# m\nkind,m\nfir,31.5\noak,24.25\n",
                 "below `# Trees, all`")):
            with self.subTest(text):
                found, complaint = self.read(text, word)
                self.assertEqual(found, rows)
                self.assertIn(told, complaint)
                self.assertEqual(bool(told), bool(complaint))

    def test_numbers_that_may_be_two(self):
        found, complaint = self.read("a;b\n1,5;1.234\n2,5;7\n")
        self.assertEqual(found, [{"a": 1.5, "b": 1234}, {"a": 2.5, "b": 7}])
        self.assertEqual(complaint, "")
        found, _ = self.read("a;b\n1;1.234\n2;1.234,5\n")
        self.assertEqual(found[0]["b"], 1234)
        undecided = "a;b\n1;1.234\n2;7\n"
        self.assertEqual(self.read(undecided)[0][0]["b"], "1.234")
        for code in "csv({b: Float}) | list", "csv | sumBy(.b)":
            done = self.run_shell("-c", "stdin | " + code,
                                  stdin=undecided.encode())
            self.assert_fails(done, '"1.234"', "decimal:")

    def test_another_table_among_files(self):
        self.write("a.csv", "kind;m\nfir;31\noak;24\n")
        self.write("b.csv", "name,age\nAda,36\nBo,41\n")
        self.assert_fails(self.code('files("*.csv") | csv | list | toCsv'),
                          "b.csv, line 1: this line names no column of the")

    def test_days_are_no_such_numbers(self):
        found, complaint = self.read("day;m\n03.01.2026;1,5\n14.02.2026;2,5\n",
                                     code="| map(r => {day: r.day + 0})")
        self.assertEqual([each["day"] for each in found],
                         ["2026-01-03", "2026-02-14"])
        self.assertEqual(complaint, "")

    def test_marks_between_thousands(self):
        text = 'a,b\n1,"1,250.40"\n2,"1,200"\n3,"x, y"\n'
        done = self.run_shell("--csv", "-c", "stdin | csv",
                              stdin=text.encode())
        self.assertEqual(self.assert_ok(done).out.decode(), text)
        code = "stdin | csv%s | filter(r => r.a < 3) | map(.b) | sum"
        done = self.run_shell("-c", code % "", stdin=text.encode())
        self.assert_fails(done, "is in a column of text", "missing:")
        done = self.run_shell("-c", code % '(missing: ["x, y"])',
                              stdin=text.encode())
        self.assertEqual(self.assert_ok(done).out, b"2450.4\n")

    def test_what_spreadsheets_leave(self):
        rows = [{"kind": "fir", "m": 31}, {"kind": "oak", "m": 24}]
        for text in ("kind,m\nfir,31,\noak,24,\n",
                     "kind,m,\nfir,31,\noak,24,\n",
                     "kind,m\nfir,31\n   \noak,24\n\n \n",
                     "kind,m\nfir,31\noak,24\n,\n,\n",
                     '\ufeff"kind","m"\r\n"fir","31"\r\n"oak","24"\r\n'):
            with self.subTest(text):
                self.assertEqual(self.read(text)[0], rows)
        self.assertEqual(self.read("a,b\n,\n1,2\n")[0],
                         [{"a": None, "b": None}, {"a": 1, "b": 2}])
        found, complaint = self.read("a,\n1,\n2,x\n")
        self.assertEqual(found, [{"a": 1}, {"a": 2, "column 2": "x"}])
        self.assertIn("csv, line 3: a cell has no header", complaint)
        self.assertEqual(self.read("```csv\nm\n31\n24\n```\n")[0],
                         [{"m": 31}, {"m": 24}])

    def test_tsv_of_spreadsheets(self):
        text = 'a\tb\n1\t"say ""x"", twice"\n2\t"two\nlines"\n3\tE:\\new\n'
        self.assertEqual(self.read(text, "tsv"), ([
            {"a": 1, "b": 'say "x", twice'}, {"a": 2, "b": "two\nlines"},
            {"a": 3, "b": "E:\\new"}], ""))
        text = 'a\tb\n1\t"x" y\n2\t"open\n3\tz\n'
        self.assertEqual(self.read(text, "tsv"), ([
            {"a": 1, "b": '"x" y'}, {"a": 2, "b": '"open'},
            {"a": 3, "b": "z"}], ""))

    def test_the_same_is_told_once(self):
        done = self.assert_ok(self.code(
            'for i in 0..50: csv("Trees\\n\\na,b\\n1,2\\n")'))
        self.assertEqual(done.complaint.count("below `Trees`"), 1)
        done = self.assert_ok(self.code(
            'for i in 0..50: csv("Trees \\(i)\\n\\na,b\\n1,2\\n")'))
        self.assertLess(done.complaint.count("warning"), 30)

    def test_rows_come_at_once(self):
        for head in (b"a,b\n1,2\n", b"a;b\n1;2\n", b'a,b\n1,"2"\n'):
            process = subprocess.Popen(
                [shell.SHELL, "-c", "stdin | csv | map(.b)"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL, env=self.environment)
            self.addCleanup(process.kill)
            began_s = time.monotonic()
            process.stdin.write(head)
            process.stdin.flush()
            self.assertEqual(process.stdout.readline(), b"2\n")
            self.assertLess(time.monotonic() - began_s, 20 * shell.PATIENCE)
            process.stdin.close()
            process.wait()
            process.stdout.close()


if __name__ == "__main__":
    unittest.main()
