#!/usr/bin/python3
"""Programs run by sh: held to the limits of their sandbox, ended by Ctrl-C,
read and written byte for byte, and over when they have ended."""
import os
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

HAS_JAIL = jail.is_here(shell.SHELL)
in_a_jail = unittest.skipUnless(HAS_JAIL, "no jail can be had here")
MODES = ["False", "True"] if HAS_JAIL else ["False"]
# None of the programs here that waits ends by itself before that.
LONG_S = 600

TAKE_MEMORY = """
import mmap, sys, time
if sys.argv[1] == "shared":
    m = mmap.mmap(-1, 300 << 20)
    for i in range(0, len(m), 4096):
        m[i] = 1
else:
    kept = []
    while True:
        kept.append(bytes(1 << 20))
time.sleep(600)
"""


class Limits(shell.ShellTest):
    def boxed(self, limits, body):
        """What is said of the end of `body` in a sandbox with these limits."""
        done = self.code(f"""
fn f():
  {body}
try: sandbox({{sh, sys}}, limits: {limits}).run(f)
catch (e: errors.LimitExceeded): print(e.message)
catch (e: errors.ShellError): print(e.message)
""")
        return self.assert_ok(done).text

    @in_a_jail
    def test_processor_time(self):
        # The last leaves the work to others, and wants not to hear of them.
        for body in ['sh("while :; do :; done")',
                     '[x for x in sh.start("while :; do :; done").output]',
                     'sh("trap \\"\\" CHLD; while :; do timeout .1 '
                     'sh -c \\"while :; do :; done\\"; done")']:
            said = self.boxed("{time: 500ms}", body)
            self.assertIn("limit of 500 ms of processor time", said, body)

    @in_a_jail
    @unittest.skipIf(shell.TORMENT, "the call itself takes long there")
    def test_one_that_only_waits_uses_no_time(self):
        self.assert_prints(
            'box = sandbox({sh}, limits: {time: 300ms})\n'
            'print(box.run(() => sh("sleep .6; echo done") | trim))', "done")

    @in_a_jail
    def test_memory_of_what_is_collected(self):
        for body in 'sh("yes") | len', 'sh.run("yes >&2").status':
            said = self.boxed("{memory: 64mb}", body)
            self.assertIn("limit of 64 MB of memory", said, body)

    @in_a_jail
    def test_memory_of_programs(self):
        script = self.write("take.py", TAKE_MEMORY)
        for how in "shared", "parts":
            said = self.boxed("{memory: 64mb}",
                              f'sh("/usr/bin/python3 {script} {how}")')
            # Ended, or refused more by the kernel.
            self.assertRegex(said, "(?s)limit of 64 MB of memory|MemoryError.*"
                                   " as much memory as its sandbox has left")
        # Each of them takes less.
        one = "sh -c 'x=$(yes | head -c 30000000); sleep 600' &"
        said = self.boxed("{memory: 64mb}", f'sh("{one * 5} wait")')
        self.assertIn("limit of 64 MB of memory", said)

    @in_a_jail
    def test_what_is_not_used_any_more_is_room(self):
        self.assert_prints("""
fn f():
  n = 0
  for i in 0..6: n += sh("head -c 30000000 /dev/zero") | len
  n
print(sandbox({sh}, limits: {memory: 64mb}).run(f))
""", "180000000")

    @in_a_jail
    def test_small_programs_run_in_little_memory(self):
        self.assert_prints(
            'fn f(): sh("echo b; echo a") | sh("sort") | trim\n'
            'print(sandbox({sh}, limits: {memory: 1mb}).run(f))', "a\nb")


class Ends(shell.ShellTest):
    def setUp(self):
        super().setUp()
        # Told apart from all else that sleeps: without a jail it lives on.
        self.sleep = f"sleep {LONG_S}.{os.getpid()}"
        self.addCleanup(self.end_left)

    def end_left(self):
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/cmdline", "rb") as file:
                    command = file.read().decode(errors="replace")
                if command.split("\0")[:-1] == self.sleep.split():
                    os.kill(int(pid), signal.SIGKILL)
            except OSError:
                pass

    def assert_quick(self, began_s, what):
        """Else it takes LONG_S."""
        self.assertLess(time.monotonic() - began_s, 60 * shell.PATIENCE, what)

    def test_what_is_left_running_keeps_nobody_waiting(self):
        began_s = time.monotonic()
        for mode in MODES:
            left = f"setsid {self.sleep} > /dev/null & echo left"
            self.assert_prints(f"""
print(sh("{left}", jail: {mode}) | trim)
print(sh.run("({left}) >&2", jail: {mode}).errors | trim)
p = sh.start("{left}", jail: {mode})
print([x for x in p.output], p.status.recv())
""", 'left\nleft\n["left"] 0')
            done = self.run_shell("-c", f'stdin | sh("{left}", jail: {mode})')
            self.assertEqual(self.assert_ok(done).out, b"left\n")
            self.assert_quick(began_s, mode)

    def test_what_was_written_is_there(self):
        for mode in MODES:
            # More than a pipe holds, and what others write soon after.
            self.assert_prints(f"""
much = "{self.sleep} > /dev/null & head -c 3000000 /dev/zero"
print(sh(much, jail: {mode}) | len)
print(sh("(sleep .02; echo late) & echo soon", jail: {mode}) | words | len)
""", "3000000\n2")

    def test_output_is_read_to_its_end(self):
        late = "(sleep .5; echo late) & echo soon"
        for mode in MODES:
            self.assert_prints(f"""
print(sh("{late}", jail: {mode}) | words | len)
print(sh.lines("{late}", jail: {mode}) | count)
sh.task("(sleep .5; echo late) > {mode} 2>&1 &", [], ["{mode}"], jail: {mode},
        strict: False)
print(host.read("{mode}").trim())
""", "2\n2\nlate")

    def test_a_timeout_stops_one_that_is_left_and_writes_on(self):
        writes = "(while :; do echo x || exit; sleep .01; done) &"
        for mode in MODES:
            for call in 'sh("%s"', 'sh.lines("%s"', 'sh.task("%s", [], ["o"]':
                self.assert_fails(self.code(
                    f"{call % writes}, jail: {mode}, timeout: 300ms)"
                    + (" | count" if "lines" in call else "")), "Timeout")

    def test_a_failed_task_does_not_wait_for_its_server(self):
        for mode in MODES:
            self.assert_fails(self.code(
                f'sh.task("{self.sleep} & exit 3", [], ["o"], jail: {mode})'),
                "status 3")

    def test_a_sandbox_pays_for_a_child_that_outlives_its_shell(self):
        self.assert_fails(self.code(
            "sandbox({sh}, limits: {time: 300ms})"
            '.run(() => sh("while :; do :; done &"))'), "LimitExceeded")

    def test_control_c(self):
        for mode in MODES:
            for code in [
                    f'sh("trap : INT TERM; {self.sleep}", jail: {mode})',
                    f'stdin | sh("cat", jail: {mode})',
                    f'stdin | sh("{self.sleep}", jail: {mode}) | count',
                    f'p = sh.start("cat", jail: {mode}); p.output.recv()']:
                process = self.start("-c", f'print("runs")\n{code}',
                                     stdin=subprocess.PIPE)
                self.assertEqual(process.stdout.readline(), b"runs\n")
                shell.let_time_pass(0.1 * shell.SLOW)
                began_s = time.monotonic()
                process.send_signal(signal.SIGINT)
                status = process.wait(timeout=60 * shell.PATIENCE)
                self.assertEqual(status, 130, code)
                self.assert_quick(began_s, code)


class Bytes(shell.ShellTest):
    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()

    def test_they_pass_as_they_are(self):
        for text in [b"abc", b"", b"\n", b"one\r\ntwo\r\n", b"a\0b\n\0",
                     b"\xff\xfe\x80 no text\r", bytes(range(256)) * 9000]:
            self.write("given", text)
            with open(self.path("given"), "rb") as file:
                code = 'print(stdin | sh("cat > taken", jail: False) | count)'
                self.assert_ok(self.run_shell("-c", code, stdin=file))
            self.assertEqual(self.read("taken"), text)
            for mode in MODES:
                self.assert_prints(f"""
text = sh("cat given", jail: {mode})
host.write("out", text)
print(text | sh("wc -c", jail: {mode}) | trim)
""", str(len(text)))
                self.assertEqual(self.read("out"), text)

    def test_what_words_have_made_of_a_stream_is_lines(self):
        for word in "lines", "map(l => l)", "lines | map(l => l)":
            code = f'stdin | {word} | sh("wc -c", jail: False)'
            done = self.run_shell("-c", code, stdin=b"one\r\ntwo")
            self.assertEqual(int(self.assert_ok(done).out), 8, word)

    @unittest.skipUnless(shell.RELEASE, "is about memory")
    def test_an_endless_line_takes_no_memory(self):
        zeros = subprocess.Popen(["head", "-c", "500000000", "/dev/zero"],
                                 stdout=subprocess.PIPE)
        self.addCleanup(shell.end, zeros)
        done = self.run_shell("-c", """
print(stdin | sh("cat > /dev/null", jail: False) | count)
print(host.read("/proc/self/status") | lines | matches("VmHWM"))
""", stdin=zeros.stdout)
        count, peak = self.assert_ok(done).text.strip().split("\n")
        self.assertEqual(count, "0")
        peak_kb = int("".join(filter(str.isdigit, peak)))
        self.assertLess(peak_kb, 100_000)


if __name__ == "__main__":
    unittest.main()
