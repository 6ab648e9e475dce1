#!/usr/bin/python3
"""Replicas keep the same indexes within their limits, and return free pages.
The tests run at the same time. With the name of a test, only that one runs."""
import re
import sys
import unittest

import agents
import block_holders
import machines
import shared_store
from block_holders import poll, shared, store

SERIALS = """fs.addSpace({key: {id: Int}, value: {serial: Int}})
for id in 0..30000: fs.put({id, serial: id * 7})"""
WIDE = """fs.addSpace({key: {id: Int},
  value: {a: Int, b: Int, c: Int, d: Int, e: Int, f: Int, g: Int, h: Int}})
for id in 0..40000: fs.put({id, a: id, b: id % 7, c: id % 99, d: id % 5})"""
LARGE = """fs.addSpace({key: {k: Int}, value: {t: String}})
for k in 0..400:
  fs.put({k, t: "x".repeat(30000)})
  if k % 20 == 0: _ = fs.version({k})"""
COUNT = """fs.addSpace({key: "counter", value: {n: Int}})
for _ in 0..200: _ = fs.invoke({counter: "c", n: Int.incr})
fs.get({counter: "c"})?.n"""
UNINDEXED = "fs.status()[0].unindexed"


def replica_of(member):
    return member.blocks.parent / "replica"


def in_replica(member, code):
    return member.output("m31sh", "--store", replica_of(member), "-c", code)


@shared_store.needs_release
class Room(block_holders.HolderTest):
    def three(self, options=""):
        return self.create(2, a=options, b=options, c=options)

    def largest_mb(self):
        return max((replica_of(each) / "data.mdb").stat().st_size
                   for each in self.members.values()) / 1e6

    def assert_healthy(self):
        for each in self.members.values():
            each.await_health()
            self.assertNotRegex(str(each.agent), "has stopped|could not be c")
        self.assertIn("is sound", each.output(*store("check")))

    def test_a_new_leader_has_the_index(self):
        a, *_ = members = self.three()
        a.output(*shared(SERIALS + "\nfs.count({serial: 700})"))
        for each in members:
            poll(lambda: in_replica(each, "fs.status() | map(.unindexed)"),
                 lambda left: left == "0", f"an index on {each.name}")
        leader = self.members.pop(shared_store.await_replicas(a.status, 3))
        shared_store.crash(leader.agent)
        plan = self.members.popitem()[1].output(
            *shared("print(fs.explain({serial: 700}))"))
        self.assertEqual(re.findall(r"(\d+) records? read", plan), ["1"])

    def test_replicas_with_different_indexes_agree_after_a_drop(self):
        a, *_ = self.three()
        a.output(*shared(
            SERIALS + '\nfs.count({serial: 700}); fs.dropSpace("id")'))
        self.assertEqual(a.output(*shared(
            'fs.addSpace({key: "id"}); fs.put({id: "x"}); fs.count("id")')),
            "1")
        self.assert_healthy()

    def test_searches_leave_room_for_writes(self):
        a, *_ = self.three("--disk 12MB")
        a.output(*shared(WIDE))
        # Each search indexes a slice, so these would complete the index.
        self.assertEqual(a.output(*shared(
            "[fs.count({a}) for a in 0..30] | sum")), "30")
        self.assertIn(int(a.output(*shared(UNINDEXED))), range(1, 40000))
        self.assertLess(self.largest_mb(), 14)
        self.assertEqual(a.output(*shared(COUNT)), "200")

    def check_room_returns(self, removal):
        a, *_ = self.three("--disk 16MB")
        a.output(*shared(f"{LARGE}\n{removal}"))
        written = 0

        def shrinks_under_writes():
            nonlocal written
            written += 200
            self.assertEqual(a.output(*shared(COUNT)), str(written))
            return self.largest_mb() < 4
        agents.eventually(shrinks_under_writes, "all replicas shrink")
        a.make_file("corpus/file", 5_000_000)
        poll(lambda: a.run(*shared('fs.import(files("corpus/*"))')),
             lambda done: done[0] == 0, "room for the file")
        a.assert_reads_corpus()
        self.assert_healthy()

    def test_deleted_records_make_room_for_files(self):
        self.check_room_returns("for k in 0..400: fs.delete({k})")

    def test_a_dropped_space_makes_room_for_files(self):
        self.check_room_returns('fs.dropSpace("k")')


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
