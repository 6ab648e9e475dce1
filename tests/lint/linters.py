"""The linters. Each takes paths, picks those in its language, and returns its
findings as a string, which is empty if the files are clean."""
import concurrent.futures
import os
import pathlib
import subprocess
import sys

from selection import ROOT

JOBS = int(os.environ.get("M31_JOBS") or len(os.sched_getaffinity(0)))


def run(*command):
    """Returns the output of a command if it fails, and otherwise nothing."""
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, errors="replace")
    if done.returncode == 0:
        return ""
    return done.stdout or f"{command[0]} ended with status {done.returncode}\n"


def on_all_cores(linter, inputs):
    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        return "".join(pool.map(linter, inputs))


def run_on(paths, *command, at_once=50):
    """Most linters take longer to start than to read a file."""
    return on_all_cores(lambda at: run(*command, *paths[at:at + at_once]),
                        range(0, len(paths), at_once))


def ending_in(paths, *endings):
    return [path for path in paths if path.endswith(endings)]


def is_shell(path):
    first = pathlib.Path(ROOT, path).read_bytes().split(b"\n", 1)[0]
    return path.endswith(".sh") or first in (b"#!/bin/sh", b"#!/bin/bash")


def clang_format(paths):
    return run_on(ending_in(paths, ".cc", ".h"),
                  "clang-format", "--dry-run", "--Werror")


def flake8(paths):
    return run_on(ending_in(paths, ".py"), sys.executable, "-m", "flake8")


def mypy(paths):
    sources = [path for path in ending_in(paths, ".py")
               if not path.startswith("tests/")]
    if not sources:
        return ""
    return run(sys.executable, "-m", "mypy", "--strict",
               "--cache-dir=build/mypy", *sources)


def shellcheck(paths):
    return run_on(list(filter(is_shell, paths)), "shellcheck")


def eslint(paths):
    here = pathlib.Path(__file__).resolve().parent
    modules = here.parents[1] / "build/eslint/node_modules"
    return run_on(ending_in(paths, ".js", ".mjs", ".cjs"), "env",
                  f"NODE_PATH={modules}", modules / ".bin/eslint",
                  "--max-warnings=0", "--config", here / "eslint.config.cjs")


def gofmt(paths):
    # gofmt succeeds even if it would change the file.
    return run_on(ending_in(paths, ".go"), "sh", "-c",
                  'gofmt "$0" | diff -u "$0" -', at_once=1)


def go_vet(paths):
    unpacked = os.path.join(ROOT, "build", "go")
    return run_on(ending_in(paths, ".go"), "env", "GO111MODULE=off",
                  f"GOPATH={unpacked}/usr/share/gocode",
                  f"GOCACHE={unpacked}/cache", "go", "vet", at_once=1)
