#!/usr/bin/python3
"""The protocol holds under simulated faults."""
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402


def simulate(*arguments, program="m31_sim", **environment):
    return subprocess.run(
        [os.path.join(shell.BUILD_DIR, program), *arguments],
        env={**os.environ, **environment},
        stdout=subprocess.PIPE, text=True, check=False)


class Simulator(unittest.TestCase):
    def test_seeds_are_clean(self):
        count = int(os.environ.get("M31_TEST_ROUNDS") or 1000 // shell.SLOW)
        done = simulate("--seeds", str(count), str(seeds.SEED))
        self.assertEqual(done.stdout, f"{count} seeds are clean\n")

    def test_a_flow_gets_most_of_the_speed_of_its_nodes(self):
        for nodes in (1, 10, 100) if shell.RELEASE else (10,):
            for seed in range(3):
                line = simulate("--flow", str(nodes), str(seed)).stdout
                efficiency = float(re.search(r"efficiency (\S+);", line)[1])
                self.assertGreaterEqual(efficiency, 0.8, line)

    def test_members_agree_through_joins_deaths_and_partitions(self):
        runs = [(12 + 7 * seed, seed) for seed in range(12 // shell.SLOW + 1)]
        if shell.RELEASE and not shell.SHORT:
            runs.append((1000, 0))
        for nodes, seed in runs:
            done = simulate("--members", str(nodes), str(seed))
            self.assertEqual(done.returncode, 0, done.stdout)

    def test_groups_are_nearly_as_good_as_the_better_fixed_choice(self):
        line = simulate("--groups", str(40 // shell.SLOW + 1),
                        str(seeds.SEED)).stdout
        mean, worst = map(float, re.findall(r"\d+\.\d+", line))
        self.assertLess(mean, 1.15, line)
        self.assertLess(worst, 2.5, line)

    def repeated_work(self, *setting):
        done = simulate("--exchange", *map(str, setting))
        self.assertEqual(done.returncode, 0, setting)
        return float(re.search(r"repeated (\S+)", done.stdout)[1])

    def test_an_exchange_repeats_only_the_work_of_dead_nodes(self):
        self.assertEqual(self.repeated_work(1000, 1000), 0)
        self.assertTrue(0 < self.repeated_work(1000, 10_000, 5) < 15 / 1000)

    def test_an_exchange_ends_however_many_nodes_die(self):
        for seed in range(100 // shell.SLOW):
            self.repeated_work(1 + seed % 9, 1 + seed % 7, 1 + seed % 4, seed)


if __name__ == "__main__":
    unittest.main()
