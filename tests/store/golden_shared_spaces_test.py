#!/usr/bin/python3
"""The spread spaces, lineage and services of release 99c04c60 work in a shared
store."""
import unittest

import golden_spaces
import agents
import machines
import shared_store


class SharedStore(golden_spaces.SpacesTest):
    def run_shared(self, home, *arguments):
        return self.run_shell("--store", "shared", *arguments, **self.of(home))

    def records(self, home):
        exported = self.m31sh(home, "store", "export", "--store", "shared")
        return [line for line in exported.splitlines() if '"record"' in line]

    def test_three_members_and_their_session(self):
        members = self.start_three_members()
        agents.eventually(
            lambda: self.run_shared("a", self.golden / "shards.m31").text
            == self.expected("expected-shards.txt"),
            "each shard has its records and two copies")
        self.assert_whole("a", "shared", "--connect", "a")
        self.assert_session_is_back("b", "shared", "a")
        self.assert_replicas_are_kept()

        # Without b, c has to answer from the copies that were out of date.
        records = self.records("a")
        self.assertGreater(len(records), 2000)
        shared_store.crash(members["b"])
        agents.eventually(
            lambda: self.run_shared("c", "-c", 'fs.count("trip")').status == 0,
            "two members answer")
        self.assertEqual(self.records("c"), records)

    def test_a_restored_backup_is_spread_again(self):
        self.restore_to_new_shared_store()
        self.assertEqual(self.assert_ok(self.run_shared(
            "fresh", "-c", 'len(fs.shards("trip"))')).text, "4\n")
        self.assert_whole("fresh", "shared")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
