#!/usr/bin/python3
"""The parts, tasks and services of release 15f4807 work in a shared store."""
import unittest

import golden_services
import machines


class SharedStore(golden_services.ServicesTest):
    def test_three_members_and_their_session(self):
        self.start_three_members()
        self.assert_whole("a", "shared", "--connect", "a")
        self.assert_session_is_back("b", "shared", "a")
        self.assert_fails(self.run_shell(self.golden / "services.m31",
                                         **self.of("c")), "Denied")
        self.assert_replicas_are_kept_and_equal()

    def test_a_restored_backup_leaves_the_names_of_services_free(self):
        self.restore_to_new_shared_store()
        self.assert_whole("fresh", "shared")
        self.script("fresh", "shared", "session.m31", "--connect", "local",
                    "--attach", "other", "--durable")
        self.assertEqual(self.script("fresh", "shared", "buy.m31"),
                         golden_services.SALE_WITH_FIRST_STATE)


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
