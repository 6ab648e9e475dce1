"""The prompt through a pty: its start, key to screen, a long paste."""
import fcntl
import os
import pty
import re
import select
import statistics
import struct
import subprocess
import termios
import time

KEYS = 10_000
PRINTER = """fn noise():
  began, n = clock.ticks(), 0
  while True:
    while n < (clock.ticks() - began) // 100us: (print("LINE", n); n += 1)
    sys.sleep(1ms)
_ = spawn noise()
"""


class Shell:
    def __init__(self, bench):
        self.fd, other = pty.openpty()
        fcntl.ioctl(other, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
        os.set_blocking(self.fd, False)
        self.printed = 0
        self.process = subprocess.Popen(
            [bench.shell], stdin=other, stdout=other, stderr=other,
            env={**bench.environment, "TERM": "xterm"})
        os.close(other)
        self.exchange("", rb"m31> ")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.fd)

    def exchange(self, keys, pattern):
        """Seconds from the first key until the pattern is written."""
        left, seen, began = keys.encode(), b"", time.perf_counter()
        while left or not re.search(pattern, seen):
            reads, writes, _ = select.select(
                [self.fd], [self.fd] if left else [], [], 1)
            if writes:
                left = left[os.write(self.fd, left[:4096]):]
            if reads:
                more = os.read(self.fd, 1 << 16)
                self.printed += more.count(b"L")
                seen = seen[-100:] + more
            if time.perf_counter() > began + 10:
                raise SystemExit(f"the prompt does not show {pattern}")
        return time.perf_counter() - began

    def paste(self, lines):
        text = "".join(f'x{i} = max([{i}, 2] | map(n => n * 3)) + len("a")\n'
                       for i in range(lines - 1))
        return self.exchange(f"\x1b[200~{text}end\x1b[201~", b"end")


def measure(bench):
    print("prompt: 80x24 through a pty, with a history of 10,000 entries")
    state = bench.environment["XDG_STATE_HOME"] + "/m31"
    os.makedirs(state, exist_ok=True)
    with open(state + "/history", "w") as file:
        file.writelines(f"1..{i} | map(x => x * x)\n" for i in range(10_000))
    starts, pastes, keys = [], [], []
    for _ in range(bench.rounds):
        began = time.perf_counter()
        with Shell(bench) as shell:
            starts.append(time.perf_counter() - began)
            pastes.append(shell.paste(10_000))
    with Shell(bench) as shell:
        shell.exchange(f"\x1b[200~{PRINTER}\x1b[201~\r", rb"(?s)LINE 9.*m31> ")
        shell.paste(2000)
        began, before = time.perf_counter(), shell.printed
        for _ in range(KEYS // 2):
            keys.append(shell.exchange("q", b"endq"))
            keys.append(shell.exchange("\x7f", rb"end(?!q)"))
        rate = (shell.printed - before) / (time.perf_counter() - began)
    print(f"  {KEYS} keys in a cell of 2,000 lines, beside {rate:.0f} printed "
          f"lines a second: median {statistics.median(keys) * 1e3:.2f} ms")
    bench.goal("key to screen, 99th percentile, ms",
               sorted(keys)[KEYS * 99 // 100] * 1e3, 5)
    bench.goal("first prompt, ms", statistics.median(starts) * 1e3, 30)
    bench.goal("paste of 10,000 lines, s", statistics.median(pastes), 0.5)
