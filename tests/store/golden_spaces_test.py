#!/usr/bin/python3
"""The spaces, lineage and services of release 99c04c60 work in a local
store."""
import unittest

import golden_spaces
import machines


class LocalStore(golden_spaces.SpacesTest):
    def test_the_local_store_and_its_session(self):
        self.assert_whole("solo", "local")
        self.start_member("solo")
        self.assert_session_is_back("solo", "local", "local")

    def test_the_backup_is_restored_to_a_local_store(self):
        self.m31sh("fresh", "store", "restore", "backup.mdb")
        self.assert_whole("fresh", "local")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
