"""The exceptions of the package."""
import re


class Error(Exception):
    """An M31 program has failed. Its text is M31's whole report.

    `kind` is the type of the error, such as "KeyError", or is empty.
    `message` is the first line of its message.
    """
    __module__ = "m31"

    def __init__(self, report: str) -> None:
        super().__init__(report.rstrip())
        found = re.search(r"error: (?:([A-Z]\w*): )?(.*)", report)
        self.kind: str = found and found[1] or ""
        self.message: str = found[2] if found else report.partition("\n")[0]

    def _render_traceback_(self) -> list[str]:
        """IPython shows this in place of the frames of the package."""
        return str(self).splitlines()


class CheckError(Error):
    """The program has a syntax or type error, so none of it has run."""
    __module__ = "m31"


class SessionEnded(Error):
    """m31sh could not be started, has exited, or was closed."""
    __module__ = "m31"
