#!/usr/bin/python3
"""An attached shell and its session start without a wait for the kernel."""
import pathlib
import re
import subprocess
import unittest

import agents
import shell


@unittest.skipUnless(shell.RELEASE, "sanitizers do not run under strace")
class Start(shell.ShellTest):
    def test_membarrier_is_asked_for_before_the_first_thread(self):
        login = f"sh -c 'echo m31:ready; exec \"{agents.AGENT}\" --stdio'"
        done = subprocess.run(
            ["strace", "-ff", "-e", "trace=membarrier,clone,clone3", "-o",
             "calls", shell.SHELL, "--attach", "--connect", "ssh:far", "-c",
             "6 * 7"],
            cwd=self.folder, env={**self.environment, "M31_SSH": login},
            capture_output=True, check=True, timeout=60 * shell.PATIENCE)
        self.assertEqual(done.stdout, b"42\n")
        threads = [re.findall("REGISTER|CLONE_THREAD", each.read_text())
                   for each in pathlib.Path(self.folder).glob("calls.*")]
        self.assertEqual([calls[0] for calls in threads
                          if "REGISTER" in calls], ["REGISTER"] * 2)


if __name__ == "__main__":
    unittest.main()
