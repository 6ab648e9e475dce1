#!/usr/bin/python3
"""Programs and files on several nodes at once."""
import os
import pathlib
import signal
import subprocess
import unittest

import agents
import seeds

SLEEP = "echo $$ > pid; exec sleep 600"


class ManyNodes(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.nodes = {}
        for name in "ab":
            os.mkdir(self.path(name))
            self.nodes[name] = self.agent(
                "--local", "1", "--cores", "2", "--name", name,
                "--label", "web",
                prefix=["env", "-C", self.path(name)], WHO=name,
                HOME=self.path(name))
        self.environment["M31_CONSTELLATION"] = "local"

    def sleeper(self, node):
        file = pathlib.Path(self.path(node), "pid")
        return int(agents.eventually(
            lambda: file.exists() and file.read_text()))

    def await_end(self, pid):
        agents.eventually(lambda: agents.status_of(pid, "State") in ("", "Z"))

    def begin(self, code):
        return self.start("-c", code, stdin=subprocess.PIPE, text=True)

    def test_each_returns_a_row_for_every_node(self):
        done = self.run_shell("--connect", "local:b,local:c,local:a", "-c", """
rows = sh.each("echo $WHO; echo oh >&2; [ $WHO = a ] || exit 3")
for r in rows: print(r.node, r.state, r.status, r.output, r.errors[0..2])
print(sh.each("true", on: "web") | map(.node),
      sh.each("true", on: ["a"]) | len)""")
        self.assertEqual(self.assert_ok(done).text.splitlines(), [
            "b failed 3 b oh", "c down None  un", "a ok 0 a oh",
            '["b", "a"] 1'])
        self.assert_fails(self.code('sh.each("true", on: "wbe")'), "here, a")
        self.assert_fails(self.code('sh.each("true")', M31_CONSTELLATION=""),
                          "--connect")

    def test_each_keeps_the_output_from_before_a_timeout(self):
        # The first call starts the process that runs the second, so that a
        # slow start does not use up the 0.6 s of grace.
        self.assert_prints(f"""_ = sh.each("true", on: "a")
sh.each("echo so far; {SLEEP}", on: "a", timeout: 2s, jail: False)
  | map(r => (r.state, r.output)) | show""", '[("timeout", "so far")]')
        self.await_end(self.sleeper("a"))

    def test_each_gives_up_on_a_node_that_does_not_answer(self):
        # The timeout has to be far below the 3 s of silence after which the
        # link counts as broken and the state is "unknown".
        process = self.begin("""print("up"); stdin | count
print(sh.each("true", on: "b", timeout: 50ms) | map(.state))""")
        self.assertEqual(process.stdout.readline(), "up\n")
        os.kill(self.nodes["b"].pid, signal.SIGSTOP)
        process.stdin = process.stdin.close()
        self.assertEqual(process.stdout.read(), '["timeout"]\n')

    def test_each_does_not_know_what_became_of_a_lost_call(self):
        process = self.begin(
            f'sh.each("[ $WHO = a ] || {{ {SLEEP}; }}", jail: False)'
            " | map(.state)")
        self.sleeper("b")
        self.nodes["b"].kill()
        self.assertEqual(process.stdout.read(), "ok\nunknown\n")

    def test_a_timeout_ends_the_program(self):
        os.mkfifo(self.path("a/fifo"))
        process = self.begin(f"""
fn late(f):
  try: f()
  catch (e: Timeout): print(e.message)
late(() => print(sh("{SLEEP}", jail: False, on: "a", timeout: 2s)))
late(() => print(files("fifo", on: "a", timeout: 50ms) | count))
late(() => print(host.read("a/fifo", on: "here", timeout: 50ms)))
print(sh("echo hey", on: "a", timeout: 1h).trim()); stdin | count""")
        pid = self.sleeper("a")
        self.assertEqual([process.stdout.readline() for _ in range(4)], [
            f"on {node}: the call did not end within {time}, and was stopped\n"
            for node, time in [("a", "2s"), ("a", "50ms"), ("here", "50ms")]
        ] + ["hey\n"])
        self.await_end(pid)

    def test_follow_goes_on_without_a_lost_node_and_ends_its_programs(self):
        for name in "ab":
            self.write(name + "/log", name + "1\n")
        process = self.begin("""fn show3():
  rows = sh.follow("echo $$ > pid; exec tail -f log", jail: False)
  for row in rows | take(3):
    print(row.node, row.line)
show3(); stdin | count""")
        self.assertEqual(sorted(process.stdout.readline() for _ in "ab"),
                         ["a a1\n", "b b1\n"])
        self.nodes["b"].kill()
        self.assertIn("continues without b", process.stderr.readline())
        with open(self.path("a/log"), "a") as log:
            log.write("a2\n")
        self.assertEqual(process.stdout.readline(), "a a2\n")
        self.await_end(self.sleeper("a"))

    def test_follow_holds_up_a_program_whose_lines_are_not_read(self):
        process = self.begin("""
for row in sh.follow("echo $$ > pid; exec yes", on: "a", jail: False):
  print("up")
  stdin | count""")
        self.assertEqual(process.stdout.readline(), "up\n")
        counts = pathlib.Path(f"/proc/{self.sleeper('a')}/io")
        seen = []
        agents.eventually(lambda: seen.append(counts.read_text())
                          or seen[-20:] == seen[-1:] * 20)
        self.assertLess(int(seen[-1].split()[3]), 64 << 20)

    def test_a_started_program_talks_with_the_shell(self):
        self.assert_prints(r'''
p = sh.start("echo $WHO; cat; echo oh >&2; exit 3", on: "b")
print(p.output.recv())
p.input.send("é\tx")
print(p.output.recv())
for n in 0..3000: p.input.send("\(n)")
p.input.close()
print([line for line in p.output] == map(0..3000, show), p.errors.recv())
q = sh.start("sleep 600", on: "a")
q.stop()
late = sh.start("sleep 600", on: "a", timeout: 2s)
try: late.status.recv() catch (e: Timeout): print("late")
print(p.status.recv(), q.status.recv())''', "b\né\tx\nTrue oh\nlate\n3 137")

    def test_a_started_program_ends_when_nobody_holds_it(self):
        self.begin("""fn start():
  p = sh.start("echo $$ > pid; echo up; exec sleep 600", jail: False, on: "a")
  p.output.recv()
sys.gather([spawn start()]); stdin | count""")
        self.await_end(self.sleeper("a"))

    def test_calls_on_a_label_go_to_the_least_busy_node(self):
        self.assert_prints('''
meet = ("touch ../$WHO.$$; until [ $(ls ../?.* | wc -l) = 6 ]; " +
        "do sleep 0.01; done; echo $WHO")
names = sys.gather([spawn sh(meet, jail: False, on: "web") for _ in 0..6])
names | sort | join("") | words | join("")''',
                           "aaabbb")

    def test_a_tilde_is_the_home_folder_there(self):
        self.assert_prints(r'''
host.mkdir("~/d", on: "a")
host.write("~/d/f", b"\xff", on: "a")
host.append("~/d/f", "x", on: "a")
print(host.exists("~", on: "a"), host.size("~/d/f", on: "a"),
      host.readBytes("a/d/f"))
host.remove("~/d/f", on: "a")
host.exists("a/d/f")''', 'True 2 b"\\xffx"\nFalse')

    def test_spawn_warns_of_programs_that_stay_in_the_shell(self):
        done = self.assert_ok(self.code('''
fn stays(): ["true"] | map(command => sh(raw(command)))
fn goes(node: String): sh("true", on: node) + sh.each("true")[0].output
_ = sys.gather([spawn stays(on: "a")])
_ = sys.gather([spawn goes("a", on: "a")])'''))
        self.assertEqual(done.complaint.count("warning"), 1)
        self.assertRegex(done.complaint, "-c:4:.*acts on the shell's machine")

    def test_copy_keeps_bytes_modes_and_links(self):
        data = seeds.generator("copy").randbytes(9_000_000)
        os.makedirs(self.path("d/sub/empty"))
        os.chmod(self.write("d/sub/$(x) y", data), 0o751)
        self.write("d/none", "")
        os.symlink("sub", self.path("d/link"))
        os.chmod(self.path("d/sub"), 0o550)
        self.assert_prints('''
for _ in 0..2:
  rows = host.copy("d", "~/e", to: "web")
  print(rows | map(r => (r.state, r.files, r.bytes)))
_ = host.copy("e", "back", from: sys.agents())
_ = host.copy("e/none", "d/sub/empty", from: "a")''', "\n".join(
            ['[("ok", 3, 9000000), ("ok", 3, 9000000)]'] * 2))
        for copy in ("a/e", "b/e", "back/a", "back/b"):
            folder = pathlib.Path(self.path(copy))
            self.assertEqual(sorted(os.listdir(folder / "sub")),
                             ["$(x) y", "empty"])
            self.assertTrue((folder / "link/$(x) y").read_bytes() == data)
            self.assertEqual([(folder / each).stat().st_mode & 0o777
                              for each in ("sub", "sub/$(x) y")],
                             [0o550, 0o751])
            self.assertTrue((folder / "link").is_symlink())
        self.assertTrue(os.path.exists(self.path("d/sub/empty/none")))

    def test_copy_replaces_a_file_at_once_and_reports_each_failure(self):
        self.write("tool", "new")
        os.mkdir(self.path("a/bin"))
        with open(self.write("a/bin/tool", "old")) as opened:
            done = self.assert_ok(self.code(
                'host.copy("tool", "bin/tool", to: "web") | map(.state)'))
            self.assertEqual(opened.read(), "old")
        self.assertEqual(done.text, "ok\nfailed\n")
        self.assertIn("for b: cannot write bin/tool", done.complaint)
        self.assertEqual(os.listdir(self.path("a/bin")), ["tool"])
        self.assert_fails(self.code('host.copy("no", "x", to: "a")'),
                          "NotFound")

    def test_parallel_uses_all_nodes_and_retries_on_another(self):
        self.assert_prints('''
meet = ("touch ../$WHO.$$; until [ $(ls ../?.* | wc -l) -ge 4 ]; " +
        "do sleep 0.01; done; printf $WHO")
print(0..4 | parallel((_, node) => sh(meet, jail: False, on: node),
                      on: "web") | sort)
0..9 | parallel((_, node) => sh("[ $WHO = b ] && printf b", on: node),
                on: sys.agents(), retries: 1) | join("")''',
                           '["a", "a", "b", "b"]\nbbbbbbbbb')

    def test_parallel_repeats_a_lost_call_only_with_retries(self):
        process = self.begin(f'''
fn call(n: Int, node: String):
  sh("[ $WHO = a ] || {{ {SLEEP}; }}; printf \\(n)", jail: False, on: node)
once = spawn parallel(0..6, call, on: "web", jobs: 1)
print(0..6 | parallel(call, on: "web", jobs: 1, retries: 1) | join(""))
try: once[1].recv() catch (e: Unknown): print("unknown")''')
        agents.eventually(
            lambda: len(agents.children_named(self.nodes["b"].pid,
                                              "m31d-call")) == 2)
        self.nodes["b"].kill()
        self.assertEqual(process.stdout.read(), "012345\nunknown\n")


if __name__ == "__main__":
    unittest.main()
