#!/usr/bin/python3
"""The simulator finds each planted bug, and its seed replays."""
import unittest

import plant
import simulator_test


def simulate(*arguments, planted):
    return simulator_test.simulate(*arguments, program="m31_sim_planted",
                                   M31_PLANTED=planted)


class Planted(unittest.TestCase):
    def test_planted_bugs_are_found_and_replay(self):
        self.assertEqual(
            simulate("--seeds", "20", planted="none").returncode, 0)
        for bug in plant.BUGS:
            with self.subTest(bug):
                found = simulate("--seeds", "1000", planted=bug)
                self.assertEqual(found.returncode, 1)
                print(f"{bug}: {found.stdout}", end="")
                first, second = (
                    simulate(*found.stdout.split()[-2:], planted=bug).stdout
                    for _ in range(2))
                self.assertTrue(first.endswith(found.stdout))
                self.assertEqual(first, second)


if __name__ == "__main__":
    unittest.main()
