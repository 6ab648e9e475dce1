#!/usr/bin/python3
"""Linters read the files that are newer than the first release."""
import concurrent.futures
import contextlib
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import tree  # noqa: E402

FIRST_RELEASE, LAST_RELEASE = "58469f0", "f24a63a"
CLANG_TIDY = ["clang-tidy-19", "--quiet"]
COMPILED_WITH = ["--", "-std=gnu++23", "-I.", '-DM31_VERSION="0"',
                 "-DUTF8PROC_STATIC", "-w"]


def run(*command):
    """What a command says when it fails, else nothing."""
    done = subprocess.run(command, cwd=tree.ROOT, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    return f"{' '.join(command)}\n{done.stdout}" if done.returncode else ""


def git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=tree.ROOT,
                                   text=True).splitlines()


@functools.cache
def added():
    """Returns the files that the first release lacks. A moved file is not
    new. Since the last release, moves are followed commit by commit, because
    a file that was moved and edited may no longer resemble its origin."""
    if run("git", "cat-file", "-e", FIRST_RELEASE):
        raise unittest.SkipTest("this copy has no history to show what is new")
    old = set(git("diff", "--name-only", "--diff-filter=R", "-M",
                  FIRST_RELEASE, LAST_RELEASE))
    old |= (set(git("ls-tree", "-r", "--name-only", FIRST_RELEASE))
            & set(git("ls-tree", "-r", "--name-only", LAST_RELEASE)))
    changes = ["--name-status", "--diff-filter=RD", "-M"]
    for line in (*git("log", "--reverse", "--format=", *changes,
                      f"{LAST_RELEASE}..HEAD"),
                 *git("diff", *changes, "HEAD")):
        _, before, *after = line.split("\t")
        if before in old:
            old.remove(before)
            old.update(after)
    return [path for path in tree.files() if path not in old]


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


def tidy_key(batch):
    """Of all that clang-tidy's answer depends on."""
    rules = subprocess.check_output(["g++", "-M", *COMPILED_WITH[1:], *batch],
                                    cwd=tree.ROOT, text=True).split()
    read = {word for word in rules if not word.endswith((":", "\\"))}
    key = hashlib.sha256(repr(batch).encode())
    for path in (*sorted(read), ".clang-tidy", os.path.abspath(__file__),
                 shutil.which(CLANG_TIDY[0])):
        key.update(pathlib.Path(tree.ROOT, path).read_bytes())
    return key.hexdigest()


def tidy(batch, folder):
    """What was clean is not read again, as ccache does not compile again."""
    cache = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    stamp = pathlib.Path(cache, "m31-clang-tidy", tidy_key(batch))
    said = "" if stamp.exists() else run(*tidy_command(batch, folder))
    if not said:
        with contextlib.suppress(OSError):
            stamp.parent.mkdir(parents=True, exist_ok=True)
            stamp.touch()
    return said


class Lint(unittest.TestCase):
    def setUp(self):
        self.files = added()

    def check(self, wanted, *command):
        self.run_all(lambda path: run(*command, path),
                     filter(wanted, self.files))

    def run_all(self, linter, inputs):
        """As many at once as there are cores."""
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            said = pool.map(linter, inputs)
            if complaints := "".join(said):
                self.fail(complaints)

    def test_clang_format(self):
        self.check(lambda path: path.endswith((".cc", ".h")),
                   "clang-format", "--dry-run", "--Werror")

    def test_clang_tidy(self):
        sources = [path for path in self.files if path.endswith(".cc")]
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.run_all(lambda batch: tidy(batch, folder), batches(sources))

    def test_go(self):
        sources = [path for path in added() if path.endswith(".go")]
        self.assertEqual(subprocess.check_output(
            ["gofmt", "-d", *sources], cwd=tree.ROOT, text=True), "")
        unpacked = os.path.join(tree.ROOT, "build", "go")
        self.check(lambda path: path in sources, "env", "GO111MODULE=off",
                   f"GOPATH={unpacked}/usr/share/gocode",
                   f"GOCACHE={unpacked}/cache", "go", "vet")

    def test_shellcheck(self):
        self.check(is_shell, "shellcheck")

    def test_flake8(self):
        self.check(lambda path: path.endswith(".py"), "flake8")

    def test_types(self):
        self.check(lambda path: path.endswith(".py")
                   and not path.startswith("tests/"), "mypy", "--strict")


if __name__ == "__main__":
    unittest.main()
