#!/usr/bin/python3
"""The section of publishing.md that publishes from a notebook. The one
on sessions needs several machines, so constellation/manual_test.py has it."""
import os
import pathlib
import re
import subprocess
import sys
import unittest

import serving
import transcripts

sys.path.append(os.path.join(serving.TESTS, "jupyter"))
import kernel_client  # noqa: E402


class Notebook(kernel_client.KernelCase):
    def type(self, command, expected):
        output = subprocess.run(
            ["bash", "-c", command], cwd=self.home.path, text=True, check=True,
            env=self.home.environment, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, timeout=serving.TIMEOUT_S).stdout
        self.assertTrue(transcripts.match(expected, output), command + output)

    def test_the_manual(self):
        page = transcripts.read_page("docs/guides/publishing.md")
        transcripts.prepare(page, self.home.path)
        certify, *requests = [
            each[1:] for each in transcripts.commands(page) if not each[0]]
        self.type(*certify)
        self.assertEqual(len(requests), 3)
        cell = pathlib.Path(self.home.path, "shop.m31").read_text()
        for _ in range(2):
            printed = self.kernel.text_of(cell.replace("8031", "0"))
            printed = re.sub(
                r"\$\(cat (\S+)\)",
                lambda at: pathlib.Path(at[1]).read_text().strip(), printed)
            found = re.fullmatch(serving.ANNOUNCEMENT, printed)
            self.assertTrue(found, printed)
            self.assertEqual(self.kernel.text_of("stock = []; 1 + 1"), "2\n")
            for command, expected in requests:
                self.type(command.replace("8031", found[2])
                          .replace("THE_TOKEN", found[3]), expected)
            self.assertEqual(self.kernel.text_of("server.stop()"), "")


if __name__ == "__main__":
    unittest.main()
