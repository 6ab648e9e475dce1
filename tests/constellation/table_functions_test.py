#!/usr/bin/python3
"""Agents run flows with `renameColumns` and `dropColumns`, in which
the reader skips columns."""
import re
import unittest

import flow_agents


class TableFunctions(flow_agents.FlowAgentTest):
    def test_agents_print_the_same_rows_and_errors(self):
        self.local("a")
        self.write("t.csv", "k,n,w,late,day\n" + "".join(
            f"k{i % 7},{i % 5},w{i},"
            + ("x,never\n" if i == 290_000 else "1,2026-01-02\n")
            for i in range(300_000)))
        for stages in ['renameColumns(["k": "key"]) | sumBy(.key, .n)',
                       'renameColumns(["k": "key"]) | sumBy(.key, .late)',
                       'dropColumns(["w"]) | last',
                       'dropColumns(["w"]) | sumBy(.late)']:
            with self.subTest(stages):
                code = 'files("t.csv") | csv | ' + stages
                alone = self.code(code)
                done = self.run_shell("--connect", "local", "--place=agents",
                                      "--trace=nodes", "-c", code)
                self.assertEqual("line 290002" in alone.complaint,
                                 ".late" in stages)
                self.assertEqual(
                    (done.text, re.sub(r"nodes: .*\n", "", done.complaint)),
                    (alone.text, alone.complaint))
                self.assertRegex(done.complaint, r"read [\d.]+ MB itself")


if __name__ == "__main__":
    unittest.main()
