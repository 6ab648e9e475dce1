"""The process behind `python.function`, which calls one module's functions.

Each frame begins with its length in four bytes. The first describes the
module. Each later one has a line with the function's name, the type of its
tables and the stamp of its `python.function`, and then a record of arguments
for each call. A reply begins with `v` if the results follow, with `e` for an
exception, and with `l` for an exception while the module was loaded. It is `o`
if nothing was called, because an imported file is out of date.
"""
from __future__ import annotations

import errno
import faulthandler
import os
import signal
import sys
from contextlib import suppress
from functools import cache, reduce
from importlib import import_module
from io import BufferedReader, TextIOWrapper
from types import CoroutineType, ModuleType
from typing import TYPE_CHECKING, Any, Callable

from ._format import Chunks, frame_of
from ._imports import ImportWatch
from ._values import decode, encode

if TYPE_CHECKING:
    from ._loader import SourceFinder

REPLY_DESCRIPTOR = 4
PR_SET_PDEATHSIG = 1
JAIL_ADVICE = ("\nIt ran in a jail, where it can only write in $TMPDIR and has"
               " no network. Pass `jail: False` to run it without one.")
SIGNS_OF_JAIL = (os.strerror(errno.EROFS), os.strerror(errno.EPERM),
                 "name resolution", "connect", "readonly database",
                 "unable to open database")


class Stopped(KeyboardInterrupt):
    """M31 has sent a signal. Only `finally` blocks are to run any more."""


def stop(*_: object) -> None:
    raise Stopped


def prepare_process(requests: BufferedReader) -> None:
    for descriptor in requests.fileno(), REPLY_DESCRIPTOR:
        os.set_inheritable(descriptor, False)
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, stop)
    # `multiprocessing` ends its processes with this signal.
    os.register_at_fork(
        after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))
    if isinstance(sys.stdout, TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True, errors="backslashreplace")
    faulthandler.enable()
    # Without a jail, nothing else ends a busy worker whose shell is killed.
    with suppress(ImportError, OSError):
        import ctypes
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def load(setup: bytes, finder: SourceFinder) -> ModuleType:
    ((module, sources),) = decode(setup, "records")
    # As for a script, the neighbours of the file can be imported.
    folder = os.path.abspath(os.path.expanduser(os.path.dirname(module)))
    sys.path.insert(0, folder)
    for file, source in sources.items():
        path = os.path.abspath(os.path.expanduser(file))
        parts = os.path.relpath(os.path.splitext(path)[0], folder).split("/")
        parts = [part.replace(".", "_")
                 for part in (parts[-1:] if ".." in parts else parts)]
        for end in range(1, len(parts)):
            finder.folders[".".join(parts[:end])] = [
                os.path.join(folder, *parts[:end])]
        name = ".".join(parts).removesuffix(".__init__")
        if file == module:
            module = name = name + "_" if name in sys.modules else name
        finder.files[name] = (os.path.expanduser(file), source)
    return import_module(module)


@cache
def event_loop() -> Any:
    """All calls share it, because a connection belongs to one loop."""
    import asyncio
    return asyncio.new_event_loop()


def call(function: Callable[..., Any], named: dict[str, Any] | None) -> Any:
    named = named or {}
    unnamed = [named.pop(name) for name in list(named) if name.isdigit()]
    result = function(*unnamed, **named)
    if isinstance(result, CoroutineType):
        return event_loop().run_until_complete(result)
    return result


def answer(module: Any, request: bytes, imports: ImportWatch) -> Chunks:
    head = request[:request.index(b"\n") + 1]
    if imports.are_outdated(head):
        return frame_of(b"o", [])
    name, table = head.decode().split()[:2]
    function = reduce(getattr, name.split("."), module)
    calls = decode(memoryview(request)[len(head):], table)
    return frame_of(b"v", encode([call(function, each) for each in calls]))


def report(error: BaseException, finder: SourceFinder) -> tuple[str, str, str]:
    """Returns the class, the message, and advice that applies in a jail."""
    import linecache
    import traceback
    # The file may have been edited since, or may be on another machine.
    for name, (file, _) in finder.files.items():
        with suppress(ValueError, SyntaxError):
            lines = finder.get_source(name).splitlines(True)
            linecache.cache[file] = (0, None, lines, file)
    linecache.cache["<m31>"] = (0, None, [], "")
    trace = traceback.TracebackException.from_exception(error)
    trace.stack[:] = [
        frame for frame in trace.stack
        if frame.filename != "<m31>" and "importlib" not in frame.filename
        and frame.name != "exec_module"]
    kind = type(error).__name__
    message = f"{kind}: {trace}".removesuffix(": ")
    if isinstance(error, ModuleNotFoundError):
        message += (f"; install it for {sys.executable}, or choose another "
                    "interpreter with `python:` or $M31_PYTHON")
    if trace.stack or isinstance(error, SyntaxError):
        message += "\n" + "".join(trace.format()).rstrip()
    hit_jail = any(sign in str(trace) for sign in SIGNS_OF_JAIL)
    return (kind, message.encode(errors="backslashreplace").decode(),
            JAIL_ADVICE if hit_jail else "")


def read_frame(requests: BufferedReader) -> bytes:
    size = int.from_bytes(requests.read(4), "little")
    frame = requests.read(size)
    return frame if len(frame) == size else b""


def serve(requests: BufferedReader, finder: SourceFinder) -> None:
    replies = open(REPLY_DESCRIPTOR, "wb")
    module = None
    with suppress(Stopped, BrokenPipeError):
        prepare_process(requests)
        setup = read_frame(requests)
        imports = ImportWatch()
        while request := read_frame(requests):
            try:
                module = module or load(setup, finder)
                reply = answer(module, request, imports)
            except Stopped:
                raise
            except BaseException as error:
                reply = frame_of(b"e" if module else b"l",
                                 encode([report(error, finder)]))
            sys.stdout.flush()
            sys.stderr.flush()
            replies.writelines(reply)
            replies.flush()
            del request, reply  # An idle worker should not hold a table.
