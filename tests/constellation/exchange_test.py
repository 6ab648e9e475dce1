#!/usr/bin/python3
"""Agents keep and reduce the records of large groupings and sorts, and the
result is that of one core."""
import os
import re
import signal
import unittest

import agents
import exchanges
import shared_store
from exchanges import (ROWS, SLOW_GROUPS, SUMMARY, TRIPS, WORK, ExchangeTest,
                       depots_of, reducers_of, stages)
from flow_agents import traffic


class Groups(ExchangeTest):
    def test_agents_reduce_all_kinds_of_groups(self):
        self.local("a")
        self.local("b")
        self.assert_run_by_two_agents("grouping", [
                SUMMARY, SUMMARY + " | topBy(.km, 5)",
                TRIPS + " | countBy(.user) | top(3)",
                TRIPS + " | map(.user) | distinct | count",
                TRIPS + " | sumBy(.user, .km) | filter(p => p[1] > 900)",
                TRIPS + " | columnsBy(.user, t => {sum: cumulative(t.km)})",
                TRIPS + " | enumerate | sumBy(p => p[1].user, p => p[0])"
                " | top(3)",
                "fn counts(rows): rows | countBy(.user)\n"
                f"{TRIPS} | counts | top(1 + 2)",
                f"fn most(n: Int): {SUMMARY} | filter(r => r.n > n)\nmost(4)",
                f"sandbox({{host}}).run(() => {SUMMARY} | count)"])

    def test_kept_sums_and_means_are_merged_by_agents(self):
        self.local("a")
        self.local("b")
        self.assert_run_by_two_agents("grouping", [
            f"m = {TRIPS} | {end}\nprint(m, m[keys(m)[-1]])" for end in
            ("sumBy(.user, .km)", "meanBy(.user, .km)", "countBy(.user)",
             "sumBy(r => (r.city, r.id % 999), .id)")])

    def test_the_first_error_is_raised_by_the_shell(self):
        self.local("a")
        self.local("b")
        code = SUMMARY + " | map(r => if r.n > 3: Int.parse(r.user) else: 0)"
        self.assertEqual(self.alone(code)[0], 1)
        self.assertIn("grouping", self.same_as_alone(code))

    def test_groups_that_need_one_table_are_fetched(self):
        self.local("a")
        self.assertIn("grouping", self.same_as_alone(
            SUMMARY + " | map(r => () => r.n) | list | last(3)"
            " | map(f => f())"))

    def test_an_agent_needs_no_login(self):
        self.connect = self.without_login("a").address
        self.assertEqual(self.same_as_alone(SUMMARY)["grouping"].agents, 1)

    def test_an_agent_without_room_returns_its_records(self):
        self.agent("--name", "a", "--scratch", "10")
        self.assertEqual(self.same_as_alone(SUMMARY)["grouping"].agents, 0)

    def test_the_records_of_a_pipe_stay_in_the_shell(self):
        self.local("a")
        done = self.run_shell(
            *self.arguments("stdin | csv | countBy(.id) | count"),
            stdin=exchanges.trips(ROWS).encode(), **self.small)
        self.assertEqual((done.text, stages(done.complaint)),
                         (f"{ROWS}\n", {}))

    def test_explain_reports_the_stage(self):
        self.local("a")
        done = self.run_shell(
            *self.arguments(f"explain({SUMMARY} | count, run: True)"),
            **self.small)
        self.assertGreater(stages(done.text)["grouping"].size, 10 * ROWS)


class Sorts(ExchangeTest):
    def test_agents_sort_by_all_kinds_of_keys(self):
        self.local("a")
        self.local("b")
        texts = TRIPS + r' | map(r => replace("\(r.id % 200)", "1", "\u{0}"))'
        self.assert_run_by_two_agents("sorting", [
                TRIPS + " | sortBy(.km)", TRIPS + " | sortBy(.city)",
                "fn tidy(rows): rows | sortBy(.km)\n"
                f'{TRIPS} | tidy | reverse | dropColumns(["km"])',
                TRIPS + " | sortBy(.city, descending: True)",
                TRIPS + " | sortBy(r => (r.city, -r.id)) | take(5)",
                TRIPS + ' | sortBy(r => repeat("x", 300) + "\\(r.user)")',
                TRIPS + " | sortBy(r => if r.id % 9 == 0: r.km else: r.city)",
                TRIPS + " | map(.km) | sort(descending: True)",
                texts + " | sort | uniq", texts + " | sort(descending: True)"])

    def test_codes_among_numbers_are_sorted_again(self):
        self.local("a")
        self.write("t.csv", "n,zip\n" + "".join(
            f"{n},{n * 7919 % 500}\n" for n in range(3 * ROWS)) + "0,007\n")
        for end in "sortBy(.zip)", "sortBy(.zip, descending: True)":
            self.assertIn("sorting", self.same_as_alone(f"{TRIPS} | {end}"))

    def test_each_exchange_of_a_loop_ends_in_time(self):
        self.local("a")
        done = self.run_shell(*self.arguments(f"""for _ in 0..6:
  print({TRIPS} | sortBy(.km) | take(1), {SUMMARY} | topBy(.km, 1))
  try: print({SUMMARY} | map(r => 1 // (if r.n > 5: 0 else: 1)) | sum)
  catch _: None"""), **self.small)
        self.assertEqual(done.status, 0, done.complaint)
        self.assertNotIn("has left", done.complaint)


@shared_store.needs_release
class ThreeAgents(ExchangeTest):
    def setUp(self):
        super().setUp()
        self.agents = [self.local(name) for name in "abc"]
        self.victim = self.agents[0]

    def is_reducing(self):
        return reducers_of(self.victim.pid)

    def crash(self):
        shared_store.crash(self.victim)

    def assert_repeats_little(self, stage):
        self.assertTrue(0 < stage.repeated < 0.7, stage)

    def test_an_agent_is_killed_while_it_reads(self):
        self.survives(SLOW_GROUPS, lambda: depots_of(self.victim.pid),
                      self.crash)

    def test_an_agent_is_killed_while_it_reduces(self):
        self.assert_repeats_little(self.survives(
            SLOW_GROUPS, self.is_reducing, self.crash)["grouping"])

    def test_an_agent_is_stopped_while_it_reduces(self):
        self.addCleanup(self.crash)
        self.assert_repeats_little(self.survives(
            SLOW_GROUPS, self.is_reducing,
            lambda: os.kill(self.victim.pid, signal.SIGSTOP))["grouping"])

    def test_an_agent_is_killed_while_the_shell_prints(self):
        self.write("t.csv", exchanges.trips(20 * ROWS))
        for code, self.victim in zip(
                [SUMMARY, TRIPS + " | sortBy(.city)"], self.agents):
            expected, run = self.alone(code), self.begin(code)
            first = run.stdout.readline()
            self.crash()
            rest, trace = run.stdout.read(), run.stderr.read()
            found = self.compare(expected, run.wait(), first + rest, trace)
            self.assertTrue(0 < found["sorting"].repeated < 1, found)

    def test_the_shell_finishes_without_agents(self):
        self.survives(SLOW_GROUPS, self.is_reducing,
                      lambda: list(map(shared_store.crash, self.agents)))

    def test_a_killed_reducer_loses_no_records(self):
        found = self.survives(
            SLOW_GROUPS, self.is_reducing,
            lambda: os.kill(self.is_reducing()[0], signal.SIGKILL))
        self.assertEqual(found["grouping"].repeated, 0)

    def test_a_replaced_file_is_not_read_again(self):
        def harm():
            self.write("new.csv", exchanges.trips(ROWS + 1))
            os.replace(self.path("new.csv"), self.path("t.csv"))
            self.crash()
        _, errors = exchanges.harm_when(self.begin(SLOW_GROUPS),
                                        self.is_reducing, harm)
        self.assertIn("its part of t.csv cannot be read again", errors)

    def test_other_records_start_the_reduction_again(self):
        self.survives(
            f'{WORK}files("t.csv") | sh.map("shuf", block: 20000)'
            " | countBy(x => x) | filter(p => work(15000) == 0) | count",
            self.is_reducing, self.crash)

    def test_top_shows_the_stage(self):
        run = self.begin(SLOW_GROUPS.replace("25000", "Int.MAX"))
        agents.eventually(lambda: re.search(
            r"(?m)^exchange .* through the shell\ngrouping .*B +3 ",
            self.run_shell("top", "--once", str(run.pid)).text))

    def test_a_sandbox_pays_for_the_time_of_reducers(self):
        done = self.run_shell(*self.arguments(
            f"{WORK}sandbox({{host}}, limits: {{time: 4s}}).run(() => "
            f"{SUMMARY} | filter(r => work(Int.MAX) > 0) | count)"),
            **self.small)
        self.assertIn("grouping", stages(done.complaint))
        self.assertIn("LimitExceeded", done.complaint)

    def test_a_slice_limits_who_gets_records(self):
        done = self.run_shell(*self.arguments(
            f'sys.slice(nodes: "b").run(() => {SUMMARY} | count)'),
            **self.small)
        self.assertEqual(stages(done.complaint)["grouping"].agents, 1)
        self.assertEqual(traffic(done.complaint), ({"b"}, set()))

    def test_nothing_outlives_a_killed_shell(self):
        run = self.begin(SLOW_GROUPS.replace("25000", "Int.MAX"))
        agents.eventually(self.is_reducing)
        helpers = [pid for each in (run, *self.agents)
                   for pid in depots_of(each.pid) + reducers_of(each.pid)]
        run.kill()
        agents.eventually(lambda: not any(
            agents.link_target(f"/proc/{pid}/exe") for pid in helpers))


if __name__ == "__main__":
    unittest.main()
