#!/usr/bin/python3
"""Tasks and Python functions run on local agents. tasks_test.py and
python_test.py test them on separate machines, which needs an SSH server."""
import pathlib
import unittest

import agents

JOB = """
first = sh.task("sort input > sorted", reads: ["input"], writes: ["sorted"],
                on: "a")
second = sh.task("tac sorted > reversed", reads: ["sorted"],
                 writes: ["reversed"], on: "b")
[t.node for t in [first, second] if t.ran]
"""
MODEL = """import os
def where(_): return os.path.basename(os.environ["HOME"])
"""
FUNCTION = ('f = python.function("model.py", "where",'
            ' python: "/usr/bin/python3", %s)\n')


class AgentPrograms(agents.AgentTest):
    def setUp(self):
        super().setUp()
        for name in ("a", "b", "shell"):
            pathlib.Path(self.folder, name).mkdir()
        self.environment["HOME"] = self.path("shell")
        for name in "ab":
            home = self.path(name)
            self.agent("--local", "1", "--cores", "1", "--name", name,
                       prefix=["env", "-C", home], HOME=home)

    def lines(self, code):
        return self.assert_ok(self.on_agents(code)).text.splitlines()

    def test_a_task_runs_again_only_if_its_input_has_changed(self):
        result = pathlib.Path(self.path("reversed"))
        for text, nodes, expected in (("2\n3\n1\n", ["a", "b"], "3\n2\n1\n"),
                                      ("2\n3\n1\n", [], "3\n2\n1\n"),
                                      ("1\n3\n2\n", ["a"], "3\n2\n1\n"),
                                      ("4\n5\n", ["a", "b"], "5\n4\n")):
            self.write("input", text)
            self.assertEqual(self.lines(JOB), nodes)
            self.assertEqual(result.read_text(), expected)

    def test_outputs_keep_the_order_of_their_times(self):
        self.lines('sh.task("mkdir d; n=0; for f in z d/y c d/b; do touch -d '
                   '@$((n += 1)) $f; done", writes: ["c", "d", "z"], on: "a")')
        times = [pathlib.Path(self.path(name)).stat().st_mtime_ns
                 for name in ("z", "d/y", "c", "d/b")]
        self.assertEqual(times, sorted(set(times)))

    def test_a_failed_pipe_leaves_its_log_on_the_agent(self):
        self.assert_fails(self.on_agents(
            'sh.task("cat gone 2> log | cat > o", writes: ["o"], on: "b")'),
            "status 1", "m31-tasks/failed-o")
        log, = pathlib.Path(self.folder).rglob("failed-o/*/log")
        self.assertIn("gone", log.read_text())

    def test_a_python_function_runs_where_it_is_placed(self):
        self.write("model.py", MODEL)
        for options, stage, places in (("", "map", ["shell"]),
                                       ("", "parallel", ["a", "b"]),
                                       ('on: "b"', "map", ["b"])):
            code = FUNCTION % options + f"0..20 | {stage}(f) | distinct | sort"
            with self.subTest(code):
                self.assertEqual(self.lines(code), places)


if __name__ == "__main__":
    unittest.main()
