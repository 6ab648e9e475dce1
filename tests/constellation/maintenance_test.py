#!/usr/bin/python3
"""An operator's planned work loses no durable job, and the status reports
what is wrong. The tests run at the same time. With the name of a test, only
that one runs."""
import re
import shutil
import sys
import unittest

import machines
import shared_store
from block_holders import LONG_GRACE_S, HolderTest, poll, shared, store
from operated import (DURABLE, TICKING, assert_job_goes_on, power_off,
                      set_host_name)

LOGIN = "--allow-login"


@shared_store.needs_release
class Maintenance(HolderTest):
    def start_alone(self):
        self.grace_s, self.members = LONG_GRACE_S, {}
        a = self.add("a")
        a.output("m31d", "store", "init")
        return a

    def start_job_and_add(self, *options):
        a = self.start_alone()
        a.output("m31sh", "--connect", "a", *DURABLE, "-c", TICKING)
        b, _ = self.add("b", *options), self.add("c", *options)
        shared_store.await_replicas(
            lambda: a.run("m31d", "store", "status")[1], 3)
        return a, b

    def test_a_member_that_leaves_hands_its_job_over(self):
        a, b = self.start_job_and_add(LOGIN)
        self.assertIn("nightly has nowhere to move", b.status())
        status, out, err = a.run("m31d", "leave")
        self.assertEqual((status, out), (0, "a: left\n"), err)
        self.assertRegex(err, "nightly goes on at [bc]")
        self.assertEqual(list(a.home.rglob("*.ticket")), [])
        power_off(a)
        assert_job_goes_on(b)

    def test_an_attached_shell_follows_the_handover(self):
        a, b = self.start_job_and_add(LOGIN)
        laptop = machines.Machine(self, "laptop").join_as_shell(a, "--login")
        waiting = laptop.start("m31sh", "--connect", "a", *DURABLE, "-c", """
print("begun")
while isEmpty(fs.list("/gate")): sys.sleep(50ms)
print("ended")""")
        self.assertEqual(waiting.stdout.readline(), "begun\n")
        self.assertNotIn("nowhere to move", a.status())
        a.output("m31d", "leave")
        b.output(*shared('fs.write("/gate", "")'))
        out, err = waiting.communicate(timeout=60)
        self.assertEqual((waiting.returncode, out[-6:]), (0, "ended\n"), err)

    def test_a_job_without_an_heir_keeps_its_member(self):
        a, b = self.start_job_and_add()
        self.assertIn("nightly cannot move", a.complaint("m31d", "leave"))
        assert_job_goes_on(b)
        self.assertIn("no session",
                      b.complaint("m31sh", "sessions", "--end", "nightly"))
        self.assertIn("nightly stops", a.run("m31d", "leave", "--force")[2])
        power_off(a)
        again = ("m31sh", "--connect", "b", *DURABLE, "-c", "1")
        self.assertIn("sessions --end nightly", b.complaint(*again))
        b.output("m31sh", "sessions", "--end", "nightly")
        self.assertEqual(b.output(*again), "1")

    def test_a_job_survives_new_host_names(self):
        a = self.start_alone()
        a.output("m31sh", "--connect", "a", *DURABLE, "-c", TICKING)
        for name, reboots in (("second", True), ("third", False),
                              ("fourth", True), ("third", True)):
            if reboots:
                power_off(a)
            set_host_name(a, name)
            if reboots:
                a.start_agent()
            poll(lambda: a.output("m31sh", "sessions"),
                 lambda said: "nightly  idle" in said, "the session")
            assert_job_goes_on(a)

    def test_a_member_remembers_its_limits(self):
        a = self.start_alone()
        for options, cores in ((("--cores", "77"), True), ((), True),
                               (("--cores", "0"), False), ((), False)):
            power_off(a)
            a.agent = self.agent("--name", "a", *options, prefix=a.prefix)
            self.assertEqual("with 77 cores" in str(a.agent), cores)

    def test_the_status_reports_a_full_store(self):
        a, *_ = self.create(LONG_GRACE_S, **dict.fromkeys("abc", "--disk 4MB"))
        fill = shared("""fs.addSpace({key: {k: Int}, value: {t: String}})
for k in 0..1000: _ = fs.put({k, t: "x".repeat(30000)}).k""")
        self.assertIn("only takes deletes", a.complaint(*fill))
        a.await_status("the store is full")
        a.complaint("m31d", "store", "status")

    def test_the_status_reports_a_vanished_folder(self):
        a, b, _ = self.create(LONG_GRACE_S, a="", b="", c="")
        folder = b.blocks.parent
        folder.rename(b.home / "elsewhere")
        a.await_status("at b has stopped: its data has vanished")
        (b.home / "elsewhere").rename(folder)
        a.await_health()
        shutil.rmtree(folder)
        a.await_status("at b has stopped: its data has vanished")
        power_off(b)
        b.start_agent()
        shared_store.await_replicas(
            lambda: a.run("m31d", "store", "status")[1], 3)

    def test_the_only_copy_is_rescued_when_its_folder_is_deleted(self):
        a = self.start_alone()
        a.output(*shared('fs.write("/note", "kept")'))
        shutil.rmtree(a.blocks.parent)
        backup = re.search(r"the backup (\S+)", a.await_status("the backup"))
        power_off(a)
        a.start_agent()
        a.output(*store("restore", "--replace", backup[1]))
        self.assertEqual(a.output(*shared('fs.read("/note")')), "kept")


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
