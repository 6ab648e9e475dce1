#!/usr/bin/python3
"""The linters find nothing in any file that is newer than the first release.
Unlike `./m31 tidy`, this also finds what a changed header causes elsewhere."""
import unittest

import linters
import selection
import tidy


@unittest.skipUnless(selection.has_history(), selection.NO_HISTORY)
class Lint(unittest.TestCase):
    def check(self, linter, select=selection.added):
        if findings := linter(select()):
            self.fail(findings)

    def test_clang_format(self):
        self.check(linters.clang_format)

    def test_clang_tidy(self):
        self.check(tidy.clang_tidy, selection.for_slow_linters)

    def test_go(self):
        self.check(linters.gofmt)
        self.check(linters.go_vet)

    def test_shellcheck(self):
        self.check(linters.shellcheck)

    def test_eslint(self):
        self.check(linters.eslint)

    def test_flake8(self):
        self.check(linters.flake8)

    def test_types(self):
        self.check(linters.mypy)


if __name__ == "__main__":
    unittest.main()
