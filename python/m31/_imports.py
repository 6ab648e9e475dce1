"""Notices when a file that a worker has imported is edited."""
from __future__ import annotations

import os
import sys
from contextlib import suppress
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import cache_from_source
from typing import Any

HEADS_MAX = 10_000
STANDARD_LIBRARY = os.path.dirname(os.__file__) + "/"


def version_of(file: str) -> tuple[int, ...]:
    try:
        status = os.stat(file)
    except OSError:
        return ()
    return status.st_ino, status.st_size, status.st_mtime_ns


def is_installed(file: str) -> bool:
    return (file.startswith(STANDARD_LIBRARY) or "/site-packages/" in file
            or "/dist-packages/" in file)


class ImportWatch:
    """A finder that records the version of each file before it is read."""

    def __init__(self) -> None:
        self._versions: dict[str, tuple[int, ...]] = {}
        self._heads: set[bytes] = set()
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)

    def find_spec(self, name: str, path: Any = None,
                  target: Any = None) -> ModuleSpec | None:
        # An editable install may have a finder of its own after PathFinder.
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            if hasattr(finder, "find_spec") and (
                    spec := finder.find_spec(name, path, target)):
                if spec.origin and not is_installed(spec.origin):
                    file = os.path.abspath(spec.origin)
                    self._versions[file] = version_of(file)
                return spec
        return None

    def are_outdated(self, head: bytes) -> bool:
        """Only looks at the files for the first request with this head."""
        if head in self._heads:
            return False
        # A new worker always answers, even if its module rewrites an import.
        edited = [file for file, version in self._versions.items()
                  if self._heads and version_of(file) != version]
        if len(self._heads) >= HEADS_MAX:
            self._heads.clear()
        self._heads.add(head)
        # Python trusts its bytecode if the size and the second are the same.
        for file in edited:
            with suppress(OSError):
                os.remove(cache_from_source(file))
        return bool(edited)
