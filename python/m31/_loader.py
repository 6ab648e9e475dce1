"""Starts a worker, whose modules arrive through its pipe.

M31 passes this file to `exec`, so it cannot import its neighbours as usual.
"""
from __future__ import annotations

import sys

# A file such as types.py in the working folder must not replace the
# standard library's while the worker starts.
if sys.path[:1] == [""]:
    del sys.path[0]

from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import decode_source
from io import BufferedReader
from types import ModuleType


class SourceFinder:
    """Imports modules from source code that it was given."""

    def __init__(self) -> None:
        self.files: dict[str, tuple[str, bytes]] = {}
        self.folders: dict[str, list[str]] = {}  # by the name of a package

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        if name not in self.files and name not in self.folders:
            return None
        spec = ModuleSpec(name, self)  # type: ignore[arg-type]
        spec.submodule_search_locations = self.folders.get(name)
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        if module.__name__ in self.files:
            module.__file__, source = self.files[module.__name__]
            exec(compile(source, module.__file__, "exec", dont_inherit=True),
                 vars(module))

    def get_source(self, name: str) -> str:
        return decode_source(self.files[name][1])


def run_m31_worker(requests: BufferedReader) -> None:
    size = int.from_bytes(requests.read(4), "little")
    parts = requests.read(size).split(b"\0")
    finder = SourceFinder()
    # The user may have installed another version under the name `m31`.
    finder.folders["_m31"] = []
    for name, source in zip(parts[::2], parts[1::2]):
        finder.files[f"_m31.{name.decode()}"] = ("<m31>", source)
    sys.meta_path.insert(0, finder)
    import_module("_m31._worker").serve(requests, finder)
