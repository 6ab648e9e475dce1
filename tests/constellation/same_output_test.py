#!/usr/bin/python3
"""Every program of tests/lang prints on agents what it prints without."""
import concurrent.futures
import os
import re
import subprocess
import tempfile
import unittest

import agents
import programs_test
import shell
from share import share_of


def has_messages(err, fails):
    """If a turn is slow, fibrils that wait for each other are terminated
    before the program begins to wait for them. The same finding is then a
    warning, and the program fails with their Deadlock."""
    notes = [each.removeprefix("note: ") for each in fails
             if each.startswith("note: ")]
    if notes and fails[0].startswith("Deadlock: the program waits for") \
            and "so it was terminated" in err:
        fails = ["error: Deadlock: ",
                 *(f"warning: deadlock: {each}" for each in notes)]
    return all(each in err for each in fails)


def run_program(environment, text, place):
    """What is wrong with a run, and its counts of turns."""
    def lines(word):
        return "".join(line + "\n"
                       for line in programs_test.directives(text, word))

    with tempfile.TemporaryDirectory() as home:
        done = subprocess.run(
            [shell.SHELL, "--connect", "--place", place, "--trace=nodes",
             "-c", text], input=lines("stdin").encode(),
            timeout=300 * shell.PATIENCE,
            env={**environment, "XDG_DATA_HOME": home},
            capture_output=True, check=False)
    out, err = (each.decode(errors="replace")
                for each in (done.stdout, done.stderr))
    fails = programs_test.directives(text, "fails")
    if out != lines("expect") or done.returncode != bool(fails) or \
            not has_messages(err, fails) or \
            "returned an invalid state" in err:
        return f"status {done.returncode}\n{out}{err}", None
    return None, agents.turn_counts(err)


def runs(text):
    """A program that is refused has no turn."""
    return programs_test.directives(text, "(?:expect|fails)") \
        and not programs_test.directives(text, "error")


class SameOutput(agents.AgentTest):
    def check(self, place):
        programs = [(name, text) for path in programs_test.programs()
                    for name, text in programs_test.parts(path) if runs(text)]
        if not programs_test.jail.is_here(shell.SHELL):
            programs = [each for each in programs
                        if not programs_test.jail.is_wanted(each[1])]
        if not shell.RELEASE:
            # A process of this build takes longer to start than they sleep.
            programs = share_of(
                [each for each in programs
                 if not re.search(r"# heavy|sys\.sleep", each[1])],
                32, "programs")
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            done = list(pool.map(
                lambda each: run_program(self.environment, each[1], place),
                programs))
        if wrong := [f"{name}: {problem}" for (name, _), (problem, _)
                     in zip(programs, done) if problem]:
            self.fail("\n".join(wrong))
        return [counts for _, counts in done]

    def check_places(self, *running):
        self.check("auto")
        counts = self.check("away")
        # By program, too: one with a million turns would hide all others.
        shares = [ran / (ran + stayed)
                  for ran, _, stayed, *_ in counts if ran + stayed]
        ran, streams, stayed, *_ = map(sum, zip(*counts))
        print(f"{len(counts)} programs: {ran} turns went, {streams} held a"
              f" stream, {stayed} stayed; {sum(shares) / len(shares):.1%}"
              f" went in the mean of {len(shares)} programs")
        self.assertGreater(ran, 0)
        if shell.RELEASE:       # in a sample, one traced program is a tenth
            self.assertGreater(len(shares), 0.7 * len(counts))
            self.assertGreater(ran, 0.9 * (ran + stayed))
            self.assertGreater(sum(shares), 0.9 * len(shares))
        for agent in running:
            self.assertEqual(
                re.findall(".*(?:died|unreadable)", str(agent)), [])

    def test_one_agent(self):
        self.check_places(self.agent(prefix=agents.FOREIGN))

    def test_three_agents(self):
        self.check_places(self.agent(prefix=agents.FOREIGN), self.agent(),
                          self.agent())


if __name__ == "__main__":
    unittest.main()
