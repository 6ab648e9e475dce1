"""Decides from the history which files the linters read."""
import functools
import os
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "architecture"))
import tree  # noqa: E402

ROOT = tree.ROOT
FIRST_RELEASE, SECOND_RELEASE, THIRD_RELEASE = "58469f0", "f24a63a", "551ca8e"
RECENT_COMMITS = 50
NO_HISTORY = "this copy has no history to show what is new"


def git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=ROOT,
                                   text=True).splitlines()


def has_commit(name):
    return subprocess.run(["git", "cat-file", "-e", name + "^{commit}"],
                          cwd=ROOT, stderr=subprocess.DEVNULL).returncode == 0


def has_history():
    return has_commit(FIRST_RELEASE)


def files_of(commit):
    return set(git("ls-tree", "-r", "--name-only", commit))


def present_names(paths, commit):
    """Follows moves commit by commit, because a file that was moved and edited
    may no longer resemble its origin."""
    names = set(paths)
    changes = ["--name-status", "--diff-filter=RD", "-M"]
    for line in (*git("log", "--reverse", "--format=", *changes,
                      f"{commit}..HEAD"),
                 *git("diff", *changes, "HEAD")):
        _, before, *after = line.split("\t")
        if before in names:
            names.remove(before)
            names.update(after)
    return names


@functools.cache
def added():
    """Returns the files that the first release lacks. A moved file is not
    new."""
    old = set(git("diff", "--name-only", "--diff-filter=R", "-M",
                  FIRST_RELEASE, SECOND_RELEASE))
    old |= files_of(FIRST_RELEASE) & files_of(SECOND_RELEASE)
    old = present_names(old, SECOND_RELEASE)
    return [path for path in tree.files() if path not in old]


def for_slow_linters():
    """Returns the added files, without the headers that the third release had.
    Those were written before clang-tidy reported on headers."""
    old = present_names(files_of(THIRD_RELEASE), THIRD_RELEASE)
    return [path for path in added()
            if not (path.endswith(".h") and path in old)]


def recently_changed(paths):
    """Returns the paths whose contents are newer than the recent commits. A
    file that has only moved is not among them."""
    base = git("rev-list", "--first-parent", f"-{RECENT_COMMITS + 1}", "HEAD")
    known = set(git("ls-tree", "-r", "--object-only", base[-1]))
    hashes = git("hash-object", "--", *paths)
    return [path for path, each in zip(paths, hashes) if each not in known]
