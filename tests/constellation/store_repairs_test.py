#!/usr/bin/python3
"""Restores, damaged logs, full disks and new addresses of the shared store,
as its operators see them. The tests run at the same time. With the name of a
test, only that one runs."""
import os
import pty
import shutil
import sys
import unittest

import agents
import machines
import seeds
import shared_store
from shared_store import crash

PORT = ("--listen", "0.0.0.0")
SPACE = 'fs.addSpace({key: "k", value: {n: Int, text: String}})\n'
GET = 'fs.get({k: "x"})?.n'
STATUS = ("m31d", "store", "status")
RESTORE = ("m31sh", "store", "restore", "--store", "shared", "--replace")


def shared(code):
    return "m31sh", "--store", "shared", "-c", code


def put(n):
    return shared('fs.put({k: "x", n: %d}).n' % n)


def data_of(machine):
    return machine.home / ".local/share/m31/shared" / machine.name


@shared_store.needs_release
class Repairs(agents.AgentTest):
    def store_of(self, members, *options):
        first, *others = members
        first.start_agent(*PORT, *options)
        for each in others:
            each.join(first, *PORT, *options)
        first.output("m31d", "store", "init")
        first.output(*shared(SPACE))
        self.assertEqual(first.output(*put(1)), "1")
        learners = 1 - len(members) % 2
        self.await_voters(first, len(members) - learners, learners)
        return members

    def machines(self, names):
        return [machines.Machine(self, name) for name in names]

    def await_voters(self, machine, count, learners=0):
        return shared_store.await_replicas(
            lambda: machine.run(*STATUS)[1], count, learners)

    def test_a_restore_needs_a_quorum(self):
        a, b, c = self.store_of(self.machines("abc"))
        a.output("m31sh", "store", "backup", "--store", "shared", "b.mdb")
        crash(b.agent)
        crash(c.agent)
        self.assertRegex(a.complaint(*RESTORE, "b.mdb"),
                         "(?s)no quorum.*m31d store recover")
        crash(a.agent)
        shutil.rmtree(data_of(a))
        a.start_agent()
        self.assertRegex(a.complaint(*RESTORE, "b.mdb"),
                         "no quorum without (b, c|c, b)")
        b.start_agent()
        c.start_agent()
        self.await_voters(a, 3)
        self.assertEqual(a.output(*put(2)), "2")
        crash(c.agent)
        status, _, said = a.run(*RESTORE, "b.mdb")
        self.assertEqual(status, 0, said)
        self.assertIn("now tolerates 0 failures instead of 1", said)
        self.assertEqual(b.output(*shared(GET)), "1")

    def test_a_restore_ends_when_its_copies_exist(self):
        members = dict(zip("abc", self.store_of(self.machines("abc"))))
        leader = members.pop(self.await_voters(members["a"], 3))
        (leader.home / "large").write_bytes(
            seeds.generator("restore").randbytes(8 << 20))
        leader.output("m31sh", "-c", SPACE + 'fs.import(files("large"))')
        leader.output("m31sh", "store", "backup", "b.mdb")
        machines.sh("tc qdisc add dev eth0 root tbf rate 20mbit burst 32k"
                    " latency 50ms", leader.as_root)
        screen, terminal = pty.openpty()
        restore = leader.start(*RESTORE, "b.mdb", stderr=terminal)
        os.close(terminal)
        shown = b""
        with self.assertRaises(OSError):  # The terminal has been closed.
            while True:
                shown += os.read(screen, 4096)
        self.assertEqual(restore.wait(), 0, shown)
        self.assertRegex(shown.decode(), r"copying \[█+.*\] +\d+ %")
        self.assertEqual(leader.output(*put(2)), "2")
        crash(leader.agent)
        survivor = next(iter(members.values()))
        self.assertEqual(survivor.output(*shared(GET)), "2")
        self.assertIn(
            f"{survivor.name} keeps a former state in {data_of(survivor)}"
            f"/replaced-1 (the store was restored or recovered at",
            survivor.run(*STATUS)[2])

    def test_a_sole_voter_that_has_lost_a_write_asks_for_recovery(self):
        a, = self.store_of(self.machines("a"))
        crash(a.agent)
        replica = data_of(a) / "replica"
        earlier = (replica / "data.mdb").read_bytes()
        a.start_agent()
        self.assertEqual(a.output(*put(2)), "2")
        self.assertEqual(a.output(*shared('fs.write("/last", "lost"); 1')),
                         "1")
        crash(a.agent)
        (replica / "data.mdb").write_bytes(earlier)
        log = (replica / "log/1").read_bytes()
        (replica / "log/1").write_bytes(log[:log.rindex(b"lost")])
        a.start_agent()
        a.agent.await_log("was cut after entry .* its end is damaged")
        self.assertIn("the log of a has lost its end", a.complaint(*STATUS))
        status, _, said = a.run("m31d", "store", "recover", "--force")
        self.assertEqual(status, 0, said)
        self.assertIn("writes that a has acknowledged may be missing", said)
        self.assertEqual(a.output(*shared(GET)), "2")

    def test_a_replica_on_a_reinstalled_machine_can_be_recovered(self):
        first, a, new = self.machines(["first", "a", "new"])
        self.store_of([first, a])
        agents.eventually(lambda: a.run(
            "m31sh", "--store", data_of(a) / "replica", "-c", GET)[1] == "1\n",
            "the learner has caught up")
        crash(first.agent)
        crash(a.agent)
        new.start_agent("--data", data_of(a))
        new.invite()
        new.agent.await_log("the store of the former constellation was moved")
        self.assertIn(f"{data_of(a)}/replaced-1 (it belongs to another",
                      new.complaint("m31d", "store", "recover", "--force"))
        crash(new.agent)
        shutil.rmtree(data_of(a) / "replica")
        (data_of(a) / "replaced-1").rename(data_of(a) / "replica")
        new.start_agent()
        agents.eventually(
            lambda: new.run("m31d", "store", "recover", "--force")[0] == 0,
            new.agent)
        self.assertEqual(new.output(*shared(GET)), "1")

    def test_all_members_change_their_addresses(self):
        a, b, c = self.store_of(self.machines("abc"))
        for each in (a, b, c):
            crash(each.agent)
        for each in (a, b, c):
            each.start_agent("--listen", "0.0.0.0:3232")
        self.assertIn("there is no quorum", a.complaint(*STATUS))
        for each in (b, c):
            each.output("m31d", "join", a.invite())
        self.await_voters(a, 3)
        self.assertEqual(c.output(*shared(GET)), "1")

    def check_full_store(self, machine):
        self.assertRegex(machine.complaint(*put(2)), "only takes deletes")
        self.assertEqual(machine.output(*shared(GET)), "1")
        machine.output("m31sh", "store", "backup", "--store", "shared",
                       "--replace", "full.mdb")
        self.assertIn("is sound", machine.output(
            "m31sh", "store", "check", "--store", "full.mdb"))

    def write_until_refused(self, a):
        self.assertRegex(a.complaint(*shared(
            'first = fs.count("k")\n'
            'for i in first..100_000: _ = fs.put({k: show(i),'
            ' text: "x".repeat(50_000)})')), "only takes deletes")

    def fill_and_empty(self, a):
        self.write_until_refused(a)
        # The refusal can come right at the threshold, where a few pages that
        # become free afterwards make room for another write.
        agents.eventually(
            lambda: "the store is full" in "".join(a.run(*STATUS)[1:])
            or self.write_until_refused(a), a.agent)
        self.check_full_store(a)
        self.empty_and_write_again(a)

    def empty_and_write_again(self, a):
        a.output(*shared('for r in fs.space("k") | filter(r => r.k != "x")'
                         ' | map(.k) | list: _ = fs.delete({k: r})'))
        agents.eventually(lambda: a.run(*put(2))[0] == 0, a.agent)

    def test_a_store_at_its_limit_serves_reads_deletes_and_backups(self):
        members = self.store_of(self.machines("abc"), "--disk", "4MB")
        self.assertIn("cannot take a write of 5.0 MB", members[0].complaint(
            *shared('fs.put({k: "large", text: "x".repeat(5_000_000)})')))
        self.fill_and_empty(members[0])
        for each in members:
            self.assertNotIn("has stopped", str(each.agent))

    def on_small_disk(self):
        a, = self.machines("a")
        machines.sh("mkdir -p .local/share/m31; mount -t tmpfs -o size=200m"
                    " none .local/share/m31", a.as_root)
        return self.store_of([a])[0]

    def test_a_store_that_fills_its_disk_does_the_same(self):
        a = self.on_small_disk()
        self.fill_and_empty(a)
        self.assertNotIn("has stopped", str(a.agent))

    def test_an_emptied_store_takes_writes_although_its_disk_was_full(self):
        a = self.on_small_disk()
        a.output(*shared('for i in 0..200: fs.put({k: show(i),'
                         ' text: "x".repeat(50_000)})'))
        machines.sh("cd .local/share/m31; fallocate -l $(($(df -B1"
                    " --output=avail . | tail -1) - 1000000)) other",
                    a.as_root)
        agents.eventually(lambda: a.run(*put(1))[0] != 0, a.agent)
        self.empty_and_write_again(a)
        self.assertNotIn("has stopped", str(a.agent))

    def test_a_disk_that_another_program_fills_does_the_same(self):
        a = self.on_small_disk()
        a.output(*shared('for i in 0..200: fs.put({k: show(i),'
                         ' text: "x".repeat(5000)})'))
        machines.sh("cat /dev/zero >.local/share/m31/other 2>&1 || true",
                    a.as_root)
        crash(a.agent)
        a.start_agent()
        self.check_full_store(a)
        a.output(*shared('for i in 0..200: fs.delete({k: show(i)})'))
        self.assertEqual(a.output(*shared('fs.count("k")')), "1")


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
