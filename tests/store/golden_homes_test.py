#!/usr/bin/python3
"""The stores and durable sessions that release eb6beea has written open whole.

make.m31 and make-more.m31 made all stores in the archive, and session.m31
made the sessions. Never replace the archive. Its keys protect nothing.

  solo          a home with a local store and the durable session `work`
  a, b, c       the homes of three killed members, with the session `work`;
                b has make-more.m31 and the session only in its log
  backup.mdb    a full backup of their store
  no-files.mdb  a backup of it with --no-files

The members have saved their addresses, so the test has its own network."""
import os
import pathlib
import re
import socket
import sys
import tarfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.append(str(TESTS / "constellation"))
import agents  # noqa: E402
import durable  # noqa: E402
import machines  # noqa: E402
import shared_store  # noqa: E402

GOLDEN = TESTS / "store/golden/eb6beea"
HOMES = ("a", "b", "c", "fresh", "solo")


class GoldenHomes(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.environment = {"PATH": os.environ["PATH"], "TZ": "UTC"}
        self.root = pathlib.Path(self.folder)
        with tarfile.open(GOLDEN / "stores.tar.xz") as archive:
            archive.extractall(self.root)
        for home in HOMES:
            (self.root / home / "run").mkdir(0o700, parents=True)
        for state in self.root.glob("*/.local/state/m31/constellation"):
            self.move_to_this_machine(state)

    def move_to_this_machine(self, state):
        data = state / "data"
        data.write_text(data.read_text().replace("ROOT", self.folder))
        machine = socket.gethostname().split(".")[0][:32]
        (state / "sessions/golden").rename(state / "sessions" / machine)
        store = self.path("solo/.local/share/m31/store").encode()
        for ticket in state.glob("sessions/*/work.ticket"):
            ticket.write_bytes(ticket.read_bytes().replace(
                b"\x05STORE", bytes([len(store)]) + store))

    def of(self, home):
        return {"HOME": self.path(home),
                "XDG_RUNTIME_DIR": self.path(home + "/run")}

    def m31sh(self, home, *arguments):
        return self.assert_ok(self.run_shell(*arguments, **self.of(home))).text

    def start_member(self, home, *options):
        address = f"127.31.5.{HOMES.index(home) + 1}:31315"
        self.addCleanup(shared_store.crash, self.agent(
            "--name", home, "--cores", "1", "--listen", address,
            "--advertise", address, *options, **self.of(home)))

    def await_three_members(self):
        def status():
            return self.m31d("store", "status", **self.of("a")).stdout

        def have_caught_up():
            table = status()
            ready = re.findall(r"(leader|voter) +ready +0 ", table)
            return len(ready) == 3 and "being copied" not in table
        agents.eventually(have_caught_up, status)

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
        for home in "abc":
            self.start_member(home)
        self.await_three_members()
        self.assert_whole("a", "shared", "--connect", "a")
        agents.eventually(
            lambda: self.m31sh("a", "--store", "shared", GOLDEN / "where.m31")
            == (GOLDEN / "expected-where.txt").read_text(),
            "the blocks are where the rules place them")
        self.assert_session_is_back("c", "a")
        self.await_three_members()
        self.assertEqual(list(self.root.glob("**/replaced-*")), [])
        self.assertEqual(len({
            self.m31sh(home, "store", "export", "--store", self.path(
                f"{home}/.local/share/m31/shared/{home}/replica"))
            for home in "abc"}), 1, "the replicas differ")

        self.m31sh("a", "store", "restore", "--store", "shared", "--replace",
                   "no-files.mdb")
        self.await_three_members()
        self.assert_whole("a", "shared")

    def test_the_backup_is_restored_to_a_local_store(self):
        self.m31sh("fresh", "store", "restore", "backup.mdb")
        self.assert_whole("fresh", "local")

    def test_the_backup_is_restored_to_a_new_shared_store(self):
        self.start_member("fresh", "--label", "ssd")
        self.assertEqual(
            self.m31d("store", "init", **self.of("fresh")).returncode, 0)
        self.m31sh("fresh", "store", "restore", "--store", "shared",
                   "backup.mdb")
        self.assert_whole("fresh", "shared")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
