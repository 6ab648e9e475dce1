#!/usr/bin/python3
"""`.ci/run` stops at the first stage that fails, and says how to repeat it."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import tree

STAGES = ["check", "test", "tidy", "test distributed"]


class Gate(unittest.TestCase):
    def run_gate(self, failing, expected_stages):
        """Runs the script with a driver that only prints its arguments.
        Returns the exit status and the last line."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(f"{tree.ROOT}/.ci", root / ".ci")
        (root / "m31").write_text(
            f'#!/bin/sh\necho "ran $*"\n[ "$*" != "{failing}" ]\n')
        (root / "m31").chmod(0o755)
        done = subprocess.run([root / ".ci/run"], text=True,
                              stdout=subprocess.PIPE)
        for pattern in (r"ran (.*)", r"\d+ min \d+ s  \./m31 (.*)"):
            self.assertEqual(re.findall(pattern, done.stdout), expected_stages)
        return done.returncode, done.stdout.splitlines()[-1]

    def test_all_stages_run_in_order_and_are_timed(self):
        self.assertEqual(self.run_gate("", STAGES), (0, "All stages passed."))

    def test_no_stage_runs_after_a_failure(self):
        for number, stage in enumerate(STAGES, 1):
            status, last = self.run_gate(stage, STAGES[:number])
            self.assertEqual(status, 1)
            self.assertRegex(last, f"^Stage {number} .* failed.*/m31 {stage}$")


if __name__ == "__main__":
    unittest.main()
