"""Whole processes that take turns: their time, memory and output."""
import collections
import os
import pathlib
import statistics
import subprocess
import time

Measured = collections.namedtuple(
    "Measured", "seconds megabytes output processor_seconds")


def once(bench, command):
    """GNU time reports the memory, because the peak of a direct child would
    start at the size of this process."""
    peak_file = pathlib.Path(bench.folder, ".peak")
    began = time.perf_counter()
    with subprocess.Popen(["time", "-f", "%M", "-o", peak_file, *command],
                          cwd=bench.folder, env=bench.environment,
                          stdout=subprocess.PIPE, text=True) as process:
        output = process.stdout.read()
        _, status, used = os.wait4(process.pid, 0)
    seconds = time.perf_counter() - began
    if status:
        raise SystemExit(f"failed: {command}")
    return Measured(seconds, int(peak_file.read_text()) / 1024, output,
                    used.ru_utime + used.ru_stime)


def in_turns(bench, commands):
    """Of each command by its name, the run with the median time."""
    rounds = [{name: once(bench, each) for name, each in commands.items()}
              for _ in range(bench.rounds)]
    return {name: statistics.median_low(each[name] for each in rounds)
            for name in commands}
