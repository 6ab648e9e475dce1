#!/usr/bin/python3
"""Every program of tests/lang prints the same in a slice of a slice, unless
sandboxes refuse what it does, and no turn runs outside the inner slice."""
import concurrent.futures
import os
import re
import subprocess
import tempfile
import unittest

import steered  # It finds the other modules, so it comes first.
import programs_test
import shell
from share import share_of

FACE = os.path.join(shell.BUILD_DIR, "m31_session_face")
LIMIT_S = 60 * shell.SLOW * shell.PATIENCE
ENTER = (':enter sys.slice(nodes: ["b", "c"])', ':enter sys.slice(nodes: 1)')


def lines_of(text, directive):
    return "".join(line + "\n"
                   for line in programs_test.directives(text, directive))


class SlicedOutput(steered.SteeredTest):
    def run_face(self, text, *cells):
        with tempfile.TemporaryDirectory() as home:
            with open(os.path.join(home, "program.m31"), "w") as file:
                file.write(text)
            return subprocess.run(
                ["timeout", str(LIMIT_S), FACE, file.name, *cells],
                input=lines_of(text, "stdin"), text=True, errors="replace",
                capture_output=True, check=False,
                env={**self.environment, "XDG_DATA_HOME": home,
                     "M31_CONSTELLATION": "local", "M31_PLACE": "agents"})

    def run_program(self, text):
        """Returns "same", "refused" or what is wrong, and the agents used."""
        done = self.run_face(text, *ENTER)
        used = set(re.findall(r"(?m) runs on (\S+)$", done.stderr))
        errors = re.sub(r"(?m)^fibril: .*\n", "", done.stderr)
        if re.search("Denied: .*sandbox", errors) and done.returncode == 1 \
                and "Denied" not in lines_of(text, "fails"):
            return "refused", used
        fails = programs_test.directives(text, "fails")
        # A prompt goes on after an error that nobody has received.
        has_failed = done.returncode != 0 or "never received" in errors
        # A bare session does not print the value of the last line.
        if has_failed == bool(fails) and all(e in errors for e in fails) and (
                done.stdout == lines_of(text, "expect")
                or done.stdout == self.run_face(text).stdout):
            return "same", used
        return f"status {done.returncode}\n{done.stdout}{errors}", used

    def test_the_programs(self):
        self.start_agent("c")
        programs = [(name, text) for path in programs_test.programs()
                    for name, text in programs_test.parts(path)
                    if programs_test.directives(text, "(?:expect|fails)")
                    and not programs_test.directives(text, "error")
                    # Such a program would also list the two slices.
                    and "sys.sandboxes" not in text
                    and (programs_test.jail.is_here(shell.SHELL)
                         or not programs_test.jail.is_wanted(text))]
        if not shell.RELEASE:
            programs = share_of(
                [each for each in programs
                 if not re.search(r"# heavy|sys\.sleep", each[1])],
                32, "programs")
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            runs = list(pool.map(lambda each: self.run_program(each[1]),
                                 programs))
        outcomes = [outcome for outcome, _ in runs]
        print(f"of {len(runs)} programs, {outcomes.count('same')} printed the"
              f" same, and sandboxes refused {outcomes.count('refused')};"
              f" {sum(bool(used) for _, used in runs)} had turns on an agent")
        if wrong := [f"{name}: {outcome}" for (name, _), outcome
                     in zip(programs, outcomes)
                     if outcome not in ("same", "refused")]:
            self.fail("\n".join(wrong))
        for _, used in runs:
            self.assertIn(used, (set(), {"b"}, {"c"}))


if __name__ == "__main__":
    unittest.main()
