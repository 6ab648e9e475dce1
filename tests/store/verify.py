"""Reads all of a store with the tests' program, which knows its layout."""
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


def verify(test, **expected):
    """Of a test's own store: no fault, and tokens="3" if that is asked for."""
    asked = {f"M31_TEST_{name.upper()}": value
             for name, value in expected.items()}
    done = subprocess.run(
        [os.path.join(shell.BUILD_DIR, "m31_tests_store"), "verifies a store"],
        env={**test.environment, **asked,
             "M31_TEST_DIRECTORY": test.path("data/m31/store")},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    test.assertEqual(done.returncode, 0, done.stdout.decode())
