#!/usr/bin/python3
"""A cell with the same text as an earlier one has its own number."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class CellNumbers(shell.ShellTest):
    def places(self, *cells):
        """Returns the numbers of the cells that the messages refer to."""
        done = self.run_shell("-i", stdin="\n".join(cells + ("",)).encode())
        return [int(n) for n in re.findall(r"\[(\d+)\]:\d", done.complaint)]

    def test_an_error_in_the_cell(self):
        self.assertEqual(self.places("1 // 0", "2", "1  //  0"), [1, 1, 3, 3])

    def test_an_error_in_a_lambda(self):
        cell = "[0] | map(n => 1 // n)"
        once = self.places(cell)
        self.assertEqual(set(once), {1})
        self.assertEqual(self.places(cell, cell), once + [2] * len(once))

    def test_an_error_in_a_function_that_was_defined_again(self):
        define = "fn f(n: Int): 1 // n"
        self.assertEqual(
            self.places(define, "fn g(): f(0)", "g()", define, "g()"),
            [1, 1, 2, 3, 4, 4, 2, 5])

    def test_a_warning(self):
        cell = "if True: (1 + 1; None)"
        self.assertEqual(self.places(cell, cell), [1, 2])


if __name__ == "__main__":
    unittest.main()
