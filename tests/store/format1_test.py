#!/usr/bin/python3
"""A store that the first release with one wrote (format 1) opens whole."""
import os
import sys
import tarfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from verify import shell, verify  # noqa: E402

GOLDEN = os.path.join(HERE, "format1")


class Format1(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.store = self.path("data/m31/store")
        os.makedirs(self.store)
        with tarfile.open(os.path.join(GOLDEN, "format1.tar.xz")) as archive:
            archive.extractall(self.store)
        with open(os.path.join(GOLDEN, "expected.txt"),
                  encoding="utf-8") as file:
            self.expected = file.read()

    def look(self):
        done = self.run_shell(os.path.join(GOLDEN, "look.m31"))
        return self.assert_ok(done).text

    def test_it_opens_whole_and_can_be_written_to(self):
        self.assertEqual(self.look(), self.expected)
        verify(self)
        self.assert_ok(self.code(
            'fs.put({id: 1500, v: 1.0, ok: True, tags: ["new"], more: 0,'
            ' took: 1s})\n'
            'fs.write("/notes/a.txt", "third"); fs.remove("/notes/big")\n'
            'fs.write("/notes/a.txt", "second")'))
        changed = self.expected.replace("id 1500", "id 1501").replace(
            '("/notes/a.txt", 6, 2), ("/notes/big", 600000, 1)',
            '("/notes/a.txt", 6, 4)')
        self.assertEqual(self.look(), changed)
        verify(self)

    def test_it_is_backed_up_emptied_and_restored(self):
        self.assert_ok(self.run_shell("store", "backup", "b"))
        self.assert_prints(
            'for r in fs.space("id"): fs.delete(r)\nfs.count("id")', "0")
        verify(self)
        self.assert_ok(self.run_shell("store", "restore", "--replace", "b"))
        self.assertEqual(self.look(), self.expected)


if __name__ == "__main__":
    unittest.main()
