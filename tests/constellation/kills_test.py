#!/usr/bin/python3
"""Figure 2 is exact on agents, whichever of them dies.

M31_TEST_RUNS=20 repeats the run with kills.
"""
import os
import unittest

import agents
import crawl
import seeds
import shell


class Figure2(crawl.CrawlTest):
    def test_on_one_agent_and_on_three(self):
        self.agent(prefix=agents.FOREIGN)
        for more in (0, 2):
            for _ in range(more):
                self.agent()
            self.crawl("--connect")
            ran, _, stayed, *_ = self.crawl("--connect", "--place=away")
            self.assertGreater(ran, 9 * stayed + 20)

    def test_while_agents_are_killed(self):
        running = [self.agent() for _ in range(5)]

        def kill_and_replace():
            for _ in range(10 if shell.RELEASE else 2):
                shell.let_time_pass(2)
                victim = rng.choice(agents.eventually(
                    lambda: [each for each in running if each.computing()]))
                victim.kill()
                running[running.index(victim)] = self.agent()

        for seed in range(int(os.environ.get("M31_TEST_RUNS", 1))):
            rng = seeds.generator(seed)
            place = ("agents", "away", "auto")[seed % 3]
            ran, _, _, lost, _ = self.crawl(
                "--connect", "--place", place, seed=seed,
                meanwhile=kill_and_replace)
            print(f"--place={place}: exact; {ran} turns ran, {lost} were lost")
            if shell.RELEASE:
                self.assertGreater(lost, 0)


if __name__ == "__main__":
    unittest.main()
