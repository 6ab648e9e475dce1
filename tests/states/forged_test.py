#!/usr/bin/python3
"""The verifier accepts every real state of tests/lang, and no forged state
that it accepts can crash the process. tests/README.md has the long run."""
import concurrent.futures
import glob
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
from share import share_of  # noqa: E402

STATES = os.environ.get("M31_TEST_ROUNDS") or "100"


def fuzz(files):
    return subprocess.run(
        [os.path.join(shell.BUILD_DIR, "m31_fuzz_states"), "--seed",
         str(seeds.SEED), "--states", STATES, *files],
        capture_output=True, text=True, errors="replace", check=False)


class Forged(unittest.TestCase):
    def test_real_states_pass_and_forged_ones_do_no_harm(self):
        files = sorted(glob.glob("tests/lang/**/*.m31", recursive=True))
        if not shell.RELEASE and "M31_TEST_ROUNDS" not in os.environ:
            files = share_of(files, 8, "files")
        elif shell.SHORT:
            files = share_of(files, 4, "files")
        files = sorted({*files, "tests/lang/fibrils/closing.m31"})
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            runs = list(pool.map(fuzz, (files[::2], files[1::2])))
        for run in runs:
            print(run.stdout, end="")
            self.assertEqual(run.returncode, 0, run.stderr[-5000:])
        # Each run prints these for single fibrils, and then for groups.
        counts = [re.findall(r"(\d+) were refused, and (\d+) ran", run.stdout)
                  for run in runs]
        for alone, _ in counts:
            self.assertGreater(min(map(int, alone)), 0)
        self.assertGreater(
            max(min(map(int, groups)) for _, groups in counts), 0)


if __name__ == "__main__":
    unittest.main()
