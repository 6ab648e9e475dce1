"""Runs cells in one session, through the Python package, which keeps what they
print apart from the values that they show."""
import collections
import os
import sys
import threading

import shell

sys.path.append(os.path.join(shell.SOURCE_DIR, "python"))
from m31._shell import Shell  # noqa: E402

Printed = collections.namedtuple("Printed", "text error")
HOMES = ("HOME", "XDG_RUNTIME_DIR", "XDG_DATA_HOME", "XDG_STATE_HOME",
         "XDG_CONFIG_HOME", "XDG_CACHE_HOME")
# The package starts m31sh in the folder and the environment of this process.
_starting = threading.Lock()


def printed_by(cells, home):
    """Stops at the first cell that fails."""
    with _starting:
        os.environ.update(dict.fromkeys(HOMES, home))
        os.chdir(home)
        session = Shell([shell.SHELL, "--processors=1"])
        os.chdir("/")
    text = ""
    try:
        session.await_start()
        for number, cell in enumerate(cells, 1):
            events = list(session.run(f"cell{number}", cell, []))
            text += "".join(body for kind, body in events if kind == "1")
            if bytes(dict(events)["d"]) != b"0":
                report = b"".join(body for kind, body in events if kind == "e")
                return Printed(text, report.decode(errors="replace") or "?")
    finally:
        session.close()
    return Printed(text, "")
