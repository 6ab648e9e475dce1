#!/usr/bin/python3
"""`sh.task` and `sh.map` in a durable session."""
import glob
import os
import unittest

import agents
import durable

JOB = r"""
first = sh.task("echo a > one", writes: ["one"])
second = sh.task("cp one two; until test -e ../../go; do sleep 0.01; done",
                 reads: ["one"], writes: ["two"])
"""


class DurableTasks(durable.DurableTest):
    def running(self):
        # Unlike pathlib, glob accepts that a folder is removed meanwhile.
        return set(glob.glob(self.path(".m31-task-*/*/two")))

    def test_a_task_is_run_again_after_each_restart(self):
        self.start_agent()
        run = self.start(*self.arguments(JOB))
        seen = agents.eventually(self.running)
        for _ in range(2):
            self.kill_session()
            seen |= agents.eventually(lambda: self.running() - seen)
        self.assertFalse(os.path.exists(self.path("two")))
        self.write("go", "")
        self.finish(run)
        self.assertEqual(self.running(), set())
        done = self.cell('sh.task("touch three", writes: ["three"])')
        self.assertNotIn("warning", self.assert_ok(done).complaint)
        self.output('upper = files("two") | sh.map("tr a A")')
        self.assertEqual(self.output("print(upper | list, second.ran)"),
                         '["A"] True')

    def test_a_restart_loses_no_intermediate_file(self):
        self.start_agent()
        task = 'sh.task(": > a.tmp", [], ["a.tmp"], intermediate: True).ran'
        self.assert_ok(self.cell(task))
        os.remove(self.path("a.tmp"))
        self.assert_ok(self.cell(task))
        self.kill_session()
        self.assertEqual(self.output('host.list("*.tmp")'), "a.tmp")

    def test_a_nested_script_is_checked_before_and_after_a_restart(self):
        self.start_agent()
        self.write("s.sh", "cat gone | wc -l\n")
        for _ in range(2):
            for code in ('sh.task("%s > o", ["s.sh"], ["o"]).ran',
                         '["a"] | sh.map("%s") | count'):
                self.assertIn("`cat gone` ended with status 1",
                              self.cell(code % "sh s.sh").complaint)
                self.assertIn("could not be checked",
                              self.cell(code % "x=s.sh; sh $x").complaint)
            self.kill_session()


if __name__ == "__main__":
    unittest.main()
