"""A small table with gaps, for the tests of everyday tasks."""
import json
import os
import random
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

STREAM = '(files("p.csv") | csv)'
LOAD = f't = {STREAM} | typed; u = [{{species: "Adelie", mass: 1}}]\n'


class PenguinTest(shell.ShellTest):
    ROWS = 300

    def setUp(self):
        super().setUp()
        chance = random.Random(1)
        lines = ["species,island,mass,flipper,sex,when,ringed"]
        for i in range(self.ROWS):
            flipper = round(chance.gauss(200, 9), 1)
            mass = int(flipper * 20 + chance.expovariate(1 / 400))
            lines.append(",".join([
                chance.choice(["Gentoo", "Adelie", "Chinstrap"]),
                chance.choice(["Dream", "Biscoe"]),
                "" if i % 37 == 5 else str(mass), str(flipper),
                chance.choice(["F", "M", ""]),
                f"2024-{i % 12 + 1:02}-03T{i % 23:02}:{i % 59:02}:00Z",
                chance.choice(["true", "false", "false", ""])]))
        self.write("p.csv", "\n".join(lines) + "\n")

    def values(self, *expressions):
        """Returns the values of expressions in which `t` is the table."""
        done = self.assert_ok(self.code(LOAD + "\n".join(
            f"print(toJson({each}))" for each in expressions)))
        return [json.loads(line) for line in done.text.splitlines()]

    def assert_errors(self, cases):
        for code, message in cases.items():
            with self.subTest(code):
                self.assert_fails(self.code(LOAD + code), message)
