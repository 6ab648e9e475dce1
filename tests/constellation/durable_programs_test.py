#!/usr/bin/python3
"""The programs of tests/lang print the same if their session is restored
from a checkpoint at each of its first calls of the host.

About 30 programs are run, or all with M31_WHOLE=1.
"""
import concurrent.futures
import os
import re
import subprocess
import unittest

import durable
import programs_test
import shell
from share import share_of

RESTARTS = os.environ.get("M31_TEST_RESTARTS", "6")
# A session says so if it has something that a restart loses.
CANNOT_BE_SAVED = re.compile(
    "cannot be saved while it holds|was not saved, because it held")


def is_documented_loss(text, problem):
    """A secret's value is never saved, and the session has no note on that.
    Using it raises Stale, which the program may catch and print."""
    return CANNOT_BE_SAVED.search(problem) \
        or re.search(r"\.secret\w*\(", text) and "Stale" in problem


class Programs(durable.DurableTest):
    def run_program(self, number, text):
        """Returns what is wrong, and the notes of the session."""
        def lines(word):
            return "".join(line + "\n"
                           for line in programs_test.directives(text, word))

        name = f"p{number}"
        done = subprocess.run(
            [shell.SHELL, "--store", self.path(name),
             *self.arguments(text, name)], stdin=subprocess.DEVNULL,
            env=self.environment, capture_output=True, check=False,
            timeout=120 * shell.PATIENCE)
        self.run_shell("sessions", "--end", name)
        out, err = (each.decode(errors="replace")
                    for each in (done.stdout, done.stderr))
        fails = programs_test.directives(text, "fails")
        is_same = out == lines("expect") and done.returncode == bool(fails) \
            and all(each in err for each in fails)
        return None if is_same else f"status {done.returncode}\n{out}{err}", \
            err

    def test_restored_at_each_call(self):
        self.start_agent(M31_RESTARTS=RESTARTS)
        programs = [(name, text) for path in programs_test.programs()
                    for name, text in programs_test.parts(path)
                    if programs_test.directives(text, "(?:expect|fails)")
                    and not programs_test.directives(text, "(?:error|stdin)")
                    and "# heavy" not in text]
        if not programs_test.jail.is_here(shell.SHELL):
            programs = [each for each in programs
                        if not programs_test.jail.is_wanted(each[1])]
        programs = share_of(programs, len(programs) // 30, "programs")
        with concurrent.futures.ThreadPoolExecutor(2 * os.cpu_count()) as pool:
            runs = list(pool.map(self.run_program, range(len(programs)),
                                 [text for _, text in programs]))
        wrong = [(name, text, problem) for (name, text), (problem, _)
                 in zip(programs, runs) if problem]
        unexplained = [f"{name}: {problem}" for name, text, problem in wrong
                       if not is_documented_loss(text, problem)]
        if unexplained:
            self.fail("\n".join(unexplained))
        restarts = sum(notes.count("was restarted from") for _, notes in runs)
        print(f"{len(programs)} programs were restored {restarts} times;"
              f" {len(wrong)} held something that cannot be saved")
        self.assertGreater(restarts, len(programs))


if __name__ == "__main__":
    unittest.main()
