"""A child m31sh. shell/python_client.h describes its frames.

Threads do all reading and writing, so that a KeyboardInterrupt never leaves
a part of a frame behind.
"""
from __future__ import annotations

import codecs
import os
import selectors
import shutil
import socket
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from queue import Empty, Queue
from threading import Thread
from typing import Any, Iterator

from ._errors import SessionEnded
from ._format import Chunks, frame_of

PROTOCOL_VERSION = b"1"
EXIT_TIMEOUT_S = 20
# An event has the letter of a frame, or one of these.
OUTPUT, ERRORS, END = "1", "2", "."
Event = tuple[str, Any]


def find_shell() -> str:
    """A package that was installed with M31 uses the m31sh of its prefix."""
    here = Path(__file__).resolve()
    folders = [str(prefix / "bin") for prefix in list(here.parents)[4:5]]
    folders += os.get_exec_path() + [os.path.expanduser("~/.local/bin")]
    return (os.environ.get("M31_SHELL")
            or shutil.which("m31sh", path=os.pathsep.join(folders)) or "m31sh")


class Shell:
    def __init__(self, command: list[str]) -> None:
        self._socket, theirs = socket.socketpair()
        self._socket.settimeout(None)
        theirs.settimeout(None)
        try:
            # In a session of its own, it does not get the terminal's Ctrl-C.
            self._process = subprocess.Popen(
                [command[0], f"--python={theirs.fileno()}", *command[1:]],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                stderr=subprocess.PIPE, pass_fds=[theirs.fileno()],
                env={"M31_PYTHON": sys.executable, **os.environ},
                start_new_session=True)
        except OSError as error:
            self._socket.close()
            raise SessionEnded(
                f"cannot start {command[0]}: {error.strerror}; install M31, "
                "or name the program with `shell=` or $M31_SHELL") from None
        finally:
            theirs.close()
        self._events: Queue[Event] = Queue(256)
        self._requests: Queue[Chunks | None] = Queue()
        self._cells_begun = self._cells_ended = 0
        self._has_started = self.has_ended = False
        self._reader = Thread(target=self._read, daemon=True)
        self._reader.start()
        Thread(target=self._write, daemon=True).start()

    def await_start(self) -> str:
        """Returns what m31sh has printed so far."""
        printed = ""
        while (event := self._events.get())[0] in (OUTPUT, ERRORS):
            printed += event[1]
        if event == ("h", PROTOCOL_VERSION):
            self._has_started = True
            return printed
        if event[0] != END or "--python" in printed:
            printed = ("m31sh and the Python package are from different "
                       "releases of M31: install both from the same one")
        raise SessionEnded(printed or self._ending())

    def run(self, name: str, source: str, value: Chunks) -> Iterator[Event]:
        """Yields the events of a cell, up to the one for its end."""
        yield from self.interrupt()
        if self.has_ended:
            raise SessionEnded(self._ending())
        cell = f"{name}\0{source}".encode("utf-8", "surrogateescape")
        self._requests.put(value + frame_of(b"r", [cell]))
        while (event := self._events.get())[0] != END:
            yield event
            if event[0] == "d":
                return
        raise SessionEnded(self._ending())

    def interrupt(self) -> Iterator[Event]:
        """Ends a cell that still runs, and yields the rest of its output."""
        self._requests.join()
        while self._is_busy() or not self._events.empty():
            # A cell that has not yet begun would miss a single interrupt.
            if self._is_busy():
                self._requests.put([])
            with suppress(Empty):
                event = self._events.get(timeout=0.05)
                if event[0] in (OUTPUT, ERRORS):
                    yield event

    def close(self) -> None:
        self._requests.put(None)
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_WR)
        if not self._has_started:
            self._process.terminate()
        for _ in range(EXIT_TIMEOUT_S * 10):
            while self._events.full():
                self._events.get()
            self._reader.join(0.1)
        self._process.kill()
        self._socket.close()

    def _is_busy(self) -> bool:
        return self._cells_ended < self._cells_begun and not self.has_ended

    def _ending(self) -> str:
        status = self._process.wait()
        how = (f"was killed by signal {-status}" if status < 0
               else f"has exited with status {status}")
        return f"m31sh {how}: open a new session with `m31.connect`"

    def _write(self) -> None:
        """An empty request stands for an interrupt."""
        while (chunks := self._requests.get()) is not None:
            self._cells_begun += bool(chunks)
            with suppress(OSError), self._socket.makefile("wb") as stream:
                stream.writelines(chunks or frame_of(b"x", []))
            del chunks
            self._requests.task_done()
        self._requests.task_done()

    def _receive(self, size: int) -> bytes:
        received = b""
        while len(received) < size:
            more = self._socket.recv(size - len(received), socket.MSG_WAITALL)
            if not more:
                raise EOFError
            received += more
        return received

    def _read(self) -> None:
        decoder = codecs.getincrementaldecoder("utf-8")
        with self._process as process, selectors.PollSelector() as selector:
            assert process.stdout and process.stderr
            for pipe, letter in ((process.stdout, OUTPUT),
                                 (process.stderr, ERRORS)):
                selector.register(pipe, selectors.EVENT_READ,
                                  (letter, decoder("replace")))
            selector.register(self._socket, selectors.EVENT_READ)
            with suppress(EOFError, OSError):
                while True:
                    self._read_next(selector)
        self.has_ended = True
        self._events.put((END, None))

    def _read_next(self, selector: selectors.BaseSelector) -> None:
        # Output comes first, because it was written before the frame. The
        # second look finds what came while the first was under way.
        selector.select()
        pipes = [key for key, _ in selector.select(0) if key.data]
        for pipe in pipes:
            letter, decoder = pipe.data
            if text := os.read(pipe.fd, 1 << 16):
                self._events.put((letter, decoder.decode(text)))
            else:
                selector.unregister(pipe.fd)
        if not pipes:
            frame = self._receive(int.from_bytes(self._receive(4), "little"))
            self._events.put((chr(frame[0]), memoryview(frame)[1:]))
            self._cells_ended += frame.startswith(b"d")
