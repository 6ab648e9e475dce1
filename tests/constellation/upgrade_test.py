#!/usr/bin/python3
"""The members of a shared store are upgraded one at a time, and programs keep
working on all of them. M31_OTHER_SHELL names the m31sh of release 551ca8e,
which has no blocks."""
import os
import unittest

import agents
import block_holders
import machines
import shared_store
from block_holders import shared, store

RELEASED = os.path.dirname(os.environ.get("M31_OTHER_SHELL", ""))
LISTEN = "--listen", "0.0.0.0"
WORK = """fs.addSpace({key: "k", value: {n: Int}})
fs.invoke({k: "runs", n: Int.incr})
n = fs.get({k: "runs"})?.n ?? 0
fs.write("/small\\(n)", "one\\n")
fs.write("/large\\(n)", repeat("word\\n", 100_000))
print(n, fs.files("/*") | words | count, len(fs.read("/large1")))"""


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
@unittest.skipUnless(RELEASED, "M31_OTHER_SHELL is not set")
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

    def test_one_member_at_a_time(self):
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
        self.assertIn(f"upgrade {last.name}", first.complaint(
            *shared('fs.place("/**", {failures: 1})')))
        self.assertEqual(first.block_files() + second.block_files(), [])

        last.upgrade()
        self.work_everywhere()
        block_holders.poll(
            lambda: [len(each) for each in first.holders("/large*")],
            lambda copies: copies == [2] * self.runs, "all files in blocks")
        self.work_everywhere()
        self.assertIn("upgrade m31 on this machine", first.complaint(
            f"{RELEASED}/m31sh", *shared('fs.read("/large1")')[1:]))
        for each in self.members.values():
            self.assertNotRegex(str(each.agent), "malformed|has stopped")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
