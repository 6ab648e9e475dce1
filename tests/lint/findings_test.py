#!/usr/bin/python3
"""`./m31 check` and `./m31 tidy` report mistakes that are put into a clone."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import lint
import selection

CLEAN = "double half(int n) { return n / 2.0; }\n"
UNTIDY = "double half(int n) { return n / 2; }\n"


@unittest.skipUnless(selection.has_history(), selection.NO_HISTORY)
class Findings(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        # Nearly all files are left out, so that the linters are quick.
        self.git("clone", "--shared", "--no-checkout", selection.ROOT, ".")
        self.git("sparse-checkout", "set", "--no-cone", "/.*", "/new*")
        self.git("checkout")

    def git(self, *arguments):
        return subprocess.run(
            ["git", "-c", "user.name=test", "-c", "user.email=", *arguments],
            env={**os.environ, "GIT_CONFIG_GLOBAL": os.devnull}, cwd=self.root,
            capture_output=True, text=True, check=True).stdout

    def write(self, name, text):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(text)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message", "test")

    def assert_lint(self, command, status, *expected):
        done = subprocess.run(
            [sys.executable, lint.__file__, *command.split()], text=True,
            env={**os.environ, "M31_SOURCE_DIR": str(self.root),
                 "XDG_CACHE_HOME": str(self.root / "build")},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        for each in expected:
            self.assertIn(each, done.stdout)

    def test_each_fast_linter_reports_its_file(self):
        self.assert_lint("check", 0)
        mistakes = {"new.h": "int  n;\n", "tests/new.py": "n=1\n",
                    "new_types.py": 'n: int = ""\n',
                    "new_script": "#!/bin/sh\nrm $1\n",
                    "new.go": "package  main\n", "new.js": "absent();\n"}
        for name, text in mistakes.items():
            self.write(name, text)
        self.assert_lint(
            "check", 1, *mistakes,
            "Failed: clang-format, flake8, mypy, shellcheck, gofmt, eslint")

    def test_go_vet_reports_a_changed_file(self):
        self.write("new.go", "package main\nfunc f(n int) { n = n }\n")
        self.assert_lint("tidy", 1, "self-assignment", "Failed: go vet")

    def test_a_missing_header_is_a_finding(self):
        self.write("new.cc", '#include "absent.h"\n')
        self.assert_lint("tidy", 1, "absent.h", "Failed: clang-tidy")

    def test_a_header_is_linted_with_or_without_a_source_file(self):
        self.write("new.h", "#pragma once\ninline " + UNTIDY)
        self.assert_lint("tidy", 1, "new.h:2:", "integer-division")
        self.write("new.cc", '#include "new.h"\n')
        self.assert_lint("tidy", 1, "new.h:2:", "integer-division")

    def test_a_header_of_the_third_release_is_not_linted(self):
        old = "store/result.h"
        self.git("sparse-checkout", "add", "/" + old)
        self.write(old, "inline " + UNTIDY)
        self.write("new.cc", f'#include "{old}"\n')
        self.assert_lint("tidy", 0, ": 1\n")

    def test_a_committed_finding_is_reported_until_it_is_fixed(self):
        self.write("new.cc", UNTIDY)
        for _ in range(2):
            self.commit()
            self.assert_lint("tidy", 1, "new.cc:1:", "integer-division")
            self.write("new.txt", "")
        self.write("new.cc", CLEAN)
        self.commit()
        self.assert_lint("tidy", 0, ": 1\n")
        self.assertEqual(self.git("status", "--porcelain"), "")
        self.assert_lint("tidy", 0, ": 0\n")

    def test_a_file_is_linted_again_only_if_its_own_text_changes(self):
        self.write("new.h", "")
        self.write("new.cc", '#include "new.h"\n' + CLEAN)
        self.commit()
        self.assert_lint("tidy", 0)
        self.git("mv", "new.cc", "new_name.cc")
        self.assert_lint("tidy", 0, ": 0\n")
        self.write("new.h", "int other();\n")
        self.assert_lint("tidy", 0, ": 1\n")
        self.write("new_name.cc", UNTIDY)
        self.assert_lint("tidy", 1, "integer-division")


if __name__ == "__main__":
    unittest.main()
