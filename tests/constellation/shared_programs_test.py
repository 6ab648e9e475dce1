#!/usr/bin/python3
"""Programs behave the same on the shared store of agents on one machine as on
a local store. With the name of a test, only that one runs."""
import concurrent.futures
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest

import agents
import programs_test
import shared_store
import shell

SPACE = 'fs.addSpace({key: "job", value: {n: Int}})\n'
# The only output that may differ is what fs.status() says about copies.
ONE_COPY = '(1, 1, "degraded: tolerates 0 failures of 2")'
THREE_COPIES = '(1, 3, "degraded: tolerates 1 failure of 2")'


def store_programs():
    return [(name, text) for path in programs_test.programs()
            for name, text in programs_test.parts(path)
            if programs_test.is_run(text) and re.search(r"\bfs\.", text)]


@shared_store.needs_release
class SharedPrograms(agents.AgentTest):
    def shared(self, code, *options):
        return self.assert_ok(self.run_shell(
            "--store", "shared", *options, "-c", code)).text

    def await_voters(self, **environment):
        return shared_store.await_replicas(
            lambda: self.m31d("store", "status", **environment).stdout, 3)

    def start_three(self, **environment):
        """Starts `m31d --local 3`, and has the first use create its store."""
        group = agents.Agent({**self.environment, **environment},
                             "--local", "3", "--cores", "1")
        self.addCleanup(group.kill)
        agents.eventually(lambda: str(group).count(" is ready") == 3, group)
        self.assert_ok(self.run_shell("--store", "shared", "-c", "fs.spaces()",
                                      **environment))
        self.await_voters(**environment)
        return group

    def outcomes(self, text, spreads):
        """Runs a program on a new local store and on a new shared one."""
        home = tempfile.mkdtemp(dir=self.folder)
        own = {"XDG_DATA_HOME": home, "XDG_STATE_HOME": home,
               "XDG_RUNTIME_DIR": home}
        path = self.write(os.path.join(home, "program.m31"), text)
        stdin = "".join(line + "\n" for line
                        in programs_test.directives(text, "stdin")).encode()
        group = self.start_three(**own)
        shared = self.run_shell("--store", "shared", path, stdin=stdin, **own,
                                **{"M31_SPREAD_ALL": "1"} if spreads else {})
        shared_store.crash(group)
        self.assertFalse(os.path.exists(f"{home}/m31/store/data.mdb"))
        return self.run_shell(path, stdin=stdin, **own), shared

    def test_the_store_programs_print_the_same(self):
        self.check_store_programs(spreads=False)

    def test_they_print_the_same_with_every_space_spread(self):
        self.check_store_programs(spreads=True)

    def check_store_programs(self, spreads):
        programs = store_programs()
        self.assertGreater(len(programs), 50)
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            runs = [pool.submit(self.outcomes, text, spreads)
                    for _, text in programs]
        for (name, text), run in zip(programs, runs):
            with self.subTest(name):
                local, shared = run.result()
                expected = local.text
                if "fs.status()" in text:
                    expected = expected.replace(ONE_COPY, THREE_COPIES)
                self.assertEqual(shared.complaint, local.complaint)
                self.assertEqual(shared.text, expected)
                self.assertEqual(shared.status, local.status)

    def test_sessions_and_agents_use_the_shared_store(self):
        self.start_three()
        add = SPACE + ('fn add(): fs.invoke({job: "a", n: Int.incr}).n\n'
                       "sys.gather([spawn add() for _ in 0..10]) | max")
        self.assertEqual(self.shared(add, "--connect", "local", "--place",
                                     "agents"), "10\n")
        self.assertEqual(self.shared(add, "--connect", "local-2",
                                     "--attach", "work"), "20\n")
        get = 'fs.get({job: "a"})?.n'
        # A session keeps the store that it began with.
        self.assertEqual(self.assert_ok(self.run_shell(
            "--connect", "local-2", "--attach", "work", "-c", get)).text,
            "20\n")
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        self.assert_prints(get, "20", M31_STORE="shared")
        self.assertEqual(self.assert_ok(self.run_shell(
            "--store", "local", "-c", "len(fs.spaces())",
            M31_STORE="shared")).text, "0\n")
        self.assertEqual(self.assert_ok(self.run_shell(
            "--connect", "local", "-c", "len(fs.spaces())")).text, "0\n")

    def start_separately(self):
        """Starts three local agents that can be killed one by one."""
        started = {name: self.agent("--local", "1", "--name", name,
                                    "--cores", "1") for name in "abc"}
        self.shared(SPACE)
        return started, self.await_voters()

    def test_a_watcher_hears_each_write_across_a_kill_of_the_leader(self):
        started, leader = self.start_separately()
        watcher = self.start("--store", "shared", "-c", """
changes = fs.watch("job")
print("watching")
for _ in 0..40: print(changes.recv().after?.n)""")
        self.assertEqual(watcher.stdout.readline(), b"watching\n")
        write = 'for _ in 0..20: print(fs.invoke({job: "a", n: Int.incr}).n)'
        written = self.shared(write)
        heard = watcher.stdout.readline()
        shared_store.crash(started[leader])
        written += self.shared(write)
        heard += watcher.stdout.read()
        self.assertEqual(watcher.wait(), 0, watcher.stderr.read())
        self.assertEqual(written.split(), [str(n) for n in range(1, 41)])
        self.assertEqual(heard.decode(), written)

    def test_ctrl_c_ends_a_read_that_waits_for_a_quorum(self):
        started, leader = self.start_separately()
        reader = self.start("--store", "shared", "-c", """
print(fs.count("job"))
for line in stdin:
  print("reading")
  print(fs.count("job"))""", stdin=subprocess.PIPE)
        self.assertEqual(reader.stdout.readline(), b"0\n")
        for name in started.keys() - {leader}:
            shared_store.crash(started[name])
        reader.stdin.write(b"go\n")
        reader.stdin.flush()
        self.assertEqual(reader.stdout.readline(), b"reading\n")
        shell.let_time_pass(0.3)
        reader.send_signal(signal.SIGINT)
        # A read that was not interrupted would end with `no quorum`.
        out, err = reader.communicate(timeout=5 * shell.PATIENCE)
        self.assertEqual((reader.returncode, out), (130, b""), err)
        self.assertNotIn(b"quorum", err)

    def test_a_watcher_ends_when_the_store_is_restored(self):
        self.start_three()
        self.shared(SPACE)
        self.assert_ok(self.run_shell("store", "backup", "--store", "shared",
                                      "before.mdb"))
        watcher = self.start("--store", "shared", "-c", """
changes = fs.watch("job")
print("watching")
changes.recv()""")
        self.assertEqual(watcher.stdout.readline(), b"watching\n")
        self.assert_ok(self.run_shell("store", "restore", "--store", "shared",
                                      "--replace", "before.mdb"))
        _, err = watcher.communicate(timeout=60 * shell.PATIENCE)
        self.assertIn(b"Stale", err)


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    unittest.main()
