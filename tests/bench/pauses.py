"""Times the steps that delay Ctrl-C and the limits of a sandbox."""
import pathlib
import statistics

import processes

PROGRAM = str(pathlib.Path(__file__).with_suffix(".m31"))
STEPS = {
    "collect lists": "garbage collection with 4 million small lists",
    "collect records": "garbage collection with 2 million records",
    "copy records": "copying 1 million records to another fibril",
    "copy numbers": "copying 10 million numbers to another fibril",
    "grow": "growing a Map to 4 million entries",
    "search": "searching 100 MB with a regular expression",
    "compile": "compiling a large regular expression",
    "recognise": "recognising a hard regular expression",
}


def measure(bench):
    print("pauses: steps that cannot be interrupted")
    for step, title in STEPS.items():
        pause_ms = statistics.median(
            float(processes.once(bench, [bench.shell, PROGRAM, step]).output)
            for _ in range(bench.rounds))
        print(f"  {title}: {pause_ms:.0f} ms")
