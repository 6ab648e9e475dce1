#!/usr/bin/python3
"""Generated pipelines return the rows that DuckDB returns for the same query.
M31_TEST_ROUNDS sets the number of pipelines."""
import os
import pathlib
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from oracle_pipelines import Pipeline
from oracle_tables import READERS, Table
from parquet_test import WithDuckDB, seeds, shell

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 2000 // shell.SLOW)
PIPELINES_PER_TABLE = 10
SPLIT = {"M31_SPLIT_BYTES": "300"}
LITTLE_MEMORY = {**SPLIT, "M31_TABLE_KEYS": "3", "M31_SORT_BYTES": "2000"}


class Round:
    """Two tables, and some pipelines over them."""

    def __init__(self, number, folder):
        chance = seeds.generator("oracle", number)
        counts = [chance.choice([0, 3, 40]) for _ in range(3)]
        counts[chance.randrange(3)] += 20
        forms = list(READERS)
        first = Table(chance, "t", forms[number % len(forms)], counts)
        second = Table(chance, "u", chance.choice(forms), [8, 0, 6])
        self.folder = pathlib.Path(folder)
        self.pipelines = [Pipeline(chance, first, second)
                          for _ in range(PIPELINES_PER_TABLE)]
        queries = [f"copy ({each.query()}) to '{n}.out' (header false)"
                   for n, each in enumerate(self.pipelines)]
        subprocess.run(
            [os.path.join(shell.BUILD_DIR, "m31-duck"), *first.write(folder),
             *second.write(folder), *queries], cwd=folder, check=True,
            env={**os.environ, "TMPDIR": folder})

    def difference(self, number, output):
        pipeline = self.pipelines[number]
        expected = (self.folder / f"{number}.out").read_text("utf-8")
        ours, theirs = ([*map(pipeline.values_in, text.splitlines()), "end"]
                        for text in (output, expected))
        return next((f"row {row} is {a}, and {b} in DuckDB" for row, (a, b)
                     in enumerate(zip(ours, theirs)) if a != b), None)

    def differences(self, numbers, options, environment):
        code = "".join(self.pipelines[each].program() for each in numbers)
        done = subprocess.run(
            [shell.SHELL, *options, "-c", code], cwd=self.folder, check=False,
            stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8",
            env=environment, timeout=120 * shell.PATIENCE)
        if done.returncode == 0:
            found = map(self.difference, numbers, done.stdout.split(".\n"))
            return [self.pipelines[n].program() + each
                    for n, each in zip(numbers, found) if each]
        alone = [each for n in numbers if len(numbers) > 1
                 for each in self.differences([n], options, environment)]
        return alone or [f"{code}status {done.returncode}\n{done.stderr}"]


def assert_agreement(test, ways, count):
    """Each way is a list of options with an environment. They take turns."""
    def run(number):
        options, settings = ways[number // len(READERS) % len(ways)]
        with tempfile.TemporaryDirectory() as folder:
            found = Round(number, folder).differences(
                range(PIPELINES_PER_TABLE), options,
                {**test.environment, **settings})
        return [f"round {number}, {settings}:\n{each}" for each in found]

    with ThreadPoolExecutor(2) as pool:
        rounds = pool.map(run, range(max(count // PIPELINES_PER_TABLE, 1)))
        found = [each for some in rounds for each in some]
    if found:
        test.fail("\n\n".join([*found[:50], f"{len(found)} differ"]))


class Oracle(WithDuckDB):
    def test_generated_pipelines(self):
        assert_agreement(self, [(["--processors=2"], LITTLE_MEMORY),
                                (["--processors=1"], {"M31_TYPED": "off"}),
                                (["--processors=2"], SPLIT)], ROUNDS)


if __name__ == "__main__":
    unittest.main()
