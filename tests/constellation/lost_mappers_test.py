#!/usr/bin/python3
"""The splits of a lost mapper go to another agent, and not to the shell."""
import os
import signal
import subprocess
import unittest

import agents
import parquet_test
import shell
import wide_table
from flow_agents import FlowAgentTest, bytes_that_agents, mappers_of
from parquet_flows_test import ROWS, SLOW_SUM, is_reading


@unittest.skipUnless(shell.RELEASE, "needs a release build")
class LostMappers(parquet_test.WithDuckDB, FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.size = wide_table.write(self.path("t.parquet"), ROWS, 4096)
        self.victim, self.other = self.local("a"), self.local("b")
        self.flow = self.start(
            "--connect", "--trace=nodes", "--place=agents", "-c",
            "print(len(sys.agents()))\n_ = stdin | first\n" + SLOW_SUM,
            stdin=subprocess.PIPE, bufsize=0)
        self.assertEqual(self.flow.stdout.readline(), b"2\n")

    def let_victim_read(self):
        self.flow.stdin.write(b"go\n")
        agents.eventually(
            lambda: any(map(is_reading, mappers_of(self.victim))))

    def assert_agents_finish(self):
        output, trace = self.flow.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(int(output), sum(range(ROWS)))
        self.assertGreater(bytes_that_agents("read", trace.decode()),
                           0.98 * self.size, trace)

    def test_a_mapper_is_killed(self):
        self.let_victim_read()
        os.kill(*mappers_of(self.victim), signal.SIGKILL)
        self.assert_agents_finish()

    def test_a_mapper_is_killed_before_the_other_one_has_started(self):
        os.kill(self.other.pid, signal.SIGSTOP)
        self.let_victim_read()
        mapper, = mappers_of(self.victim)
        os.kill(mapper, signal.SIGKILL)
        agents.eventually(lambda: mapper not in mappers_of(self.victim))
        os.kill(self.other.pid, signal.SIGCONT)
        self.assert_agents_finish()


if __name__ == "__main__":
    unittest.main()
