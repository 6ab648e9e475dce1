#!/usr/bin/python3
"""Texts as people save them: each form of a file says the same."""
import gzip
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TEXT = "köttbullar,3\nsmörgås,5\n€ 2,7\n"
UTF_8 = TEXT.encode()
MARKED_16 = TEXT.replace("\n", "\r\n").encode("utf-16")
FORMS = {
    "plain": UTF_8,
    "marked": b"\xef\xbb\xbf" + UTF_8,
    "windows": UTF_8.replace(b"\n", b"\r\n"),
    "cr": UTF_8.replace(b"\n", b"\r"),
    "utf16le": b"\xff\xfe" + TEXT.encode("utf-16-le"),
    "utf16be": b"\xfe\xff" + TEXT.encode("utf-16-be"),
    "gzip": gzip.compress(UTF_8),
    "members": gzip.compress(UTF_8[:9]) + gzip.compress(UTF_8[9:]),
    "gzip16": gzip.compress(MARKED_16),
}
WORDS = {
    "lines": TEXT,
    "words | upper": "KÖTTBULLAR\nSMÖRGÅS\n",
    "csv | map(r => count(r))": "2\n2\n",
    "column(0) | count": "3\n",
    'matches(r"^€") | list': "€ 2,7\n",
    "count": "3\n",
}


class Encodings(shell.ShellTest):
    def test_every_form_of_a_text_says_the_same(self):
        for name, data in FORMS.items():
            path = self.write(name, data)
            for source in ("stdin", f'files("{path}")'):
                for word, expected in WORDS.items():
                    with self.subTest(form=name, source=source, word=word):
                        done = self.code(f"{source} | {word}", stdin=data)
                        self.assertEqual(self.assert_ok(done).text, expected)

    def test_a_file_as_one_text(self):
        for name, data in FORMS.items():
            with self.subTest(name):
                self.write(name, data)
                self.assert_prints(f'host.read("{name}") | csv | count', "2")
                self.assert_prints(f'host.readBytes("{name}") | len',
                                   str(len(data)))
                self.assert_ok(self.code(
                    f'host.write("copy", host.read("{name}"))'))
                with open(self.path("copy"), "rb") as copy:
                    self.assertEqual(copy.read(), data)

    def test_lines_of_a_text_that_is_none(self):
        self.write("a.gz", gzip.compress(b"one\ntwo\n"))
        for code in ('host.read("a.gz") | lines | count',
                     'for line in lines(host.read("a.gz")): len(line)'):
            with self.subTest(code):
                done = self.assert_ok(self.code(code))
                self.assertIn("files(..) reads such files", done.complaint)

    def test_a_stored_file(self):
        for name, data in FORMS.items():
            with self.subTest(name):
                self.write(name, data)
                self.assert_ok(self.code(f'fs.import(files("{name}"))'))
                self.assert_prints(f'fs.files("**/{name}") | count', "3")
                code = f'fs.read(fs.list("**/{name}")[0]) | csv | count'
                self.assert_prints(code, "2")

    def test_several_files_each_in_its_form(self):
        for name, data in FORMS.items():
            is_plain = name in ("plain", "marked")
            self.write(name + ".txt", data.rstrip(b"\n") if is_plain else data)
        done = self.assert_ok(self.code('files("*.txt") | lines | freq'))
        self.assertEqual(done.text, TEXT.replace("\n", "\t9\n"))

    def test_a_cr_among_line_ends_is_text(self):
        data = b"1%\r50%\r100%\nready\n"
        self.assert_prints("stdin | lines | map(len)", "11\n5", stdin=data)

    def test_broken_gzip_data_is_an_error_that_names_the_file(self):
        lines = b"".join(b"%d\n" % (i * i) for i in range(50_000))
        data = gzip.compress(lines)
        damaged = data[:4000] + bytes([data[4000] ^ 255]) + data[4001:]
        self.write("short.gz", data[:-100])
        self.write("bad.gz", damaged)
        for name, said in ("short.gz", "cut off"), ("bad.gz", "damaged"):
            for code in (f'files("{name}") | lines | count',
                         f'files("{name}") | csv | count'):
                with self.subTest(code):
                    self.assert_fails(self.code(code), name, said)
        done = self.code("stdin | words | count", stdin=damaged)
        self.assert_fails(done, "damaged")

    def test_what_is_no_text_is_told(self):
        self.write("book.xlsx", b"PK\x03\x04\x14\x00 and so on\n")
        done = self.assert_ok(self.code('files("book.xlsx") | lines | count'))
        self.assertEqual(done.text, "1\n")
        self.assertIn("book.xlsx: this is no text, but a zip archive",
                      done.complaint)

    def test_programs_get_the_bytes(self):
        for name, data in FORMS.items():
            with self.subTest(name):
                self.assert_prints('stdin | sh("wc -c", jail: False)',
                                   str(len(data)), stdin=data)

    def test_much_gzip_data_takes_little_memory(self):
        count = 10_000_000 // shell.SLOW
        data = gzip.compress(b"the same line again\n" * count, 1)
        self.write("much.gz", data)
        self.assert_prints(
            "box = sandbox({host}, limits: {memory: 32mb}); "
            'box.run(() => files("much.gz") | lines | count, [])', str(count))


if __name__ == "__main__":
    unittest.main()
