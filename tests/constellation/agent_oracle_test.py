#!/usr/bin/python3
"""On agents too, generated pipelines return the rows that DuckDB returns."""
import unittest

from flow_agents import FlowAgentTest
import oracle_test


class Oracle(oracle_test.WithDuckDB, FlowAgentTest):
    def test_generated_pipelines(self):
        self.local("a")
        self.local("b")
        options = ["--connect", "local", "--place", "agents"]
        oracle_test.assert_agreement(
            self, [(options, oracle_test.LITTLE_MEMORY),
                   (options, oracle_test.SPLIT)], oracle_test.ROUNDS)


if __name__ == "__main__":
    unittest.main()
