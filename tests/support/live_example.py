"""The cookbook's example of a live stream, with a shorter period."""
import os
import pathlib
import re

import shell


def code(log):
    page = pathlib.Path(shell.SOURCE_DIR, "docs/learning/cookbook.md")
    line = re.search(r"^files.*follow: True.*$", page.read_text(), re.M)[0]
    return line.replace("10s", "100ms").replace("app.log", os.fspath(log))


def add_request(log, status):
    with open(log, "a") as file:
        file.write(f'{{"status": {status}}}\n')
