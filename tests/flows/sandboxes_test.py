#!/usr/bin/python3
"""A flow in a sandbox is split, and stays within the sandbox's limits."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

LINES = 'files("t.txt")'
SPIN = "fn spin():\n  while True: None\n  0\n"
SLOW = "fn slow(n): n + len(0..99999 | filter(i => i < 0))\n"


class SandboxedFlows(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("t.txt", "".join(f"{i:<999}\n" for i in range(5000)))

    def split(self, code):
        return self.run_shell("--processors", "4", "-c", code,
                              M31_SPLIT_BYTES="20000")

    def plan(self, box):
        return self.assert_ok(self.split(
            f"sandbox({box}).run(() => "
            f"explain({LINES} | sumBy(len), run: True))")).text

    def exhaust(self, limit, step, functions=""):
        """Repeats the step in a sandbox until its time is used up. Returns
        the result of shell.charged_s."""
        message, limits = self.assert_ok(self.split(
            f"{functions}fn guest():\n  while True: _ = {step}\n"
            f"box = sandbox({{host}}, limits: {{time: {limit}}})\n"
            "try: box.run(guest)\n"
            "catch (e: LimitExceeded): print(e.message)\n"
            "print(sys.sandboxes()[0].limits)")).text.splitlines()
        self.assertIn("of processor time", message)
        return shell.charged_s(limits)

    def test_explain_needs_clock_for_times_and_sys_for_nodes(self):
        self.assertRegex(self.plan("{host}"), r"several cores\ndisk +none\n$")
        self.assertRegex(self.plan("{host, clock}"),
                         r"\ntime .*\ndisk.*\nnodes .* splits on other cores")
        self.assertRegex(self.plan("{host, sys}"),
                         r"4 cores here\nmemory.*\n.*\nnodes .* splits here")

    def test_a_small_sandbox_reads_on_one_core(self):
        self.assertRegex(self.plan("{host, sys}, limits: {memory: 20mb}"),
                         r"(?s)none: the sandbox has too little.*no splits")

    @unittest.skipUnless(shell.RELEASE, "sanitizers take time of their own")
    def test_guesses_cannot_take_more_than_their_allowance(self):
        """The owner stops at line 50, and mappers never finish a later one.
        New inner sandboxes must not renew the allowance."""
        flow = (f"{LINES} | map(l => Int.parse(trim(l)))"
                " | any(n => if n > 50: spin() > 0 else: slow(n) == 50)")
        for step in flow, f"sandbox({{host}}).run(() => {flow})":
            used_s, discarded_s = self.exhaust("2s", step, SPIN + SLOW)
            # Each core only looks at the limits between two slices.
            self.assertGreaterEqual(used_s, 2)
            self.assertLess(used_s, 2 + 0.25)
            self.assertGreater(discarded_s, 0)
            self.assertLess(discarded_s, 2 / 4 + 0.1)

    @unittest.skipUnless(shell.RELEASE, "sanitizers take time of their own")
    def test_reading_on_other_threads_is_charged(self):
        """These steps do almost nothing but read. If that were free, the
        shell would use 8 to 50 times what the sandbox is charged."""
        for step in f"{LINES} | first", 'len(host.readBytes("t.txt"))':
            before_s = shell.children_s()
            used_s, _ = self.exhaust("500ms", step)
            self.assertGreater(used_s, (shell.children_s() - before_s) / 3)

    def test_committed_work_is_charged(self):
        done = self.split(
            f"sandbox({{host}}, limits: {{time: 500ms}}).run(() => {LINES}"
            " | sumBy(l => 0..300000 | count(i => i % len(l) == 3)))")
        self.assert_fails(done, "of processor time")

    def test_a_mapper_has_no_more_stack_or_memory_than_the_sandbox(self):
        for limit, work in [("stack: 100kb", "deep(50000)"),
                            ("memory: 100mb", "len(repeat(l, 150000))")]:
            done = self.split(
                "fn deep(n: Int) -> Int: if n == 0: 0 else: deep(n - 1) % 7\n"
                f"sandbox({{host}}, limits: {{{limit}}}).run(() => {LINES}"
                f' | sumBy(l => if trim(l) == "4000": {work} else: 0))')
            self.assert_fails(done, "LimitExceeded", limit.split(":")[0])

    def test_the_mappers_give_their_memory_back(self):
        done = self.split(
            "fn guest():\n  kept = []\n"
            f"  for n in {LINES} | map(len):\n"
            '    kept.append(repeat("x", 14 * n))\n'
            "  len(kept)\n"
            "sandbox({host}, limits: {memory: 100mb}).run(guest)")
        self.assertEqual(self.assert_ok(done).text, "5000\n")

    def test_revoking_stops_a_split_flow(self):
        done = self.split(
            "fn guest():\n  last = 0\n  try:\n"
            f"    for n in {LINES} | map(l => Int.parse(trim(l))):\n"
            "      last = n\n"
            "      if n == 4700: (PARENT.send(n); _ = PARENT.recv() + 1)\n"
            "  catch (e: Denied): return last\n  0\n"
            "box = sandbox({host})\nto, back = box.spawn(guest)\n"
            "_ = back.recv()\nbox.revoke()\nto.send(1)\nback.recv()")
        self.assertIn(int(self.assert_ok(done).text), range(4700, 4900))


if __name__ == "__main__":
    unittest.main()
