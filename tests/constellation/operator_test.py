#!/usr/bin/python3
"""Random sequences of an operator's commands, while files and a durable job
are in use. Each command keeps all acknowledged data and the job, or else it
refuses or warns.

M31_TEST_ROUNDS sets how often each command is drawn.
"""
import itertools
import os
import re
import shutil
import sys
import unittest

import machines
import seeds
import shared_store
from block_holders import Holder, HolderTest, poll, shared, store
from operated import (DURABLE, TICKING, assert_job_goes_on, power_off,
                      set_host_name)

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 1)
GRACE_S = 3


@shared_store.needs_release
class Operator(HolderTest):
    def setUp(self):
        super().setUp()
        self.random = seeds.generator("operator")
        self.numbers = itertools.count()
        first, *_ = self.create(
            GRACE_S, **dict.fromkeys("abc", "--allow-login"))
        self.laptop = Holder(self, "laptop", GRACE_S).join_as_shell(
            first, "--login")
        self.attach(TICKING)
        self.add_file()
        self.backup()

    def any_member(self):
        return self.random.choice(list(self.members.values()))

    def owner(self):
        listed = poll(lambda: self.laptop.run("m31sh", "sessions")[1],
                      lambda said: "nightly" in said, "the session")
        return self.members[re.search(r"(\w+):nightly", listed)[1]]

    def victim(self):
        """The job's own machine is the harder case, so it is drawn often."""
        other = self.any_member()
        return self.random.choice([self.owner(), other])

    def attach(self, code, member=None):
        self.laptop.output("m31sh", "--connect",
                           (member or self.any_member()).name, *DURABLE,
                           "-c", code)

    def add_file(self):
        path = f"corpus/{next(self.numbers)}"
        self.laptop.make_file(path, self.random.choice([100, 700_000]))
        self.laptop.store_files(path)

    def local_files(self):
        return set((self.laptop.home / "corpus").iterdir())

    def settle(self):
        """Does what the status advises, until it reports no problem."""
        while len(self.members) < 3:
            self.join()
        shared_store.await_replicas(
            lambda: self.laptop.run("m31d", "store", "status")[1], 3,
            len(self.members) > 3)
        assert_job_goes_on(self.laptop)
        if "nowhere to move" in self.laptop.status():
            self.attach("None", self.owner())
        self.laptop.await_health()

    def start_job_again(self, warnings):
        self.assertRegex(warnings, "warning: .*durable sessions.* nightly")
        poll(lambda: [path for each in self.members.values()
                      for path in each.home.glob(".local/state/**/*.ticket")],
             lambda tickets: not tickets, "the end of the session")
        self.attach(TICKING)

    def join(self):
        self.add(f"m{next(self.numbers)}", "--allow-login")

    def leave(self):
        going = self.victim()
        self.join()
        status, _, err = going.run("m31d", "leave")
        if status == 0:
            power_off(self.members.pop(going.name))
        else:
            self.assertIn("try:", err)

    def remove(self):
        going = self.members.pop(self.victim().name)
        power_off(going)
        self.any_member().output("m31d", "remove", going.name)

    def wipe(self):
        member = self.victim()
        power_off(member)
        shutil.rmtree(member.blocks.parent, ignore_errors=True)
        member.start_agent()

    def rename(self):
        member = self.victim()
        power_off(member)
        set_host_name(member, f"host{next(self.numbers)}")
        member.start_agent()

    def backup(self):
        self.laptop.output(*store("backup", "--replace", "all.mdb"))
        self.backed_up = self.local_files()

    def restore(self):
        self.assertIn("--replace",
                      self.laptop.complaint(*store("restore", "all.mdb")))
        status, _, err = self.laptop.run(
            *store("restore", "--replace", "all.mdb"))
        self.assertEqual(status, 0, err)
        for path in self.local_files() - self.backed_up:
            path.unlink()
        self.start_job_again(err)

    def recover(self):
        self.assertIn("needs no recovery", self.laptop.complaint(
            "m31d", "store", "recover", "--force"))
        self.attach("None", self.owner())
        survivor = self.members[
            re.search(r"(\w+) +leader", self.laptop.status())[1]]
        lost = [each for each in self.members.values() if each is not survivor]
        for each in lost:
            power_off(each)
        survivor.await_status("there is no quorum")
        status, _, err = survivor.run("m31d", "store", "recover", "--force")
        self.assertEqual(status, 0, err)
        for each in lost:
            each.start_agent()
        self.start_job_again(err)

    def test_no_command_loses_data_or_the_job(self):
        commands = ROUNDS * [self.join, self.leave, self.remove, self.wipe,
                             self.rename, self.backup, self.restore,
                             self.recover]
        self.random.shuffle(commands)
        for command in commands:
            print(command.__name__, file=sys.stderr, flush=True)
            self.add_file()
            command()
            self.settle()
            self.laptop.assert_reads_corpus()
            self.assertEqual(
                self.laptop.output(*shared('len(fs.list("/**"))')),
                str(len(self.local_files())))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
