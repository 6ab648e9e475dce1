#!/usr/bin/python3
"""Figure 2 is exact on the agents of `m31d --local`, which need neither a
network nor namespaces."""
import unittest

import crawl


class LocalAgents(crawl.CrawlTest):
    def test_figure_2_on_three_agents(self):
        self.agent("--local", "3", "--cores", "1")
        for place in ("agents", "away"):
            with self.subTest(place):
                ran, _, _, lost, _ = self.crawl("--connect", "--place", place)
                self.assertGreater(ran, 10)
                self.assertEqual(lost, 0)


if __name__ == "__main__":
    unittest.main()
