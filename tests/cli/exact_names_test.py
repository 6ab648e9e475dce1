#!/usr/bin/python3
"""The exact name of a file comes before its meaning as a pattern."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

LINES = {"r[1].txt": 2, "r1.txt": 5, "what?.txt": 3, "whats.txt": 4,
         "{a,b}.txt": 6, "a.txt": 7}


class ExactNames(shell.ShellTest):
    def setUp(self):
        super().setUp()
        for name, count in LINES.items():
            self.write(name, "x\n" * count)
        self.counts = str([LINES[name] for name in sorted(LINES)])

    def test_a_listed_name_means_its_own_file(self):
        self.assert_prints(
            'print(host.list("*.txt") | map(p => files(p) | count))',
            self.counts)
        self.assert_prints('files("r[0-9].txt") | count', "5")

    def test_a_folder_comes_before_a_pattern(self):
        for folder, text in ("d[1]", "x\n"), ("e[1]", "x\nx\n"):
            os.mkdir(self.path(folder))
            self.write(folder + "/rows", text)
        self.write("d1", "x\n" * 9)
        self.assert_prints(
            'print(files("d[1]") | count, files("e[1]/*") | count)', "1 2")

    def test_too_many_alternatives_are_refused(self):
        for function in "files", "host.list", "host.ls":
            self.assert_fails(self.code(f'{function}("{"{a,b}" * 40}")'),
                              "ValueError", "more than 1000 alternatives")

    def test_stored_files(self):
        self.assert_prints("""
for p in host.list("*.txt"): fs.write("/in/" + p, host.read(p))
print(fs.list("/in/*") | map(p => fs.files(p) | count))
_ = fs.remove("/in/r[1].txt")
print(fs.list("/in/r*"))""", self.counts + '\n["/in/r1.txt"]')


if __name__ == "__main__":
    unittest.main()
