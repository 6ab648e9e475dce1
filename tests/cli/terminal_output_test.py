#!/usr/bin/python3
"""Data cannot control a terminal, and reaches a pipe unchanged."""
import contextlib
import os
import pty
import sys
import tty
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

DATA = b"a\x1b]0;title\x07\x1b[2K\xc2\x9b\x1b[31mred\x1b[0m\xc3\xa9\n"
SHOWN = (rb"a\u{1b}]0;title\u{07}\u{1b}[2K\u{9b}"
         b"\x1b[31mred\x1b[0m\xc3\xa9\n")
LINE = 'line = trim(host.read("data"))\n'


class TerminalOutput(shell.ShellTest):
    def setUp(self) -> None:
        super().setUp()
        self.write("data", DATA)
        self.environment.update(TERM="dumb")  # It gets no progress line.

    def on_terminal(self, *arguments: str) -> bytes:
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        tty.setraw(theirs)
        process = self.start(*arguments, stdout=theirs, stderr=theirs)
        os.close(theirs)
        seen = b""
        with contextlib.suppress(OSError):
            while more := os.read(ours, 4096):
                seen += more
        self.assertEqual(process.wait(), 0, seen)
        return seen

    def test_only_colours_pass(self) -> None:
        for *options, code in (
            ['files("data")'],
            ['host.read("data")'],
            [LINE + "print(line)"],
            [LINE + "eprint(line)"],
            [LINE + "sandbox({print}).run((s: String) => print(s), [line])"],
            [LINE + "sandbox({print}).run((s: String) => stdout(s + \"\\n\"),"
             " [line])"],
            [LINE + 'try: _ = ask(line + "\\n")\ncatch e: None'],
            ['_ = sh("cat data >&2", jail: False)'],
            ['sh.lines("cat data >&2", jail: False)'],
            ["--csv", LINE + "[[line]]"],
            ["--tsv", LINE + "[[line]]"],
            ["--tsv", 'files("data")'],
            ["--tsv", 'files("data") | map(s => s + "")'],
            ["--tsv", 'sh.lines("cat data", jail: False)'],
            ["--tsv", 'sh("cat data", jail: False)'],
        ):
            with self.subTest(options=options, code=code):
                self.assertEqual(self.on_terminal(*options, "-c", code), SHOWN)

    def test_stdout_and_pipes_are_exact(self) -> None:
        for code in 'stdout(host.read("data"))', 'files("data") | stdout':
            self.assertEqual(self.on_terminal("-c", code), DATA)
        for code in 'files("data")', LINE + "print(line)":
            self.assertEqual(self.code(code).out, DATA)
        self.assertEqual(self.code(LINE + "eprint(line)").err, DATA)


if __name__ == "__main__":
    unittest.main()
