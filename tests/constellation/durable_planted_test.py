#!/usr/bin/python3
"""The tests of durable sessions fail with each planted bug."""
import os
import unittest
from unittest import mock

import agents
import durable_bugs
import durable_kills_test
import seeds
import shell

CASES = {
    "a write that is not held": "test_a_pipeline_of_random_numbers",
    "a receiver that is not marked": "test_a_receiver_keeps_its_message",
}
ATTEMPTS = 5


def passes(case, bug, seed):
    program = os.path.join(shell.BUILD_DIR, "m31d_planted")
    with mock.patch.object(agents, "AGENT", program), \
            mock.patch.object(seeds, "SEED", seed), \
            mock.patch.dict(os.environ, M31_PLANTED=bug):
        return durable_kills_test.Kills(case).run().wasSuccessful()


class Planted(unittest.TestCase):
    def test_each_bug_is_found(self):
        for bug in durable_bugs.BUGS:
            with self.subTest(bug):
                self.assertTrue(passes(CASES[bug], "none", 0))
                self.assertFalse(all(passes(CASES[bug], bug, seed)
                                     for seed in range(ATTEMPTS)))


if __name__ == "__main__":
    unittest.main()
