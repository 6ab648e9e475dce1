#!/usr/bin/python3
"""The fuzzer of the compiler finds each planted bug."""
import unittest

import bugs
from compiled_test import fuzz, shell


class Planted(unittest.TestCase):
    @unittest.skipUnless(shell.RELEASE, "takes too long")
    def test_planted_bugs_are_found(self):
        self.assertEqual(
            fuzz("m31_fuzz_jit_planted", 200, M31_PLANTED="").returncode, 0)
        for name in bugs.BUGS:
            done = fuzz("m31_fuzz_jit_planted", 10_000, M31_PLANTED=name)
            print(name, done.stdout.split(":")[0], sep=": ")
            self.assertEqual(done.returncode, 1, name)


if __name__ == "__main__":
    unittest.main()
