#!/usr/bin/python3
"""Buffered writes are committed while their fibril waits, and however it
ends."""
import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PRELUDE = """fs.addSpace({key: "name", value: {n: Int}})
fn note(name: String):
  fs.invoke({name, n: Int.incr})
  None  # Otherwise the record would be used, and written at once.
fn worker(name: String, jobs: Receiver[Int]):
  for _ in jobs: note(name)
fn spin(name: String, gate: Receiver[Int]):
  for _ in 0..5: note(name)
  _ = gate.recv()
  while True: None
fn spinning(name: String):
  key, gate = chan(Int)
  job = spawn spin(name, gate)
  key.send(1)
  print("ready")
  job
"""


class WaitingWrites(shell.ShellTest):
    def count(self, name):
        return int(self.assert_ok(self.code(
            PRELUDE + f'fs.get({{name: "{name}"}})?.n ?? 0')).text)

    def await_count(self, name, count):
        shell.eventually(lambda: self.count(name) == count,
                         lambda: f"{name} is {self.count(name)}")

    def begin(self, code, *arguments):
        return self.start(*arguments, "-c",
                          PRELUDE + code, stdin=subprocess.PIPE, bufsize=0)

    def test_while_it_waits_for_a_message(self):
        for processors in 1, 3:
            name = f"p{processors}"
            self.start("--processors", str(processors), "-c", PRELUDE + f"""
tx, rx = chan(Int)
spawn worker("{name}", rx)
for n in 0..500: tx.send(n)
sys.sleep(1h)""")
            self.await_count(name, 500)

    def test_while_messages_keep_coming(self):
        self.begin("""tx, rx = chan(Int, 1000)
spawn worker("busy", rx)
while True: tx.send(1)""")
        shell.eventually(lambda: self.count("busy") > 0)

    def test_while_it_waits_for_live_input(self):
        self.write("log", "1\n2\n3\n")
        os.mkfifo(self.path("pipe"))
        writer = os.open(self.path("pipe"), os.O_RDWR)
        self.addCleanup(os.close, writer)
        os.write(writer, b"1\n2\n3\n")
        for number, source in enumerate([
                "stdin", "stdin | json", 'files("log", follow: True)',
                'files("pipe") | upper', 'sh.lines("seq 3; sleep 1000")',
                'stdin | sh.lines("cat")']):
            with self.subTest(source):
                process = self.begin(f'for _ in {source}: note("s{number}")')
                process.stdin.write(b"1\n2\n3\n")
                self.await_count(f"s{number}", 3)
                process.terminate()

    def test_while_input_keeps_coming(self):
        self.begin('for _ in sh.lines("yes"): note("yes")')
        shell.eventually(lambda: self.count("yes") > 0)

    def test_a_failure_is_raised_at_the_wait(self):
        process = self.begin("""fs.put({name: "full", n: 9223372036854775807})
print("ready")
try:
  for _ in stdin: note("full")
catch (e: errors.StoreError): print("caught")""")
        process.stdin.write(b"1\n")
        self.assertEqual(process.stdout.read(), b"ready\ncaught\n")

    def test_a_signal_loses_nothing(self):
        for number, status in [(signal.SIGINT, 130), (signal.SIGTERM, -15),
                               (signal.SIGHUP, -1)]:
            with self.subTest(number):
                process = self.begin(
                    f'job = spinning("{number.name}")\n'
                    "sys.sleep(1h)")
                process.stdout.readline()
                process.send_signal(number)
                self.assertEqual(process.wait(), status)
                self.assertEqual(self.count(number.name), 5)

    def test_the_writes_of_the_script_itself_survive_a_signal(self):
        for number in signal.SIGINT, signal.SIGTERM:
            with self.subTest(number):
                process = self.begin(
                    "key, gate = chan(Int)\n"
                    'job = spawn (() => (key.send(1); print("ready")))()\n'
                    f'spin("{number.name}", gate)')
                process.stdout.readline()
                process.send_signal(number)
                process.wait()
                self.assertEqual(self.count(number.name), 5)

    def test_sigterm_at_the_prompt_commits_for_earlier_cells(self):
        process = self.start("-i", "-c",
                             PRELUDE + 'job = spinning("early")\n',
                             stdin=subprocess.PIPE)
        process.stdout.readline()
        process.terminate()
        self.assertEqual(process.wait(), -15)
        self.assertEqual(self.count("early"), 5)

    def test_each_way_to_end(self):
        for number, ending in enumerate([
                "None", "exit()", "[1][1]", "sys.kill(job[1])",
                "spawn (() => exit())()\nsys.sleep(1h)"]):
            with self.subTest(ending):
                self.assert_clean(self.run_shell(
                    "-c",
                    PRELUDE + f'job = spinning("e{number}")\n'
                    + ending))
                self.assertEqual(self.count(f"e{number}"), 5)

    def test_stop_at_the_prompt(self):
        done = self.run_shell(
            "-i", "-c",
            PRELUDE + 'job = spinning("stop")\n',
            stdin=b':stop\nfs.get({name: "stop"})?.n\n')
        self.assertIn("m31> 5\n", done.text)

    def test_an_open_transaction_is_dropped_whole(self):
        self.assert_ok(self.code(PRELUDE + """fn change() -> None:
  for _ in 0..5: note("inside")
  while True: None
job = sys.spawn(() => fs.atomic(change), [], name: "change")
while not any(sys.fibrils(), f => f.name == "change" and f.time > 50ms):
  sys.sleep(1ms)"""))
        self.assertEqual(self.count("inside"), 0)

    def test_last_writes_that_fail_are_an_error(self):
        self.assert_fails(self.run_shell(
            "-c", PRELUDE + """
fs.put({name: "full", n: 9223372036854775807})
job = spinning("full")
None"""), "StoreError")


class EndOfScript(shell.ShellTest):
    WORK = 'fn work(n: Int): host.write("out\\(n)", sh("sleep 0.1; echo"))\n'

    def outputs(self):
        return sorted(name for name in os.listdir(self.folder)
                      if name.startswith("out"))

    def test_it_waits_for_a_spawn_with_effects(self):
        self.assert_ok(self.code(self.WORK + "for n in 0..3: spawn work(n)"))
        self.assertEqual(self.outputs(), ["out0", "out1", "out2"])

    def test_it_waits_for_the_next_try(self):
        self.assert_ok(self.code(self.WORK + """fn flaky():
  host.append("tries", "x")
  if len(host.read("tries")) < 3: raise errors.ValueError("not yet")
  work(0)
for _ in 0..1: spawn sys.retry(flaky, pause: 100ms)"""))
        self.assertEqual(self.outputs(), ["out0"])

    def test_it_waits_for_the_children_of_that_fibril(self):
        self.assert_ok(self.code(self.WORK + """fn all():
  _ = [0, 1] | parallel(work) | list
  work(2)
spawn all()
None"""))
        self.assertEqual(self.outputs(), ["out0", "out1", "out2"])

    def test_it_waits_for_a_pipeline(self):
        self.assert_prints("""fn produce(out: Sender[Int]):
  for n in 0..2000: out.send(n)
fn consume(numbers: Receiver[Int]):
  for n in numbers:
    if n == 1999: print("last")
tx, rx = chan(Int)
spawn consume(rx)
spawn produce(tx)
None""", "last")

    def test_a_late_error_fails_the_script(self):
        self.assert_fails(self.code(
            'spawn (() => [sh("sleep 0.1")][1])()\nNone'), "IndexError")

    def test_a_message_for_a_closed_sender_fails_the_script(self):
        self.assert_fails(self.code("""tx, rx = chan(Int, 1)
spawn (() => (tx.close(); tx.send(1)))()
None"""), "Closed")

    def test_a_late_exit_sets_the_status(self):
        self.assertEqual(self.code(
            'spawn (() => (_ = sh("sleep 0.1"); exit(7)))()\nNone').status, 7)

    def test_it_does_not_wait_for_fibrils_that_wait(self):
        self.write("log", "")
        for body in ['while True: (print(1); sys.sleep(1ms))',
                     'for l in files("log", follow: True): print(l)',
                     "for l in stdin: print(l)",
                     "for l in chan(Int)[1]: print(l)", "while True: None",
                     "net.serve({answer: 42}).wait()"]:
            with self.subTest(body):
                process = self.start(
                    "-c", f"fn f():\n  {body}\nspawn f()\nNone",
                    stdin=subprocess.PIPE)
                self.assertEqual(process.wait(), 0)

    def test_exit_and_ctrl_c_do_not_wait(self):
        endless = 'spawn (() => (print("ready"); sh("sleep 1000")))()\n'
        self.assert_ok(self.code(endless + "exit()"))
        process = self.start("-c", endless + "None")
        process.stdout.readline()
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(), 130)

    def test_exit_fails_after_a_reported_error(self):
        self.assert_fails(self.code(
            "spawn (() => [1][1])()\nsys.sleep(20ms)\nexit()"), "IndexError")


if __name__ == "__main__":
    unittest.main()
