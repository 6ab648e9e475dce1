"""Tests that read a terminal, whatever its size."""
import pathlib
import re
import tempfile
import unittest

from terminal import Terminal, shell


def flat(text):
    return re.sub(r"\s", "", text)


class ScreenTest(unittest.TestCase):
    size = (80, 24)
    environment = ""

    def setUp(self):
        self.home = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        (self.home / "sales.csv").write_text("city,amount\nRome,2\nOslo,1\n")
        self.opened = 0
        self.open()

    def open(self, arguments=""):
        """One more shell of the same user."""
        self.opened += 1
        self.terminal = Terminal(
            str(self.home), f"tmux{self.opened}", self.size,
            f"XDG_STATE_HOME={self.home} {self.environment}", arguments)
        self.addCleanup(self.terminal.close)

    def type(self, keys):
        """Names of keys stand in <>."""
        for i, part in enumerate(re.split(r"<([A-Z][^ >]*)>", keys)):
            if part:
                self.terminal.type(*([part] if i % 2 else ["-l", "--", part]))

    def paste(self, text):
        self.terminal.tmux("set-buffer", text)
        self.terminal.tmux("paste-buffer", "-p")

    def text(self):
        return "\n".join(self.terminal.all_lines())

    def until(self, holds, what=""):
        shell.eventually(holds, lambda: f"{what!r}:\n{self.text()[-700:]}")

    def ends(self, expected):
        """With the same blanks, where no line has to be wrapped."""
        fits = max(map(len, expected.split("\n"))) < self.size[0] - 1
        seen = str if fits else flat
        self.until(lambda: seen(self.text()).endswith(seen(expected)),
                   expected)

    def shows(self, expected):
        self.until(lambda: flat(expected) in flat(self.text()), expected)

    def styled(self, pattern):
        self.until(lambda: re.search(
            pattern, self.terminal.tmux("capture-pane", "-pe")), pattern)

    def gives(self, keys, end):
        self.type(keys)
        self.ends(end)

    def cell(self, code, shown=None):
        self.terminal.line(code)
        self.ends(f"{shown or 'm31> ' + code}\nm31>")
