#!/usr/bin/python3
"""`on:` uses the programs and files of another node."""
import os
import pathlib
import signal
import subprocess
import unittest

import agents
import shell

SLEEP = 'sh("echo $$ >> pid; exec sleep 600", jail: False, on: "b")'


class RemoteCalls(agents.AgentTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("b"))
        self.b = self.agent("--local", "1", "--name", "b", "--label", "gpu",
                            prefix=["env", "-C", self.path("b")], WHO="b")
        self.environment["M31_CONSTELLATION"] = "local"
        self.write("b/t", "one two\r\n\nthree one")

    def sleeper(self):
        file = pathlib.Path(self.path("b/pid"))
        return int(agents.eventually(
            lambda: file.exists() and file.read_text()))

    def test_programs_and_files(self):
        self.write("mine", "text")
        self.assert_prints('''
host.mkdir("d", on: "b")
host.write("d/f", host.read("mine"), on: "b")
host.append("d/f", "!", on: "gpu")
print(host.list("d/*", on: "b"), host.size("d/f", on: "b"), host.exists("d"))
print(host.env("WHO", on: "b"), host.env("WHO", "me", on: "here"))
print(sh("cat d/f", on: "b"), ["y", "x"] | sh("sort", on: "b") | lines)
sh.run("touch x", on: "b").status''',
                           '["d/f"] 5 False\nb me\ntext! ["x", "y"]\n1')

    def test_tables_of_files_and_processes(self):
        self.assert_prints('''
host.rename("t", "u", on: "b")
print(host.ls(on: "b") | map(f => (f.path, f.size)))
print(host.processes(on: "b") | any(p => p.name == "m31d"))
print(files("u", on: "b") | parseLines("(?P<w>[a-z]+)") | map(.w) | list)
print(sys.on("b", () => yaml("v: 3.10")).v)''',
                           '[("u", 19)]\nTrue\n["one", "three"]\n3.10')

    def test_the_standard_error_of_a_program_is_shown(self):
        done = self.assert_ok(self.code(
            'sh("cat nope | wc -l || true", on: "b")'))
        self.assertEqual(done.text, "0\n")
        self.assertRegex(done.complaint, r"^warning: on b: cat: nope: .*\n$")

    def test_errors(self):
        self.assert_fails(self.code('host.read("no", on: "b")'),
                          "NotFound: on b: cannot read no")
        self.assert_fails(self.code('sh("true", on: "c")'), "are here, b")
        self.assert_fails(self.code('sh("true", on: "c")',
                                    M31_CONSTELLATION=""), "--connect")
        self.assert_refused(self.code('files("t", on: "b") | wrds'), "`words`")
        self.assert_prints('''
type Mine = {line: String}
try: sh("exit 3", on: "b") catch (e: ShellError): print(e.status)
fn check(l: String): if l == "": raise Mine(l) else: l
try:
  for l in files("t", on: "b") | map(check): print(l)
catch (e: Mine): print(e)''', '3\none two\nMine(line: "")')

    def test_a_flow_gives_what_it_gives_here(self):
        self.write("b/c", 'a;b\n1.50;"x\ny"\n007;\n')
        self.write("b/j", '{"a": [1, null]}\n{"b": 2.5}\n')
        for code in [
                'files("t"@)', 'files("t"@) | words | freq | top(2)',
                'host.files("t"@).words().count()', 'files("j"@) | json',
                'files("c"@) | csv | toCsv', 'files("c"@) | csv',
                'f = files("c"@); f | csv', 'files("t"@) | sh("wc -w")',
                'files("t"@) | map(l => (print(l); len(l))) | sum',
                'files("t"@) | filter(l => host.exists("b")) | count',
                'n = 2; files("t"@) | words | take(n) | enumerate',
                'fn f(n): files("t"@) | map(l => (l, n)) | list\n'
                '(f(1), f(""))',
                'files("t"@) | zip(files("t"@) | words)',
                'fn f(s): files("t"@) | zip(s) | count\nf(files("t"@))',
                's, r = chan(Int); files("t"@) | map(_ => s) | count',
                'fn f():\n  q = [1, 2]\n  print(files("t"@) | take(q.pop())'
                ' | count)\n  q\nf()',
                'fn f(): files("t"@) | take(if True: return 9 else: 1) | count'
                '\nf()', 'files("t"@) | filter(l => False)',
                '(files("t"@) | count, files("t"@) | words | count)']:
            with self.subTest(code):
                here = self.assert_ok(self.code(
                    code.replace("@", "").replace('files("', 'files("b/')))
                self.assert_prints(code.replace("@", ', on: "b"'),
                                   here.text.rstrip("\n"))

    def test_explain_tells_what_runs_there(self):
        self.assertIn('there    files("t", on: "b") | words; sent: Stream',
                      self.code('explain(files("t", on: "b") | words'
                                ' | map(host.exists) | count)').text)

    def test_names_of_the_program_come_first(self):
        self.assert_prints('''
fn files(p: String, on: String): [p, on]
fn f(x: Int, on = ""): on
print(files("a", on: "c") | count, (spawn f(1, on: "b"))[1].recv())
sys.nodes()[1].turns''', "2 b\n0")

    def test_spawn_on(self):
        self.agent()
        self.assert_prints('''
fn f(x: Int): x + 1
print(sys.gather([spawn f(1, on: "gpu"), sys.spawn(f, [2], on: "b"),
                  sys.spawn(f, [3], {on: "gpu"}), spawn f(4, on: "here")]))
print(sys.nodes() | map(.turns), sys.nodes("gpu") | map(.name))''',
                           '[2, 3, 4, 5]\n[0, 3, 0] ["b"]')

    def test_an_endless_flow_waits_for_its_reader(self):
        self.assert_prints('''
for _ in files("t", on: "b") | flatMap(_ => 0..10**15):
  sys.sleep(500ms)
  print(sh("echo other", on: "b"))
  break''', "other")
        agents.eventually(lambda: not agents.children_of(self.b.pid))

    @unittest.skipUnless(shell.RELEASE, "counts memory")
    def test_what_is_not_read_does_not_pile_up(self):
        process = self.start("-c", '''
long = repeat(".", 10000)
for _ in files("t", on: "b") | flatMap(_ => 0..10**15) | map(_ => long):
  sys.sleep(2s)
  print("slept")
  sys.sleep(1h)''')
        self.assertEqual(process.stdout.readline(), b"slept\n")
        self.assertLess(int(agents.status_of(process.pid, "VmHWM")), 50_000)

    def test_many_at_once_and_each_once(self):
        count = 200 if shell.RELEASE else 6
        self.assert_prints(f'''
fn note(n: Int): host.append("log", "\\(n)\\n", on: "b")
_ = sys.gather([spawn note(n) for n in 0..{count}])
(files("log", on: "b") | map(Int.parse) | sort) == list(0..{count})''', "True")

    def test_unknown_when_the_agent_dies(self):
        process = self.start("-c", SLEEP)
        pid = self.sleeper()
        self.b.kill()
        self.assertIn(b"Unknown: on b", process.communicate()[1])
        agents.eventually(lambda: agents.status_of(pid, "State") in "Z")

    def test_ctrl_c_ends_the_program_there(self):
        process = self.start("-i", "-c", "x = 1\n" + SLEEP,
                             stdin=subprocess.PIPE)
        pid = self.sleeper()
        process.send_signal(signal.SIGINT)
        agents.eventually(lambda: agents.status_of(pid, "State") in "Z")

    def test_no_sandbox_grants_it(self):
        for code in ['sh("id", on: "b")', 'files("t", on: "b") | count']:
            self.assert_fails(self.code(
                f"sandbox({{sh, host, sys}}).run(() => {code})"), "Denied")


if __name__ == "__main__":
    unittest.main()
