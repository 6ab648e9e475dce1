#!/usr/bin/python3
"""Members import files into the shared store, on machines made of namespaces.
The tests run at the same time. With the name of a test, only that one runs."""
import os
import re
import signal
import sys
import unittest

import agents
import exchanges
import machines
import shared_store
from block_holders import LONG_GRACE_S, Holder, HolderTest

SIZES = [0, 10, 262_120, 20_000_000] + [3_000_000] * 8
IMPORT = 'print(fs.import(files("corpus/*")%s) | map(.change) | freq)'


def importers_of(member):
    return agents.children_named(member.agent.process.pid, "m31d-import")


def file_counts(trace):
    return {name: int(count) for name, count
            in re.findall(r"(\w+) has imported .* in (\d+) file", trace)}


@shared_store.needs_release
class Imports(HolderTest):
    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.create(
            LONG_GRACE_S, a="--allow-login",
            b="--allow-login --forget-after 15", c="")
        self.laptop = Holder(self, "laptop", LONG_GRACE_S)
        self.laptop.join_as_shell(self.a, "--login")
        for number, size in enumerate(SIZES):
            self.laptop.make_file(f"corpus/{number:02}", size)

    def command(self, code):
        return ("m31sh", "--connect", "a", "--store", "shared",
                "--trace=nodes", "-c", code)

    def check(self, code, expected):
        """Returns how many files each agent has imported."""
        status, output, trace = self.laptop.run(*self.command(code))
        self.assertEqual((status, output), (0, expected + "\n"), trace)
        return file_counts(trace)

    def test_the_files_of_a_shared_folder_do_not_cross_the_shells_link(self):
        before = self.laptop.network_bytes()
        counts = self.check(IMPORT % "", '["stored": 12]')
        self.assertLess(self.laptop.network_bytes() - before, sum(SIZES) / 100)
        self.assertEqual((set(counts), sum(counts.values())), ({"a", "b"}, 12))
        self.laptop.assert_reads_corpus()
        (self.laptop.home / "corpus/01").write_bytes(b"0123456789")
        self.check(IMPORT % ", labels: {n: 1}",
                   '["replaced": 1, "unchanged": 11]')
        self.check("print(len(fs.labeled({n: 1}) | list))", "12")
        self.laptop.assert_reads_corpus()

    def test_an_agent_with_other_files_of_these_names_is_left_out(self):
        machines.sh(f"cp -a {self.laptop.home}/corpus other; echo >other/01;"
                    f" mount --bind other {self.laptop.home}/corpus",
                    self.b.as_root)
        self.assertEqual(self.check(IMPORT % "", '["stored": 12]')["b"], 0)
        self.laptop.assert_reads_corpus()

    def test_the_error_of_a_file_comes_from_the_shell(self):
        (self.laptop.home / "corpus/05").chmod(0)
        said = self.laptop.complaint(*self.command(IMPORT % ""))
        self.assertRegex(exchanges.without_trace(said), "corpus/05.*denied")

    def test_a_slice_and_a_rule_limit_the_agents(self):
        sliced = f'sys.slice(nodes: "b").run(() => {IMPORT % ""})'
        self.assertEqual(self.check(sliced, '["stored": 12]'), {"b": 12})
        ruled = ('fs.place("/r/**", {on: "a", failures: 0})\n'
                 + IMPORT % ', under: "/r"')
        self.assertEqual(self.check(ruled, '["stored": 12]'), {"a": 12})

    def test_a_sandbox_only_imports_what_it_may_read(self):
        self.b.make_file("logs/x", 7)
        code = 'sandbox({%s}).run(() => fs.import(files("logs/*", on: "b")))'
        for grants, said in [("fs, sys", "uses `host`, which this sandbox"),
                             ("fs, host", "uses `sys`, which this sandbox"),
                             ('fs, sys, host: host.only("/none")', "Denied")]:
            self.assertIn(said, self.laptop.complaint(
                *self.command(code % grants)))
        self.check('len(fs.list("/**"))', "0")

    def survives(self, harm):
        self.b.throttle()
        run = self.laptop.start(*self.command(IMPORT % ""))
        output, trace = exchanges.harm_when(
            run, lambda: importers_of(self.b), harm)
        self.assertEqual(output, '["stored": 12]\n', trace)
        self.assertRegex(trace, "b has imported .*, and has left")
        self.laptop.assert_reads_corpus()

    def test_an_agent_is_killed(self):
        self.survives(lambda: shared_store.crash(self.b.agent))

    def test_an_agent_is_stopped(self):
        self.addCleanup(shared_store.crash, self.b.agent)
        self.survives(
            lambda: os.kill(self.b.agent.process.pid, signal.SIGSTOP))

    def test_importers_end_with_their_shell(self):
        self.b.throttle()
        run = self.laptop.start(*self.command(IMPORT % ""))
        agents.eventually(lambda: importers_of(self.b))
        shared_store.kill_with_descendants(run)
        agents.eventually(lambda: not importers_of(self.b))

    def test_members_import_their_own_disks(self):
        own = self.a.make_file("logs/x", 1_000_000)
        self.b.make_file("logs/x", 7)
        show = " | map(r => (r.path, r.size)))"
        self.check('print(fs.import(files("logs/*", on: ["a", "b"]))' + show,
                   '[("/a/logs/x", 1000000), ("/b/logs/x", 7)]')
        self.check('fn get(node: String): files("logs/*", on: node)'
                   ' | fs.import(under: "/u")\nprint(get("b")' + show,
                   '[("/u/logs/x", 7)]')
        self.check(f'fs.readBytes("/a/logs/x") == host.readBytes("{own}")',
                   "True")
        own.chmod(0)
        for code, said in [('files("none", on: "a")', "no file matches"),
                           ('files("logs/*", on: "a")', "on a: .*denied"),
                           ('files("logs/*", on: "c")', "login")]:
            self.assertRegex(self.laptop.complaint(
                *self.command(f"fs.import({code})")), said)
        self.assertIn("host.copy", self.laptop.complaint(
            "m31sh", "--connect", "a", "-c",
            'fs.import(files("logs/*", on: "b"))'))


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
