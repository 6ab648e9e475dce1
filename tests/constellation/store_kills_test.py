#!/usr/bin/python3
"""Figure 2, as printed, is exact on a shared store of five members while one
of them is killed every two seconds and restarted. Its space is spread, and
loses nothing when two disks are wiped afterwards.

M31_TEST_RUNS=20 repeats the run. Every second run also computes on the
members.
"""
import collections
import os
import shutil
import threading
import unittest

import agents
import books as texts
import figure2
import figure2_test
import machines
import mirror
import seeds
import shell
import store_group

KILLS = 3
# Each shelf has a dozen books.
SHELVES_PER_KILL = 2


class GatedMirror(mirror.Mirror):
    """Serves a book only when the test allows it. The crawl therefore lasts
    until the last kill, however fast or slow the machine is."""

    def __init__(self, books):
        super().__init__(books)
        self.gate = threading.Semaphore(0)
        self.served = set()

    def zip_of(self, index):
        self.gate.acquire()
        self.served.add(index)
        return super().zip_of(index)

    def allow(self, count):
        for _ in range(count):
            self.gate.release()
            shell.let_time_pass(0.003)


@unittest.skipUnless(shell.RELEASE, "the replicas must keep up in real time")
class Figure2(store_group.GroupTest):
    def kill_during(self, crawl, server, rng):
        """Kills members while books are being counted. Returns how many of
        them were leading."""
        leaders, share = 0, len(server.books) // (KILLS + 1)
        for number in range(KILLS):
            leader = agents.eventually(self.leader, "a leader is elected")
            victim = rng.choice(self.members) if number % 2 else leader
            served = len(server.served)
            server.allow(share // 2)
            agents.eventually(lambda: len(server.served) > served
                              or crawl.poll() is not None, "a book is fetched")
            shell.let_time_pass(rng.uniform(0, 0.01))
            if crawl.poll() is not None:
                self.fail(f"the crawl ended early: {crawl.communicate()}")
            leaders += victim is self.leader()
            victim.kill(with_helper=rng.random() < 0.7)
            server.allow(share - share // 2)
            shell.let_time_pass(1)
            victim.start_agent()
            shell.let_time_pass(1)
        return leaders

    def one_run(self, number, expected):
        shelves = (KILLS + 1) * SHELVES_PER_KILL
        rng = seeds.generator(number)
        books = [book for _ in range(shelves)
                 for book in figure2_test.small_books(rng.getrandbits(32))]
        expected.update(texts.words_of_all(books))
        server = GatedMirror(books)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        run = figure2.Run(shell.SHELL, server.port)
        self.addCleanup(run.close)
        run.environment = {**self.environment, "M31_STORE": "shared"}
        options = ["--connect", "alpha", "--place", "agents"] * (number % 2)
        crawl = self.start("--store", "shared", *options, run.program,
                           text=True)
        # The program's `failures: 2` is what raises the voters to five.
        self.await_five_voters()
        leaders = self.kill_during(crawl, server, rng)
        server.gate.release(1 << 20)
        out, err = crawl.communicate(timeout=120 * shell.PATIENCE)
        self.assertEqual(crawl.returncode, 0, err)
        self.assertEqual(out.split(), ["pi", str(expected[b"pi"])])
        table, why = run.table()
        self.assertIsNone(why)
        self.assertEqual(figure2.differences(expected, table), [])
        self.assertGreater(leaders, 0)
        self.assertEqual(run.ask('len(fs.shards("word"))').stdout, b"8\n")
        print(f"run {number + 1}: all {len(table)} counts are exact after "
              f"{KILLS} kills, {leaders} of them of the leader", flush=True)

    def assert_nothing_is_lost_with_two_disks(self, expected):
        self.await_five_voters(behind="0")
        wiped = self.members[1:3]
        store_group.await_end([pid for each in wiped for pid in each.kill()])
        for each in wiped:
            shutil.rmtree(each.data)
        read = self.start("--store", "shared", "-c",
                          figure2.TABLE_CODE)
        table = figure2.parse_table(read.communicate()[0])
        self.assertEqual(figure2.differences(expected, table), [])
        for each in wiped:
            each.start_agent()
        self.await_five_voters()

    def test_while_members_are_killed(self):
        first = self.members[0]
        joined = self.m31d("join", first.invite("--advertise", first.ip))
        self.assertEqual(joined.returncode, 0, joined.stderr)
        # The runs share the store, so their counts add up.
        expected = collections.Counter()
        with self.logs_on_failure():
            for number in range(int(os.environ.get("M31_TEST_RUNS", 1))):
                self.one_run(number, expected)
            self.assert_nothing_is_lost_with_two_disks(expected)
            self.assert_sound_and_equal()


if __name__ == "__main__":
    if shell.RELEASE:
        machines.isolate()
    unittest.main()
