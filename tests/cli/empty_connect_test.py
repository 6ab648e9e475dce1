#!/usr/bin/python3
"""An empty list of agents, as in `--connect "$HOSTS"`, is only a warning."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

WARNING = r"\Am31sh: warning: --connect was given an empty list.*\n\Z"


@unittest.skipIf(shell.ATTACHED, "an attached shell has a --connect already")
class EmptyConnect(shell.ShellTest):
    def test_the_program_runs_without_agents(self):
        script = self.write("count.m31", "sys.agents() | count")
        for options in (["--connect", ""], ["--connect", " "],
                        ["--connect", ","], ["--connect="],
                        ["--connect", "", "--connect", ""]):
            for program in (["-c", "sys.agents() | count"], [script]):
                done = self.run_shell(*options, *program)
                self.assertEqual((done.status, done.text), (0, "0\n"))
                self.assertRegex(done.complaint, WARNING)

    def test_an_empty_variable_is_the_same_as_none(self):
        for value in ("", " ", ","):
            done = self.run_shell("-c", "1", M31_CONSTELLATION=value)
            self.assertEqual((done.text, done.complaint), ("1\n", ""))

    def test_the_arguments_of_a_script_are_left_alone(self):
        script = self.write("args.m31", "print(sys.args())")
        done = self.run_shell(script, "--connect", "", "--connect=")
        self.assertEqual((done.text, done.complaint),
                         ('["--connect", "", "--connect="]\n', ""))

    def test_the_list_of_sessions_warns(self):
        done = self.run_shell("sessions", "--connect", "")
        self.assertIn("empty list", done.complaint)

    def test_a_kernel_is_installed_without_agents(self):
        done = subprocess.run(
            [os.path.join(shell.BUILD_DIR, "m31-kernel"), "--install",
             "--prefix", self.folder, "--connect", " "],
            capture_output=True, text=True, check=True)
        self.assertIn("empty list", done.stderr)
        self.assertIn("the kernel m31 in", done.stdout)


if __name__ == "__main__":
    unittest.main()
