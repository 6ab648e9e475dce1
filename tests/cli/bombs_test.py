#!/usr/bin/python3
"""Bombs (bombs.py) in sandboxes: each is ended by the limit that it runs into, and the program around it goes on.

  M31_BUILD_DIR=DIR bombs_test.py [NAME..]

How long turns are, and how late a neighbour wakes, is measured and not asserted here: machines are noisy.
"""
import concurrent.futures
import os
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import bombs  # noqa: E402
import shell  # noqa: E402

WORDS = {"memory": "of memory", "time": "of processor time", "wall": "", "stack": "of stack", "fibrils": "fibrils", "channels": "channels",
         "messages": "messages", "store": "written to the store", "output": "of output"}
ROUNDS = 3
LEAST = 20


def problem(bomb):
    with tempfile.TemporaryDirectory() as home:
        path = os.path.join(home, "bomb.m31")
        with open(path, "w", encoding="utf-8") as file:
            file.write(bomb.program(ROUNDS))
        try:
            done = subprocess.run([shell.SHELL, path], capture_output=True, text=True, timeout=60 * shell.PATIENCE,
                                  env=dict(os.environ, XDG_DATA_HOME=home, XDG_STATE_HOME=home))
        except subprocess.TimeoutExpired:
            return "it does not end"
    report = bombs.REPORT.search(done.stdout)
    if done.returncode != 0 or not report:
        return f"status {done.returncode}: {done.stdout[-500:]}{done.stderr[-500:]}"
    # What takes long may run into the wall time first; a text that no heap could hold is refused before it is made.
    words = {"time": [WORDS["time"], " s of the sandbox"], "memory": [WORDS["memory"], "the memory limit"]}.get(bomb.ends, [WORDS.get(bomb.ends)])
    if bomb.ends and not any(each in report[1] for each in words):
        return f"it was to be ended by its limit of {bomb.ends}, and was by: {report[1]}"
    return ""


def main():
    names = sys.argv[1:] or ([] if shell.RELEASE else ["endless loop", "output", "one large output"])   # the others take long without need
    wanted = [each for each in bombs.BOMBS if not names or each.name in names]
    if shell.SHORT and not names:
        # Most of these run until their time is used up.
        slow = [each for each in wanted if each.ends in ("time", None)]
        wanted = [each for each in wanted if each not in slow] + shell.one_in(6, slow)
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool:
        for bomb, wrong in zip(wanted, pool.map(problem, wanted)):
            print(("FAILED " if wrong else "ok     ") + bomb.name + (": " + wrong if wrong else ""), flush=True)
            failed += bool(wrong)
    print(f"{len(wanted) - failed} passed, {failed} failed")
    return 1 if failed or (not names and len(wanted) < LEAST) else 0


if __name__ == "__main__":
    sys.exit(main())
