"""The cell magic `%%m31` for IPython and Jupyter."""
from __future__ import annotations

import shlex
from getopt import GetoptError, getopt
from typing import Any

from IPython.core.error import UsageError

from ._session import Session, connect

USAGE = "write %%m31 [-i NAME,..] [-o NAME,..] [-s SESSION]"


class Magic:
    def __init__(self, ipython: Any) -> None:
        self._ipython = ipython
        self._session: Session | None = None

    def run(self, line: str, cell: str) -> Any:
        """Runs the cell as M31, and shows its value. Cells share a session.

        -i NAME,..  copies these Python variables to M31 before the cell.
        -o NAME,..  copies these M31 variables to Python after the cell.
        -s SESSION  names a variable that holds the result of `m31.connect`.
                    This cell and all later ones run in that session.
        """
        try:
            options, rest = getopt(shlex.split(line, comments=True), "i:o:s:")
        except (GetoptError, ValueError) as error:
            raise UsageError(f"{error}: {USAGE}") from None
        names: dict[str, list[str]] = {"-i": [], "-o": [], "-s": []}
        for option, value in options:
            names[option] += value.split(",")
        if rest or not all(map(str.isidentifier, names["-o"])):
            raise UsageError(USAGE)
        inputs = {name: self._variable(name) for name in names["-i"]}
        session = self._choose_session(names["-s"])
        # The newline makes M31 count the lines as the notebook does.
        result = session.run("\n" + cell, **inputs)
        self._ipython.push({name: session.run(name) for name in names["-o"]})
        return result

    def _variable(self, name: str) -> Any:
        if name not in self._ipython.user_ns:
            raise UsageError(f"Python has no variable `{name}`")
        return self._ipython.user_ns[name]

    def _choose_session(self, names: list[str]) -> Session:
        for name in names:
            if not isinstance(self._variable(name), Session):
                raise UsageError(f"`{name}` is not a result of `m31.connect`")
            self._session = self._variable(name)
        if not self._session or self._session.closed and not names:
            self._session = connect()
        return self._session
