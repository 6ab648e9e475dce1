#!/usr/bin/python3
"""Every reader refuses bytes after gzip data, unless they are padding."""
import gzip
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PACKED = gzip.compress(b"7\n")
FAULT = "gzip data is followed by unexpected bytes"
READERS = [
    'files("a.gz") | last',
    "stdin | json | sum",
    'fs.write("/a.gz", host.readBytes("a.gz")); fs.files("/a.gz") | last',
    'json(host.read("a.gz"))',
    'jam.gunzip(host.readBytes("a.gz")) | trim',
]


class GzipTails(shell.ShellTest):
    def outcomes(self, data):
        self.write("a.gz", data)
        return [self.code(code, stdin=data) for code in READERS]

    def test_other_bytes_are_an_error(self):
        for tail in (b"8\n", b"X" + PACKED[1:] + PACKED,
                     bytes(200_000) + b"\xff" * 200_000):
            for done in self.outcomes(PACKED + tail):
                self.assert_fails(done, FAULT)

    def test_padding_is_skipped(self):
        for data in (PACKED + bytes(512) + b"\r\n",
                     gzip.compress(b"") + bytes(8) + b"\r\n" + PACKED):
            for done in self.outcomes(data):
                self.assertEqual(self.assert_ok(done).text, "7\n")
                self.assertEqual(done.complaint, "")

    def test_the_first_damaged_file_is_named(self):
        packed = gzip.compress(b"7\n" * 100_000)
        for i in range(40):
            self.write(f"{i}.gz", packed + (b"8\n" if i % 16 == 7 else b""))
        self.assert_fails(self.code('files("*.gz") | count'),
                          f"23.gz: its {FAULT}")


if __name__ == "__main__":
    unittest.main()
