#!/usr/bin/python3
"""`sh.map` on agents."""
import gzip
import os
import unittest

import agents
import flow_agents
import shell
from flow_agents import mappers_of, traffic

TEXT = "".join(f"line {n} {'x' * (n * n % 23)}\n" for n in range(2000))
WHO = 'files("t") | sh.map("echo ${WHO:-shell}", block: 900%s) | toSet'


class MappedPrograms(flow_agents.FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.write("t", TEXT)

    def run_on_agents(self, code, **options):
        """Forced splits make the flow wait for all agents."""
        return self.on_agents(code, M31_SPLIT_BYTES="4000", **options)

    def runners(self, code):
        return self.assert_ok(
            self.run_on_agents(code + " | keys | sort")).text.split()

    def without_files(self, name):
        os.makedirs(self.path("data"), exist_ok=True)
        hide = ("unshare", "-rm", "sh", "-c",
                'mount -t tmpfs none "$0" && exec "$@"', self.path("data"))
        return self.local(name, prefix=hide, XDG_CACHE_HOME=self.path("sent"))

    def test_agents_cut_the_same_blocks_as_one_core(self):
        self.local("a")
        self.without_files("b")
        self.write("data/1", TEXT + "y" * 9000 + "\n" + TEXT[:-1])
        self.write("data/2", "")
        self.write("data/3", "short")
        self.write("t.gz", gzip.compress(TEXT.encode()))
        summed = '| sh.map("cksum", block: 3000'
        for code in [
                f'files("data/*") {summed})', f'files("t.gz") {summed})',
                f"stdin {summed})", f'files("data/*") {summed}, lines: 7)',
                f'x = files("t") {summed}) | column(1)\nx | freq',
                f'files("t") {summed}) | take(9)',
                f'files("t") | map(upper) {summed}, jail: False) | stdout',
                'files("t") | sh.map("wc -l", block: 3000) | json | sum',
                f'for l in files("t") {summed}): print(l)',
                f'files("t") {summed}) | enumerate | last',
                f'files("t") {summed}) | host.save("o"); host.read("o")',
                'files("t") | sh.map("head -3", header: True, block: 3000)']:
            with self.subTest(code):
                alone = self.assert_ok(self.code(code, stdin=TEXT.encode()))
                done = self.run_on_agents(code, stdin=TEXT.encode())
                self.assertEqual(self.assert_ok(done).text, alone.text)
                self.assertTrue(any(traffic(done.complaint)), done.complaint)
        done = self.run_on_agents(f'files("data/*") {summed}) | count')
        self.assertEqual(traffic(done.complaint), ({"a"}, {"b"}))

    def test_only_agents_with_logins_run_programs(self):
        self.local("a", WHO="a")
        self.assertEqual(self.runners(WHO % ""), ["a"])
        self.assertEqual(self.runners(WHO % ", jail: False"), ["a"])
        for code in (WHO % ", jobs: 2",
                     "sandbox({sh, host}).run(() => %s)" % (WHO % "")):
            self.assertEqual(self.runners(code), ["shell"], code)
        guest = self.without_login("guest")
        done = self.run_on_agents(f"print(explain({WHO % ''}), {WHO % ''})",
                                  connect=guest.address)
        self.assertRegex(self.assert_ok(done).text,
                         r'guest is not used.*`login`.*\["shell": True\]')

    def test_a_slice_runs_programs_on_its_own_nodes(self):
        self.local("a", WHO="a")
        self.local("b", WHO="b")
        sliced = 'sys.slice(nodes: "b"%s).run(() => %s)'
        self.assertEqual(self.runners(sliced % ("", WHO % "")), ["b"])
        self.assertEqual(self.runners(sliced % (", time: 1h", WHO % "")),
                         ["shell"])

    def test_the_plan_names_agents_only_if_they_may_run_the_program(self):
        self.local("a")
        plan = "explain(%s)" % (WHO % "")
        for code, where in [
                (plan, "on agents"),
                (f"sys.slice(nodes: 1).run(() => {plan})", "on agents"),
                (f"sys.slice(nodes: 1, time: 1h).run(() => {plan})", "here")]:
            self.assertRegex(self.run_on_agents(f"print({code})").text,
                             f"(?m)^splits .* {where}", code)

    def test_a_secret_keeps_blocks_and_tasks_on_this_machine(self):
        self.local("a", WHO="a", XDG_CACHE_HOME=self.path("sent"))
        task = 'sh.task("echo ${WHO:-shell} | tee o", writes: ["o"]%s).output'
        for value, node in {'sys.secret("k7").allow(env: "K")': "shell",
                            "1": "a"}.items():
            env = f", env: {{K: {value}}}"
            self.assertEqual(self.runners(WHO % env), [node])
            self.assertEqual(self.assert_ok(self.on_agents(task % env)).text,
                             node + "\n")

    def test_a_missing_script_is_sent_or_run_elsewhere(self):
        agent = self.without_files("far")
        os.chmod(self.write("data/up", "#!/bin/sh\ncat; echo hi >&2"), 0o700)
        code = 'files("t") | sh.map("data/up", block: 9000%s) | count'
        for way in "", ", lines: 2":
            done = self.assert_ok(self.run_on_agents(code % way))
            self.assertEqual(done.text, "2000\n")
            self.assertEqual(done.complaint.count("sh.map failed on far"), 1)
            self.assertRegex(done.complaint, "lines 1 to .* of t: .*not found")
            done = self.run_on_agents(code % (way + ', reads: ["data/up"]'))
            self.assertEqual(done.text, "2000\n")
            self.assertNotIn("warning", done.complaint)
            self.assertEqual(done.complaint.count("hi\n"), 5)
        self.assert_fails(self.run_on_agents(code % ", jail: False"),
                          "ShellError: sh.map failed on far")
        agents.eventually(lambda: not mappers_of(agent))
        self.assertEqual(os.listdir(self.path("sent/m31-tasks")), [])

    def test_a_program_that_fails_everywhere_is_an_error(self):
        self.local("a")
        self.assert_fails(
            self.run_on_agents('files("t") | sh.map("! grep 1999 >&2", '
                               "block: 9000) | count"),
            "ShellError", "lines after byte", "status 1: line 1999")

    def kill_agent_during(self, options):
        victim = self.local("a", PAUSE="1000")
        run = self.start("--connect", "--place=agents", "-c", 'files("t") | '
                         'sh.map("sleep ${PAUSE:-0}; cat", block: 9000%s)'
                         % options)
        (program,) = agents.eventually(lambda: [
            pid for mapper in mappers_of(victim)
            for pid in agents.children_of(mapper)])
        victim.kill()
        agents.eventually(lambda: not os.path.exists(f"/proc/{program}/exe"))
        return run.communicate(timeout=60 * shell.PATIENCE)

    def test_the_blocks_of_a_killed_agent_are_run_elsewhere(self):
        for way in "", ", lines: 2":
            self.assertEqual(self.kill_agent_during(way)[0].decode(), TEXT)

    def test_without_the_jail_a_block_runs_at_most_once(self):
        self.assertRegex(self.kill_agent_during(", jail: False")[1],
                         b"Unknown: .*lines 1 to .*its agent was lost")


if __name__ == "__main__":
    unittest.main()
