#!/usr/bin/python3
"""m31sh as one command of a pipe: what comes out, and every exit status."""
import errno
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402


class Pipes(shell.ShellTest):
    def check(self, line, out, statuses, complaint=""):
        done = subprocess.run(
            ["bash", "-c", f'PATH="$0:$PATH"; {line}; '
             'echo "${PIPESTATUS[*]}"', shell.BUILD_DIR], cwd=self.folder,
            stdin=subprocess.DEVNULL, env=self.environment, text=True,
            capture_output=True, timeout=60 * shell.PATIENCE, check=False)
        self.assertEqual(done.stdout, f"{out}{statuses}\n", done.stderr)
        self.assertIn(complaint, done.stderr)
        self.assertEqual(bool(complaint), bool(done.stderr), done.stderr)

    def test_either_end_may_stop(self):
        self.check("yes | m31sh -c 'stdin | take(3)'", "y\ny\ny\n", "141 0")
        self.check("yes | m31sh -c 'stdin | stdout' | head -1", "y\n",
                   "141 141 0")
        self.check("m31sh -c '0..10**15 | spread' | head -1", "0\n", "141 0")
        self.check("m31sh -c '0..100000000' | head -1", "0..100000000\n",
                   "0 0")

    @unittest.skipUnless(shell.RELEASE, "takes too long")
    def test_a_long_list_is_written_in_parts(self):
        self.check("m31sh --memory 400MB -c '0..10000000 | list' | head -1",
                   "0\n", "141 0")
        self.check("m31sh -c '1..=10000 | list' | cmp - <(seq 10000)", "",
                   "0 0")

    def test_output_that_cannot_be_written(self):
        for code in ("stdin", "stdin | stdout", "print(1); exit(0)"):
            self.check(f"yes | m31sh -c '{code}' >&-", "", "141 1",
                       "Bad file descriptor")
            self.check(f"yes | m31sh -c '{code}' >/dev/full", "", "141 1",
                       "No space left")

    def test_a_named_pipe_is_closed_when_it_has_been_read(self):
        """Otherwise the next writer would not wait for a reader, and its
        data would be lost."""
        for number, read in enumerate(
                ["s = files(p); print(s | count)", "print(files(p) | count)",
                 "print(host.read(p) | lines | count)"]):
            with self.subTest(read):
                pipe = self.path(f"pipe{number}")
                os.mkfifo(pipe)
                process = self.start(
                    "-c", f'p = "{pipe}"; {read}; stdin | count',
                    stdin=subprocess.PIPE)
                self.write(pipe, "a\nb\n")
                self.assertEqual(process.stdout.readline(), b"2\n")
                with self.assertRaises(OSError) as refusal:
                    os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
                self.assertEqual(refusal.exception.errno, errno.ENXIO)

    def test_a_folder_as_input(self):
        self.check("m31sh -c 'stdin | stdout' <.", "", "1", "Is a directory")

    def test_a_failed_stage_fails_the_program(self):
        jail.require()
        self.check("""echo a | m31sh -c 'stdin | sh("cat; exit 3") | """
                   "stdout'", "a\n", "0 1", "status 3")

    def test_bytes_pass_unchanged(self):
        for data in (b"", b"a\r\nb", b"\xff\xfea\0", b"\x1f\x8b\x08\0",
                     seeds.generator().randbytes(3_000_000)):
            self.write("in", data)
            for code in ("stdin", 'files("in")', 'host.readBytes("in")'):
                self.check(f"cat in 2>&- | m31sh -c '{code} | stdout' >out; "
                           "cmp in out", "", "0")

    def test_words_give_lines(self):
        self.check("printf 'a b' | m31sh -c 'stdin | words | stdout'",
                   "a\nb\n", "0 0")
        self.check("""m31sh -c 'stdout("a"); eprint(1); exit(3)'""", "a",
                   "3", "1\n")

    def test_the_configuration_is_not_read(self):
        os.makedirs(self.path("config/m31"))
        self.write("config/m31/config.m31", 'print("read")')
        self.check("m31sh -c 1", "1\n", "0")
        self.check("echo 1 | m31sh", "1\n", "0 0")


if __name__ == "__main__":
    unittest.main()
