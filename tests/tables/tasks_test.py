#!/usr/bin/python3
"""Each task of the manual gives what its pandas line gives."""
import contextlib
import os
import sys
import unittest

import tasks

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class Tasks(shell.ShellTest):
    def test_beside_pandas(self):
        tasks.write_data(self.folder, 600 if shell.TORMENT else 3000)
        self.enterContext(contextlib.chdir(self.folder))
        self.assertEqual(len(list(tasks.tasks())), 15)
        for task in tasks.tasks():
            with self.subTest(task[0]):
                ours, theirs = tasks.answers(
                    task, lambda code: self.assert_ok(self.code(code)).text)
                self.assertTrue(ours)
                for mine, other in zip(ours, theirs, strict=True):
                    self.assertEqual(mine, other)


if __name__ == "__main__":
    unittest.main()
