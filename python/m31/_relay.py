"""Carries the bytes between m31sh and agents that run on a cluster's workers.

m31sh starts a launcher (_launcher.py) for each agent, and again whenever it
has lost one. Only this process can reach the cluster, so it takes over the
launcher's standard streams.
"""
from __future__ import annotations

import os
import selectors
import shlex
import socket
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from threading import Thread
from typing import Any, BinaryIO, Callable, ContextManager

from ._agent import patience_after

WRITE_BYTES_MAX = 4 << 20
# This calls a method of an Agent (_agent.py) by its name.
Remote = Callable[..., Any]
# This runs a command on a worker, and frees the worker afterwards.
Start = Callable[[list[str]], ContextManager[Remote]]


def carry_input(descriptor: int, agent: Remote) -> None:
    """A failure of the worker is reported by the other direction."""
    with open(descriptor, "rb", 0) as source, suppress(Exception):
        selector = selectors.PollSelector()
        selector.register(source, selectors.EVENT_READ)
        while data := bytearray(source.read(WRITE_BYTES_MAX)):
            # A call takes milliseconds, so it should carry much of a burst.
            while (len(data) < WRITE_BYTES_MAX
                   and selector.select(patience_after(len(data)))
                   and (more := source.read(WRITE_BYTES_MAX))):
                data += more
            agent("write", bytes(data))
        agent("stop")


def carry_output(agent: Remote, streams: list[BinaryIO]) -> int:
    while True:
        *parts, status = agent("read")
        for stream, part in zip(streams, parts):
            stream.write(part)
            stream.flush()
        if status is not None:
            return int(status)


class Relay:
    def __init__(self, starts: dict[str, Start]) -> None:
        self._starts = starts
        # Only this user can enter the folder.
        self._folder = tempfile.TemporaryDirectory(prefix="m31-relay-")
        self._listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._listener.settimeout(None)
        folder = os.open(self._folder.name, os.O_PATH)
        self._listener.bind(f"/proc/self/fd/{folder}/socket")
        os.close(folder)
        self._listener.listen(len(starts))
        self._launches: list[Thread] = []
        self._acceptor = Thread(target=self._accept, daemon=True)
        self._acceptor.start()

    def addresses(self) -> list[str]:
        launcher = shlex.join([
            sys.executable, "-IS", str(Path(__file__).parent / "_launcher.py"),
            os.path.join(self._folder.name, "socket")])
        return [f"exec:{name}={launcher} {name}" for name in self._starts]

    def close(self) -> None:
        """Waits until the workers are free. m31sh must have ended."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._acceptor.join()
        self._listener.close()
        for launch in self._launches:
            launch.join(10)
        self._folder.cleanup()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                launch = Thread(target=self._serve, daemon=True,
                                args=self._listener.accept()[:1])
                launch.start()
                self._launches = [
                    *filter(Thread.is_alive, self._launches), launch]

    def _serve(self, launcher: socket.socket) -> None:
        with launcher, suppress(OSError):
            words, descriptors, _, _ = socket.recv_fds(launcher, 1 << 18, 3)
            if descriptors:
                name, *command = os.fsdecode(words).split("\0")
                status = self._run(self._starts[name], command, descriptors)
                launcher.send(bytes([status % 256]))

    def _run(self, start: Start, command: list[str],
             streams: list[int]) -> int:
        for descriptor in streams:
            os.set_inheritable(descriptor, False)
            os.set_blocking(descriptor, True)
        with open(streams[0], "rb"), open(streams[1], "wb") as output, open(
                streams[2], "wb") as errors:
            try:
                with start(command) as agent:
                    Thread(target=carry_input, daemon=True,
                           args=(os.dup(streams[0]), agent)).start()
                    return carry_output(agent, [output, errors])
            except Exception as error:  # m31sh reports it, and tries again.
                reason = str(error).partition("\n")[0] or repr(error)
                errors.write(reason.encode() + b"\n")
                return 1
