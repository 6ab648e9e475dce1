#!/usr/bin/python3
"""Input that is too large is reported as such, with the documented error."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class SizeLimits(shell.ShellTest):
    def test_a_module(self):
        self.write("big.m31", "# filler\n" * (2 << 20))
        done = self.code("import big")
        self.assert_refused(done, "big.m31 is larger than 16 MiB")
        self.assertNotIn("not known", done.complaint)

    def test_a_json_value(self):
        for before, line in ("", 1), ("1\n\n2\n", 4):
            self.write("a.jsonl", before + '"' + "x" * (65 << 20) + '"\n')
            self.assert_fails(self.code('files("a.jsonl") | json | count'),
                              f"the value in line {line} is longer")

    def test_a_string_for_data(self):
        self.assert_fails(
            self.code('s: String = data(show(repeat("x", 5mib)))'), "BadData")


if __name__ == "__main__":
    unittest.main()
