#!/usr/bin/python3
"""Runs a step of ./m31 and shows its progress: a bar on a terminal, and a
line every 15 seconds otherwise. It ends with the status of the command."""
import argparse
import os
import re
import select
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from typing import BinaryIO, Iterator, Optional

# These are the counts of Ninja and of CTest, and the percentages of apt.
COUNT = re.compile(rb"(?:\[| *)([1-9]\d*)/(\d+)(?:\] | Test )")
PERCENTAGE = re.compile(rb"(dl|pm)status:.*?:(\d+)\.\d+:")
ROUTINE = re.compile(rb" *(Start +\d+: |\d+/\d+ Test .* Passed )")
BAR_COLUMNS = 20


def duration(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 90 else f"{seconds / 60:.0f} min"


@dataclass
class Progress:
    title: str
    usual_step_s: float = 0
    done: int = 0
    total: int = 0

    def read(self, line: bytes) -> None:
        if count := COUNT.match(line):
            self.done, self.total = int(count[1]), int(count[2])
        elif share := PERCENTAGE.match(line):
            self.done = int(share[2]) + (100 if share[1] == b"pm" else 0)
            self.total = 200

    def remaining_s(self, elapsed_s: float) -> float:
        """Steps differ widely, so at first their usual time counts more than
        the time of those that are done."""
        left = self.total - self.done
        weight = left / 2 if self.usual_step_s else 0
        return left * (elapsed_s + weight * self.usual_step_s) / (
            self.done + weight)

    def text(self, elapsed_s: float, has_bar: bool) -> str:
        if not 0 < self.done <= self.total:
            return f"m31: {self.title}: {duration(elapsed_s)} so far"
        filled = "#" * (BAR_COLUMNS * self.done // self.total)
        bar = f" [{filled:{BAR_COLUMNS}}]" if has_bar else ":"
        return (f"m31: {self.title}{bar} {100 * self.done // self.total} %, "
                f"about {duration(self.remaining_s(elapsed_s))} left")


class Display:
    def __init__(self, progress: Progress, interval_s: float) -> None:
        self.progress = progress
        self.has_bar = os.isatty(1) and os.environ.get("TERM") != "dumb"
        self.interval_s = min(interval_s, 0.5) if self.has_bar else interval_s
        self.began = self.shown = time.monotonic()

    def write(self, data: bytes) -> None:
        """On a terminal, this replaces the bar."""
        sys.stdout.buffer.write(b"\r\x1b[K" * self.has_bar + data)
        sys.stdout.buffer.flush()

    def show_if_due(self) -> None:
        if time.monotonic() < self.shown + self.interval_s:
            return
        self.shown = time.monotonic()
        text = self.progress.text(self.shown - self.began, self.has_bar)
        if self.has_bar:
            text = text[:(os.get_terminal_size(1).columns or 80) - 1]
        self.write(text.encode() + (b"" if self.has_bar else b"\n"))


def lines_of(child: "subprocess.Popen[bytes]") -> Iterator[Optional[bytes]]:
    """Yields None while there is no line. A server that the command has left
    running may keep the pipe open, so this also ends with the command."""
    assert child.stdout
    rest = b""
    while True:
        has_ended = child.poll() is not None
        if select.select([child.stdout], [], [], 0.2)[0]:
            if not (more := os.read(child.stdout.fileno(), 1 << 16)):
                break
            *lines, rest = (rest + more).split(b"\n")
            yield from (line + b"\n" for line in lines)
        elif has_ended:
            break
        yield None
    if rest:
        yield rest + b"\n"


def run(command: list[str], display: Display, log: BinaryIO,
        is_quiet: bool) -> int:
    # Ctrl-C reaches the command too, which may have something to clean up.
    signal.signal(signal.SIGINT, lambda *_: None)
    with subprocess.Popen(command, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as child:
        signal.signal(signal.SIGTERM, lambda *_: child.terminate())
        for line in lines_of(child):
            if line is None:
                display.show_if_due()
                continue
            log.write(line)
            display.progress.read(line)
            if not is_quiet and not (display.has_bar and ROUTINE.match(line)):
                display.write(line)
    display.write(b"")
    status = child.returncode
    return status if status >= 0 else 128 - status


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("title")
    parser.add_argument("--log", default=os.devnull, help="gets all output")
    parser.add_argument("--quiet", action="store_true", help="hides output")
    parser.add_argument("--step-ms", type=int, default=0,
                        help="the usual time from one step to the next")
    parser.add_argument("--interval-s", type=float, default=15)
    end = sys.argv.index("--")
    options, command = parser.parse_args(sys.argv[1:end]), sys.argv[end + 1:]
    display = Display(Progress(options.title, options.step_ms / 1000),
                      options.interval_s)
    try:
        with open(options.log, "wb", buffering=0) as log:
            return run(command, display, log, options.quiet)
    except OSError as error:
        sys.exit(f"m31: {options.title} has failed: {error}")


if __name__ == "__main__":
    sys.exit(main())
