#!/usr/bin/python3
"""Sessions at an agent outlive shells, links and agents.

M31_TEST_SECONDS=600 lets a cell run for so long without a shell.
"""
import os
import pathlib
import re
import signal
import subprocess
import unittest

import agents
import machines
import seeds
import shell

# Numbered lines with their times in ms, until the file `stop` is there.
TALK = """began = clock.ticks()
n = 0
while not host.exists("stop"):
  n += 1
  print(n, toInt((clock.ticks() - began) / 1ms), repeat(".", 500))
  sys.sleep(500us)
"""


def numbered(text):
    return [(int(n), int(ms))
            for n, ms in re.findall(r"^(\d+) (\d+) \.+\n", text, re.M)]


class Sessions(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.big = machines.Machine(self, "big").start_agent()
        self.laptop = machines.Machine(self, "laptop").join_as_shell(
            self.big, "--login")
        self.addCleanup(subprocess.run, ["pkill", "-9", "m31d-session"])

    def cell(self, code, name="work", *options):
        return ("m31sh", "--connect", "big", "--attach", name, *options,
                "-c", code)

    def stop(self):
        (self.big.home / "stop").touch()

    def assert_whole(self, text):
        count = int(self.laptop.output(*self.cell("n")))
        self.assertTrue([n for n, _ in numbered(text)]
                        == list(range(1, count + 1)))

    def test_names_fibrils_and_store_stay_there(self):
        self.laptop.output(*self.cell('''
c = sys.spawn(() => PARENT.recv() + 1, [])
fs.write("/a", sh("hostname"))'''))
        self.assertEqual(self.big.output(*self.cell(
            "c[0].send(1); print(c[1].recv(), sys.args())"), "x"), '2 ["x"]')
        self.assertEqual(self.big.output("m31sh", "-c", 'fs.read("/a")'),
                         "big")
        self.assertRegex(self.laptop.output("m31sh", "sessions"),
                         r"big:work +idle .* c\[0\]")
        self.assertEqual(self.laptop.run(*self.cell("shell.exit(3)"))[0], 3)
        self.assertEqual(self.laptop.output("m31sh", "sessions"), "")

    def test_a_script_runs_with_the_modules_of_its_shell(self):
        project = self.laptop.home / "project"
        (project / "lib").mkdir(parents=True)
        (project / "main.m31").write_text(
            "import lib.tax\nprint(tax.percent(), tax.town())\n")
        (project / "lib" / "tax.m31").write_text(
            "import rates\nimport place\nfn percent(): rates.USUAL\n"
            "fn town(): place.NAME\n")
        (self.big.home / "place.m31").write_text('NAME = "big"\n')
        (self.big.home / "lib").mkdir()
        (self.big.home / "lib" / "rates.m31").write_text("USUAL = 16\n")
        run = ("m31sh", "--connect", "big", "--attach", "work",
               "project/main.m31")
        for rate in (19, 21):
            (project / "lib" / "rates.m31").write_text(f"USUAL = {rate}\n")
            self.assertEqual(self.laptop.output(*run), f"{rate} big")
        self.assertEqual(self.big.output(*self.cell("tax.percent()")), "21")

    def test_a_repeated_cell_follows_a_space_that_was_replaced(self):
        read = self.cell('print(fs.get({id: "a"})?.n)')
        for name, n in (("old", 1), ("new", 2)):
            self.laptop.output(*self.cell(
                f'fs.addSpace({{name: "{name}", key: "id", '
                'value: {n: Int}})\n'
                f'_ = fs.put({{id: "a", n: {n}}})'))
            self.assertEqual(self.laptop.output(*read), str(n))
            self.laptop.output(*self.cell(f'fs.dropSpace("{name}")'))

    def test_another_shell_lists_and_inspects_its_fibrils(self):
        self.laptop.output(*self.cell("""fn waiter(answer: Int):
  more: Int = PARENT.recv()
  answer + more
c = spawn waiter(42)"""))
        look = ("m31sh", "--connect", "big", "-c")
        uri, *rest = self.laptop.output(*look, """
all = sys.fibrils(everywhere: True)
for f in all | filter(f => f.name == "waiter"):
  print(f.uri, f.session, f.node)
print(all | count(f => f.session == ""))""").split()
        self.assertRegex(uri, r"^/node/big/session/\d+/fibril/\w{16}$")
        self.assertEqual(rest, ["session", "work", "big", "1"])
        inspect = f'sys.inspect("{uri}")'
        self.assertIn('{name: "answer", type: "Int", value: "42"}',
                      self.laptop.output(*look,
                                         f"show({inspect}.frames[0].locals)"))
        for code in ("sys.fibrils(everywhere: True)", inspect):
            self.assertIn("Denied", self.laptop.complaint(
                *look, f"sandbox({{sys}}).run(() => {code})"))
        self.laptop.output(*self.cell("c[0].send(1); c[1].recv()"))
        self.assertIn("Stale", self.laptop.complaint(*look, inspect))

    def test_a_shell_without_a_login_sees_no_other_session(self):
        self.laptop.output(*self.cell("c = spawn sys.sleep(1h)"))
        guest = machines.Machine(self, "guest").join_as_shell(self.big)
        _, out, err = guest.run("m31sh", "--connect", "big", "-c",
                                "len(sys.fibrils(everywhere: True))")
        self.assertEqual(out, "1\n")
        self.assertRegex(err, "on big: its sessions are left out: .*login")

    def test_killed_and_attached_again(self):
        rng, last, longest_ms = seeds.generator(), (0, 0), 0
        for kill in range(100 if shell.RELEASE else 3):
            with open(self.path("out"), "w+") as out:
                process = self.laptop.start(*self.cell("" if kill else TALK),
                                            stdout=out, stderr=out)
                read = pathlib.Path(out.name).read_text
                agents.eventually(lambda: numbered(read())[-1:] > [last])
                shell.let_time_pass(rng.random() / 20)
                process.kill()
                process.wait()
            lines = numbered(read())
            first = lines[0]
            self.assertLessEqual(first[0], last[0] + 1)
            self.assertEqual(lines[-1][0] - first[0] + 1, len(lines))
            if first <= last:
                marked = read().split("shown before]")[1]
                marked = marked.split("the output from")[0]
                self.assertGreaterEqual(numbered(marked)[-1], last)
                longest_ms = max(longest_ms, last[1] - first[1])
            last = lines[-1]
        print(f"{last[0]} lines; at most {longest_ms} ms were repeated")

    def test_output_without_a_shell_is_kept(self):
        process = self.laptop.start(*self.cell(
            'print("on")\nwhile not host.exists("go"): sys.sleep(5ms)\n'
            + TALK))
        process.stdout.readline()
        process.kill()
        self.big.agent.kill()
        (self.big.home / "go").touch()
        shell.let_time_pass(int(os.environ.get("M31_TEST_SECONDS", 3)))
        self.stop()
        self.big.start_agent()
        agents.eventually(
            lambda: "idle" in self.laptop.output("m31sh", "sessions"))
        text = self.laptop.run(*self.cell(""))[1]
        self.assert_whole(text)
        print(f"{len(text)} bytes of {numbered(text)[-1][1]} ms were kept")

    def test_the_link_breaks_and_the_agent_is_started_anew(self):
        with open(self.path("out"), "w") as out:
            process = self.laptop.start(*self.cell(TALK), stdout=out)
        agents.eventually(lambda: os.path.getsize(out.name))
        call = self.laptop.start("m31sh", "--connect", "big", "-c", '''
sh("echo x >> once; sleep 600", jail: False, on: "big")''')
        agents.eventually((self.big.home / "once").exists)
        for harm, mend in [
                (lambda: (self.laptop.cut(self.big), call.wait()),
                 self.laptop.heal),
                (self.big.agent.kill, self.big.start_agent)]:
            harm()
            self.assertIn("the link is lost", process.stderr.readline())
            mend()
            self.assertIn("attached again", process.stderr.readline())
        self.stop()
        self.assertEqual(process.wait(), 0)
        self.assert_whole(pathlib.Path(out.name).read_text())
        self.assertIn("Unknown", call.stderr.read())
        self.assertEqual((self.big.home / "once").read_text(), "x\n")

    def test_a_newer_build_finds_the_sessions(self):
        self.laptop.output(*self.cell("x = [{a: 1}]"))
        self.big.agent.process.terminate()
        self.big.agent.process.wait()
        self.big.start(self.other_build("m31d")).stderr.readline()
        self.assertIn("same build", self.laptop.complaint(*self.cell("x")))
        self.assertEqual(self.laptop.output(
            self.other_build("m31sh"), *self.cell("x")[1:]), "1")

    @unittest.skipIf(shell.SANITIZED, "its memory cannot be limited")
    def test_memory_and_death_are_a_sessions_own(self):
        self.big.agent.kill()
        self.big.start_agent("--memory", "300MB")
        self.laptop.output(*self.cell("x = 1"))
        self.assertIn("LimitExceeded", self.laptop.complaint(*self.cell(
            "x = [list(i..10**6) for i in 0..200]", "greedy")))
        self.assertIn("has died", self.laptop.complaint(*self.cell(
            'sh("pkill -9 -n m31d-session", jail: False)', "greedy")))
        self.assertRegex(self.laptop.output("m31sh", "sessions"),
                         "greedy +died")
        self.assertIn("is new", self.laptop.run(*self.cell("", "greedy"))[2])
        self.assertEqual(self.laptop.output(*self.cell("x")), "1")

    def test_taken_over_interrupted_and_ended(self):
        wait = self.cell("x = 7; print(x); sys.sleep(1h)")
        first = self.laptop.start(*wait)
        first.stdout.readline()
        second = self.big.start(*self.cell("x = 8"))
        self.assertIn("taken over by big", first.communicate()[1])
        self.assertIn("a cell is running", second.stderr.readline())
        second.send_signal(signal.SIGINT)
        self.assertEqual(second.wait(), 130)
        self.assertEqual(self.laptop.output(*self.cell("x")), "7")
        third = self.laptop.start(*wait)
        third.stdout.readline()
        self.laptop.output("m31sh", "sessions", "--end", "work")
        self.assertNotEqual(third.wait(), 0)
        self.assertEqual(self.big.output("m31sh", "sessions"), "")

    def test_input_that_breaks_off_is_an_error(self):
        process = self.laptop.start(*self.cell(
            'for l in stdin: print(l)\nprint("whole")'))
        print("a", file=process.stdin, flush=True)
        process.stdout.readline()
        process.kill()
        out, err = self.laptop.start(
            *self.cell("stdin | count")).communicate("a\nb\n")
        self.assertIn(out, ("2\n", "a\n2\n"))
        self.assertIn("cannot read standard input", err)

    @unittest.skipUnless(shell.RELEASE, "counts memory")
    def test_a_fibril_waits_for_a_prompt_that_is_not_read(self):
        process = self.laptop.start(*self.cell("""fn talk():
  sys.sleep(200ms)
  while True: print(repeat(".", 10000))
c = spawn talk()""", "work", "-i"))
        process.stdout.readline()
        shell.let_time_pass(2)
        self.assertLess(int(agents.status_of(process.pid, "VmHWM")), 50_000)
        for _ in range(1000):
            self.assertTrue(process.stdout.readline())

    def test_by_ssh_alone(self):
        machines.Machine(self, "old").serve_ssh(self.laptop)
        attach = ("m31sh", "--connect", "ssh:old", "--attach", "w", "-c")
        self.laptop.output(*attach, 'x = sh("hostname")')
        self.assertEqual(self.laptop.output(*attach, "x"), "old")
        self.assertIn("old:w", self.laptop.output(
            "m31sh", "sessions", "--connect", "ssh:old"))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
