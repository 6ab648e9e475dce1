"""Reads the transcripts of the manual, which are its `console` blocks.

A command follows `$ `, or `MACHINE$ `. In what it prints, `...` is any text,
and a NAME_LIKE_THIS is a word that later commands use. A `text NAME` block is
a file that the commands may read.
"""
import pathlib
import re

import shell

NAME = r"\b[A-Z]+_[A-Z]+\b"


def read_page(path):
    return pathlib.Path(shell.SOURCE_DIR, path).read_text()


def commands(page):
    """Yields the machine, the command and its output."""
    for block in re.findall(r"^```console\n(.*?)^```", page, re.M | re.S):
        parts = re.split(r"^(\w*)\$ (.*)\n", block, flags=re.M)
        yield from zip(parts[1::3], parts[2::3], parts[3::3])


def prepare(page, folder):
    """Gives the folder the page's files, and the examples of a clone."""
    pathlib.Path(folder, "share").symlink_to(f"{shell.SOURCE_DIR}/share")
    for name, text in re.findall(r"^```text (\S+)\n(.*?)^```", page,
                                 re.M | re.S):
        pathlib.Path(folder, name).write_text(text)


def match(expected, output):
    pattern = re.sub(NAME, r"(?P<\g<0>>\\S+)", re.escape(expected))
    return re.fullmatch(re.sub(r"(\\\.){3}(\\ )*", ".*", pattern), output)
