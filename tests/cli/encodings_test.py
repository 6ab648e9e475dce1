#!/usr/bin/python3
"""Texts as people save them: each form of a file says the same."""
import bz2
import gzip
import hashlib
import lzma
import os
import subprocess
import sys
import unittest
import zlib

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


def zstd(data, *options):
    return subprocess.check_output(["zstd", "-cq", *options], input=data)


PACKERS = {"gzip": gzip.compress, "zstd": zstd, "xz": lzma.compress,
           "bzip2": bz2.compress}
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
    "xz": lzma.compress(UTF_8[:9]) + bytes(4) + lzma.compress(UTF_8[9:]),
    "bzip2": bz2.compress(UTF_8[:9]) + bz2.compress(UTF_8[9:]),
    "zstd": zstd(UTF_8[:9]) + zstd(UTF_8[9:]),
    "gzip16": gzip.compress(MARKED_16),
}
WORDS = {
    "lines": TEXT,
    "words | upper": "KÖTTBULLAR\nSMÖRGÅS\n",
    "csv(header: False) | map(r => count(r))": "2\n2\n2\n",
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
                self.assert_prints(
                    f'host.read("{name}") | csv(header: False) | count', "3")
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
                self.assert_fails(self.code(code), "read the file with files")

    def test_a_stored_file(self):
        for name, data in FORMS.items():
            with self.subTest(name):
                self.write(name, data)
                self.assert_ok(self.code(f'fs.import(files("{name}"))'))
                self.assert_prints(f'fs.files("**/{name}") | count', "3")
                code = f'fs.read(fs.list("**/{name}")[0]) | csv(header: False)'
                self.assert_prints(code + " | count", "3")

    def test_several_files_each_in_its_form(self):
        for name, data in FORMS.items():
            is_plain = name in ("plain", "marked")
            self.write(name + ".txt", data.rstrip(b"\n") if is_plain else data)
        done = self.assert_ok(self.code('files("*.txt") | lines | freq'))
        self.assertEqual(done.text, TEXT.replace("\n", f"\t{len(FORMS)}\n"))

    def test_a_cr_among_line_ends_is_text(self):
        data = b"1%\r50%\r100%\nready\n"
        self.assert_prints("stdin | lines | map(len)", "11\n5", stdin=data)

    def test_broken_data_is_an_error_that_names_the_file(self):
        lines = b"".join(b"%d\n" % (i * i) for i in range(50_000))
        for form, pack in PACKERS.items():
            data = pack(lines)
            self.write("whole", data)
            self.assert_prints('files("whole") | lines | last', str(49999**2))
            self.write("short", data[:-100])
            self.write("bad", data[:-3] + bytes([data[-3] ^ 255]) + data[-2:])
            for name, said in ("short", "cut off"), ("bad", "damaged"):
                for words in "lines", "csv(header: False)":
                    with self.subTest(form=form, name=name, words=words):
                        self.assert_fails(
                            self.code(f'files("{name}") | {words} | count'),
                            f"{name}: its {form} data is {said}")

    def test_empty_packed_files(self):
        for form, pack in PACKERS.items():
            with self.subTest(form):
                self.assert_prints("stdin | count", "0", stdin=pack(b""))

    def test_a_file_does_not_choose_how_much_memory_it_gets(self):
        xz = bytearray(lzma.compress(b"a\n"))
        xz[16] = 38  # This declares a dictionary of 2 GiB.
        xz[20:24] = zlib.crc32(xz[12:20]).to_bytes(4, "little")
        for data in bytes(xz), zstd(b"a\n" * 200_000, "--long=30"):
            self.assert_fails(self.code("stdin | count", stdin=data),
                              "needs more than 128 MiB")

    def test_binary_input_is_an_error(self):
        noise = hashlib.shake_128(b"noise").digest(2000)
        for data, said in [
                (b"PK\x03\x04\x14\x00 and so on\n", "a zip archive"),
                (gzip.compress(bytes(257) + b"ustar\0" + bytes(9)), "a tar"),
                (gzip.compress(lzma.compress(b"a\n")), "compressed twice"),
                (lzma.compress(b"1\n") + b"more\n", "followed by"),
                ("a\n".encode("utf-32"), "UTF-32"), (noise, "binary data")]:
            self.write("data", data)
            for words in "lines", "words", "csv", "json":
                with self.subTest(said=said, words=words):
                    self.assert_fails(
                        self.code(f'files("data") | {words} | count'),
                        "cannot read data", said)

    def test_control_characters_alone_are_not_binary(self):
        for data in (b"a\0b\0c\0d\0e\0", b"8=FIX\x019=5\x01\xe9\x1e",
                     b"\x1b[1m\x07\x08\x0f\xff"):
            self.assert_prints("stdin | count", "1", stdin=data)

    def test_utf16_without_a_byte_order_mark(self):
        for order in "le", "be":
            data = "n\n1\n2\n".encode("utf-16-" + order)
            option = f'encoding: "utf-16{order}"'
            self.assert_fails(self.code("stdin | csv", stdin=data), option)
            self.assert_prints(f"stdin | csv({option}) | sumBy(.n)", "3",
                               stdin=data)

    def test_a_name_with_brackets(self):
        os.mkdir(self.path("{old}"))
        for name in "sales [2024].csv", "{old}/a.csv", "b1.csv", "b[1].csv":
            self.write(name, name)
        for pattern, found in [("sales [2024].csv", "sales [2024].csv"),
                               ("{old}/*.csv", "{old}/a.csv"),
                               ("b[1].csv", "b[1].csv"),
                               ("b[12].csv", "b1.csv")]:
            self.assert_prints(f'files("{pattern}")', found)
        self.assert_prints('fs.write("/a [1]", "x"); fs.files("/a [1]")', "x")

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
