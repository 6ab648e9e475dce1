#!/usr/bin/python3
"""The commands of the README and the learning pages print what those show.
Those that need other machines are typed by constellation/manual_test."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402
import transcripts  # noqa: E402


class Transcripts(shell.ShellTest):
    def type_page(self, path, needs_agents="ssh:"):
        page = transcripts.read_page(path)
        transcripts.prepare(page, self.folder)
        commands = [each for each in transcripts.commands(page)
                    if "ssh:" not in each[1] and needs_agents not in each[1]]
        self.assertGreater(len(commands), 3)
        for _, command, expected in commands:
            with self.subTest(command):
                done = subprocess.run(
                    ["bash", "-c",
                     f'm31sh() {{ "{shell.SHELL}" "$@"; }}\n{command}'],
                    cwd=self.folder, env=self.environment, text=True,
                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT, timeout=60 * shell.PATIENCE,
                    check=False)
                self.assertTrue(transcripts.match(expected, done.stdout),
                                done.stdout)

    def test_readme(self):
        self.type_page("README.md")

    def test_first_table(self):
        self.type_page("docs/learning/first-table.md", "kinds.jsonl")

    def test_cookbook(self):
        jail.require()
        self.type_page("docs/learning/cookbook.md")


if __name__ == "__main__":
    unittest.main()
