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
LOSS = re.compile(r"error: (Stale|Unknown): .*the session was restarted")
# These catch the error of a loss and print it, or print what a checkpoint
# adds. Each has to show this.
PRINTS_OTHERWISE = {
    "computing.m31: a function on a secret holds no way out": "Stale",
    "spans.m31: a call of a driver has its operation and the type of its"
    " error, but not its arguments": '("fs.flush", None)',
}


def is_documented_loss(name, text, expected, out, err):
    """Secrets and recordings are not saved. A program that uses one has to
    be right until it ends with an error that says so."""
    if name in PRINTS_OTHERWISE:
        return PRINTS_OTHERWISE[name] in out
    return (re.search(r"\.secret\w*\(|\brecord\(", text)
            and LOSS.search(err) and expected.startswith(out))


class Programs(durable.DurableTest):
    def run_program(self, number, title, text):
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
        if is_same or is_documented_loss(title, text, lines("expect"), out,
                                         err):
            return None, err
        return f"{title}: status {done.returncode}\n{out}{err}", err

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
        if "M31_WHOLE" not in os.environ:  # Others may end before a restart.
            programs = [each for each in programs
                        if each[1].count("# expect") > 2]
        programs = share_of(programs, len(programs) // 30, "programs")
        with concurrent.futures.ThreadPoolExecutor(2 * os.cpu_count()) as pool:
            runs = list(pool.map(self.run_program, range(len(programs)),
                                 *zip(*programs)))
        if wrong := [problem for problem, _ in runs if problem]:
            self.fail("\n".join(wrong))
        restarts = sum(notes.count("was restarted from") for _, notes in runs)
        print(f"{len(programs)} programs were restored {restarts} times")
        self.assertGreater(restarts, len(programs))


if __name__ == "__main__":
    unittest.main()
