#!/usr/bin/python3
"""Every reader warns about bytes after gzip data, unless they are padding."""
import gzip
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PACKED = gzip.compress(b"7\n")
WARNING = "the bytes after the gzip data are ignored"
READERS = [
    'files("a.gz") | last',
    "stdin | json | sum",
    'fs.write("/a.gz", host.readBytes("a.gz")); fs.files("/a.gz") | last',
    'json(host.read("a.gz"))',
    'jam.gunzip(host.readBytes("a.gz")) | trim',
]


class GzipTails(shell.ShellTest):
    def check(self, data, warnings):
        self.write("a.gz", data)
        for code in READERS:
            with self.subTest(code=code, data=data):
                done = self.assert_ok(self.code(code, stdin=data))
                self.assertEqual(done.text, "7\n")
                self.assertEqual(done.complaint.count(WARNING), warnings)

    def test_other_bytes_are_reported(self):
        self.check(PACKED + b"8\n", 1)
        self.check(PACKED + bytes(200_000) + b"\xff" * 200_000, 1)

    def test_padding_is_not_reported(self):
        self.check(PACKED + bytes(512) + b"\r\n", 0)

    def test_a_member_after_padding_is_read(self):
        self.check(gzip.compress(b"") + bytes(8) + PACKED, 0)

    def test_each_of_many_files_is_named(self):
        packed = gzip.compress(b"7\n" * 100_000)
        for i in range(40):
            self.write(f"{i}.gz", packed + (b"8\n" if i % 16 == 7 else b""))
        done = self.assert_ok(self.code('files("*.gz") | count'))
        self.assertEqual(done.text, "4000000\n")
        self.assertEqual(done.complaint.count(WARNING), 3)
        for i in (7, 23, 39):
            self.assertIn(f"{i}.gz: {WARNING}", done.complaint)


if __name__ == "__main__":
    unittest.main()
