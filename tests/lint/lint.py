#!/usr/bin/python3
"""usage: lint.py check | tidy [--record]

Does the work of `./m31 check` and `./m31 tidy` (docs/internals/testing.md)."""
import pathlib
import sys

import linters
import selection
from tidy import clang_tidy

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
    commit = selection.clean_commit()
    paths = selection.changed_since(commit, linters.ending_in(
        selection.for_slow_linters(), ".cc", ".h", ".go"))
    print(f"Source files changed since {commit[:7]}: {len(paths)}", flush=True)
    require_clean(SLOW, paths)


def tidy_and_record():
    if selection.git("status", "--porcelain", "--", f":!{selection.RECORD}"):
        sys.exit("Only a commit can be recorded as clean. "
                 "Commit your changes first.")
    (head,) = selection.git("rev-parse", "HEAD")
    tidy()
    pathlib.Path(selection.ROOT, selection.RECORD).write_text(head + "\n")
    print(f"{selection.RECORD} now names {head[:7]}. Commit that file.")


def main():
    commands = {"check": check, "tidy": tidy, "tidy --record": tidy_and_record}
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
