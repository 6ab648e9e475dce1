"""The process of an agent, as a worker of Ray or Dask holds it.

This file is sent as text, because the workers do not need the package.
"""
from __future__ import annotations

import os
import selectors
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress
from threading import Event, Thread

READ_BYTES_MAX = 4 << 20
ABANDONED_AFTER_S = 60


def patience_after(size: int) -> float:
    """Returns the seconds to wait for more bytes after so many have come."""
    return 0.002 if size >= 1 << 15 else 0


class Agent:
    def __init__(self, command: list[str], limits: dict[str, str]) -> None:
        self._data, data = socket.socketpair()
        self._errors, errors = socket.socketpair()
        with data, errors:
            self._process = subprocess.Popen(
                command, stdin=data.fileno(), stdout=data.fileno(),
                stderr=errors.fileno(), start_new_session=True,
                env={"M31_PYTHON": sys.executable, **os.environ, **limits})
        self._selector = selectors.PollSelector()
        for number, each in enumerate((self._data, self._errors)):
            self._selector.register(each, selectors.EVENT_READ, number)
        self._last_read = time.monotonic()
        self._stopped = Event()
        Thread(target=self._stop_when_abandoned, daemon=True).start()

    def write(self, data: bytes) -> None:
        with suppress(OSError):
            self._data.sendall(data)

    def read(self) -> tuple[bytes, bytes, int | None]:
        """Returns more output and errors, and after those the exit status."""
        self._last_read = time.monotonic()
        status = self._process.poll()
        streams = bytearray(), bytearray()
        timeout_s = 0.5 if len(self._selector.get_map()) == 2 else 0.01
        while ready := self._selector.select(timeout_s):
            for key, _ in ready:
                more = b""
                with suppress(OSError):
                    more = os.read(key.fd, READ_BYTES_MAX)
                streams[key.data].extend(more)
                if not more:
                    self._selector.unregister(key.fd)
            timeout_s = patience_after(len(streams[0]))
            if sum(map(len, streams)) >= READ_BYTES_MAX:
                status = None
                break
        return bytes(streams[0]), bytes(streams[1]), status

    def stop(self) -> None:
        """The agent exits by itself when its input ends."""
        self._stopped.set()
        with suppress(OSError):
            self._data.shutdown(socket.SHUT_WR)
        try:
            self._process.wait(3)
        except subprocess.TimeoutExpired:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()

    def await_stop(self) -> None:
        self._stopped.wait()

    def _stop_when_abandoned(self) -> None:
        while not self._stopped.wait(1):
            if time.monotonic() - self._last_read > ABANDONED_AFTER_S:
                self.stop()
