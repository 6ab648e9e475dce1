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

CLANG_TIDY = ["clang-tidy-19", "--quiet", r"--header-filter=\.cc$"]
FLAGS = ["-std=gnu++23", "-I.", '-DM31_VERSION="0"', "-DUTF8PROC_STATIC", "-w"]


def batches(sources):
    """Groups files as the build compiles them, because most of clang-tidy's
    time goes into the headers that they share."""
    build = os.environ.get("M31_BUILD_DIR", ROOT + "/build/release")
    left = set(sources)
    for unit in sorted(pathlib.Path(build).glob("generated/batches/*.cc")):
        if batch := left & set(re.findall('"(.*)"', unit.read_text())):
            left -= batch
            yield sorted(batch)
    yield from ([each] for each in sorted(left))


def findings_in(batch):
    with tempfile.NamedTemporaryFile("w", suffix=".h") as others:
        others.writelines(
            f'#include "{each}"  // NOLINT(bugprone-suspicious-include)\n'
            for each in batch[:-1])
        others.flush()
        return linters.run(*CLANG_TIDY, batch[-1], "--", *FLAGS,
                           "-include", others.name)


def cache_key(batch):
    """Returns a hash of everything that the findings depend on."""
    rules = subprocess.check_output(["g++", "-M", *FLAGS, *batch], cwd=ROOT,
                                    stderr=subprocess.PIPE, text=True).split()
    read = {word for word in rules if not word.endswith((":", "\\"))}
    key = hashlib.sha256(repr((batch, CLANG_TIDY, FLAGS)).encode())
    for path in (*sorted(read), ".clang-tidy", shutil.which(CLANG_TIDY[0])):
        key.update(pathlib.Path(ROOT, path).read_bytes())
    return key.hexdigest()


def cached_findings_in(batch):
    cache = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    try:
        stamp = pathlib.Path(cache, "m31-clang-tidy", cache_key(batch))
    except subprocess.CalledProcessError as error:
        return error.stderr or f"{error}\n"
    findings = "" if stamp.exists() else findings_in(batch)
    if not findings:
        with contextlib.suppress(OSError):
            stamp.parent.mkdir(parents=True, exist_ok=True)
            stamp.touch()
    return findings


def clang_tidy(paths):
    return linters.on_all_cores(cached_findings_in,
                                batches(linters.ending_in(paths, ".cc")))
