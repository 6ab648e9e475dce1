#!/usr/bin/python3
"""Mappers and long lists encode their rows themselves. The front end, which
writes short lists, is the reference."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

ROWS = 4500
SOURCE = 'files("t.csv") | csv'
STAGES = ["filter(r => r.n != 3)", "map(r => {...r, half: r.id / 2})",
          "map(r => (r.word, r.price, r.day, r.id * 1s))", "map(.word)",
          "map(r => {r.id, both: [r.n, r.word]})", "map(r => [r.n, r.day])",
          "map(r => anything(if r.id < 4400: {r.id} else: {r.id, r.day}))"]


class PrintedRows(shell.ShellTest):
    def setUp(self):
        super().setUp()
        rng = seeds.generator("rows")
        words = ["plain"] * 200 + ['"a,b"', '"a\tb"', "=1", "a(b)", "é", ""]
        self.write("t.csv", "id,n,word,price,day\n" + "".join(
            f"{i},{rng.choice(['1', '3', '', '-7'])},{rng.choice(words)},"
            f"{rng.choice(['1.50', '2', '1e3', '0.25'])},"
            f"{rng.randrange(13, 29)}/09/2025\n" for i in range(ROWS)))

    def printed(self, options, code, **way):
        done = self.run_shell(*options, "-c", code,
                              **way)
        self.assert_ok(done)
        return done.text

    def test_streams_and_long_lists_look_like_short_lists(self):
        start = "fn anything(x: Any) -> Any: x\n"
        for options in [], ["--tsv"], ["--csv"], ["--json"]:
            for stage in shell.one_in(1 if shell.RELEASE else 4, STAGES):
                with self.subTest(options=options, stage=stage):
                    def rows(source, end, **way):
                        return self.printed(
                            options, f"{start}{source} | {stage}{end}", **way)
                    late = SOURCE + " | filter(r => r.id > 3000)"
                    short = rows(late, " | list")
                    split = rows(late, "", M31_SPLIT_BYTES="2000")
                    self.assertEqual(split, rows(late, ""))
                    # In a pipe, the first rows cannot get a later column.
                    if "4400" in stage and options in ([], ["--tsv"]):
                        short = short.replace("\t\n", "\n")
                    self.assertEqual(split, short)
                    long = rows(SOURCE, " | list")
                    self.assertEqual(long[-3000:],
                                     rows(late, " | list")[-3000:])
                    if "4400" not in stage:
                        self.assertEqual(long, rows(SOURCE, ""))

    def test_a_copy_to_json_keeps_the_spelling_of_a_date(self):
        code = SOURCE + " | %s map(.day) | take(1)"
        self.write("t.csv", "day\n30/09/2025\n")
        self.assertEqual(self.printed(["--json"], code % ""),
                         '["30/09/2025"]\n')
        self.assertEqual(self.printed(["--json"], code % "typed |"),
                         '["2025-09-30"]\n')


if __name__ == "__main__":
    unittest.main()
