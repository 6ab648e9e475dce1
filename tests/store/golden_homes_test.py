#!/usr/bin/python3
"""The stores and durable sessions that release eb6beea has written open whole.

make.m31 and make-more.m31 made all stores in the archive, and session.m31
made the sessions. Never replace the archive. Its keys protect nothing.

  solo          a home with a local store and the durable session `work`
  a, b, c       the homes of three killed members, with the session `work`;
                b has make-more.m31 and the session only in its log
  backup.mdb    a full backup of their store
  no-files.mdb  a backup of it with --no-files"""
import unittest

import golden_homes
import agents
import machines

GOLDEN = golden_homes.RELEASES / "eb6beea"


class GoldenHomes(golden_homes.HomesTest):
    golden = GOLDEN
    address = "127.31.5.{}:31315"

    def assert_whole(self, home, store, *options):
        self.m31sh(home, "store", "check", "--store", store)
        printed = "".join(
            self.m31sh(home, "--store", store, *options, GOLDEN / script)
            for script in ("look.m31", "old-script.m31", "change.m31"))
        self.assertEqual(printed, (GOLDEN / "expected.txt").read_text())
        self.m31sh(home, "store", "check", "--store", store)

    def assert_session_is_back(self, home, agent):
        self.assertEqual(self.m31sh(home, "--connect", agent, "--attach",
                                    "work", GOLDEN / "session-look.m31"),
                         (GOLDEN / "expected-session.txt").read_text())

    def test_the_local_store_and_its_session(self):
        self.assert_whole("solo", "local")
        self.start_member("solo")
        self.assert_session_is_back("solo", "local")

    def test_three_members_their_session_and_a_backup_without_files(self):
        self.start_three_members()
        self.assert_whole("a", "shared", "--connect", "a")
        agents.eventually(
            lambda: self.m31sh("a", "--store", "shared", GOLDEN / "where.m31")
            == (GOLDEN / "expected-where.txt").read_text(),
            "the blocks are where the rules place them")
        self.assert_session_is_back("c", "a")
        self.assert_replicas_are_kept_and_equal()

        self.m31sh("a", "store", "restore", "--store", "shared", "--replace",
                   "no-files.mdb")
        self.await_three_members()
        self.assert_whole("a", "shared")

    def test_the_backup_is_restored_to_a_local_store(self):
        self.m31sh("fresh", "store", "restore", "backup.mdb")
        self.assert_whole("fresh", "local")

    def test_the_backup_is_restored_to_a_new_shared_store(self):
        # One of its rules names the member c.
        self.restore_to_new_shared_store("--label", "ssd",
                                         options=["--anywhere"])
        self.assert_whole("fresh", "shared")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
