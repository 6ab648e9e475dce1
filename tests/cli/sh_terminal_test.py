#!/usr/bin/python3
"""Programs run by sh that want the terminal: who gets it, how it comes back,
and what is said where there is none."""
import os
import pty
import select
import signal
import sys
import termios
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

ASKS = "read x </dev/tty && echo got $x"


class Terminal:
    """A program with a terminal of its own."""

    def __init__(self, test, *arguments):
        self.test, self.seen = test, b""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.chdir(test.folder)
            more = {"PS1": "$ ", "TERM": "xterm", "NO_COLOR": "1"}
            os.execve(arguments[0], arguments, {**test.environment, **more})
        test.addCleanup(self.end)

    def end(self):
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
        os.close(self.fd)

    def wait_for(self, text):
        """Until it says so, behind what was waited for before."""
        deadline = time.monotonic() + 30 * shell.PATIENCE
        while text not in self.seen and time.monotonic() < deadline:
            if select.select([self.fd], [], [], 0.1)[0]:
                try:
                    self.seen += os.read(self.fd, 4096)
                except OSError:
                    break
        self.test.assertIn(text, self.seen)
        self.seen = self.seen.split(text, 1)[1]

    def is_asked(self):
        """Whether the program that asks is in the foreground."""
        if shell.ATTACHED:  # there; here the terminal is raw meanwhile
            return not termios.tcgetattr(self.fd)[3] & termios.ISIG
        try:
            with open(f"/proc/{os.tcgetpgrp(self.fd)}/cmdline", "rb") as file:
                return file.read().startswith(b"sh\0-c\0")
        except OSError:
            return False

    def wait_for_question(self):
        shell.eventually(self.is_asked, "the program asks its question")

    def type(self, text):
        os.write(self.fd, text)

    def status(self):
        pid, self.pid = self.pid, 0
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


class OnATerminal(shell.ShellTest):
    def run_code(self, code):
        return Terminal(self, shell.SHELL, "-c", code)

    def test_it_is_asked_and_the_terminal_comes_back(self):
        terminal = self.run_code(f'print(sh("{ASKS}", jail: False) | trim)\n'
                                 'print(ask("and "))')
        before = termios.tcgetattr(terminal.fd)
        terminal.type(b"one\r")
        terminal.wait_for(b"got one")
        terminal.wait_for(b"and ")
        self.assertEqual(termios.tcgetattr(terminal.fd), before)
        terminal.type(b"two\r")
        terminal.wait_for(b"two\r\ntwo")
        self.assertEqual(terminal.status(), 0)

    def test_settings_come_back_however_it_ends(self):
        for end in "exit 0", "exit 3", "kill -9 $$":
            command = f"stty raw -echo </dev/tty; {end}"
            terminal = self.run_code(f'_ = sh.run("{command}", jail: False)\n'
                                     'ask("next ")')
            before = termios.tcgetattr(terminal.fd)
            terminal.wait_for(b"next ")
            self.assertEqual(termios.tcgetattr(terminal.fd), before, end)
            self.assertEqual(os.tcgetpgrp(terminal.fd), terminal.pid)

    def test_one_in_a_stream_and_one_spoken_with(self):
        for code in (f'host.files("a") | sh("{ASKS}", jail: False)',
                     f'print(sh.start("{ASKS}", jail: False).output.recv())'):
            self.write("a", "a\n")
            terminal = self.run_code(code)
            terminal.type(b"it\r")
            terminal.wait_for(b"got it")
            self.assertEqual(terminal.status(), 0)

    def test_one_that_stops_itself_alone(self):
        """As programs do that put the terminal in order first."""
        for tidies_up_s in 0, 0.3:
            self.write("asks.py", f"""
import os, signal, time
def stop(signum, frame):
    signal.signal(signum, signal.SIG_DFL)
    time.sleep({tidies_up_s})
    os.kill(os.getpid(), signum)
signal.signal(signal.SIGTTIN, stop)
print("got", open("/dev/tty").readline(), end="", flush=True)
""")
            command = "/usr/bin/python3 asks.py; true"
            terminal = self.run_code(
                f'print(sh("{command}", jail: False) | trim)')
            terminal.type(b"it\r")
            terminal.wait_for(b"got it")
            self.assertEqual(terminal.status(), 0)

    def test_one_that_shows_something_there(self):
        terminal = self.run_code(
            'sh.interactive("test -t 0 && test -t 1 && test -t 2 && '
            'stty -echo && echo ask && read x && echo $x$x")\n'
            'print("after")')
        terminal.wait_for(b"ask\r\n")
        terminal.type(b"ab\r")
        terminal.wait_for(b"abab\r\nafter")
        self.assertEqual(terminal.status(), 0)

    def test_who_reads_the_terminal_waits_meanwhile(self):
        terminal = self.run_code(f"""
for line in stdin:
  print(sh("{ASKS}", jail: False) | trim, "after", line)
""")
        for _ in range(2):
            terminal.type(b"line\r")
            terminal.wait_for_question()
            shell.let_time_pass(0.1)
            terminal.type(b"word\r")
            terminal.wait_for(b"got word after line")

    def test_control_c_is_for_both(self):
        terminal = self.run_code(f'try: sh("{ASKS}", jail: False)\n'
                                 'catch (e: errors.ShellError): None\n'
                                 'sys.sleep(600s)')
        terminal.wait_for_question()
        terminal.type(b"\x03")
        self.assertEqual(terminal.status(), 130)

    def test_control_c_that_a_program_takes_for_itself(self):
        command = "trap 'echo caught; exit 0' INT; read x </dev/tty"
        terminal = self.run_code(
            f'print(sh("{command}", jail: False) | trim, "on")')
        terminal.wait_for_question()
        terminal.type(b"\x03")
        terminal.wait_for(b"caught on")
        self.assertEqual(terminal.status(), 0)

    @unittest.skipIf(shell.ATTACHED, "the program is no job of this bash")
    def test_control_z_stops_both_and_fg_lets_them_go_on(self):
        terminal = Terminal(self, "/bin/bash", "--norc", "-i")
        terminal.wait_for(b"$ ")
        code = f'print(sh("{ASKS}", jail: False) | trim)'
        terminal.type(f"{shell.SHELL} -c '{code}'\r".encode())
        terminal.wait_for_question()
        terminal.type(b"\x1a")
        terminal.wait_for(b"Stopped")
        terminal.type(b"echo $((6 * 7))\r")
        terminal.wait_for(b"42")
        terminal.type(b"fg\r")
        terminal.wait_for_question()
        terminal.type(b"back\r")
        terminal.wait_for(b"got back")

    def test_two_that_want_it_at_once(self):
        terminal = self.run_code(f"""
fn f():
  try: print(sh("{ASKS}", jail: False) | trim)
  catch (e: errors.IoError): print("refused: " + e.message)
sys.gather([sys.spawn(f, []), sys.spawn(f, [])])
""")
        terminal.wait_for(b"refused: sh: `" + ASKS.encode() +
                          b"` needs the terminal, but `" + ASKS.encode() +
                          b"` is using it")
        terminal.type(b"me\r")
        terminal.wait_for(b"got me")

    def test_a_jail_has_none(self):
        if not jail.is_here(shell.SHELL):
            self.skipTest("no jail can be had here")
        terminal = self.run_code(f'sh("{ASKS}")')
        terminal.wait_for(b"ended with status")
        terminal.wait_for(b"it ran in a jail, where there is no terminal")
        self.assertEqual(terminal.status(), 1)


class WithoutATerminal(shell.ShellTest):
    def test_it_is_told(self):
        for code in f'sh("{ASKS}", jail: False)', 'sh.interactive("cat")':
            process = self.start("-c", code, start_new_session=True)
            said = process.communicate(timeout=60 * shell.PATIENCE)[1]
            self.assertEqual(process.returncode, 1)
            self.assertIn(b"this process has no terminal", said)

    def test_in_the_background_of_one(self):
        terminal = Terminal(self, "/bin/bash", "--norc", "-i")
        terminal.wait_for(b"$ ")
        code = f'sh("{ASKS}", jail: False)'
        terminal.type(f"{shell.SHELL} -c '{code}' &\r".encode())
        if shell.ATTACHED:
            terminal.type(b"wait; fg\r")
            terminal.wait_for_question()
            terminal.type(b"it\r")
            return terminal.wait_for(b"got it")
        terminal.wait_for(b"needs the terminal, but this process runs in the "
                          b"background")


if __name__ == "__main__":
    unittest.main()
