#!/usr/bin/python3
"""What ordinary tools need in the jail: sockets, /tmp and a cache. All of
these are private."""
import ctypes
import glob
import os
import select
import socket
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

LANDLOCK_VERSION = ctypes.CDLL(None).syscall(444, 0, 0, 1)
TALK = """
from socket import *
with socket(%s) as server, socket(server.family) as client:
    server.bind(%r)
    server.listen()
    client.connect(server.getsockname())
    client.send(b"heard")
    print(server.accept()[0].recv(9).decode())
"""
REACH = """
import os
from socket import *
for attempt in %r:
    try:
        eval(attempt)
        print(attempt)
    except OSError:
        pass
print("done")
"""


class JailToolsTest(shell.ShellTest):
    def runs(self, script):
        """Runs a Python script as a plain program, and then as a task."""
        command = f'{sys.executable} {self.write("script.py", script)}'
        yield self.code(f'sh("{command}")')
        yield self.code(f'sh.task("touch o; {command}", writes: ["o"]).output')

    def listener(self, family, kind, address):
        server = socket.socket(family, kind)
        self.addCleanup(server.close)
        server.bind(address)
        if kind == socket.SOCK_STREAM:
            server.listen()
        return server

    def test_processes_talk_over_the_loopback_interface(self):
        for done in self.runs(TALK % ("AF_INET", ("127.0.0.1", 0))):
            self.assertEqual(self.assert_ok(done).text, "heard\n")

    def test_unix_sockets_work_or_the_error_names_the_jail(self):
        for done in self.runs(TALK % ("AF_UNIX", "/dev/shm/socket")):
            if LANDLOCK_VERSION >= 9:
                self.assertEqual(self.assert_ok(done).text, "heard\n")
            else:
                self.assert_fails(done, "it ran in a jail")

    def test_no_socket_of_the_host_is_reached(self):
        servers, attempts = [], []
        for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
            path = self.path(kind.name)
            for family, address in [(socket.AF_INET, ("127.0.0.1", 0)),
                                    (socket.AF_UNIX, path),
                                    (socket.AF_UNIX, "\0" + path)]:
                servers.append(self.listener(family, kind, address))
                attempts.append(
                    f"(s := socket({family.name}, {kind.name})).connect("
                    f"{servers[-1].getsockname()!r}), s.send(b'x'), "
                    "s.settimeout(1), s.recv(1)")
        attempts.append(
            f"socketpair(AF_UNIX, SOCK_DGRAM)[0].sendto(b'x', {path!r})")
        if LANDLOCK_VERSION > 0:
            os.mkfifo(pipe := self.path("pipe"))
            servers.append(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK))
            self.addCleanup(os.close, servers[-1])
            attempts.append(f"os.open({pipe!r}, os.O_WRONLY | os.O_NONBLOCK)")
        for done in self.runs(REACH % attempts):
            self.assertEqual(self.assert_ok(done).text, "done\n")
        self.assertEqual(select.select(servers, [], [], 0)[0], [])

    def test_a_task_has_a_private_tmp_and_cache(self):
        os.mkdir(cache := self.path("cache"))
        self.write("cache/model", "model\n")
        with tempfile.NamedTemporaryFile("r+", dir="/tmp") as old:
            print("old", file=old, flush=True)
            names = f"{old.name} {old.name}.new {cache}/model {cache}/new"
            done = self.code(
                f'sh.task("echo new | tee -a {names} > out && cat {names}", '
                'writes: ["out"]).output', XDG_CACHE_HOME=cache)
            self.assertEqual(self.assert_ok(done).text.split(),
                             "old new new model new new".split())
            self.assertEqual(old.read(), "")
            self.assertFalse(os.path.exists(old.name + ".new"))
        self.assertFalse(os.path.exists(cache + "/new"))

    def test_a_task_sees_a_file_that_appears_in_tmp(self):
        with tempfile.TemporaryDirectory(dir="/tmp") as other:
            run = self.start("-c", f'sh.task("until test -e {other}/go; do '
                             'touch out; done", writes: ["out"])')
            shell.eventually(lambda: glob.glob(self.path(".m31-task-*/*/out")))
            os.mkdir(other + "/go")
            self.assertEqual(run.wait(30 * shell.PATIENCE), 0)


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
