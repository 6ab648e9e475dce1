#!/usr/bin/python3
"""`m31sh top` watches scripts, notebooks and attached sessions."""
import contextlib
import glob
import os
import re
import shlex
import socket
import struct
import subprocess
import sys
import unittest

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, each) for each in ("constellation", "tty")]
import agents  # noqa: E402
import kernel_client  # noqa: E402
import shell  # noqa: E402
import terminal  # noqa: E402
from shell import eventually  # noqa: E402

IDLE = "fn idle(n: Int) -> Int: PARENT.recv() + n"
BUSY = agents.SPIN + IDLE + """
idlers = [spawn idle(n) for n in 0..3]
try: (spawn spin())[1].recv()
catch (e: Killed): print(e.message)
"""
LARGE = agents.SPIN + """fn merge() -> Int:
  block = repeat("x", 270_000_000)
  sys.sleep(1ms)
  spin() + len(block)
(spawn merge())[1].recv()
"""
UNSPLITTABLE = """fn slowly(line: String) -> Int:
  sys.sleep(1h)
  len(line)
files("big.txt") | map(slowly) | sum
"""
OTHER_USER = 65534
# The Request for the overview has the kind 1 and an empty key.
OVERVIEW = b"\x01\x00"


def frame(payload):
    return struct.pack("<I", len(payload)) + payload


def received(client):
    """Returns the first bytes of the answer, or none after a refusal."""
    try:
        return client.recv(1 << 16)
    except ConnectionResetError:
        return b""


class Screen(terminal.Terminal):
    """A terminal that does not wait for a prompt."""

    def __init__(self, test, arguments, size=(80, 24)):
        self.socket = test.path(f"tmux{len(glob.glob(test.path('tmux*')))}")
        settings = [f"{name}={value}"
                    for name, value in test.environment.items()
                    if name.startswith("XDG_")]
        command = shlex.join(["env", "-u", "M31_CONSTELLATION", *settings,
                              "TERM=xterm", shell.SHELL, *arguments])
        self.tmux("new-session", "-d", "-c", test.folder, "-x", str(size[0]),
                  "-y", str(size[1]), command + '; echo "exit=$?"; sleep 60')
        test.addCleanup(self.close)

    def matches(self, pattern, *options):
        return eventually(
            lambda: re.search(pattern, self.tmux("capture-pane", "-p",
                                                 *options), re.M),
            lambda: f"{pattern!r} on the screen:\n{self.screen()}")

    def open_row(self, name):
        """Moves the selection, which is in reverse video, and opens it."""
        def selected():
            return self.matches(r"[\[;]7m(?:\x1b\[\d+m)*(\S+)", "-e")[1]

        self.wait(name)
        self.type("PageUp")
        while (before := selected()) != name:
            self.type("Down")
            eventually(lambda: selected() != before, self.screen)
        self.type("Enter")


class TopTest(agents.AgentTest):
    def script(self, name, code, *options):
        self.write(name, code)
        return self.start(*options, name, text=True)

    def sockets(self):
        return glob.glob(self.path("m31/top/*.socket"))

    def frame_with(self, pattern, *arguments):
        def frame_now():
            done = self.run_shell("top", "--once", *map(str, arguments))
            return done.text + done.complaint

        return eventually(lambda: re.search(pattern, frame_now(), re.M),
                          frame_now).string

    def named_session(self, code):
        """Such a session opens its socket without waiting for a second."""
        self.agent("--local", "1", "--cores", "1", "--name", "big")
        self.addCleanup(self.run_shell, "sessions", "--end", "work")
        self.assert_ok(self.run_shell("--attach", "work", "-c", code))
        return eventually(self.sockets)[0]


class Viewer(TopTest):
    def test_a_second_terminal_inspects_pauses_and_kills_a_fibril(self):
        script = self.script("busy.m31", BUSY)
        eventually(self.sockets)
        top = Screen(self, ["top"])
        top.matches(rf"^busy\.m31 \(pid {script.pid}\) .* 5 fibrils")
        top.matches(r"^idle +3 +0 +0 +3 +recv")
        top.open_row("spin")
        uri = top.matches(r"^(/fibril/\w+) +(running|ready)")[1]
        top.type("i")
        top.matches(r"^in spin \(busy\.m31:3\): while n >= 0")
        top.matches(r"^  n: Int = \d+")
        top.type("p")
        top.wait(f"{uri}: paused")
        # No fibril can run now, but that must not count as a deadlock.
        shell.let_time_pass(0.3)
        self.assertIsNone(script.poll())
        top.type("p")
        top.matches(f"{uri}: (running|ready)")
        top.type("k")
        top.wait("Press y to confirm")
        top.type("n")
        top.wait("nothing was killed")
        self.assertIsNone(script.poll())
        top.type("k", "y")
        self.assertIn("was killed from `m31sh top`", script.stdout.readline())

    def test_an_attached_front_end_stays_attached(self):
        self.named_session(IDLE + "\nworker = spawn idle(7)")
        front = Screen(self, ["--attach", "work"])
        front.wait("m31 big:work>")
        self.frame_with(r"^idle +1 ", "work")
        top = Screen(self, ["top", "--connect", "local", "--attach", "work"],
                     (200, 50))
        top.matches(r"^session work .*\n(.*\n)+here +ready")
        top.open_row("idle")
        top.wait("/fibril/")
        top.type("k", "y")
        top.wait("was killed")
        top.type("q")
        top.wait("exit=0")
        front.line("worker[1].recv()")
        front.wait("was killed from `m31sh top`")
        self.assertNotIn("exit=", front.screen())

    def test_the_viewer_follows_the_terminal_and_ends_with_the_session(self):
        self.named_session(IDLE + "\nall = [spawn idle(n) for n in 0..30]")
        top = Screen(self, ["top", "work"], (200, 50))
        top.open_row("idle")
        top.matches(r"(^/fibril/.*\n){30}")
        top.tmux("resize-window", "-x", "60", "-y", "10")
        top.matches(r"\Aidle: 30 fibrils\n(.*\n)+\(\d+ more\)")
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        top.wait("the session has ended\nexit=0")

    @unittest.skipIf(shell.cached("SANITIZE") == "thread",
                     "ThreadSanitizer cannot see how libzmq synchronises")
    def test_a_notebook(self):
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home, XDG_RUNTIME_DIR=self.folder)
        self.addCleanup(kernel.stop)
        kernel.run(IDLE + "\nworker = spawn idle(7)")
        self.frame_with(r"^idle +1 +0 +0 +1 +recv", kernel.pid)
        self.assertRegex(agents.printed(kernel, "print(sys.top())"),
                         r"\nidle +1 ")
        top = Screen(self, ["top", str(kernel.pid)])
        top.open_row("idle")
        top.wait("/fibril/")
        top.type("i")
        top.wait("n: Int = 7")
        top.type("k", "y")
        top.wait("was killed")
        self.assertIn("was killed from `m31sh top`",
                      kernel.text_of("worker[1].recv()"))


class Problems(TopTest):
    def test_a_large_fibril_and_a_flow_that_cannot_be_split_are_named(self):
        self.agent()
        self.write("big.txt", ("x" * 99 + "\n") * 120_000)
        large = self.script("large.m31", LARGE, "--connect", "local")
        flow = self.script("flow.m31", UNSPLITTABLE)
        self.frame_with(r"^merge +1 .* too large$", large.pid)
        self.frame_with("^a fibril of merge is too large to move", large.pid)
        text = self.frame_with(r"^big\.txt .* cannot be split", flow.pid)
        self.assertIn("big.txt is read by one core", text)
        self.assertRegex(self.frame_with(rf"^flow\.m31 \(pid {flow.pid}\)"),
                         rf"\nlarge\.m31 \(pid {large.pid}\)")


class Sockets(TopTest):
    def connect(self, path):
        client = self.enterContext(socket.socket(socket.AF_UNIX))
        client.settimeout(30 * shell.PATIENCE)
        client.connect(path)
        return client

    def test_a_short_program_opens_no_socket(self):
        self.assert_prints("1", "1")
        self.assertFalse(os.path.exists(self.path("m31/top")))
        self.assert_fails(self.run_shell("top"), "none of your sessions")

    def test_only_living_sessions_that_allow_it_have_a_socket(self):
        code = 'print("begun")\nsys.sleep(1200ms)\nprint("on")\nsys.sleep(1h)'
        self.environment["M31_TOP"] = "off"
        hidden = self.script("hidden.m31", code)
        del self.environment["M31_TOP"]
        seen = self.script("seen.m31", code)
        self.assertEqual(hidden.stdout.read(9), "begun\non\n")
        path, = eventually(self.sockets)
        self.assertRegex(path, rf"/{seen.pid}-\w+\.socket$")
        self.assertEqual(os.stat(self.path("m31/top")).st_mode & 0o777, 0o700)
        self.assert_fails(self.run_shell("top", str(hidden.pid)), "M31_TOP")
        seen.kill()
        seen.wait()
        self.assert_fails(self.run_shell("top"), "none of your sessions")
        self.assertEqual(self.sockets(), [])

    def test_bad_requests_do_not_harm_the_session(self):
        path = self.named_session(IDLE + "\nworker = spawn idle(7)")
        for request in (frame(b""), frame(b"\x63\x00"), frame(b"\x01\x7f"),
                        frame(b"\x05" + b"\xff" * 20), frame(OVERVIEW + b"x"),
                        frame(b"\x02" + b"x" * 5000), b"\xff" * 4,
                        b"GET / HTTP/1.1\r\n\r\n"):
            with self.subTest(request[:20]):
                client = self.connect(path)
                client.sendall(request)
                self.assertEqual(received(client), b"")
        for key in (b"", b"/fibril/", b"/fibril/0", b"\xff\x00\x1b[2J"):
            for kind in range(6):
                with self.connect(path) as client:
                    client.sendall(frame(bytes([kind, len(key)]) + key))
                    received(client)
        self.connect(path).sendall(frame(OVERVIEW)[:-1])
        with self.connect(path) as client:
            with contextlib.suppress(ConnectionError):
                client.sendall(frame(OVERVIEW) * 1000)
        self.frame_with(r"^idle +1 ", "work")
        done = self.run_shell("--attach", "work", "-c",
                              "worker[0].send(1); worker[1].recv()")
        self.assertEqual(done.text, "8\n", done.complaint)

    @unittest.skipUnless(os.geteuid() == 0, "only root can change its user")
    def test_another_user_is_refused(self):
        path = self.named_session("1")
        ask = f"""import socket, sys
client = socket.socket(socket.AF_UNIX)
try:
    client.connect(sys.argv[1])
    client.sendall({frame(OVERVIEW)})
    print("answered" if client.recv(1) else "closed")
except PermissionError:
    print("denied")
except ConnectionError:
    print("closed")"""

        def outcome(user):
            return subprocess.run(
                [sys.executable, "-I", "-S", "-c", ask, path], user=user,
                capture_output=True, text=True, check=True,
                timeout=30 * shell.PATIENCE).stdout.strip()

        self.assertEqual(outcome(0), "answered")
        self.assertEqual(outcome(OTHER_USER), "denied")
        # Without the protection of the folders, the session checks the peer.
        folders = (self.folder, self.path("m31"), self.path("m31/top"))
        for each in folders:
            self.addCleanup(os.chmod, each, 0o700)
            os.chmod(each, 0o711)
        os.chmod(path, 0o777)
        self.assertEqual(outcome(OTHER_USER), "closed")


class Completion(TopTest):
    def test_node_names_labels_and_uris(self):
        self.agent("--local", "1", "--name", "big", "--label", "gpu")
        prompt = Screen(self, ["--connect", "local"])
        prompt.wait("m31>")
        prompt.run(IDLE)
        prompt.run("worker = spawn idle(7)")
        uri = prompt.run('print(sys.fibrils() | filter(f => "idle" in f.name)'
                         ' | map(.uri) | first)')[1][-1]
        for typed, completed in (('sh("ls", on: "b', "ig"),
                                 ('sh("ls", on: "g', "pu"),
                                 ('files("a", on: ["here", "b', "ig"),
                                 ('net.get("/node/b', "ig"),
                                 ('net.get("/node/big/l', "ink"),
                                 ('sys.inspect("' + uri[:-6], uri[-6:])):
            prompt.type("-l", typed)

            # Completion gives up after 40 ms, which a busy machine can take.
            def is_completed():
                prompt.type("Tab")
                return f"m31> {typed}{completed}" in prompt.screen()

            eventually(is_completed, prompt.screen)
            prompt.type("C-e", "C-u")
        prompt.line('help("/node/big")')
        prompt.matches(r'labels\W+gpu')


if __name__ == "__main__":
    unittest.main()
