#!/usr/bin/python3
"""The second table of a join stays on agents, and the result is that of one
core."""
import json
import os
import signal
import subprocess
import unittest

import agents
import exchanges
import seeds
import shared_store
from exchanges import (PHASES_OF_JOIN, ROWS, SLOW_JOIN, TRIPS, ExchangeTest,
                       depots_of, stages)

USERS = 'files("u.csv") | csv'
JOINED = f"{TRIPS} | joinBy({USERS}, .user)"
BORN = "time.parseDate(r.born)"
# With this much, a mapper cannot copy a table, and has to look up all rows.
LITTLE_MEMORY = ("--cores", "1", "--memory", "128MB")


def users():
    rng = seeds.generator("users")
    return "user,age,born,city\n" + "".join(
        f"u{rng.randrange(ROWS)},{rng.choice([n % 90, n % 90, '', 'NA'])},"
        f"{1950 + n % 50}-0{1 + n % 9}-1{n % 7},home{n % 11}\n"
        for n in range(ROWS))


class JoinTest(ExchangeTest):
    def setUp(self):
        super().setUp()
        self.write("u.csv", users())


class Joins(JoinTest):
    def setUp(self):
        super().setUp()
        self.local("a")
        self.agent("--name", "b", *LITTLE_MEMORY)

    def check(self, *codes, status=0):
        for code in codes:
            with self.subTest(code):
                self.assertIn("joining", self.same_as_alone(code, status))

    def test_all_kinds_of_joins(self):
        self.assert_run_by_two_agents("joining", [
            f'{TRIPS} | joinBy({USERS}, .user, how: "{how}")'
            for how in ("left", "inner", "semi", "anti")])

    def test_full_and_as_of_joins_stay_in_the_shell(self):
        for option in 'how: "full"', "asOf: (.km, .age)":
            self.assertNotIn("joining", self.same_as_alone(
                f"{TRIPS} | joinBy({USERS}, .user, {option})"))

    def test_stages_before_and_after_a_join(self):
        self.write("t2.csv", exchanges.trips(100))
        self.check(
            JOINED + " | summarizeBy(.user, g => {age: g.sumBy(.age)})",
            JOINED + " | sortBy(.km) | take(9)", JOINED + " | take(3)",
            JOINED + " | enumerate | map(p => (p[0], p[1].age))",
            JOINED + f" | joinBy({TRIPS}, .age, .id)",
            f"{USERS} | joinBy({JOINED}, .user) | countBy(.city2)",
            JOINED.replace("t.csv", "t*.csv"),
            f'{JOINED} | joinBy([{{id: -1}}], .id, how: "fu" + "ll")',
            f"{TRIPS} | filter(r => r.id < 0) | joinBy({USERS}, .user) | list",
            f"fn older(n: Int): {JOINED} | count(r => r.age > n)\nolder(50)",
            f"sandbox({{host}}).run(() => {JOINED} | sumBy(.age))")

    def test_all_kinds_of_keys(self):
        first = TRIPS + " | filter(r => r.id % 40 == 0)"
        self.check(*(
            f"{first} | joinBy({USERS}, r => {f}, r => {g}) | countBy(.city2)"
            for f, g in [
                ("(r.user, 1)", "(r.user, 1.0)"), ("[r.user]", "[r.user]"),
                ('padLeft(r.user, 1100, "0")',) * 2, ("r.id", "r.age"),
                (r'"\(time.date(1970, 1, 1) + r.id)"', BORN),
                ("time.date(1970, 1, 1) + r.id", r'"\(r.born)"')]))

    def test_cells_that_cannot_be_packed(self):
        some = USERS + " | filter(r => r.age < 5)"
        self.check(
            f"{TRIPS} | joinBy({some} | map(r => {{user: r.user,"
            f" day: {BORN}, all: [r.age, r.city]}}), .user)",
            f"{TRIPS} | joinBy({some} | map(r => {{user: r.user,"
            " f: () => r.age}), .user, inner: True) | map(r => r.f())")

    def test_rows_that_differ_in_their_columns(self):
        self.write("u.jsonl", "".join(
            json.dumps({f"c{n // 3000}": n, "user": f"u{n % 7000}"}) + "\n"
            for n in range(ROWS)))
        self.check(f'{TRIPS} | joinBy(files("u.jsonl") | json, .user)')

    @shared_store.needs_release
    def test_a_few_keys_with_very_many_rows(self):
        self.check(
            f"{TRIPS} | filter(r => r.id % 5000 < 3) | joinBy({TRIPS}"
            ' | map(r => {k: r.id % 3, n: r.id, pad: repeat("x", 900)}),'
            " r => r.id % 3, .k) | map(r => r.n + len(r.pad))")

    @shared_store.needs_release
    def test_a_shell_with_little_memory_looks_up_long_rows(self):
        self.write("wide.csv", "user,note\n" + "".join(
            f"u{n},x{n:020000}\n" for n in range(9000)))
        # No mapper can copy a channel, so the shell reads the first table.
        code = (f'ends = [chan(Int)]\nfiles("wide.csv") | csv | joinBy({USERS}'
                ", .user) | map(r => len(r.note) * len(ends)) | sum")
        done = self.run_shell("--memory", "130MB", *self.arguments(code),
                              **self.small)
        self.assertIn("joining", self.compare(
            self.alone(code), done.status, done.text, done.complaint))

    def test_errors_name_the_same_row(self):
        fails = f"map(r => {{...r, n: 1 // (r.id - {ROWS - 7})}})"
        self.check(
            f"{JOINED} | {fails}", f"{JOINED} | {fails} | count",
            f"{TRIPS} | {fails} | joinBy({USERS}, .user)",
            f"for r in {JOINED} | joinBy({USERS}, .user):"
            f" print(1 // (r.id - {ROWS - 7}))",
            f"{TRIPS} | joinBy({USERS}, .id, .user) | count", status=1)

    def test_a_code_matches_its_number(self):
        self.write("k.csv", "id\n" + "5\n" * 100_000 + "007\n")
        code = f'files("k.csv") | csv | joinBy({TRIPS}, .id) | last'
        self.assertNotIn("None", self.alone(code)[1])
        self.check(code)

    def test_the_rows_of_a_pipe_are_not_held_back(self):
        run = self.begin(
            f"for r in stdin | json | joinBy({TRIPS}, .id): print(r.city)",
            stdin=subprocess.PIPE)
        print('{"id": 10}', file=run.stdin, flush=True)
        self.assertEqual(run.stdout.readline(), "c3\n")

    def test_each_table_of_a_loop_is_given_up_in_time(self):
        done = self.run_shell(*self.arguments(
            f"for _ in 0..10: print({JOINED} | take(1) | count)"),
            **self.small)
        self.assertEqual(done.text, "1\n" * 10, done.complaint)
        self.assertNotIn("has left", done.complaint)

    def test_explain_reports_the_table(self):
        done = self.run_shell(
            *self.arguments(f"explain({JOINED} | count, run: True)"),
            **self.small)
        self.assertGreater(stages(done.text)["joining"].size, 10 * ROWS)
        self.write("t.csv", exchanges.trips(200_000))
        for place, said in ("agents", "large results stay"), ("auto", "none"):
            self.assertIn("\nexchange " + said, self.run_shell(
                "--connect", "--place", place, "--processors=2", "-c",
                f"explain({JOINED} | count)").text)


class Confined(JoinTest):
    def test_an_agent_needs_no_login(self):
        self.connect = self.without_login("a").address
        self.assertEqual(self.same_as_alone(JOINED)["joining"].agents, 1)


@shared_store.needs_release
class Faults(JoinTest):
    def small_agent(self, name):
        return self.agent("--name", name, *LITTLE_MEMORY)

    def check_each_phase(self, harm):
        self.small_agent("a")
        self.small_agent("b")
        for number, (phase, has_come) in enumerate(PHASES_OF_JOIN.items()):
            victim = self.small_agent(f"c{number}")
            with self.subTest(phase):
                found = self.survives(SLOW_JOIN, lambda: has_come(victim.pid),
                                      lambda: harm(victim))
                self.assertLess(found["joining"].repeated, 0.7)
                self.assertLess(found["grouping"].repeated, 0.7)
                if number > 0:
                    self.assertGreater(found["joining"].repeated, 0)
            if victim.process.poll() is None:
                shared_store.crash(victim)

    def test_an_agent_is_killed(self):
        self.check_each_phase(shared_store.crash)

    def test_an_agent_is_stopped(self):
        self.check_each_phase(lambda agent: os.kill(agent.pid, signal.SIGSTOP))

    def test_the_shell_finishes_without_agents(self):
        for phase, has_come in PHASES_OF_JOIN.items():
            victim = self.small_agent("a")
            with self.subTest(phase):
                self.survives(SLOW_JOIN, lambda: has_come(victim.pid),
                              lambda: shared_store.crash(victim))

    def test_no_table_outlives_a_killed_shell(self):
        agent, run = self.small_agent("a"), self.begin(SLOW_JOIN)
        agents.eventually(lambda: len(depots_of(agent.pid)) > 1)
        run.kill()
        agents.eventually(lambda: not depots_of(agent.pid))


if __name__ == "__main__":
    unittest.main()
