"""Shows a cell's output, pictures and progress in a notebook or a terminal."""
from __future__ import annotations

import base64
import shutil
import sys
from dataclasses import dataclass
from typing import Any, TextIO


@dataclass(frozen=True, repr=False)
class Picture:
    """A plot, an image or a piece of HTML. A notebook displays it."""
    mime: str
    text: str
    data: bytes

    def __repr__(self) -> str:
        return self.text

    def _repr_mimebundle_(self, **_: object) -> dict[str, Any]:
        if self.mime.endswith("json"):
            import json
            return {self.mime: json.loads(self.data)}
        is_text = self.mime.startswith("text/") or self.mime.endswith("+xml")
        data = self.data if is_text else base64.b64encode(self.data)
        return {self.mime: data.decode(errors="replace")}


def picture_in(frame: memoryview) -> Picture:
    mime, text, data = bytes(frame).split(b"\0", 2)
    return Picture(mime.decode(), text.decode(errors="replace"), data)


class Display:
    def __init__(self) -> None:
        ipython = sys.modules.get("IPython")
        self._notebook: Any = None
        if ipython and hasattr(ipython.get_ipython(), "kernel"):
            self._notebook = ipython.display
        self._bar: Any = None

    def write(self, stream: TextIO, text: str) -> None:
        if not self._notebook:
            self.clear_progress()
        stream.write(text)
        stream.flush()

    def show(self, picture: Picture) -> None:
        if self._notebook:
            self._notebook.display(picture)
        else:
            self.write(sys.stdout, picture.text.rstrip("\n") + "\n")

    def show_progress(self, line: str) -> None:
        if self._notebook and self._bar:
            self._bar.update({"text/plain": line}, raw=True)
        elif self._notebook:
            self._bar = self._notebook.display(
                {"text/plain": line}, raw=True, display_id=True)
        elif sys.stderr.isatty():
            self.write(sys.stderr, line[:shutil.get_terminal_size()[0] - 1])
            self._bar = True

    def clear_progress(self) -> None:
        bar, self._bar = self._bar, None
        if bar and self._notebook:
            bar.update({"text/plain": ""}, raw=True)
        elif bar:
            self.write(sys.stderr, "\r\x1b[K")
