#!/usr/bin/python3
"""Machine code does what the interpreter does, and minds its memory."""
import ctypes
import os
import pathlib
import re
import signal
import struct
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

HOT = "fn f(n: Int) -> Int: if n < 2: n else: f(n - 1) + f(n - 2)\n" \
      "print(f(20))\n"


def fuzz(program, count, first_seed=1, **environment):
    return subprocess.run(
        [os.path.join(shell.BUILD_DIR, program), str(first_seed), str(count)],
        env={**os.environ, **environment}, capture_output=True, text=True,
        check=False)


def refuse_executable_memory():
    """As systemd's MemoryDenyWriteExecute: no mprotect with PROT_EXEC."""
    load, equals, has_bit, give = 0x20, 0x15, 0x45, 0x06
    rules = [(load, 0, 0, 0), (equals, 0, 3, 10), (load, 0, 0, 32),
             (has_bit, 0, 1, 4), (give, 0, 0, 0x50001),
             (give, 0, 0, 0x7fff0000)]
    packed = ctypes.create_string_buffer(
        b"".join(struct.pack("HBBI", *each) for each in rules))
    prctl, no_new_privileges, seccomp = ctypes.CDLL(None).prctl, 38, 22
    prctl(no_new_privileges, 1, 0, 0, 0)
    prctl(seccomp, 2, struct.pack("HP", len(rules), ctypes.addressof(packed)))


class Compiled(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.environment["M31_JIT"] = "now" if shell.TORMENT else "on"

    def test_generated_programs(self):
        usual = 5000 if shell.RELEASE else 100
        count = os.environ.get("M31_TEST_ROUNDS") or usual
        done = fuzz("m31_fuzz_jit", count, seeds.SEED)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_no_page_is_writable_and_executable(self):
        text = self.assert_ok(self.code(
            HOT + ':info\nhost.read("/proc/self/maps")')).text
        self.assertRegex(text, r"compiled: (?!0 |4 )\d+ KiB")
        self.assertRegex(text, r"r-xp 0+ 00:00 0 *\n")
        self.assertNotIn(" rwx", text)

    def test_without_executable_memory(self):
        out, _ = self.start("-c", HOT + ":info",
                            preexec_fn=refuse_executable_memory).communicate()
        self.assertRegex(out, b"6765\n.*\nall is interpreted: the system ref")

    def test_ctrl_c_leaves_the_globals_of_a_loop(self):
        process = self.start("-i", "-c", """a = 0; b = 0
while True:
  a += 1; b += 2
  if a == 20000: print("hot")""", stdin=subprocess.PIPE)
        process.stdout.readline()
        process.send_signal(signal.SIGINT)
        self.assertIn(b"True", process.communicate(
            b"a >= 20000 and b == 2 * a\n", timeout=60 * shell.PATIENCE)[0])
        process.stdin = None

    @unittest.skipUnless(shell.RELEASE, "takes too long")
    @shell.long_case
    def test_code_memory_stays_flat_and_has_a_limit(self):
        cells = "".join(f"(fn f(n: Int): n + {n}); f(1)\n"
                        for n in range(10_000))
        for first, kib in [("", 1100), ("c = spawn sys.sleep(1h)", 32768)]:
            done = self.run_shell("-i", M31_JIT="now",
                                  stdin=f"{first}\n{cells}:info\n".encode())
            self.assertIn("> 10000\n", done.text)
            self.assertLessEqual(int(re.search(r"(\d+) KiB", done.text)[1]),
                                 kib)

    def test_tools(self):
        self.assertRegex(self.run_shell("--dump=asm", "-c", HOT).text,
                         r"(?s)fn f:.*; \d+ add_imm.* jo .* call L")
        if shell.TORMENT:  # nothing gets hot with one unit of fuel
            return
        self.environment["M31_JIT"] = "perf"
        process = self.start("-c", HOT)
        process.wait()
        names = pathlib.Path(f"/tmp/perf-{process.pid}.map")
        self.addCleanup(names.unlink)
        self.assertRegex(names.read_text(), r"[\da-f]+ [\da-f]+ m31:f\n")


if __name__ == "__main__":
    unittest.main()
