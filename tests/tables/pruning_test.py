#!/usr/bin/python3
"""Readers skip unused columns in joins and in the variables of a script, and
the program cannot notice that."""
import re
import unittest

from parquet_test import WithDuckDB, shell

TABLES = {
    "a": r'[{k: i % 7, v: i, w: "a\(i)", z: i / 4} for i in 0..5000]',
    "b": r'[{k: i, v: -i, name: "b\(i % 3)", c: i % 2} for i in 0..5]',
    "c": '[{c: 0, v: 70, name: "even"}, {c: 1, v: 71, name: "odd"}]',
}
# Each program comes with the number of its readers that skip columns.
PROGRAMS = [
    (2, "A | joinBy(B, .k) | sumBy(r => r.name ?? '', .v)"),
    (2, "A | joinBy(B | list, .k, inner: True) | sumBy(.name, .v2)"),
    (3, "bs = B | joinBy(C, .c) | list\n"
        "A | joinBy(bs, .k) | map(r => (r.v, r.v2, r.v3, r.name2)) | last(7)"),
    (2, "bs = B | filter(r => r.k > 9) | list\n"
        "A | joinBy(bs, .k) | map(.name) | take(2)"),
    (2, "A | joinBy(B, .k) | map(.nope) | take(1)"),
    (1, "rows = A | list\nrows[3].nope"),
    (1, "rows = A | list\n(len(rows), rows[3].w, rows.maxBy(.z).v)"),
    (1, "rows = A\nrows | filter(r => r.k == 2) | map(.w) | last"),
    (1, "kept = []\nfor r in A: if r.k == 1: kept.append(r)\nkept[2].w"),
    (1, "rows = A | list\nother = rows\nrows = []\nother[1].z"),
    (1, "A | withFile | countBy(r => (r.file, r.k))"),
    (0, "rows = A | list\nrows[0]"),
    (0, "rows = A | list\nrows[0].v = 9\nprint(rows[0])"),
    (0, "rows = A | list\nprint(rows.pop())"),
    (0, "rows = A | list\nfn second(): rows[1].w\n(rows[0].v, second())"),
    (0, "rows = A | list\nf: Any = i => rows[i].w\n(rows[0].v, f(1))"),
    (0, "rows = A | list\n[1] | parallel(i => rows[i].w)"),
    (0, "rows = A | list\nname = 'w'\nrows[0][name]"),
    (0, "bs = B | list\nA | joinBy(bs, .k) | take(1)"),
    (1, "bs = B | list\nprint(bs)\nA | joinBy(bs, .k) | count"),
]


def spelled(program, reader, more=""):
    return re.sub(r"\b[ABC]\b", lambda table: f'files("{table[0].lower()}.'
                  f'{reader}") | {reader}{more}', program.replace("'", '"'))


class Pruning(WithDuckDB):
    def save_tables(self, reader):
        self.assert_ok(self.code("\n".join(
            f'{rows} | host.save("{name}.{reader}")'
            for name, rows in TABLES.items())))

    def outcome(self, code):
        done = self.run_shell("--processors", "2", "-c", code,
                              M31_SPLIT_BYTES="2000")
        return done.text, re.findall("(?:error|warning): .*", done.complaint)

    def test_programs_print_what_they_print_with_whole_rows(self):
        for reader, count in ("csv", 1), ("parquet", 4):
            self.save_tables(reader)
            for sparse, program in shell.one_in(count, PROGRAMS):
                with self.subTest(reader=reader, program=program):
                    code = spelled(program, reader)
                    whole = self.outcome(spelled(
                        program, reader, ' | filter(r => show(r) != "")'))
                    self.assertEqual(bool(whole[1]), "nope" in code, whole)
                    self.assertEqual(self.outcome(code), whole)
                    listing = self.run_shell("--dump=bytecode", "-c", code)
                    # The consumer of a variable names its reader once more.
                    again = listing.text.count("parts.take")
                    # A second attempt opens the other table of a join anew.
                    if reader == "csv" and "take" not in program:
                        again += len(re.findall(r"joinBy\([BC]", program))
                    self.assertEqual(listing.text.count("rows.sparse"),
                                     sparse + again)

    def test_a_stream_that_was_lent_starts_again_with_all_fields(self):
        self.save_tables("parquet")
        self.assert_ok(self.code(f'{TABLES["a"]} | fs.save("/a.parquet")'))
        for files in 'files("a.parquet")', 'fs.files("/a.parquet")':
            done = self.run_shell(
                "-i", "-c", f"rows = {files} | parquet | compact",
                stdin=b"rows | any(r => r.v == 4000)\n"
                b"rows | map(.w) | list | (ws => show((ws[0], len(ws))))\n",
                M31_SPLIT_BYTES="2000")
            self.assertIn('("a0", 5000)', done.text)
            self.assertEqual(done.complaint, "")

    def test_a_later_cell_finds_all_fields(self):
        self.save_tables("parquet")
        done = self.run_shell(
            "-i", "-c", spelled("rows = A | list; rows[0].v", "parquet"),
            stdin=b"rows[12].w\n")
        self.assertIn("a12", done.text)

    def test_an_unused_column_takes_no_memory(self):
        # Equal strings would only be stored once.
        self.assert_ok(self.code(
            '0..100000 | spread | map(k => {k, w: padLeft(show(k), 900)})'
            ' | host.save("a.parquet")'))
        code = spelled("rows = A | joinBy([{k: 1}], .k) | list\n", "parquet")
        narrow, wide = (self.run_shell("--memory", "40MB", "-c", code + use)
                        for use in ("rows[9].k", "rows[9].w"))
        self.assertEqual(narrow.text, "9\n")
        self.assert_fails(wide, "LimitExceeded")

    def test_a_join_over_parquet_is_split(self):
        self.save_tables("parquet")
        self.assertEqual(self.outcome(spelled(
            "sys.spans(() => A | joinBy([{k: 1}], .k) | sumBy(.v))"
            " | any(s => s.kind == 'split')", "parquet")), ("True\n", []))


if __name__ == "__main__":
    unittest.main()
