#!/usr/bin/python3
"""CSV and TSV keep cells from becoming formulas, and read them back."""
import csv
import io
import json
import os
import pathlib
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

GUARDED = ["=1+1", " =1", "+SUM(1)", "-2+cmd|x", "@f(1)", "-a!b", "'=1",
           "''=1", "+1+LOG10(5)", '=f("a",1)', "=12-4"]
UNCHANGED = ["-5", "-", "+44 20 7946", "+1 (555) 123-4567 x2", "@ada", "'",
             "'tis", "'-5", "a=b", "f(x)"]
ROWS = 'rows: List[{"=n": Int, s: String}] = json(host.read("rows.json"))\n'


class FormulaGuard(shell.ShellTest):
    def write_rows(self, cells: list[str]) -> None:
        self.write("rows.json", json.dumps(
            [{"=n": -n, "s": cell} for n, cell in enumerate(cells)]))

    def test_all_writers_agree(self) -> None:
        self.write_rows(GUARDED + UNCHANGED)
        written = ["'" + cell for cell in GUARDED] + UNCHANGED
        expected = [[str(-n), cell] for n, cell in enumerate(written)]
        for form, separator in ("csv", ","), ("tsv", "\t"):
            for code in (
                f"to{form.title()}(rows) | stdout",
                f'rows | host.save("/dev/stdout", format: "{form}")',
                f'rows | spread | map(r => r) | host.save("o.{form}")\n'
                f'files("o.{form}") | stdout',
                f'rows | fs.save("/o.{form}")\nstdout(fs.read("/o.{form}"))',
                "rows",
                "rows | spread",
                'rows | spread | map(r => (r["=n"], r.s))',
            ):
                with self.subTest(form=form, code=code):
                    done = self.assert_ok(
                        self.run_shell("--" + form, "-c", ROWS + code))
                    table = list(csv.reader(io.StringIO(done.text),
                                            delimiter=separator))
                    self.assertEqual(table[-len(expected):], expected)
                    self.assertIn(table[:-len(expected)],
                                  ([], [["'=n", "s"]]))

    def test_exact_bytes(self) -> None:
        rows = '[{a: "=1"}, {a: "\'=1"}]'
        for code in (f"toCsv({rows}, spreadsheet: False)",
                     f"toTsv({rows}, spreadsheet: False)",
                     rows + ' | host.save("/dev/stdout", format: "csv",'
                     ' spreadsheet: False)'):
            self.assert_prints(code, "a\n=1\n'=1")
        self.assert_prints(rows, "=1\n'=1")
        self.assert_prints(rows + " | spread | map(r => (1, r.a))",
                           "1\t=1\n1\t'=1")

    def test_other_separators_and_quotes_start_no_formula(self) -> None:
        self.assert_prints('toCsv([["a;=1", "a\\t =1", "a;b"]])',
                           '"a;=1","a\t =1",a;b')
        row = r'[("a;=1", "a,=1", "a,-1", "\"=1\"")]'
        for code in row + " | spread", row + " | toTsv":
            self.assertEqual(self.run_shell("--tsv", "-c", code).text,
                             '"a;=1"\t"a,=1"\ta,-1\t"""=1"""\n')

    def test_all_readers_return_the_saved_cells(self) -> None:
        chance = seeds.generator("formulas")
        pieces = [*"''==+-@(|! ,;\"\t\né", "x"]
        cells = GUARDED + UNCHANGED[1:] + [
            "".join(chance.choices(pieces, k=chance.randrange(5))) + "x"
            for _ in range(500 if shell.TORMENT else 30_000)]
        self.write_rows(cells)
        for form in "csv", "tsv":
            self.assert_ok(self.code(ROWS + f'rows | host.save("o.{form}")'))
            # The lines of a random cell can look like whole rows.
            more = "quotes: True" if form == "tsv" else ""
            reader = f'files("o.{form}") | {form}'
            table = f"{reader}({more})"
            for code in (f"{table} | list | map(.s)",
                         f"{table} | map(.s)",
                         f"{reader}({{s: String}}, {more}) | map(.s)",
                         f"{table} | typed | map(.s)",
                         f'host.read("o.{form}") | {form}({more}) | map(.s)'):
                with self.subTest(code):
                    done = self.assert_ok(self.run_shell("--json", "-c", code))
                    self.assertTrue(json.loads(done.text) == cells)
            self.assert_prints(
                f'{table} | filter(r => r.s == "=1+1" or r.s == "=12-4")'
                ' | map(r => r["=n"]) | sum', "-10")
            done = self.run_shell("--json", "-c", f"{table} | countBy(.s)")
            self.assertEqual(set(json.loads(done.text)), set(cells))
            self.assert_ok(self.code(f'{table} | host.save("again.{form}")'))
            self.assertTrue(
                pathlib.Path(self.path("again." + form)).read_bytes()
                == pathlib.Path(self.path("o." + form)).read_bytes())


if __name__ == "__main__":
    unittest.main()
