"""Drives an interactive shell through pipes."""
import os
import re
import select
import signal

import shell

PROMPT = rb"m31( box)?> \Z"


class Prompt:
    """Runs one cell at a time in a shell."""

    def __init__(self, process):
        self.process, self.cells = process, []
        self.read_until(PROMPT)

    def read_until(self, pattern):
        output, pipe = b"", self.process.stdout
        while not (found := re.search(pattern, output)):
            ready = select.select([pipe], [], [], 30 * shell.PATIENCE)[0]
            more = os.read(pipe.fileno(), 1 << 16) if ready else b""
            assert more, ("the shell hangs or has ended:\n"
                          + output[-8000:].decode(errors="replace"))
            output += more
        return output[:found.start()].decode()

    def run(self, cell, interrupts=False):
        self.cells.append(cell)
        self.process.stdin.write(cell.encode() + b"\n")
        self.process.stdin.flush()
        if interrupts:
            self.read_until(rb"(?m)^spinning\n")
            self.process.send_signal(signal.SIGINT)
        return self.read_until(PROMPT)
