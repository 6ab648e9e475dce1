#!/usr/bin/python3
"""A durable session that an earlier build has saved comes back.

tests/store/golden/sessions has its store and its ticket, after the cells in
make.m31 and a kill. HOST and STORE stand for the machine and the directory
of the store. If this fails, add a new kind of row instead of changing the
files.
"""
import pathlib
import socket
import tarfile
import unittest

import durable
import shell

GOLDEN = pathlib.Path(shell.SOURCE_DIR, "tests/store/golden/sessions")


class Golden(durable.DurableTest):
    def test_its_code_names_and_output_are_restored(self):
        with tarfile.open(GOLDEN / "session.tar.xz") as archive:
            archive.extractall(self.folder)
        sessions = pathlib.Path(self.path("state/m31/constellation/sessions"))
        (sessions / "HOST").rename(sessions / socket.gethostname())
        ticket, = sessions.glob("*/work.ticket")
        store = self.path("data/m31/store").encode()
        ticket.write_bytes(ticket.read_bytes().replace(
            b"\x05STORE", bytes([len(store)]) + store))
        self.start_agent()
        done = self.assert_ok(self.cell((GOLDEN / "look.m31").read_text()))
        self.assertEqual(done.text, (GOLDEN / "expected.txt").read_text())
        self.assertRegex(done.complaint, r"not restored: c .*, r .*, s ")
        self.assertIn("is sound", self.run_shell("store", "check").text)


if __name__ == "__main__":
    unittest.main()
