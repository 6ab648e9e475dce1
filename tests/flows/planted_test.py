#!/usr/bin/python3
"""The generated cuts of cuts_test.py find each planted bug."""
import os
import unittest

from cuts_test import difference, shell
import bugs

PLANTED = os.path.join(shell.BUILD_DIR, "m31sh_planted")


class Planted(unittest.TestCase):
    @unittest.skipUnless(shell.RELEASE, "only the release build has bugs")
    def test_each_bug_is_found(self):
        for name in bugs.BUGS:
            self.assertTrue(any(difference(number, PLANTED, M31_PLANTED=name)
                                for number in range(3000)), name)


if __name__ == "__main__":
    unittest.main()
