"""Flows on agents: who reads what, and what happens when an agent fails.

M31_TEST_RUNS=20 repeats the run with kills.
"""
import gzip
import os
import shutil
import signal
import subprocess
import unittest

import agents
import flow_agents
import seeds
import shell
from flow_agents import mappers_of, traffic

LINES = 200_000 // shell.SLOW
NUMBERS = 'files("data/n.txt") | map(l => Int.parse(l))'
TOTAL = sum(range(LINES))
SMALL = {"M31_SPLIT_BYTES": "4000"}
# It returns its argument after some `steps` of work.
WORK = """fn work(n: Int, steps: Int) -> Int:
  total = 0
  for i in 0..steps: total = (total + i) % 1000003
  n + total // 1000003
"""


class AgentFlows(flow_agents.FlowAgentTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("data"))
        self.write("data/n.txt", "".join(f"{n}\n" for n in range(LINES)))

    def flow(self, code, expected, **options):
        """Returns the agents that read files, and those that got blocks."""
        done = self.assert_ok(self.on_agents(code, **{**SMALL, **options}))
        self.assertEqual(done.text.strip(), str(expected))
        return traffic(done.complaint)

    def same_as_alone(self, code, **options):
        alone = self.assert_ok(self.run_shell("--processors=1", "-c", code))
        return self.flow(code, alone.text.strip(), **options)

    def start_flow(self, code, *options):
        return self.start("--connect", "--trace=nodes", "--place=agents",
                          *options, "-c", code, stdin=subprocess.PIPE)

    def test_every_agent_reads_the_shared_files(self):
        names = {"a", "b", "c"}
        for name in names:
            self.local(name)
        self.assertEqual(self.flow(NUMBERS + " | sum", TOTAL), (names, set()))

    def test_agents_are_sent_the_records_of_a_space(self):
        self.local("a")
        both = "local," + self.without_login("b").address
        self.assert_ok(self.code(f"""
fs.addSpace({{key: {{id: Int}}, value: {{km: Float?}}}})
for id in 0..{LINES}: fs.put({{id, km: if id % 3 > 0: 0.5 else: None}})"""))
        for name in '"id"', '"i" + "d"':
            self.assertEqual(
                self.flow(f"fs.space({name}) | map(r => r.id) | sum", TOTAL,
                          connect=both),
                (set(), {"a", "b"}))
            self.same_as_alone(f"fs.space({name}) | countBy(.km)")

    def test_parts_of_every_kind_come_back(self):
        self.local("a")
        self.write("data/t.csv", "k,v\n" + "".join(
            f"key {n % 7},{n % 100}.50\n" for n in range(LINES // 2)))
        for code in ['files("data/t.csv") | words | freq',
                     'files("data/t.csv") | csv | sumBy(.k, .v)',
                     'files("data/t.csv") | csv | withFile | last',
                     'files("data/t.csv") | csv | withFile | countBy(.file)',
                     'files("data/t.csv") | csv | joinBy([{k: "key 1", n: 2}],'
                     ' .k) | countBy(.n)',
                     'files("data/t.csv") | csv | topBy(.v, 3)',
                     "odd = toSet(range(1, 5000, 2))\n"
                     f"{NUMBERS} | filter(n => n in odd) | sort | last",
                     "type Side = Left(n: Int) | Right\n"
                     f"{NUMBERS} | map(n => Left(n)) | last(2)",
                     f"{NUMBERS} | enumerate | count((i, n) => i == n)",
                     f"{NUMBERS} | window(3) | sumBy(w => w[2] - w[0])",
                     f"{NUMBERS} | chunk(7) | map(sum) | list | last(900)",
                     f"fn load(): {NUMBERS}\nxs = load()\n"
                     "fn total(): xs | sum\ntotal()",
                     "sandbox({host}, limits: {time: 600s, memory: 1gb})"
                     f".run(() => {NUMBERS} | sum)",
                     f"({NUMBERS} | map(n => () => n + 1) | last)()"]:
            with self.subTest(code):
                read, _ = self.same_as_alone(code)
                self.assertEqual(read, {"a"})

    def test_files_that_are_not_plain_text_are_read_whole(self):
        self.local("a")
        text = "".join(f"{n}\n" for n in range(5000))
        for name, data in [("1", text), ("2", gzip.compress(text.encode())),
                           ("3", text.encode("utf-16")), ("4", ""),
                           ("5", text.replace("\n", "\r")),
                           ("6", text.encode("utf-8-sig")),
                           ("7", "1" + " " * 400_000 + "\n" + text[:-1]),
                           ("8", text)]:
            self.write(f"data/f{name}.txt", data)
        read, _ = self.flow('files("data/f*") | trim | sumBy(Int.parse)',
                            7 * sum(range(5000)) + 1)
        self.assertEqual(read, {"a"})

    def test_files_in_other_encodings(self):
        self.local("a")
        for encoding, city in (("windows-1252", "Zürich"), ("gbk", "北京"),
                               ("windows-1251", "Москва"), ("cp932", "ソ")):
            text = "city,n\n" + f"{city},2\n" * 5000
            self.write("data/t.csv", text.encode(encoding))
            self.flow(f'files("data/t.csv") | csv(encoding: "{encoding}") '
                      "| sumBy(.city, .n)", f"{city}\t10000")

    def test_an_agent_without_the_login_role_opens_no_file(self):
        agent = self.without_login("c")
        self.assertEqual(
            self.flow(NUMBERS + " | sum", TOTAL, connect=agent.address),
            (set(), {"c"}))
        self.assertNotIn("login", str(agent))
        self.environment.update(SMALL)
        self.start("--connect", agent.address, "--place=agents", "-c",
                   f"{agents.SPIN}{NUMBERS} | sumBy(n => "
                   f"if n < {LINES // 2}: n else: spin())")
        (mapper,) = shell.eventually(lambda: mappers_of(agent))
        self.assertEqual(agents.status_of(mapper, "Name"), "m31d-blocks")
        if not shell.SANITIZED:
            shell.eventually(
                lambda: agents.status_of(mapper, "Seccomp") == "2")

    def test_a_copy_is_not_taken_for_the_shared_file(self):
        # The copy has the same path, size, mtime and first 64 KiB.
        shutil.copytree(self.path("data"), self.path("copy"))
        with open(self.path("copy/n.txt"), "r+b") as file:
            file.seek(-3, os.SEEK_END)
            file.write(b"0")
        shutil.copystat(self.path("data/n.txt"), self.path("copy/n.txt"))
        self.local("far", prefix=[
            "unshare", "--map-root-user", "--mount", "sh", "-c",
            'mount --bind "$0/copy" "$0/data" && exec "$@"', self.folder])
        self.assertEqual(self.flow(NUMBERS + " | sum", TOTAL),
                         (set(), {"far"}))

    def test_a_file_that_has_changed_is_read_by_the_shell(self):
        self.local("a")
        self.write("data/o.txt", "1\n" * 3000)
        # The shell may have read all of the first file before the agent
        # joins, so only the last one is sure to be left for the agent.
        shutil.copy(self.path("data/n.txt"), self.path("data/p.txt"))
        read, _ = self.flow(
            'all = [files("data/*")]\n'
            'host.append("data/o.txt", "5\\n")\n'
            "all[0] | sumBy(Int.parse)", 2 * TOTAL + 3005)
        self.assertEqual(read, {"a"})

    def test_a_file_that_is_replaced_is_read_whole_or_not_at_all(self):
        self.local("a")
        self.write("data/z.txt", "1\n" * 30_000)
        self.write("new", "2\n" * 40_000)
        self.flow('all = [files("data/*")]\n'
                  'sh("mv new data/z.txt", jail: False)\n'
                  "all[0] | sumBy(Int.parse)", TOTAL + 80_000)
        self.write("new", "2\n" * LINES * 4)
        done = self.on_agents(
            f"for n in {NUMBERS} | filter(n => n == {LINES // 4}):\n"
            '  sh("mv new data/n.txt", jail: False)', **SMALL)
        self.assert_fails(done, "cannot read data/n.txt: it was replaced")

    @unittest.skipUnless(shell.RELEASE, "it depends on how fast text is read")
    def test_blocks_are_only_sent_where_that_pays(self):
        address = self.without_login("c").address
        self.write("data/e.json", ('{"a": 1, "b": "%s"}\n' % ("x" * 900))
                   * 50_000)
        packed = gzip.compress(b'{"a": 1}\n' * 300_000)
        # Neither case is near a threshold of FlowPlan. Sending pays from 16 ns
        # for each byte: a plain byte takes about 1 ns here, and a packed one
        # over 1,000 ns. An agent is started for 0.2 s of work, and the packed
        # files are about ten times that.
        for number in range(240):
            self.write(f"data/{number}.gz", packed)
        for name, expected, sent in [("e.json", 50_000, set()),
                                     ("*.gz", 72_000_000, {"c"})]:
            done = self.run_shell(
                "--connect", address, "--processors=1", "--trace=nodes", "-c",
                f'files("data/{name}") | json | sumBy(r => r.a)')
            self.assertEqual(int(self.assert_ok(done).text), expected)
            self.assertEqual(traffic(done.complaint), (set(), sent))

    def test_an_agent_joins_while_packed_files_wait_for_their_turn(self):
        for number in range(5):
            self.write(f"data/{number}.gz", gzip.compress(
                b"0\n" * 9000 + b"%d\n" % (number - 5), compresslevel=0))
        self.environment["M31_SPLIT_BYTES"] = "4"
        process = self.start(
            "--connect", "local," + self.without_login("c").address,
            "--processors=2", "--place=agents", "--trace=nodes", "-c",
            'total = 0\nfor n in files("data/*") | map(l => Int.parse(l)):\n'
            "  total += n\n  if n != -3: continue\n  print(n)\n"
            '  while not ("a" in sys.nodes().map(.name)): sys.sleep(10ms)\n'
            "  sys.sleep(300ms)\ntotal")
        process.stdout.readline()
        self.local("a")
        out, err = process.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(out, b"%d\n" % (TOTAL - 15), err)
        self.assertIn("a", traffic(err.decode())[0])

    def test_a_pipe_is_sent_in_blocks(self):
        self.local("a")
        with open(self.path("data/n.txt"), "rb") as file:
            ways = self.flow("stdin | sumBy(Int.parse)", TOTAL,
                             stdin=file.read())
        self.assertEqual(ways, (set(), {"a"}))

    @unittest.skipUnless(shell.RELEASE and os.cpu_count() > 1,
                         "its file is large, and the agent needs a core")
    def test_the_shell_does_not_wait_for_a_slow_link(self):
        sent = self.tapped("a", seconds_per_megabyte=50)
        self.write("data/x.txt", ("x" * 999 + "\n") * (LINES // 10))
        with open(self.path("data/x.txt"), "rb") as file:
            done = self.run_shell(
                "--connect", "--processors=1", "--trace=nodes", "-c",
                "stdin | sumBy(len)", stdin=file, M31_SPLIT_BYTES="1000000")
        self.assertEqual(int(self.assert_ok(done).text), 999 * (LINES // 10))
        self.assertEqual(traffic(done.complaint), (set(), set()))
        shell.eventually(lambda: b"x" * 999 in sent)

    @unittest.skipUnless(shell.RELEASE, "its file is large")
    def test_explain_says_which_agent_reads_what(self):
        self.local("a")
        self.local("b", cores=2)
        connect = "local," + self.without_login("c").address
        self.write("data/big.txt", "x\n" * 3_000_000)
        done = self.on_agents('explain(files("data/big.txt") | words | freq)',
                              connect=connect)
        self.assertIn(
            "splits   words | freq: on agents\n"
            "agents   a and b read the same files, so about 6.0 MB need not"
            " pass through this machine; c allows no login, so it is sent"
            " blocks", self.assert_ok(done).text)

    def test_the_progress_bar_names_the_agents(self):
        self.local("a")
        ours, terminal = os.openpty()
        self.addCleanup(os.close, ours)
        self.environment.update(SMALL, TERM="xterm", COLUMNS="200")
        self.start("--connect", "--place=agents", "-c",
                   f"for n in {NUMBERS} | filter(n => n == {LINES // 2}):\n"
                   "  sys.sleep(1h)", stderr=terminal)
        os.close(terminal)
        shown = bytearray()
        shell.eventually(lambda: shown.extend(os.read(ours, 4096))
                         or b"; a read " in shown, lambda: shown)

    def test_ctrl_c_ends_the_mappers(self):
        agent = self.local("a")
        self.environment.update(SMALL)
        process = self.start_flow(
            f"{agents.SPIN}{NUMBERS} | sumBy(n => "
            f"if n < {LINES // 2}: n else: spin())")
        shell.eventually(lambda: mappers_of(agent))
        shell.interrupt(process)
        self.assertIn(process.returncode, (130, -2))
        shell.eventually(lambda: not mappers_of(agent))

    def test_a_mapper_or_an_agent_that_hangs_only_costs_time(self):
        self.run_with_hanging("map(n => n + 1)")

    def test_no_mapper_waits_for_the_carry_of_one_that_hangs(self):
        self.run_with_hanging("enumerate | map((i, n) => i + 1)")

    def run_with_hanging(self, stages):
        running = [self.local(name) for name in "abc"]
        self.environment.update(SMALL)
        process = self.start_flow(
            f"total = 0\nfor n in {NUMBERS} | {stages}:\n"
            f"  if n == {LINES // 4}: (print(n); stdin | first)\n"
            "  total += n\ntotal")
        process.stdout.readline()
        for pid in (*mappers_of(running[0]), running[1].pid):
            os.kill(pid, signal.SIGSTOP)
            self.addCleanup(subprocess.run, ["kill", "-CONT", str(pid)],
                            stderr=subprocess.DEVNULL)
        out, err = process.communicate(b"\n", timeout=60 * shell.PATIENCE)
        self.assertEqual(out, b"%d\n" % (TOTAL + LINES), err)

    def run_with_kills(self, running, rng, steps):
        """Returns how many kills hit an agent with a mapper, and the trace."""
        def working():
            return [name for name in sorted(running)
                    if mappers_of(running[name])]

        hits = 0
        process = self.start_flow(
            f"{WORK}{NUMBERS} | sumBy(n => work(n, {steps}))")
        # On a busy machine, the five may never all work at one moment.
        shell.eventually(lambda: working() or process.poll() is not None)
        while process.poll() is None:
            candidates = working()
            victim = rng.choice(candidates or sorted(running))
            running[victim].kill()
            running[victim] = self.local(victim)
            hits += bool(candidates)
            shell.let_time_pass(2)
        out, err = process.communicate()
        self.assertEqual(out, b"%d\n" % TOTAL, err)
        return hits, err

    @unittest.skipUnless(shell.RELEASE, "other builds are too slow")
    def test_one_of_five_agents_is_killed_every_two_seconds(self):
        running = {name: self.local(name) for name in "abcde"}
        runs = int(os.environ.get("M31_TEST_RUNS", 1))
        steps = 3000 if runs == 1 else 15_000
        for seed in range(runs):
            rng = seeds.generator(seed)
            # The flow decides by wall time whether to use agents. If it has
            # finished without them, the run is repeated with more work.
            for factor in (1, 2, 4, 8):
                hits, trace = self.run_with_kills(running, rng, factor * steps)
                if hits > 0:
                    break
            self.assertGreater(hits, 0, trace)
            print(f"exact after {hits} kills of working agents")


if __name__ == "__main__":
    unittest.main()
