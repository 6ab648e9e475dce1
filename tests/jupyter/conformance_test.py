#!/usr/bin/python3
"""Jupyter's own test suite for kernels, jupyter_kernel_test."""
import os
import subprocess
import unittest

from kernel_client import Home, shell

PYTHON = os.path.join(shell.SOURCE_DIR, "build/kernel-suite/bin/python")
SAMPLES = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                       "conformance_samples.py")


@unittest.skipUnless(os.path.exists(PYTHON), "needs jupyter_kernel_test")
class Conformance(unittest.TestCase):
    def test_the_suite_passes_and_skips_nothing(self):
        home = Home()
        self.addCleanup(home.remove)
        done = subprocess.run(
            [PYTHON, SAMPLES, "-v"], env=home.environment, cwd=home.path,
            capture_output=True, text=True, timeout=300, check=False)
        self.assertRegex(done.stderr, r"Ran \d\d tests .*\n\nOK\n")


if __name__ == "__main__":
    unittest.main()
