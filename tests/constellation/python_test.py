#!/usr/bin/python3
"""Python functions on machines that share no folder, and in durable sessions.
"""
import os
import sys
import unittest
from unittest import mock

import agents
import durable
import machines
import shared_store
import shell

sys.path.append(os.path.join(agents.TESTS, "python"))
from python_case import m31, processes  # noqa: E402

MODEL = """import os, signal
from tools.places import home
def where(_): return os.path.basename(home())
def fail(x): return 1 / x
def wait(_):
    if os.path.exists(home() + "/stuck"):
        print("waiting")
        signal.pause()
    return where(_)
"""
FUNCTION = ('f = python.function("model.py", "%s", python: "/usr/bin/python3",'
            ' imports: ["tools/places.py"], %s)\n')


class Agents(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.laptop = machines.Machine(self, "laptop")
        self.hosts = [machines.Machine(self, name) for name in "ab"]
        for host in self.hosts:
            host.serve_ssh(self.laptop)
            machines.sh(f"mount -t tmpfs none {self.laptop.home}",
                        host.as_root)
        (self.laptop.home / "model.py").write_text(MODEL)
        (self.laptop.home / "tools").mkdir()
        (self.laptop.home / "tools/places.py").write_text(
            "import os\ndef home(): return os.environ['HOME']")
        self.shell = "m31sh", "--connect=ssh:a,ssh:b", "--place=agents", "-c"

    def test_only_parallel_and_pure_calls_leave_the_shell(self):
        for options, stage, places in (("", "map", "laptop"),
                                       ("", "parallel", "a b"),
                                       ("pure: True", "map", "a b"),
                                       ('on: "b"', "map", "b")):
            self.assertEqual(self.laptop.output(
                *self.shell, FUNCTION % ("where", options)
                + f'0..20 | {stage}(f) | distinct | sort | join(" ")'), places)
        self.assertEqual(self.laptop.output(*self.shell, FUNCTION % (
            "where", "") + 'sys.on("a", () => f(0))'), "a")
        agents.eventually(
            lambda: not processes(self.folder, b"run_m31_worker"))

    def test_a_traceback_has_the_node_and_the_source(self):
        self.assertRegex(self.laptop.complaint(
            *self.shell, FUNCTION % ("fail", 'on: "a"') + "f(0)"),
            "(?s)PythonError: on a: ZeroDivisionError.*return 1 / x")

    def test_a_node_that_lacks_a_module_is_passed_over(self):
        _, output, errors = self.laptop.run(
            *self.shell, '[0] | parallel(python.function("model.py", "where",'
            ' python: "/usr/bin/python3"))')
        self.assertEqual(output, "laptop\n")
        self.assertIn("on a: ModuleNotFoundError", errors)

    def lose_agent(self, options):
        (self.hosts[0].home / "stuck").touch()
        run = self.laptop.start(
            *self.shell, FUNCTION % ("wait", options) + "[0] | parallel(f)")
        self.assertIn("waiting", run.stderr.readline())
        shared_store.kill_with_descendants(self.hosts[0].sshd)
        return run.communicate(timeout=60 * shell.PATIENCE)

    def test_a_lost_call_runs_on_another_node(self):
        self.assertEqual(self.lose_agent("")[0], "b\n")

    def test_without_the_jail_it_runs_at_most_once(self):
        self.assertIn("Unknown", self.lose_agent("jail: False")[1])


class ManyCores(agents.AgentTest):
    def test_each_core_of_an_agent_gets_a_worker_and_keeps_it(self):
        self.write("meet.py", """import glob, os, time
def f(round):
    os.mkdir(f"{round}-{os.getpid()}")
    while len(glob.glob(f"{round}-*")) < 8: time.sleep(0.01)
    return os.getpid()""")
        done = self.run_shell(
            "--connect=exec:big=env M31_AGENT_CORES=8", "--processors=1", "-c",
            'f = python.function("meet.py", "f", jail: False, on: "big")\n'
            "0..3 | flatMap(n => 0..8 | parallel(_ => f(n))) | toSet | count",
            M31_PYTHON=sys.executable)
        self.assertEqual(done.text, "8\n", done.complaint)


class Durable(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent(M31_PYTHON=sys.executable)

    def test_only_a_pure_call_is_repeated_after_a_restart(self):
        self.write("once.py", "import os, time\ndef f(mark):\n"
                   " if not os.path.exists(mark):\n"
                   "  os.mkdir(mark); time.sleep(999)\n return 'again'")
        for pure, expected in ("True", b"again"), ("False", b"Unknown"):
            run = self.start(*self.arguments(
                f'python.function("once.py", "f", jail: False, pure: {pure})'
                f'("{pure}")'))
            agents.eventually(lambda: os.path.exists(self.path(pure)))
            self.kill_session()
            self.assertIn(expected, b"".join(
                run.communicate(timeout=60 * shell.PATIENCE)))

    def test_the_package_finds_its_values_and_functions_again(self):
        self.enterContext(mock.patch.dict(os.environ, self.environment))
        options = {"attach": "work", "durable": True, "shell": shell.SHELL}
        with m31.connect(**options) as session:
            session.run('f = python.function("builtins", "reversed")',
                        rows=[{"n": 1}, {"n": 2}])
        self.kill_session()
        with m31.connect(**options) as session:
            self.assertEqual(list(session.run("f(rows)").n), [2, 1])


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
