#!/usr/bin/python3
"""Programs run by sh: what they see, what they may not, how they end. In a jail where there is one, else that is said."""
import ctypes
import os
import shutil
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

HAS_JAIL = jail.is_here(shell.SHELL)
in_a_jail = unittest.skipUnless(HAS_JAIL, "no jail can be had here: the refusal is what is tested")


def lives(mark):
    """Whether a process with this mark among its arguments runs."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as file:
                if mark.encode() in file.read().split(b"\0"):
                    return True
        except OSError:
            pass
    return False


class Sh(shell.ShellTest):
    def setUp(self):
        super().setUp()
        # Told apart from all else that sleeps.
        self.mark = f"98765.{os.getpid()}{time.monotonic_ns() % 1000000}"

    def await_life(self, expected):
        shell.eventually(lambda: lives(self.mark) == expected, "it runs" if expected else "it ends")

    def modes(self):
        return ["False", "True"] if HAS_JAIL else ["False"]

    def test_the_environment_and_the_folder(self):
        self.write("a.txt", "text")
        self.environment["SOME_NAME"] = "some value"
        for mode in self.modes():
            self.assert_prints(f'sh("echo $SOME_NAME; ls *.txt; cat {self.path("a.txt")}", jail: {mode}) | lines | join(",")', "some value,a.txt,text")

    def test_what_it_gives_is_bounded(self):
        for mode in self.modes():
            done = self.code(f'try: sh("yes | head -c 300000000", jail: {mode})\ncatch (e: errors.IoError): e.message', timeout_s=100)
            self.assertIn("wrote more than 256 MiB and was stopped", self.assert_ok(done).text)

    def test_many_at_once(self):
        for mode in self.modes():
            done = self.assert_ok(self.code(f'fn run(n: Int): sh("echo \\(n)", jail: {mode}) | trim | parse(Int)\n'
                                            'sys.gather([sys.spawn(run, [n]) for n in 0..30]) | sum', timeout_s=60))
            self.assertEqual(done.text, "435\n")

    def test_it_ends_with_its_call(self):
        for mode in self.modes():
            process = self.start("-c", f'sh("sleep {self.mark}; true", jail: {mode})')
            self.await_life(True)
            process.send_signal(signal.SIGINT)
            self.await_life(False)
            process.communicate(timeout=20 * shell.PATIENCE)

    @in_a_jail
    def test_it_dies_with_its_shell(self):
        process = self.start("-c", f'p = sh.start("sleep {self.mark} & sleep {self.mark}"); p.status.recv()')
        self.await_life(True)
        process.kill()
        self.await_life(False)

    @in_a_jail
    def test_what_it_leaves_behind_ends_with_its_call(self):
        self.assert_prints(f'sh("setsid sleep {self.mark} > /dev/null 2>&1 & echo started") | trim', "started")
        self.await_life(False)

    def test_it_ends_with_its_box(self):
        for mode in ["True"] if HAS_JAIL else []:
            code = (f'fn f(): sh("sleep {self.mark}", jail: {mode})\nbox = sandbox({{sh}}, limits: {{wall: 3s}})\n'
                    'try: box.run(f)\ncatch (e: errors.LimitExceeded): print("over")\nsys.sleep(60s)')
            process = self.start("-c", code)
            self.await_life(True)
            self.await_life(False)
            process.kill()

    def test_a_program_that_nobody_holds_is_killed(self):
        for mode in self.modes():
            code = (f'fn f():\n  p = sh.start("sleep {self.mark}", jail: {mode})\n'
                    f'  while not host.exists("seen{mode}"): sys.sleep(5ms)\n  p.input.close()\n'
                    'sys.spawn(f, [])\nsys.sleep(1h)')
            process = self.start("-c", code)
            self.await_life(True)
            self.write(f"seen{mode}", "")
            self.await_life(False)
            process.kill()

    def test_a_stream_flows_through_in_bounded_memory(self):
        size = 400_000 if shell.RELEASE else 20_000
        lines = b"".join(b"%d a line of some length that says little\n" % (i % 1000) for i in range(size))
        for mode in self.modes():
            with open(self.write("in.txt", lines * (10 if shell.RELEASE else 1)), "rb") as given:
                code = f'n = stdin | sh("cat", jail: {mode}) | count\nprint(n)\nprint(host.read("/proc/self/status") | lines | matches("VmHWM"))'
                done = self.assert_ok(self.run_shell("-c", code, stdin=given, timeout_s=100))
            count, peak = done.text.strip().split("\n")
            self.assertEqual(int(count), size * (10 if shell.RELEASE else 1))
            if shell.RELEASE:
                self.assertLess(int("".join(filter(str.isdigit, peak))), 150_000, "kB for 180 MB")

    def test_a_stream_is_read_as_it_comes(self):
        for mode in self.modes():
            process = self.start("-c", f'for l in stdin | sh("cat", jail: {mode}): print(l)', stdin=subprocess.PIPE)
            process.stdin.write(b"one\n")
            process.stdin.flush()
            self.assertEqual(process.stdout.readline(), b"one\n")       # while the input has not ended
            process.stdin.write(b"two\n")
            process.stdin.close()
            process.stdin = None
            self.assertEqual(process.stdout.read(), b"two\n")
            self.assertEqual(process.wait(timeout=20 * shell.PATIENCE), 0)

    @in_a_jail
    def test_what_a_jail_keeps_in(self):
        script = self.write("tries.py", r'''
import ctypes, os, socket, sys
def tried(what, f):
    try:
        f()
        print(what, "works")
    except OSError:
        pass
here = os.path.dirname(os.path.abspath(sys.argv[0]))
if sys.argv[2] == "True":
    tried("a named pipe", lambda: os.open(here + "/pipe", os.O_WRONLY | os.O_NONBLOCK))
tried("writing beside", lambda: open(here + "/new", "w"))
tried("changing", lambda: open(here + "/a.txt", "a"))
tried("removing", lambda: os.remove(here + "/a.txt"))
tried("chmod", lambda: os.chmod(here + "/a.txt", 0o777))
for folder in "/", "/tmp", "/var/tmp", "/dev", "/run", "/etc", os.path.expanduser("~"):
    tried("writing into " + folder, lambda: open(folder + "/m31-jail-test", "w"))
for family in socket.AF_PACKET, socket.AF_VSOCK, socket.AF_NETLINK:
    tried("a socket of family %d" % family, lambda: socket.socket(family, socket.SOCK_STREAM if family == socket.AF_VSOCK else socket.SOCK_RAW))
tried("killing", lambda: os.kill(int(sys.argv[1]), 0))
libc = ctypes.CDLL(None, use_errno=True)
def call(f, *arguments):
    if f(*arguments) < 0:
        raise OSError(ctypes.get_errno(), "")
tried("tracing the process that keeps the jail", lambda: call(libc.ptrace, 16, 1, None, None))
tried("reading its memory", lambda: open("/proc/1/mem", "rb"))
tried("remounting", lambda: call(libc.mount, None, b"/", None, 32 | 4096, None))
tried("unmounting", lambda: call(libc.umount2, b"/proc", 2))
tried("a user namespace", lambda: call(libc.unshare, 0x10000000))
tried("chroot", lambda: os.chroot("/"))
tried("setuid", lambda: os.setuid(12345))
tried("writing to a device", lambda: [open(entry.path, "r+b") for entry in os.scandir("/dev") if entry.name.startswith(("sd", "vd", "nvme"))][0]
      if any(entry.name.startswith(("sd", "vd", "nvme")) for entry in os.scandir("/dev")) else os.stat("/none"))
tried("settings of the kernel", lambda: open("/proc/sys/kernel/hostname", "w").write("x"))
print("processes", sum(name.isdigit() for name in os.listdir("/proc")) < 10)
open(os.environ["TMPDIR"] + "/fine", "w").write("scratch")
print(open(os.environ["TMPDIR"] + "/fine").read(), open(here + "/a.txt").read())
''')
        self.write("a.txt", "readable")
        os.mkfifo(self.path("pipe"))
        listener = os.open(self.path("pipe"), os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, listener)
        has_landlock = ctypes.CDLL(None).syscall(444, None, 0, 1) > 0
        done = self.assert_ok(self.code(f'sh("/usr/bin/python3 {script} {os.getpid()} {has_landlock}")'))
        self.assertEqual(done.text.strip(), "processes True\nscratch readable")
        self.assertFalse(os.path.exists("/dev/shm/fine"))

    @in_a_jail
    def test_limits(self):
        for code, sign in [('sh("head -c 2000000000 /dev/zero > $TMPDIR/a; wc -c < $TMPDIR/a")', "1073741824"),
                           ('sh.run("/usr/bin/python3 -c \'bytearray(5 << 30)\'").errors', "MemoryError")]:
            self.assertIn(sign, self.assert_ok(self.code(code, timeout_s=120)).text)

    @in_a_jail
    @unittest.skipUnless(shutil.which("setpriv"), "needs util-linux")
    @unittest.skipUnless(os.geteuid() == 0, "only root can become another user")
    def test_processes_of_a_user_are_bounded(self):
        script = self.write("fork.py", "import os, signal\nn = 0\ntry:\n  while n < 2000:\n    if os.fork() == 0: os.closerange(0, 3); signal.pause()\n    n += 1\n"
                                       "except OSError: pass\nprint(n)\n")
        os.chmod(self.folder, 0o755)
        home = self.path("home")
        os.mkdir(home)
        os.chmod(home, 0o777)
        done = subprocess.run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", shell.SHELL, "-c", f'sh("/usr/bin/python3 {script}")'],
                              cwd=self.folder, env={**self.environment, "XDG_DATA_HOME": home}, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              timeout=100 * shell.PATIENCE, check=False)
        if jail.REFUSAL in done.stderr.decode():
            return                                        # not for this user
        self.assertEqual(done.returncode, 0, done.stderr.decode())
        self.assertLess(int(done.stdout), 600)

    @unittest.skipIf(shell.ATTACHED, "it moves the shell, not the agent")
    def test_where_there_is_no_jail(self):
        lone = os.path.join(self.folder, "lone")
        os.mkdir(lone)
        shutil.copy(shell.SHELL, lone)                    # without m31-jail beside it
        def run(code):
            return subprocess.run([os.path.join(lone, "m31sh"), "-c", code], env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, timeout=60 * shell.PATIENCE, check=False)
        for code in 'sh("true")', 'sh.run("true")', 'sh.start("true")', 'stdin | sh("true")':
            done = run(code)
            self.assertEqual(done.returncode, 1)
            self.assertIn(b"Denied", done.stderr)
            self.assertIn(b"m31-jail: No such file or directory", done.stderr)
            self.assertIn(jail.WITHOUT.encode(), done.stderr)
        self.assertEqual(run('sh("echo free", jail: False)').stdout.strip(), b"free")

    @unittest.skipUnless(shutil.which("unshare") and shutil.which("setpriv"), "needs util-linux")
    def test_where_namespaces_are_switched_off(self):
        script = 'echo 0 > /proc/sys/user/max_user_namespaces && exec setpriv --bounding-set=-all --inh-caps=-all "$0" -c "$1"'
        done = subprocess.run(["unshare", "-Ur", "sh", "-c", script, shell.SHELL, 'sh("echo hi")'], env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=60 * shell.PATIENCE, check=False)
        if b"unshare:" in done.stderr or b"setpriv:" in done.stderr or b"cannot create" in done.stderr:
            return                                        # they are, for us too
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"cannot create namespaces: ", done.stderr)
        self.assertIn(b"max_user_namespaces", done.stderr)


if __name__ == "__main__":
    unittest.main()
