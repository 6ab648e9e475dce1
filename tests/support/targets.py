#!/usr/bin/python3
"""usage: targets.py BUILD_DIR CTEST-OPTION..

Prints the targets that have to be built for the selected tests. A C++ test
needs the program of its folder. A Python test needs every program that it
names, or that a module which it imports from tests/ names."""
import functools
import json
import pathlib
import re
import subprocess
import sys

TESTS = pathlib.Path(__file__).resolve().parent.parent


@functools.cache
def imports_of(script):
    names = re.findall(r"^ *(?:import|from) (\w+)", script.read_text(), re.M)
    return [path for name in names for path in TESTS.glob(f"*/{name}.py")
            if path.parent.name != "bench"]


def programs_named_by(scripts):
    pending, seen = list(scripts), set()
    while pending:
        if (script := pending.pop()) not in seen:
            seen.add(script)
            pending += imports_of(script)
            yield from re.findall(r"\bm31[\w-]+", script.read_text())


def programs_of(test):
    # ctest lists no command for a program that has not been built yet.
    # attached_test.py takes the name of another script as its argument.
    paths = [path for word in test.get("command", [])
             for path in (TESTS.parent / word, TESTS / f"{word}.py")]
    scripts = [path for path in paths
               if path.suffix == ".py" and path.is_file()]
    if scripts:
        return programs_named_by(scripts)
    return ["m31_tests_" + test["name"].split("/")[0]]


def needed(build, *options):
    tests = json.loads(subprocess.check_output(
        ["ctest", "--show-only=json-v1", *options], cwd=build))["tests"]
    listed = subprocess.check_output(["ninja", "-t", "targets", "all"],
                                     cwd=build, text=True)
    existing = set(re.findall(r"^(\S+): CXX_EXECUTABLE", listed, re.M))
    return existing & {each for test in tests for each in programs_of(test)}


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    print(*sorted(needed(*sys.argv[1:])))
