#!/usr/bin/python3
"""Operations and output that do not keep the rows of a stream."""
import json
import statistics
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

COUNT = 1_500 if shell.TORMENT else 15_000 if shell.SHORT else 150_000
READ = 'files("a.csv") | csv'
TEXT = "id,name,n\n" + "".join(
    f'{i},"a,\n{i}",{i * i % 1009}\n' for i in range(COUNT))
NS = [i * i % 1009 for i in range(COUNT)]


class Streaming(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("a.csv", TEXT)

    def output(self, form, code, **options):
        """Runs it with less memory than a list of the rows would take."""
        limit = ["--memory", "30MB"] if shell.RELEASE else []
        done = self.run_shell(*limit, form, "-c", code, **options)
        return self.assert_ok(done).text

    def test_reductions(self):
        best = sorted(range(COUNT), key=lambda i: -NS[i])
        steps = [b - a for a, b in zip(NS, NS[1:])]
        for words, expected in [
                ("topBy(.n, 400) | map(.id)", best[:400]),
                ("maxBy(.n) | (r => r.id)", best[0]),
                ("minBy(.n) | (r => r.id)", 0),
                ("map(.n) | deltas | max", max(steps)),
                ("map(.n) | window(2) | count", COUNT - 1)]:
            with self.subTest(words):
                found = self.output("--json", f"{READ} | {words}")
                self.assertEqual(json.loads(found), expected)
        found = self.output("--json", READ + " | map(r => r.n + 1e9) | stdev")
        self.assertAlmostEqual(float(found), statistics.stdev(NS), 5)

    def test_a_copy_is_equal(self):
        self.assertEqual(self.output("--csv", READ), TEXT)
        self.assertEqual(self.output("--csv", READ + " | map(r => r)"), TEXT)
        found = json.loads(self.output("--json", READ))
        self.assertEqual([row["n"] for row in found], NS)

    def test_the_last_file_may_add_a_column(self):
        self.write("b.csv", "id,more\n-1,x\n")
        self.assertEqual(
            self.output("--csv", 'files("*.csv") | csv'),
            "id,name,n,more\n" + "".join(
                f'{i},"a,\n{i}",{n},\n' for i, n in enumerate(NS))
            + "-1,,,x\n")

    def test_an_error_leaves_no_half_of_an_array(self):
        done = self.run_shell(
            "--json", "-c", f"{READ} | map(r => 1 // (r.id - {COUNT - 1}))")
        self.assert_fails(done, "DivideByZero")
        self.assertEqual(done.text, "")

    def test_without_a_temporary_folder_the_rows_stay_in_memory(self):
        done = self.run_shell("--json", "-c", READ, TMPDIR=self.path("none"))
        self.assertEqual(len(json.loads(self.assert_ok(done).text)), COUNT)

    def test_a_long_list_is_written_as_a_short_one_is(self):
        code = "[json(toJson([show(i % 3): i])) for i in 0..5000]"
        self.assertEqual(self.output("--csv", code),
                         self.output("--tsv", f"toCsv({code})"))


if __name__ == "__main__":
    unittest.main()
