#!/usr/bin/python3
"""usage: lint.py check | tidy

Does the work of `./m31 check` and `./m31 tidy` (docs/internals/testing.md)."""
import sys

import linters
import selection
from tidy import clang_tidy, note_clean, stamp_of_text

FAST = {"clang-format": linters.clang_format, "flake8": linters.flake8,
        "mypy": linters.mypy, "shellcheck": linters.shellcheck,
        "gofmt": linters.gofmt, "eslint": linters.eslint}
SLOW = {"go vet": linters.go_vet, "clang-tidy": clang_tidy}


def require_clean(tools, paths):
    """Runs every tool, so that one run shows all that has to be fixed."""
    failed = []
    for name, linter in tools.items():
        if findings := linter(paths):
            print(findings.rstrip(), flush=True)
            failed.append(name)
    if failed:
        sys.exit(f"Failed: {', '.join(failed)}")
    print(f"Passed: {', '.join(tools)}")


def check():
    require_clean(FAST, selection.added())


def tidy():
    recent = selection.recently_changed(linters.ending_in(
        selection.for_slow_linters(), ".cc", ".h", ".go"))
    stamps = {path: stamp_of_text(path) for path in recent}
    paths = [path for path in recent if not stamps[path].exists()]
    print(f"Source files to lint: {len(paths)}", flush=True)
    require_clean(SLOW, paths)
    for path in paths:
        note_clean(stamps[path])


def main():
    commands = {"check": check, "tidy": tidy}
    command = commands.get(" ".join(sys.argv[1:]))
    if not command:
        sys.exit(__doc__)
    if selection.has_history():
        command()
    else:
        print(f"Nothing was linted, because {selection.NO_HISTORY}. "
              "Use a full git clone.")


if __name__ == "__main__":
    main()
