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


if __name__ == "__main__":
    unittest.main()
