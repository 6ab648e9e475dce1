#!/usr/bin/python3
"""A stream that is read again continues, and says what is gone."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROWS = 'files("a.csv") | csv'


class ReadTwice(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("a.csv", "n\n" + "".join(f"{i}\n" for i in range(300)))
        self.write("a.jsonl", "".join(f'{{"n":{i}}}\n' for i in range(300)))

    def runs(self, code, **options):
        for processors in "1", "2":
            yield self.assert_ok(self.run_shell(
                "--processors", processors, "-c", code, M31_SPLIT_BYTES="90",
                **options))

    def assert_warns_once(self, code, printed, *said, **options):
        for done in self.runs(code, **options):
            self.assertEqual(done.text.split(), printed.split(), code)
            self.assertEqual(done.complaint.count("warning"), 1, code)
            for each in said:
                self.assertIn(each, done.complaint)

    def test_each_kind_of_stream(self):
        for source, gone in [
                (ROWS, "a.csv: this stream was read before, so 3 rows are"),
                ('files("a.jsonl") | json', "3 rows are gone"),
                ('files("a.csv") | csv({n: Int})', "3 rows are gone"),
                (f"{ROWS} | map(.n)", "3 items are gone"),
                ("0..300 | spread", "3 items are gone")]:
            self.assert_warns_once(
                f"t = [{source}]\nprint(t[0] | take(3) | count)\n"
                "print(t[0] | count)\nprint(t[0] | count)",
                "3 297 0", gone, "`| list`")

    def test_each_kind_of_reader(self):
        readers = ["count", "sumBy(.n, .n) | len", "count({n: 7}) * 300",
                   "typed | len", "list | len", "map(.n) | freq | len"]
        for first, second in zip(readers, readers[1:] + readers[:1]):
            first, second = [each.replace(" * 300", " | (n => n * 300)")
                             for each in (first, second)]
            self.assert_warns_once(
                f"t = [{ROWS}]\nprint(t[0] | {first})\nprint(t[0] | {second})",
                "300 0", "300 rows are gone")

    def test_at_the_prompt(self):
        done = self.run_shell("-i", stdin=(
            f"t = {ROWS}\nt | take(3) | count\nt | count\nt | count\n"
        ).encode())
        self.assertEqual(done.text.replace("m31>", "").split(),
                         ["3", "297", "0"])
        self.assertEqual(done.complaint.count("3 rows are gone"), 1)
        self.assertEqual(done.complaint.count("300 rows are gone"), 1)
        self.assertEqual(done.complaint.count("warning"), 2)

    def test_standard_input(self):
        for code in ["print(stdin | count)\nprint(stdin | count)",
                     'a = stdin | filter(l => l != "")\nb = stdin | map(len)\n'
                     "print(count(a), count(b))"]:
            self.assert_warns_once(
                code, "2 0", "standard input was read before, so 4 bytes",
                stdin=b"1\n2\n")

    def test_one_reader_causes_no_warning(self):
        for code, printed in [
                (f"{ROWS} | filter(r => r.n > 9) | count", "290"),
                (f"zip({ROWS}, {ROWS} | drop(1)) | count", "299"),
                ('zip(files("a.csv"), files("a.jsonl")) | count', "300"),
                (f"zip(0..5, {ROWS}) | count", "5"),
                (f"t = {ROWS} | list\ncount(t) + count(t)", "600"),
                ("_ = explain(stdin | count)\nstdin | count", "0")]:
            for done in self.runs(code):
                self.assertEqual((done.text.strip(), done.complaint),
                                 (printed, ""), code)

    def test_a_file_after_a_program_that_reads_standard_input(self):
        done = self.assert_ok(self.run_shell("-c", "stdin | count", "a.csv"))
        self.assertEqual(done.text, "0\n")
        self.assertIn("ignores its argument `a.csv`", done.complaint)
        for code, argument in [
                ("stdin | count", "nope"), ("1", "a.csv"),
                ("fn n(): len(sys.args())\ncount(stdin) + n()", "a.csv")]:
            done = self.assert_ok(self.run_shell("-c", code, argument))
            self.assertEqual(done.complaint, "")


if __name__ == "__main__":
    unittest.main()
