#!/usr/bin/python3
"""A number means the same before and after the 256 KiB of a stream at which
the faster JSON parser takes over."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

NUMBERS = ["0e999", "-0E+309", "0.0e400", "0e308", "0.00e310", "0e0001",
           "0e-999", "1e-999", "1e999", "0.01e310", "5e-324", "-0.0", "-0",
           "1" + "0" * 30]


class Numbers(shell.ShellTest):
    def outcome(self, number, size, code):
        self.write("a.json", '{"a": "%s"}\n{"b": [%s], "a": 1}\n' % (
            "x" * size, number))
        done = self.code(f'files("a.json") | json | map({code}) | last')
        return done.status, done.text

    def test_the_length_of_a_file_does_not_matter(self):
        for number in NUMBERS:
            for code in ("r => toJson(r)", "r => r.a"):
                with self.subTest(number=number, code=code):
                    self.assertEqual(self.outcome(number, 1, code),
                                     self.outcome(number, 300_000, code))

    def test_a_zero_may_have_any_exponent(self):
        self.assert_prints(
            """toJson(json('[0e999, -0.0E+400, "0e999\\\\"", 10e100]'))""",
            '[0.0,-0.0,"0e999\\"",1e101]')


if __name__ == "__main__":
    unittest.main()
