#!/usr/bin/python3
"""The stores and durable sessions that release 0.7.0 has written open whole.

In every store, make.m31 made spaces whose type gained a case in change.m31,
and tasks.m31 ran. Each session read prompt.txt, in which one cell fails and
one runs in the debugger, and buy.m31 then ran twice. Never replace the
archive. Its keys protect nothing.

  solo        a home with a local store and the durable session `shop`
  a, b, c     the homes of three killed members, with the session `shop`
  backup.mdb  a full backup of their store, in which one space is spread
  project     the files of the tasks, which ran in /mnt
  build       the output of `m31d -V`"""
import unittest

import golden_homes
import golden_tasks
import machines


class Cases(golden_tasks.TasksTest):
    golden = golden_homes.RELEASES / "0.7.0"
    address = "127.31.8.{}:31316"
    task_outputs = ("count",)

    def assert_session_is_back(self, home, store, agent):
        self.assert_service_has_its_state(home, store)
        self.assertEqual(self.m31sh(home, "--connect", agent, "--attach",
                                    "shop", self.golden / "session-look.m31"),
                         "corner tea 8 7 6\n")

    def test_the_local_store_and_its_session(self):
        self.assert_whole("solo", "local")
        self.start_member("solo")
        self.assert_session_is_back("solo", "local", "local")

    def test_three_members_and_their_session(self):
        self.start_three_members()
        self.assert_whole("a", "shared")
        self.assert_session_is_back("b", "shared", "a")
        self.assert_replicas_are_kept()

    def test_the_backup_is_restored_to_a_local_store(self):
        self.m31sh("fresh", "store", "restore", "backup.mdb")
        self.assert_whole("fresh", "local")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
