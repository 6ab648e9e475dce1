#!/usr/bin/python3
"""The members of a shared store are upgraded one at a time, and programs keep
working on all of them.

The older build is that of the latest release, which `./m31 test` makes in
build/released. M31_OTHER_SHELL may name another m31sh instead."""
import os
import unittest

import agents
import block_holders
import machines
import shared_store
from block_holders import shared, store

OLD_SHELL = os.environ.get("M31_OTHER_SHELL") or os.path.join(
    agents.shell.SOURCE_DIR, "build/released/build/release/m31sh")
RELEASED = os.path.dirname(OLD_SHELL)
LISTEN = "--listen", "0.0.0.0"
WORK = """fs.addSpace({key: "k", value: {n: Int}})
fs.invoke({k: "runs", n: Int.incr})
n = fs.get({k: "runs"})?.n ?? 0
fs.write("/small\\(n)", "one\\n")
fs.write("/large\\(n)", repeat("word\\n", 100_000))
print(n, fs.files("/*") | words | count, len(fs.read("/large1")))"""
SPREAD = """fs.addSpace({key: {id: Int}, value: {serial: Int},
             opts: {partitions: 3, failures: 1, spread: True}})
for id in 0..3000: fs.put({id, serial: id})"""
INCREMENT = """for id in 0..30: fs.invoke({id, serial: Int.incr})
print(fs.count("id"), fs.space("id") | sumBy(r => r.serial - r.id))"""
COUNTER = """fn count(total: Int, n: Int): (total + n, total + n)
service = net.service("counter", count, state: 0)"""
COUNT = 'net.lookup("/service/counter", Service[Int, Int]).call(1)'


def in_session(name, code):
    return *shared(code)[:-2], "--attach", name, "--durable", "-c", code


class Member(block_holders.Holder):
    def __init__(self, test, name):
        super().__init__(test, name, block_holders.LONG_GRACE_S)
        self.upgraded_prefix = self.prefix
        self.prefix = [*self.prefix, f"PATH={RELEASED}:/usr/bin",
                       "sh", "-c", 'exec "${0##*/}" "$@"']

    def restart(self):
        self.agent.process.terminate()
        self.agent.process.wait(60 * agents.shell.PATIENCE)
        self.test.assertNotRegex(str(self.agent), "malformed|has stopped")
        self.start_agent(*LISTEN)

    def upgrade(self):
        self.prefix = self.upgraded_prefix
        self.restart()


@shared_store.needs_release
@unittest.skipUnless(os.path.exists(OLD_SHELL), "needs released-build")
class Upgrade(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.members = {name: Member(self, name) for name in "abc"}
        first, *others = self.members.values()
        first.start_agent(*LISTEN)
        for each in others:
            each.join(first, *LISTEN)
        first.output("m31d", "store", "init")
        self.runs = 0

    def await_leader(self):
        """Waits until the status on every member shows three voters."""
        names = [shared_store.await_replicas(
            lambda: each.run("m31d", "store", "status")[1], 3)
            for each in self.members.values()]
        return self.members[names[-1]]

    def work_everywhere(self):
        self.await_leader()
        for each in self.members.values():
            self.runs += 1
            self.assertEqual(each.output(*shared(WORK)),
                             f"{self.runs} {100_001 * self.runs} 500000")
            self.assertIn("is sound", each.output(*store("check")))
            each.output(*store("backup", "--replace", "backup.mdb"))

    def upgrade_all_but_one(self):
        """Returns the members, with the one that has the old build last."""
        self.work_everywhere()
        last = self.await_leader()
        first, second = [each for each in self.members.values()
                         if each is not last]
        for each in (first, second):
            each.upgrade()
            self.work_everywhere()
        # Now an upgraded member leads, and the old one follows.
        while self.await_leader() is last:
            last.restart()
        self.work_everywhere()
        return first, second, last

    def tearDown(self):
        for each in self.members.values():
            self.assertNotRegex(str(each.agent), "malformed|has stopped")
        super().tearDown()

    def test_each_build_restores_a_backup_during_the_upgrade(self):
        first, _, last = self.upgrade_all_but_one()
        for each in (first, last):
            each.output(*store("backup", "--replace", "backup.mdb"))
            each.output(*shared(WORK))
            status, _, errors = each.run(
                *store("restore", "--replace", "backup.mdb"))
            self.assertEqual(status, 0, errors)
            self.work_everywhere()

    def test_a_durable_session_keeps_its_data(self):
        self.await_leader()
        first = self.members["a"]
        first.output(*in_session("work", 'kept = ["a": [1, 2]]'))
        for each in self.members.values():
            each.upgrade()
            self.work_everywhere()
        self.assertEqual(
            first.output(*in_session("work", 'sum(kept["a"])')), "3")

    def test_both_builds_use_a_spread_space_throughout(self):
        self.await_leader().output(*shared(SPREAD))
        increments = 0

        def increment_everywhere():
            nonlocal increments
            for each in self.members.values():
                increments += 30
                self.assertEqual(each.output(*shared(INCREMENT)),
                                 f"3000 {increments}")

        increment_everywhere()
        first, _, last = self.upgrade_all_but_one()
        increment_everywhere()
        last.upgrade()
        self.work_everywhere()
        increment_everywhere()
        self.assertEqual(
            first.output(OLD_SHELL, *shared(INCREMENT)[1:]),
            f"3000 {increments + 30}")

    def test_a_service_keeps_its_state(self):
        self.await_leader()
        first = self.members["a"]
        first.output(*in_session("work", COUNTER))
        self.assertEqual(first.output(*shared(COUNT)), "1")
        for each in self.members.values():
            each.upgrade()
            self.work_everywhere()
        for total, each in enumerate(self.members.values(), 2):
            self.assertEqual(each.output(*shared(COUNT)), str(total))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
