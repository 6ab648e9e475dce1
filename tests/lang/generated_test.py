#!/usr/bin/python3
"""Generated programs print what a model in Python predicts.

  M31_BUILD_DIR=DIR [M31_SEED=N] [M31_TEST_ROUNDS=N] generated_test.py

The programs have inferred types, empty collections, optionals, unions, generic
functions, `var` arguments and values from JSON. M31_TEST_ROUNDS is their
number, and M31_TEST_FIRST is the number of the first one. Each program depends
only on the seed and on its own number.

All programs are meant to be valid, but the generator only approximates the
checker's inference. A small share of refusals is therefore allowed."""
import collections
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
from generated import programs, runs  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 4000 // shell.SLOW)
FIRST = int(os.environ.get("M31_TEST_FIRST") or 0)
BATCH = 32
MAX_REFUSED_SHARE = 0.01
MAX_REPORTS = 3


def batches():
    """Yields lists of programs that can run in the same process."""
    waiting = collections.defaultdict(list)
    for number in range(FIRST, FIRST + ROUNDS):
        program = programs.generate(seeds.generator("program", number), number)
        is_cells = program.layout == "cells"
        waiting[is_cells].append(program)
        if len(waiting[is_cells]) == BATCH:
            yield waiting.pop(is_cells)
    yield from waiting.values()


class Generated(shell.ShellTest):
    def test_programs_agree_with_the_model(self):
        runner = runs.Runner(self)
        found = collections.defaultdict(list)
        for batch in batches():
            for failure in runner.failures(batch):
                found[failure.kind].append(failure)
        counts = {kind: len(failures) for kind, failures in found.items()}
        summary = f"M31_SEED={seeds.SEED}: {ROUNDS} programs, {counts}"
        print(summary, file=sys.stderr)
        # The constant keeps a short run from failing by chance.
        if counts.get(runs.REFUSED, 0) <= 3 + MAX_REFUSED_SHARE * ROUNDS:
            found.pop(runs.REFUSED, None)
        reports = []
        for failures in found.values():
            failures.sort(key=lambda each: len(runs.source_of(each.programs)))
            reports += [runs.report(runner.reduced(each))
                        for each in failures[:MAX_REPORTS]]
        if reports:
            self.fail("\n\n".join([summary, *reports]))


if __name__ == "__main__":
    unittest.main()
