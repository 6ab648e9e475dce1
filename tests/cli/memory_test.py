#!/usr/bin/python3
"""Memory stays bounded where what is asked for is, and running out of it is
an error of the program.

Each run tells how much the process has, or had at most; what is compared is
the growth, with factors of three and more. Sanitizers keep what was freed and
reserve more addresses than there may be here: their builds skip these.
"""
import os
import resource
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

MIB = 1 << 20

# In KiB: VmRSS is what the process has, VmHWM what it had at most.
MEMORY = '''
fn memory(name: String) -> Int:
  for line in host.read("/proc/self/status") | lines:
    if line.startsWith(name): return Int.parse(line.split()[1])
  0
'''

SPAWNS = MEMORY + '''
fn job(n: Int) -> Int: 0..n | sum
fn waits(r: Receiver[Int]): for _ in r: None
fn round():
  sys.gather([spawn job(2000) for _ in 0..200])
  s, r = chan(Int)
  spawn waits(r)
  try: [1][2]
  catch e: None
for _ in 0..150: round()
before = memory("VmRSS:")
for _ in 0..1500: round()
print(memory("VmRSS:") - before)
'''


@unittest.skipUnless(shell.RELEASE, "sanitizers keep what was freed")
class Growth(shell.ShellTest):
    @shell.long_case
    def test_memory_freed_by_another_thread_is_used_again(self):
        path = self.write("spawns.m31", SPAWNS)
        done = self.assert_ok(self.run_shell("--processors", "2", path))
        self.assertLess(int(done.text), 16 << 10)

    def test_sums_of_streams_keep_nothing(self):
        numbers = range(300_000)
        ints = b"".join(b'{"n": %d}\n' % i for i in numbers)
        floats = b"".join(b'{"n": %d.5}\n' % i for i in numbers)
        table = b"n\n" + b"".join(b"%d.5\n" % i for i in numbers)
        for code, text in (("json | map(.n) | sum", ints),
                           ("json | map(.n) | mean", floats),
                           ("json({n: Float}) | map(.n) | mean", floats),
                           ("csv | map(.n) | sum", table),
                           ("csv | map(.n) | max", table)):
            with self.subTest(code=code):
                done = self.code(f'{MEMORY}result = stdin | {code}\n'
                                 'print(memory("VmHWM:"))', stdin=text)
                self.assertLess(int(self.assert_ok(done).text), 40 << 10)


@unittest.skipUnless(shell.RELEASE, "sanitizers reserve too many addresses")
class OutOfMemory(shell.ShellTest):
    def prompt(self, *cells, bytes_max=1000 * MIB):
        """What a prompt answers that may have so many bytes of addresses."""
        def limit():
            resource.setrlimit(resource.RLIMIT_AS, (bytes_max, bytes_max))

        done = subprocess.run(
            [shell.SHELL, "-i"], input="\n".join([*cells, ""]).encode(),
            capture_output=True, cwd=self.folder, env=self.environment,
            timeout=120 * shell.PATIENCE, check=False, preexec_fn=limit)
        answer = shell.Done(done.returncode, done.stdout, done.stderr)
        self.assert_clean(answer)
        self.assert_ok(answer)
        return answer

    def test_a_session_outlives_a_cell_that_needs_too_much(self):
        for greedy in shell.one_in(3, (
                "[i for i in 0..300000000]",
                "[[i] for i in 0..100000000]",
                "[i: i for i in 0..100000000]",
                'repeat("x", 2000000000)',
                '[repeat("\\(i)", 5000) for i in 0..1000000]')):
            with self.subTest(cell=greedy):
                done = self.prompt("a = 20", f"x = {greedy}", "a + 22")
                self.assertIn("LimitExceeded", done.complaint)
                self.assertIn("42", done.text)

    def test_a_program_can_catch_it(self):
        done = self.prompt(
            "fn size(n):", "  try:", "    xs = [i for i in 0..n]",
            "    len(xs)", "  catch (e: LimitExceeded): -1", "",
            'print(size(300000000), size(10), "kept")',
            "cs = [spawn size(300000000) for _ in 0..4]",
            'print(sys.gather(cs) | max, "gathered")')
        self.assertIn("-1 10 kept", done.text)
        self.assertIn("-1 gathered", done.text)


@unittest.skipUnless(shell.RELEASE, "counts memory")
class Option(shell.ShellTest):
    def test_lists_that_grow_do_not_pass_the_limit_by_trying_again(self):
        done = self.run_shell("--memory", "300MB", "-i", stdin=(
            b"x = [list(i..10**6) for i in 0..200]\n6 * 7\n"))
        self.assertIn("LimitExceeded", done.complaint)
        self.assertIn("42", done.text)


if __name__ == "__main__":
    unittest.main()
