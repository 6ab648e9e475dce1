#!/usr/bin/python3
"""Lists so large that pages of their arrays are given back."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


@unittest.skipIf(shell.TORMENT, "each collection would copy them all")
class Large(shell.ShellTest):
    def test_growing_leaves_views_and_copies_whole(self):
        whole = sum(range(2**20))
        self.assert_prints(
            "xs = [i for i in 0..2**20]; view, copy = drop(xs, 1), xs\n"
            "xs.append(-1); view.append(-2)\n"
            "print(sum(copy), sum(xs), sum(view))",
            f"{whole} {whole - 1} {whole - 2}")

    def test_rows_have_every_cell_of_their_columns(self):
        whole = sum(range(900_000))
        self.assert_prints(
            "rows = typed([{n: i} for i in 0..900_000])\n"
            "both = rows | joinBy(rows, .n, r => r.n + 0)\n"
            "print(sumBy(rows, .n), sumBy(both, .n), count(both))",
            f"{whole} {whole} 900000")


if __name__ == "__main__":
    unittest.main()
