#!/usr/bin/python3
"""ask and askSecret: a line from a pipe, from a terminal, from nobody."""
import os
import pty
import select
import sys
import termios
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class Ask(shell.ShellTest):
    def test_lines_of_a_pipe_and_their_end(self):
        done = self.run_shell("-c", 'print(ask("a? ")); print(ask()); print(stdin | list); ask("more? ")', stdin=b"one\r\ntwo\nthree\nfour\n")
        self.assertEqual(done.text, 'one\ntwo\n["three", "four"]\n')
        self.assertIn("Ended", done.complaint)
        self.assertEqual(done.status, 1)
        self.assertTrue(done.complaint.startswith("a? "), "questions are no part of the output")

    def test_a_sandbox_without_stdin_asks_nobody(self):
        done = self.run_shell("-c", 'sandbox({print}).run(() => ask("?"))', stdin=b"x\n")
        self.assertEqual(done.status, 2)
        self.assertIn("`stdin`", done.complaint)

    def test_on_a_terminal_a_secret_is_not_seen(self):
        pid, fd = pty.fork()
        if pid == 0:
            os.execve(shell.SHELL, [shell.SHELL, "-c", 'n = ask("name: "); s = askSecret("word: "); print(n, len(s))'], {**self.environment})
        seen = b""

        def read_until(text):
            nonlocal seen
            end = time.monotonic() + 20 * shell.PATIENCE
            while text not in seen and time.monotonic() < end:
                if select.select([fd], [], [], 0.1)[0]:
                    try:
                        seen += os.read(fd, 4096)
                    except OSError:
                        break
            self.assertIn(text, seen)
        read_until(b"name: ")
        self.assertFalse(select.select([fd], [], [], 1)[0], "no progress is drawn over a question")
        os.write(fd, b"Ada\n")
        read_until(b"word: ")
        shell.eventually(lambda: not termios.tcgetattr(fd)[3] & termios.ECHO, "the echo is turned off")
        os.write(fd, b"geheim\n")
        read_until(b"Ada 6")
        os.waitpid(pid, 0)
        os.close(fd)
        self.assertIn(b"Ada\r\n", seen)
        self.assertNotIn(b"geheim", seen)


if __name__ == "__main__":
    unittest.main()
