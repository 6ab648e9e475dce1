#!/usr/bin/python3
"""Linters read the files that are newer than the first release."""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import tree  # noqa: E402

FIRST_RELEASE = "58469f0"
CLANG_TIDY = ["clang-tidy-19", "--quiet"]
COMPILED_WITH = ["--", "-std=gnu++23", "-I.", '-DM31_VERSION="0"',
                 "-DUTF8PROC_STATIC", "-w"]


def run(*command):
    """What a command says when it fails, else nothing."""
    done = subprocess.run(command, cwd=tree.ROOT, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    return f"{' '.join(command)}\n{done.stdout}" if done.returncode else ""


def added():
    """Files that the first release lacks; a moved file is not new."""
    diff = ["git", "diff", "--name-only", "--diff-filter=A", "-M"]
    done = subprocess.run([*diff, FIRST_RELEASE], cwd=tree.ROOT, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          check=False)
    if done.returncode:
        raise unittest.SkipTest("no history here to tell what is new")
    return [path for path in done.stdout.splitlines()
            if os.path.isfile(os.path.join(tree.ROOT, path))]


def is_shell(path):
    first = tree.read(path).split(b"\n", 1)[0]
    return path.endswith(".sh") or first in (b"#!/bin/sh", b"#!/bin/bash")


def batches(sources):
    """Grouped as the build compiles them: most of clang-tidy's time goes
    into the headers that they share."""
    build = os.environ.get("M31_BUILD_DIR", tree.ROOT + "/build/release")
    left = set(sources)
    for unit in sorted(pathlib.Path(build).glob("generated/batches/*.cc")):
        if batch := left & set(re.findall('"(.*)"', unit.read_text())):
            left -= batch
            yield sorted(batch)
    yield from ([each] for each in sorted(left))


def tidy_command(batch, folder):
    with tempfile.NamedTemporaryFile("w", suffix=".h", dir=folder,
                                     delete=False) as others:
        others.writelines(
            f'#include "{each}"  // NOLINT(bugprone-suspicious-include)\n'
            for each in batch[:-1])
    return [*CLANG_TIDY, r"--header-filter=\.cc$", batch[-1], *COMPILED_WITH,
            "-include", others.name]


class Lint(unittest.TestCase):
    def setUp(self):
        self.files = added()

    def check(self, wanted, *command):
        self.run_all([*command, path] for path in self.files if wanted(path))

    def run_all(self, commands):
        """As many at once as there are cores."""
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            said = pool.map(lambda command: run(*command), commands)
            if complaints := "".join(said):
                self.fail(complaints)

    def test_clang_format(self):
        self.check(lambda path: path.endswith((".cc", ".h")),
                   "clang-format", "--dry-run", "--Werror")

    def test_clang_tidy(self):
        sources = [path for path in self.files if path.endswith(".cc")]
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.run_all(tidy_command(each, folder) for each in batches(sources))

    def test_shellcheck(self):
        self.check(is_shell, "shellcheck")

    def test_flake8(self):
        self.check(lambda path: path.endswith(".py"), "flake8")

    def test_types(self):
        self.check(lambda path: path.endswith(".py")
                   and not path.startswith("tests/"), "mypy", "--strict")


if __name__ == "__main__":
    unittest.main()
