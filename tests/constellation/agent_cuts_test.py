"""Untidy files print the same on 0, 1 and 3 agents, whether those read the
files or are sent blocks. M31_TEST_ROUNDS sets the number of cases."""
import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import flow_agents
import shell

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "flows"))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "tables"))
import cuts_test  # noqa: E402
import shuffled_tables  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (250 if shell.RELEASE else 12))


class AgentCuts(flow_agents.FlowAgentTest):
    def test_agents_read_columns_by_the_same_kinds(self):
        self.local("a")
        found = [shuffled_tables.difference(
            number, M31_CONSTELLATION="local:a", M31_PLACE="agents",
            XDG_RUNTIME_DIR=self.folder,
            XDG_STATE_HOME=self.environment["XDG_STATE_HOME"])
            for number in range(ROUNDS // 12)]
        self.assertEqual([each for each in found if each], [])

    def test_agents_change_nothing(self):
        for name in ("a", "b"):
            self.local(name)
        confined = self.without_login("c", cores=2).address
        constellations = ["local:a", confined, "local," + confined]

        self.write("lines.txt", "a line\n" * 500)
        for connect in constellations:
            done = self.assert_ok(self.run_shell(
                "--trace=nodes", "-c", 'files("lines.txt") | words | freq',
                M31_CONSTELLATION=connect, M31_PLACE="agents",
                M31_SPLIT_BYTES="120"))
            self.assertTrue(any(flow_agents.traffic(done.complaint)),
                            f"no agent of {connect} takes such small splits")

        # Only a file of more than 128 KiB is divided before it is opened.
        def difference(number):
            is_large = number % 7 == 6 and not shell.TORMENT
            return cuts_test.difference(
                number, scale=400 if is_large else 1,
                M31_CONSTELLATION=constellations[number % 3],
                M31_PLACE="auto" if number % 12 > 9 else "agents",
                XDG_RUNTIME_DIR=self.folder,
                XDG_STATE_HOME=self.environment["XDG_STATE_HOME"])

        numbers = [*range(ROUNDS), *cuts_test.KNOWN_HARD]
        with ThreadPoolExecutor(2) as pool:
            found = [each for each in pool.map(difference, numbers) if each]
        self.assertFalse(len(found), "\n\n".join(found[:5]))


if __name__ == "__main__":
    unittest.main()
