#!/usr/bin/python3
"""A file whose structure or encoding is doubtful is an error, and the option
that the error names gives the clean rows."""
import gzip
import json
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

HEADER, ROWS = "city,note,n\n", "Oslo,a,1\nRome,b,2\n"
CLEAN = [["Oslo", "a", 1], ["Rome", "b", 2]]
UNITS = [[None, None, "kg"], ["Oslo", "a", "1"], ["Rome", "b", "2"]]
# Each has a file, the option that its error names, and the rows with it.
DOUBTFUL = [
    (ROWS, "header: False", CLEAN),
    (HEADER + ROWS + "Total,,3\n", "footer: 1", CLEAN),
    (HEADER + ROWS + "Total,,3\n,,\n\n", "footer: 1", CLEAN),
    (HEADER + ROWS + "sum,c,3", "footer: 0", CLEAN + [["sum", "c", 3]]),
    (HEADER + ROWS + "\nSource: a survey\n", "footer: 1", CLEAN),
    (HEADER + ",,kg\n" + ROWS, "units: True", CLEAN),
    (HEADER + ",,kg\n" + ROWS, "units: False", UNITS),
    (
        HEADER + "Oslo,a\nb,1\n",
        "ragged: True",
        [["Oslo", "a", None], ["b", "1", None]],
    ),
    (HEADER + "Oslo\n" + ROWS, "ragged: True", [["Oslo", None, None]] + CLEAN),
    (HEADER + ROWS + "Bern,c", "ragged: True", CLEAN + [["Bern", "c", None]]),
    ("Sales,2026\n" + HEADER + ROWS, "skip: 1", CLEAN),
    ("word\na\nword\n", "header: True", [["a"], ["word"]]),
]
CLEAR = [
    (HEADER + ROWS + HEADER + ROWS + "\ufeff" + HEADER + ROWS, CLEAN * 3),
    (
        HEADER + "Bern,c\n" + ROWS + "Bern,c\n",
        [["Bern", "c", None], *CLEAN, ["Bern", "c", None]],
    ),
    (HEADER + "Total,a,1\nRome,b,2", [["Total", "a", 1], CLEAN[1]]),
    ("city;note;n\nOslo;a;1,5\n", [["Oslo", "a", 1.5]]),
]
WORDS = {
    "windows-1252": "Zürich €",
    "windows-1251": "Минск",
    "cp932": "東京表ソ",
    "gbk": "北京丂",
    "utf-16le": "Łódź",
    "utf-32": "Łódź",
}


class Tables(shell.ShellTest):
    def rows(self, code, *options, **more):
        done = self.assert_ok(
            self.run_shell(
                *options, "-c", f"print({code} | list | toJson)", **more
            )
        )
        self.assertEqual(done.complaint, "")
        return [list(row.values()) for row in json.loads(done.text)]

    def assert_error(self, code, *texts):
        done = self.code(code)
        self.assertEqual(done.status, 1, done.text + done.complaint)
        for text in texts:
            self.assertIn(text, done.complaint)

    def test_a_doubtful_file_names_an_option_that_works(self):
        for text, option, rows in DOUBTFUL:
            for source in [
                'files("a.csv")',
                'host.read("a.csv")',
                'files(["a.csv", "a.csv"])',
            ]:
                with self.subTest(text=text, source=source):
                    self.write("a.csv", text)
                    self.assert_error(
                        f"{source} | csv | count", "BadData", f"`{option}`"
                    )
                    self.assertEqual(
                        self.rows(f"{source} | csv({option})"),
                        rows * source.count("a.csv"),
                    )

    def test_a_clear_file_has_no_message(self):
        for text, rows in CLEAR:
            with self.subTest(text):
                self.assertEqual(
                    self.rows("stdin | csv", stdin=text.encode()), rows
                )

    def test_a_later_file_with_other_names(self):
        self.write("1.csv", "city,land\nOslo,Norway\n")
        self.write("2.csv", "Rome,Italy\n")
        self.assert_error(
            'files("?.csv") | csv | count',
            "2.csv, line 1",
            "`continued: True`",
        )
        self.assertEqual(
            self.rows('files("?.csv") | csv(continued: True)'),
            [["Oslo", "Norway"], ["Rome", "Italy"]],
        )

    def test_the_answer_does_not_depend_on_splits(self):
        body = "".join(f'c{i},"x\n{i}",1\n' for i in range(400_000))
        self.write("a.csv", HEADER + body + HEADER + body + "Total,,800000\n")
        self.write("b.csv", HEADER + body + "Oslo,a\nb,1\n" + body)
        self.assert_error(
            'files("a.csv") | csv | sumBy(.n)', "line 1600003", "`footer: 1`"
        )
        self.assert_error(
            'files("b.csv") | csv | sumBy(.n)', "line 800003", "one row"
        )
        self.assert_prints(
            'files(["a.csv", "a.csv"]) | csv(footer: 1) | sumBy(.n)', "1600000"
        )

    def test_doubtful_tsv_names_both_options(self):
        for text, option, plain, special in [
            ("a\tb\n1\tdata\\new\n", "escapes",
             [[1, "data\\new"]], [[1, "data\new"]]),
            ('a\tb\n1\t"x\n2\ty"\n', "quotes",
             [[1, '"x'], [2, 'y"']], [[1, "x\n2\ty"]]),
        ]:
            self.write("a.tsv", text)
            read = 'files("a.tsv") | tsv'
            self.assert_error(f"{read} | count", "line 2", f"`{option}: ")
            self.assertEqual(self.rows(f"{read}({option}: False)"), plain)
            self.assertEqual(self.rows(f"{read}({option}: True)"), special)

    def test_saved_tsv_is_read_back_without_options(self):
        cells = ["data\\new", "a\tb", "a\nb", "a\nb\tc", '"a', "\\", "a\r"]
        rows = [[cell, cell, "x"] for cell in cells]
        self.write("a.json", json.dumps([dict(zip("abc", r)) for r in rows]))
        self.assert_ok(
            self.code('json(host.read("a.json")) | host.save("a.tsv")')
        )
        self.assertEqual(self.rows('files("a.tsv") | tsv'), rows)

    def test_each_reader_takes_an_encoding(self):
        for encoding, word in WORDS.items():
            with self.subTest(encoding):
                # Enough rows put a character across the end of a buffer.
                text = "n,city\r\n" + "".join(
                    f"{i},{word}\r\n" for i in range(60_000)
                )
                self.write("a.csv", text.encode(encoding))
                self.write(
                    "b.csv.gz", gzip.compress(text[:-2].encode(encoding))
                )
                self.write(
                    "c.csv",
                    (
                        text.encode("utf-8-sig")
                        if encoding != "utf-32"
                        else text.encode(encoding)
                    ),
                )
                option = f'encoding: "{encoding}"'
                self.assert_prints(
                    f"""
fn show(rows): print(rows | countBy(.city) | toJson)
show(files("?.csv*") | csv({option}))
show(files("?.csv*", {option}) | csv)
t = host.read("a.csv") | csv({option})
show(t + t + t)
print(stdin | lines({option}) | count(l => endsWith(l, ",{word}")))""",
                    f'{{"{word}":180000}}\n' * 3 + "60000",
                    stdin=text.encode(encoding),
                )

    def test_a_stream_in_a_variable_keeps_its_encoding(self):
        self.write("a.csv", "city,n\nМинск,1\n".encode("windows-1251"))
        cells = (
            't = files("a.csv") | csv(encoding: "windows-1251")\n'
            + "t | each(r => print(r.city))\n" * 2
        )
        done = self.assert_ok(self.run_shell("-i", stdin=cells.encode()))
        self.assertEqual(done.text.count("Минск"), 2, done.complaint)

    def test_invalid_bytes_name_their_line(self):
        self.write("a.csv", "a,b\nü,1\nü,caf".encode() + b"\xe9\n")
        self.assert_error(
            'files("a.csv") | csv | list', "a.csv, line 3", "`encoding: "
        )
        self.write("b.csv", b"a,b\n1,2\n\x81,3\n")
        self.assert_error(
            'files("b.csv") | csv(encoding: "windows-1252") | count',
            "b.csv: line 3 is not valid",
        )
        self.write("c.txt", "a\n東".encode("cp932")[:-1])
        self.assert_error(
            'files("c.txt", encoding: "cp932") | count',
            "line 2 is not valid cp932",
        )
        for name in ["klingon", "", "ascii//IGNORE"]:
            self.assert_error(
                f'files("a.csv") | csv(encoding: "{name}") | count',
                "ValueError",
                "is not known",
            )
        self.assert_error(
            (
                'files("b.csv", encoding: "latin1") | csv(encoding: "latin1")'
                " | count"
            ),
            "already text",
        )


if __name__ == "__main__":
    unittest.main()
