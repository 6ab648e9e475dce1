#!/usr/bin/python3
"""Each kind of work on an agent gets the code of earlier cells that it needs,
even if only a value leads to it."""
import unittest

import agents
from exchanges import SUMMARY, TRIPS, ExchangeTest, stages, without_trace
from flow_agents import traffic

EARLIER = (
    "import rates", "type Fare = {cents: Int}", "scale = 3",
    "fn fare(n: Int): Fare(cents: rates.base + n * scale)",
    "fn bonus(n: Int): n + 1",
    "held: fn(Int) -> Int uses {} = n => bonus(n)",
    "fn bonus(n: Int): n + 2", "generic = n => fare(bonus(n)).cents",
    "scale += 1")


class EarlierCells(ExchangeTest):
    def setUp(self):
        super().setUp()
        self.local("a")
        self.write("rates.m31", "base = 100\n")

    def session(self, code, *options):
        cells = "\n".join([*EARLIER, code]).encode()
        return self.run_shell(*options, "-i", stdin=cells, **self.small)

    def on_agent(self, code):
        return self.session(code, "--connect", "local", "--place", "agents",
                            "--trace=nodes")

    def trace_of(self, code):
        alone, done = self.session(code, "--processors=1"), self.on_agent(code)
        self.assertEqual((done.text, without_trace(done.complaint)),
                         (alone.text, alone.complaint))
        return done.complaint

    def test_mappers(self):
        trace = self.trace_of(TRIPS + " | sumBy(r => generic(held(r.id)))")
        self.assertEqual(set.union(*traffic(trace)), {"a"}, trace)

    def test_reducers(self):
        trace = self.trace_of(SUMMARY + " | sumBy(r => generic(held(r.n)))")
        self.assertEqual(stages(trace)["grouping"].agents, 1, trace)

    def test_turns_and_the_positions_of_their_errors(self):
        trace = self.trace_of("(spawn fare(held(2 ** 62)))[1].recv()")
        self.assertIn("[4]:1:43: error: Overflow", trace)
        ran, _, stayed, lost, _ = agents.turn_counts(trace)
        self.assertEqual((ran > 0, stayed, lost), (True, 0, 0), trace)

    def test_calls(self):
        done = self.on_agent(
            'sys.on("a", () => generic(held(1)))\n'
            'sys.on("a", () => generic(held(2)))')
        self.assertEqual(done.text.replace("m31> ", "").split(),
                         ["116", "120"], done.complaint)


if __name__ == "__main__":
    unittest.main()
