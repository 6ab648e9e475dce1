"""Runs M31 from Python, on this machine or on many.

    with m31.connect("ssh:big,ssh:old") as session:
        top = session.run("rows | countBy(.kind) | top(10)", rows=frame)

In a notebook, `%load_ext m31` adds the cell magic `%%m31`.
"""
from typing import Any

from ._display import Picture
from ._errors import CheckError, Error, SessionEnded
from ._format import Record
from ._session import Session, connect

__all__ = ["CheckError", "Error", "Picture", "Record", "Session",
           "SessionEnded", "connect"]
__version__ = "0.7.0"


def load_ipython_extension(ipython: Any) -> None:
    from ._magic import Magic
    ipython.register_magic_function(Magic(ipython).run, "cell", "m31")
