"""Runs clang-tidy on batches of files, and remembers which were clean."""
import contextlib
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import linters
from selection import ROOT

CLANG_TIDY = ["clang-tidy-22", "--quiet"]
FLAGS = ["-std=gnu++23", "-I.", '-DM31_VERSION="0"', "-DUTF8PROC_STATIC", "-w",
         "-isystem", "/usr/include/mariadb",
         "-isystem", "/usr/include/postgresql"]
BATCH_FILES_MAX = 16


def batches(paths):
    """Groups files as the build compiles them, because most of clang-tidy's
    time goes into the headers that they share. A header joins the batch of its
    source file, or else the other headers of its folder."""
    build = os.environ.get("M31_BUILD_DIR", ROOT + "/build/release")
    left = set(paths)

    def take(sources):
        taken = left & {*sources, *(each[:-2] + "h" for each in sources)}
        left.difference_update(taken)
        return sorted(taken)

    for unit in sorted(pathlib.Path(build).glob("generated/batches/*.cc")):
        sources = re.findall('"(.*)"', unit.read_text())
        # Some checks see one file of a batch, so these are smaller.
        for start in range(0, len(sources), BATCH_FILES_MAX):
            yield take(sources[start:start + BATCH_FILES_MAX])
    for source in linters.ending_in(sorted(left), ".cc"):
        yield take([source])
    for folder in sorted({os.path.dirname(each) for each in left}):
        yield sorted(each for each in left if os.path.dirname(each) == folder)


def findings_in(batch):
    """Reports only on the files of the batch, not on all that they include."""
    names = "|".join(each.replace(".", r"\.") for each in batch)
    sources = linters.ending_in(batch, ".cc")
    with tempfile.NamedTemporaryFile("w", suffix=".h") as others, \
            tempfile.NamedTemporaryFile(suffix=".cc") as empty:
        # Some checks only look at the main file.
        main = sources[-1] if sources else empty.name
        others.writelines(
            f'#include "{each}"  // NOLINT(bugprone-suspicious-include)\n'
            for each in batch if each != main)
        others.flush()
        return linters.run(*CLANG_TIDY, "--config-file=.clang-tidy",
                           f"--header-filter=(^|/)({names})$", main,
                           "--", *FLAGS, "-include", others.name)


def stamp_of(*contents):
    """Returns the file of the cache that exists if these contents were clean
    under the present settings."""
    key = hashlib.sha256(repr((CLANG_TIDY, FLAGS)).encode())
    for each in (pathlib.Path(ROOT, ".clang-tidy").read_bytes(), *contents):
        key.update(each)
    cache = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(cache, "m31-clang-tidy", key.hexdigest())


def note_clean(stamp):
    with contextlib.suppress(OSError):
        stamp.parent.mkdir(parents=True, exist_ok=True)
        stamp.touch()


def stamp_of_text(path):
    """Ignores the headers, because one of them can reach most files."""
    return stamp_of(pathlib.Path(ROOT, path).read_bytes())


def stamp_of_batch(batch):
    """Covers everything that the findings depend on."""
    rules = subprocess.check_output(["g++", "-M", *FLAGS, "-xc++", *batch],
                                    cwd=ROOT, stderr=subprocess.PIPE,
                                    text=True).split()
    read = {word for word in rules if not word.endswith((":", "\\"))}
    return stamp_of(repr(batch).encode(), *(
        pathlib.Path(ROOT, path).read_bytes()
        for path in (*sorted(read), shutil.which(CLANG_TIDY[0]))))


def cached_findings_in(batch):
    try:
        stamp = stamp_of_batch(batch)
    except subprocess.CalledProcessError as error:
        return error.stderr or f"{error}\n"
    findings = "" if stamp.exists() else findings_in(batch)
    if not findings:
        note_clean(stamp)
    return findings


def clang_tidy(paths):
    grouped = batches(linters.ending_in(paths, ".cc", ".h"))
    return linters.on_all_cores(cached_findings_in, filter(None, grouped))
