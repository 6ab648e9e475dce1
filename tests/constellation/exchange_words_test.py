#!/usr/bin/python3
"""Agents add up a word count among themselves, and the shell gets each word
once at most."""
import collections
import os
import re
import signal
import unittest

import agents
import exchanges
import seeds
import shared_store
from exchanges import ROWS, WORK, ExchangeTest, depots_of, stages

WORDS = 'files("w.txt") | split'
SLOW_WORDS = f"{WORK}{WORDS} | filter(w => work(3000) == 0) | freq"


class WordsTest(ExchangeTest):
    def setUp(self):
        super().setUp()
        rng = seeds.generator("words")
        names = [f"w{n}" + "é" * (n % 23) for n in range(3000)]
        self.words = rng.choices(names, [1 / (n + 9) for n in range(3000)],
                                 k=5 * ROWS)
        self.write_text(1)

    def write_text(self, copies):
        self.write("w.txt", copies * "".join(
            word + " \n"[n % 10 == 9] for n, word in enumerate(self.words)))


class Counts(WordsTest):
    def setUp(self):
        super().setUp()
        self.local("a")
        self.local("b")

    def test_the_counts_are_those_of_one_core(self):
        self.assert_run_by_two_agents("counting", [
            WORDS + " | freq", WORDS + " | upper | freq | values | sum",
            f"n = 700\n{WORDS} | freq | top(n)", WORDS + " | freq | top(0)",
            WORDS + " | freq | top(-1)", WORDS + " | freq | top(9999)",
            WORDS + " | freq | top(2 + 3)", 'files("w.txt") | freq | len',
            f"sandbox({{host}}).run(() => {WORDS} | freq | top)"])

    def test_the_most_frequent_words_agree_with_python(self):
        done = self.run_shell(*self.arguments(
            f'for w, n in {WORDS} | freq | top(2000): print(w, n)'),
            **self.small)
        best = sorted(collections.Counter(self.words).items(),
                      key=lambda pair: (-pair[1], pair[0].encode()))[:2000]
        self.assertEqual(done.text, "".join(f"{w} {n}\n" for w, n in best))
        self.assertIn("counting", stages(done.complaint))

    def test_the_shell_gets_no_more_for_more_text(self):
        whole = self.same_as_alone(WORDS + " | freq")["counting"]
        self.write_text(10)
        self.small["M31_SPLIT_BYTES"] = str(10 * ROWS)
        larger = self.same_as_alone(WORDS + " | freq")["counting"]
        self.assertLess(larger.relayed, larger.size / 10)
        self.assertLess(larger.relayed, 2 * whole.relayed)

    def test_the_first_error_is_raised_by_the_shell(self):
        self.write("w.txt", " \n".join([*self.words, "x", "y"]))
        self.assertIn("counting", self.same_as_alone(
            WORDS + ' | map(w => if len(w) > 1: w else: "\\(Int.parse(w))")'
            " | freq", status=1))

    def test_each_count_of_a_loop_ends_its_depots(self):
        done = self.run_shell(*self.arguments(
            f"for _ in 0..6: print({WORDS} | freq | top(1))"), **self.small)
        self.assertEqual(len(re.findall("counting", done.complaint)), 6)
        self.assertNotIn("has left", done.complaint)


class WithoutRoom(WordsTest):
    def test_an_agent_without_room_returns_its_counts(self):
        self.agent("--name", "a", "--scratch", "10")
        found = self.same_as_alone(WORDS + " | freq | top(50)")
        self.assertEqual(found["counting"].agents, 0)


@shared_store.needs_release
class Failures(WordsTest):
    def setUp(self):
        super().setUp()
        self.agents = [self.local(name) for name in "abc"]
        self.victim = self.agents[0]

    def has_depot(self):
        return depots_of(self.victim.pid)

    def crash(self):
        shared_store.crash(self.victim)

    def test_an_agent_is_killed(self):
        self.survives(SLOW_WORDS, self.has_depot, self.crash)

    def test_an_agent_is_stopped(self):
        self.addCleanup(self.crash)
        self.survives(SLOW_WORDS + " | top(99)", self.has_depot,
                      lambda: os.kill(self.victim.pid, signal.SIGSTOP))

    def test_an_agent_is_replaced(self):
        self.survives(SLOW_WORDS, self.has_depot,
                      lambda: (self.crash(), self.local("d")))

    def test_the_shell_finishes_without_agents(self):
        self.survives(SLOW_WORDS, self.has_depot,
                      lambda: list(map(shared_store.crash, self.agents)))

    def test_a_depot_is_lost_with_the_counts_that_it_has_added_up(self):
        """The last word takes so long that the flow still runs when `top`
        shows a hundred committed splits."""
        self.write("w.txt", " \n".join([*self.words, "last"]))
        code = (f"{WORK}{WORDS} | filter(w => work(if w == \"last\": "
                "300000000 else: 3000) == 0) | freq")
        expected, run = self.alone(code), self.begin(code)
        agents.eventually(lambda: re.search(
            r"(?m)^w.txt .* \d{3} *$",
            self.run_shell("top", "--once", str(run.pid)).text))
        said = exchanges.harm_when(
            run, self.has_depot,
            lambda: os.kill(self.has_depot()[0], signal.SIGKILL))
        found = self.compare(expected, run.returncode, *said)
        self.assertGreater(found["counting"].repeated, 0)


if __name__ == "__main__":
    unittest.main()
