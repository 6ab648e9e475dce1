#!/usr/bin/python3
"""A stream starts again in each cell. Within one, it continues and says what
is gone, or raises an error if it is used up."""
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

    def assert_is_used_up(self, code, printed, **options):
        for processors in "1", "2":
            done = self.run_shell("--processors", processors, "-c", code,
                                  M31_SPLIT_BYTES="90", **options)
            self.assertEqual((done.status, done.text.split()),
                             (1, printed.split()), code)
            self.assertRegex(done.complaint, "ValueError: .* has already been "
                             "read to its end; .*\\| list")

    def cells(self, *cells, **options):
        done = self.run_shell("-i", "--processors", "2", M31_SPLIT_BYTES="90",
                              stdin="\n".join(cells + ("",)).encode(),
                              **options)
        return done.text.replace("m31>", "").split(), done.complaint

    def test_each_kind_of_stream(self):
        for source, gone in [
                (ROWS, "a.csv: this stream was read before, so 3 rows are"),
                ('files("a.jsonl") | json', "3 rows are gone"),
                ('files("a.csv") | csv({n: Int})', "3 rows are gone"),
                (f"{ROWS} | map(.n)", "3 items are gone"),
                ("0..300 | spread", "3 items are gone")]:
            code = (f"t = [{source}]\nprint(t[0] | take(3) | count)\n"
                    "print(t[0] | count)")
            self.assert_warns_once(code, "3 297", gone, "`| list`")
            self.assert_is_used_up(code + "\nprint(t[0] | count)", "3 297")

    def test_each_kind_of_reader(self):
        readers = ["count", "sumBy(.n, .n) | len", "count({n: 7}) * 300",
                   "typed | len", "list | len", "map(.n) | freq | len"]
        for first, second in zip(readers, readers[1:] + readers[:1]):
            first, second = [each.replace(" * 300", " | (n => n * 300)")
                             for each in (first, second)]
            self.assert_is_used_up(
                f"t = [{ROWS}]\nprint(t[0] | {first})\nprint(t[0] | {second})",
                "300")

    def test_each_cell_starts_a_stream_again(self):
        for source in [ROWS, 'files("a.jsonl") | json', 'files("a.jsonl")',
                       'files("a.csv") | csv({n: Int})', f"{ROWS} | map(.n)",
                       f"{ROWS} | filter(r => r.n >= 0) | enumerate",
                       f"zip({ROWS}, {ROWS})",
                       'fs.files("/a.csv") | csv',
                       'files("a.jsonl") | lower | filter(l => l != "")']:
            self.assertEqual(self.cells(
                '_ = fs.import(files("a.csv"), under: "/")',
                f"t = {source}; print(t | take(2) | count)",
                "t | take(3) | count", "t | count", "u = t | drop(1)",
                "u | count", "print(t | count, u | count)"),
                (["2", "3", "300", "299", "300", "299"], ""), source)

    def test_a_stream_starts_again_after_an_error(self):
        printed, errors = self.cells(
            f"t = {ROWS} | map(.n)", "t | map(n => 1 // (n - 200)) | sum",
            "t | count", "_ = count(t) // 0; t = t | drop(1)", "t | count")
        self.assertEqual(printed, ["300", "300"], errors)
        self.assertEqual(errors.count("DivideByZero"), 2)

    def test_a_stream_reads_its_file_as_it_is_now(self):
        self.assertEqual(self.cells(
            f"t = {ROWS}", "t | count", 'host.write("a.csv", "n\\n5\\n")',
            "t | sumBy(.n)"), (["300", "5"], ""))

    def test_a_changed_stream_is_not_put_back(self):
        self.assertEqual(self.cells(
            "fn skip(var s): s = s | drop(10)", f"t = {ROWS}", "skip(t)",
            "t | count", "t | count"), (["290", "290"], ""))

    def test_a_pipe_is_only_read_once(self):
        printed, errors = self.cells(
            't = sh.lines("seq 3") | map(Int.parse)', "t | sum", "t | sum")
        self.assertEqual(printed, ["6"])
        self.assertIn("has already been read to its end", errors)

    def test_a_stream_keeps_its_folder(self):
        os.mkdir(os.path.join(self.folder, "other"))
        self.write("other/a.csv", "n\n1\n")
        self.assertEqual(self.cells(
            f"t = {ROWS}", 'shell.cd("other")', "t | count", "t | count",
            f"{ROWS} | count"), (["300", "300", "1"], ""))
        for done in self.runs(f't = {ROWS}; shell.cd("other"); t | count'):
            self.assertEqual(done.text, "300\n")

    def test_standard_input(self):
        for code in ["print(stdin | count)\nprint(stdin | count)",
                     'a = stdin | filter(l => l != "")\nb = stdin | map(len)\n'
                     "print(count(a), count(b))"]:
            self.assert_is_used_up(code, "2" if "\nb" not in code else "",
                                   stdin=b"1\n2\n")

    def test_a_reader_of_standard_input_continues_after_the_last_line(self):
        text = "title\r\nn\n" + "".join(f"{n}\n" for n in range(400_000))
        for code, printed in [
                ("_ = stdin | first\nstdin | count", "400001"),
                ("_ = stdin | lines | first\nstdin | csv | map(.n) | max",
                 "399999"),
                ('for line in stdin:\n  if line == "300000": break\n'
                 "stdin | upper | count", "99999"),
                ("sum([len(first(stdin)) for _ in 0..12])", "16"),
                ("n = 0\nfor _ in stdin: (_ = first(stdin); n += 1)\nn",
                 "200001")]:
            with self.subTest(code):
                done = self.code(code, stdin=text.encode())
                self.assertEqual((done.text.strip(), done.complaint),
                                 (printed, ""))
        for code in ["_ = stdin | upper | first\nstdin | count",
                     "_ = first(stdin)\nfn f(): count(stdin)\n"
                     "(spawn f())[1].recv()"]:
            self.assert_fails(self.code(code, stdin=text.encode()),
                              "ValueError", "another reader")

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
