#!/usr/bin/python3
"""The simulator finds each planted bug, and its seed replays."""
import os
import re
import subprocess
import unittest

import plant

PROGRAM = os.path.join(os.environ["M31_BUILD_DIR"], "m31_replica_planted")
# The first of these words in the name of a bug selects its case and seeds.
CASES = [("names no copy", ("A report on a copy*", 1)),
         ("late orders", ("Late orders*", 1)),
         ("shard", ("*transfers in a spread space*", 400)),
         ("block", ("*last copy of a block*", 100)),
         ("", ("*each acknowledged write*", 200))]


def simulate(case, bug, seed, rounds):
    return subprocess.run(
        [PROGRAM, case], capture_output=True, text=True,
        check=False, env={**os.environ, "M31_PLANTED": bug,
                          "M31_SEED": str(seed),
                          "M31_TEST_ROUNDS": str(rounds)})


class Planted(unittest.TestCase):
    def test_each_bug_is_found_and_replays(self):
        for bug in plant.BUGS:
            with self.subTest(bug):
                # With more seeds, a case would go on after a failure.
                case, seeds = next(
                    found_by for word, found_by in CASES if word in bug)
                found = simulate(case, bug, 1, seeds)
                self.assertEqual(found.returncode, 1, found.stdout)
                named = re.search(r"seed (\d+)", found.stdout)
                seed = named[1] if seeds > 1 else 1
                print(bug, "at seed", seed)
                once, again = (simulate(case, bug, seed, 1)
                               for _ in range(2))
                self.assertEqual(once.returncode, 1)
                self.assertEqual(once.stdout, again.stdout)
                self.assertEqual(
                    simulate(case, "none", seed, 1).returncode, 0)


if __name__ == "__main__":
    unittest.main()
