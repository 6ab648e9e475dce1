#!/usr/bin/python3
"""Agents write the parts of a save, which hold the rows of one core's file."""
import os
import pathlib
import signal
import unittest

import exchanges
import shared_store
import shell
from exchanges import SUMMARY, TRIPS, ExchangeTest, stages

# A flow begins an exchange after the first megabyte of its result.
PAD = 4_000_000 // exchanges.ROWS
WIDE = TRIPS + f' | map(r => {{...r, pad: repeat("x", {PAD})}})'
SORTED = TRIPS + " | sortBy(.km)"


class SavingTest(ExchangeTest):
    def save(self, items, name, options=""):
        return f'{items} | host.save("{name}", parts: True{options})'

    def contents(self, name):
        reader = name.split(".")[1].replace("jsonl", "json")
        done = self.code(f'files("{name}") | {reader} | withKeys | map(show)')
        return done.status, done.text, done.complaint

    def assert_holds(self, name, items, options=""):
        self.alone(self.save(items, "alone-" + name, options))
        expected = self.contents("alone-" + name)
        self.assertTrue(expected[1] and self.contents(name) == expected)
        self.assertEqual(list(pathlib.Path(self.folder).glob(".m31-*")), [])

    def check(self, items, name, options=""):
        """Returns the trace."""
        done = self.run_shell(*self.arguments(self.save(items, name, options)),
                              **self.small)
        self.assertEqual(done.status, 0, done.complaint)
        self.assert_holds(name, items, options)
        return done.complaint


class Saving(SavingTest):
    def test_agents_write_flows_sorts_and_groups_in_all_formats(self):
        self.local("a")
        self.local("b")
        names = ["o.csv", "o.jsonl.gz"] + ["o.parquet"] * shell.HAS_DUCKDB
        for items in WIDE, SORTED, SUMMARY:
            for name in names:
                with self.subTest(items=items, name=name):
                    trace = self.check(items, name)
                    self.assertIn("saving", stages(trace))
                    self.assertNotIn("cannot", trace)
                    self.assertGreater(len(os.listdir(self.path(name))), 1)

    def test_keys_make_folders(self):
        self.local("a", cores=2)
        for items, by in [(WIDE.replace('"x"', '"xyz"'), ".city"),
                          (SORTED, '"city"')]:
            self.assertIn("saving",
                          stages(self.check(items, "o.csv", ", by: " + by)))
        self.check(SORTED, "o.csv", ", by: r => {odd: r.id % 2}")

    def test_all_parts_get_the_columns_of_the_last_row(self):
        self.local("a", cores=2)
        pad = "x" * PAD
        self.write("t.jsonl", "".join(
            f'{{"n":{n},"v":{n},"pad":"{pad}"}}\n'
            for n in range(exchanges.ROWS)) + '{"late":1,"v":0.5,"n":99999}\n')
        for items in "", " | sortBy(.n)":
            for name in ["o.csv"] + ["o.parquet"] * shell.HAS_DUCKDB:
                self.assertIn("saving", stages(self.check(
                    'files("t.jsonl") | json' + items, name)))

    def test_an_agent_without_a_login_writes_nothing(self):
        self.connect = self.without_login("a").address
        # Text that the shell has read ahead by then stays with it.
        self.write("t.csv", exchanges.trips(20_000))
        for items in WIDE, SORTED:
            self.assertIn("cannot write parts: it allows no login",
                          self.check(items, "o.csv"))

    def test_a_row_that_cannot_be_saved_is_the_shells_error(self):
        self.local("a")
        code = self.save(SORTED, "o.csv", ', by: "town"')
        self.assertEqual(self.alone(code)[0], 1)
        self.assertIn("sorting", self.same_as_alone(code))

    def test_the_shell_writes_to_a_local_store(self):
        self.local("a")
        self.assertEqual(set(self.same_as_alone(
            SUMMARY + ' | fs.save("/o.csv", parts: True)\n'
            'fs.files("/o.csv") | csv')), {"grouping", "sorting"})


@shared_store.needs_release
class Losses(SavingTest):
    def setUp(self):
        super().setUp()
        self.write("t.csv", exchanges.trips(200_000))
        self.small.update(M31_PART_BYTES="100000", M31_TABLE_KEYS="5000")
        self.local("a")

    def hidden(self, pattern):
        return list(pathlib.Path(self.folder).glob(".m31-parts-" + pattern))

    def test_no_part_outlives_a_killed_shell(self):
        run = self.begin(self.save(TRIPS, "o.csv.xz"))
        exchanges.harm_when(run, lambda: self.hidden("*/*"), run.kill)
        self.assertEqual(run.returncode, -signal.SIGKILL)
        shell.eventually(lambda: not self.hidden("*"))

    def test_an_agent_is_lost_while_it_writes(self):
        for items, number in [(SUMMARY, signal.SIGKILL),
                              (TRIPS, signal.SIGSTOP)]:
            victim = self.local(number.name)
            self.assert_ok(self.code(self.save("[{old: 1}]", "o.csv.xz")))
            old = self.contents("o.csv.xz")

            def harm():
                self.assertEqual(self.contents("o.csv.xz"), old)
                os.kill(victim.pid, number)
            run = self.begin(self.save(items, "o.csv.xz"))
            _, trace = exchanges.harm_when(
                run, lambda: self.hidden("*/*"), harm)
            self.assertEqual(run.returncode, 0, trace)
            self.assertTrue(0 < stages(trace)["saving"].repeated < 1, trace)
            self.assert_holds("o.csv.xz", items)


if __name__ == "__main__":
    unittest.main()
