#!/usr/bin/python3
"""Spaces that are spread over the members, as their users and operators see
them. The tests run at the same time. With the name of a test, only that one
runs."""
import collections
import json
import shutil
import sys
import unittest

import block_holders
import machines
import shared_store
from block_holders import poll, shared, store
from shared_store import crash

ROWS = """fs.addSpace({key: {k: Int}, value: {n: Int, t: String},
  opts: {partitions: 12, failures: %d}})
for k in 0..20000: fs.put({k, n: k %% 10, t: "row \\(k)"})"""
TOTALS = 'print(fs.count("k"), fs.space("k") | sumBy(.n), fs.count({n: 3}))'
ALL_ROWS = "20000 90000 2000"
FILL = """fs.addSpace({key: {k: Int}, value: {t: String}, opts: %s})
k = fs.count("k")
try:
  while True:
    for i in k..k + 20: fs.put({k: i, t: "x".repeat(30000)})
    k = fs.count("k")
catch (e: StoreError): print(e.message)"""
# It ends when the record -1 appears, and prints how many transfers it made.
TRANSFERS = """made = 0
while fs.get({k: -1}) == None:
  from, to = (made * 7 % 50, (made * 11 + 1) % 50 + 50)
  fs.atomic(() =>
    fs.put({k: from, n: (fs.get({k: from})?.n ?? 0) - 1, t: ""})
    fs.invoke({k: to, n: Int.incr})
    fs.invoke({k: -2, n: Int.incr})
    None)
  made += 1
made"""
BALANCE = 'fs.space("k") | filter(r => r.k >= 0) | sumBy(.n)'
HISTORY = """fs.addSpace({key: {k: Int}, value: {n: Int},
  opts: {partitions: 70, versioning: True}})
fn even(k: Int): fs.put({k, n: 1})
fn odd(k: Int): fs.invoke({k, n: Int.incr})
for k in 0..300: if k % 2 == 0: even(k) else: odd(k)
_ = fs.tag("first")
for k in 0..300: if k % 3 == 0: fs.delete({k}) else: odd(k)
fs.label({k: 7}, {colour: "red"})
_ = sandbox({fs: fs.branch("side")}).run(() => fs.put({k: 5, n: 50}))"""
LOOK = """print(fs.space("k") | list, fs.labeled({colour: "red"}))
for k in 0..300:
  for v in fs.history({k}, provenance: True):
    print(v.version, v.record, v.function)"""


def data_of(member):
    return member.blocks.parent


def wipe(member):
    crash(member.agent)
    shutil.rmtree(data_of(member))


@shared_store.needs_release
class Spread(block_holders.HolderTest):
    def start_members(self, names, options="", grace_s=600):
        return self.create(grace_s, **dict.fromkeys(names, options))

    def copies(self, asker):
        """Returns the number of shards that each member has."""
        rows = asker.output(*shared(
            'for s in fs.shards("k"): print(s.nodes)')).splitlines()
        return collections.Counter(
            name for row in rows for name in json.loads(row))

    def await_copies(self, asker, names, each):
        poll(lambda: self.copies(asker),
             lambda seen: seen.keys() == set(names)
             and set(seen.values()) <= each, f"{each} shards on {names}")
        asker.await_health()

    def await_trim(self, asker):
        poll(lambda: asker.output(*shared('fs.shards("k") | sumBy(.behind)')),
             "0".__eq__, "the copies have caught up")

    def await_five_voters(self, asker):
        """The status lists the voters as the leader knows them. A follower
        that is behind may still need a quorum of the former voters."""
        def lags(table):
            return [row[3] for row in map(str.split, table.splitlines())
                    if row[1:2] in (["leader"], ["voter"])]
        shared_store.await_replicas(asker.status, 5)
        poll(asker.status, lambda table: lags(table) == ["0"] * 5,
             "no voter is behind")

    def fill(self, writer, options):
        """Writes until the store stays full. Returns how many records fit."""
        counts = []
        while len(counts) < 3 or counts[-1] > counts[-3]:
            said = writer.output(*shared(FILL % options + "\nsys.sleep(3s)"))
            self.assertRegex(said, "room left on")
            counts.append(int(writer.output(*shared('fs.count("k")'))))
        return counts[-1]

    def test_five_members_hold_more_than_one_disk(self):
        a, *_, e = self.start_members("abcde", "--disk 40MB")
        spread = self.fill(a, "{partitions: 10, failures: 1}")
        self.assertGreater(spread * 30000, 1.8 * (40 << 20))
        self.assertEqual(e.output(*shared(
            'fs.space("k") | sumBy(r => len(r.t))')), str(spread * 30000))
        self.assertEqual(e.output(*shared('fs.dropSpace("k")')), "True")
        poll(lambda: [copy for each in self.members.values()
                      for copy in data_of(each).glob("shards/*/*-*")],
             [].__eq__, "the shards are deleted")

    def test_members_join_and_leave_under_transfers(self):
        a, b, c = self.start_members("abc")
        a.output(*shared(ROWS % 1))
        self.await_copies(a, "abc", {8})
        before = a.output(*shared(BALANCE))
        bank = a.start(*shared(TRANSFERS))
        joined = [self.add(name) for name in "defg"]
        self.await_copies(a, "abcdefg", {3, 4})
        a.output(*store("backup", "during.mdb"))
        for leaving in (b, c, joined[0]):
            leaving.output("m31d", "leave")
        self.await_copies(a, "aefg", {6})
        a.output(*shared('fs.put({k: -1, n: 0, t: ""})'))
        made = bank.communicate()[0].strip()
        self.assertGreater(int(made), 0)
        self.assertEqual(a.output(*shared("fs.get({k: -2})?.n")), made)
        self.assertEqual(a.output(*shared(BALANCE)), before)
        a.output("m31sh", "store", "restore", "during.mdb")
        self.assertEqual(a.output("m31sh", "-c", BALANCE), before)

    def test_two_wiped_disks_lose_nothing(self):
        a, b, c, d, e = self.start_members("abcde")
        a.output(*shared(ROWS % 2))
        self.await_five_voters(a)
        self.await_trim(a)
        for each in (a, b):
            wipe(each)
        self.assertEqual(e.output(*shared(TOTALS)), ALL_ROWS)
        poll(lambda: e.output(*shared("fs.status()[0].state")),
             lambda state: "degraded" in state, "a degraded space")
        for each in (a, b):
            each.start_agent()
        self.await_copies(e, "abcde", {7, 8})
        # The copies can be complete before the wiped voters are replaced.
        self.await_five_voters(e)
        for each in (c, d):
            wipe(each)
        self.assertEqual(e.output(*shared(TOTALS)), ALL_ROWS)

    def test_a_backup_is_an_ordinary_store_and_is_spread_again(self):
        a, b, _ = self.start_members("abc")
        a.output(*shared(HISTORY))
        a.output("m31sh", "-c", HISTORY)
        expected = a.output("m31sh", "-c", LOOK)
        self.assertEqual(b.output(*shared(LOOK)), expected)
        exported = a.output(*store("export"))
        a.output(*store("backup", "all.mdb"))
        a.output("m31sh", "store", "restore", "--replace", "all.mdb")
        self.assertEqual(a.output("m31sh", "-c", LOOK), expected)
        for options, shards in (((), "64"), (("--whole", "k"), "0")):
            a.output(*store("restore", "--replace", *options, "all.mdb"))
            self.assertEqual(b.output(*shared('len(fs.shards("k"))')), shards)
            self.assertEqual(b.output(*shared(LOOK)), expected)
            self.assertEqual(b.output(*store("export")), exported)
            self.assertIn("is sound", b.output(*store("check")))

    def test_a_whole_space_is_converted_by_a_restore(self):
        a, b, _ = self.start_members("abc")
        a.output("m31sh", "-c", ROWS % 1 + """
fs.put({k: 0, n: 9223372036854775807, t: ""})""")
        a.output("m31sh", "store", "backup", "mine.mdb")
        a.output(*store("restore", "mine.mdb"))
        self.assertEqual(b.output(*shared('len(fs.shards("k"))')), "0")
        self.assertIn("--spread k", b.complaint(*shared(
            (ROWS % 1).replace("failures", "spread: True, failures"))))
        a.output(*store("restore", "--replace", "--spread", "k", "mine.mdb"))
        self.await_copies(b, "abc", {8})
        self.assertIn("would overflow", b.complaint(*shared(
            "for _ in 0..1: fs.invoke({k: 0, n: Int.incr})")))
        b.output(*shared('fs.put({k: 0, n: 0, t: ""})'))
        self.assertEqual(b.output(*shared(TOTALS)), ALL_ROWS)
        replica = data_of(a) / "replica"
        for command in (("-c", 'fs.count("k")'), ("store", "export"),
                        ("store", "backup", "root.mdb")):
            self.assertIn("spread over the members", a.complaint(
                "m31sh", *command, "--store", replica))

    def test_a_recovery_says_what_it_loses(self):
        a, b, c = self.start_members("abc")
        a.output(*shared(ROWS % 1))
        self.await_copies(a, "abc", {8})
        self.await_trim(a)
        kept = int(a.output(*shared("""sys.sleep(2s)
fs.shards("k") | filter(s => "a" in s.nodes) | sumBy(s => s.records ?? 0)""")))
        for each in (b, c):
            crash(each.agent)
        self.assertRegex(a.complaint("m31d", "store", "recover"),
                         "4 of the 12 shards of k have no copy")
        a.run("m31d", "store", "recover", "--force")
        a.await_status("4 of the 12 shards of k have no copy")
        said = a.complaint(*shared('fs.count("k")'))
        self.assertRegex(said, r"StoreError.*shard \d+ is not available")
        self.assertIn("b does not answer", said)
        self.assertEqual(
            a.output("m31d", "store", "recover", "--abandon", "k", "--force"),
            "4 of the shards of k were emptied")
        self.assertEqual(a.output(*shared('fs.count("k")')), str(kept))
        a.output(*shared(ROWS % 1))
        self.assertEqual(a.output(*shared(TOTALS)), ALL_ROWS)


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
