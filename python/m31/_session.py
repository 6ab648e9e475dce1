"""Sessions: `connect` and `run`."""
from __future__ import annotations

import os
import sys
import weakref
from contextlib import ExitStack
from importlib.util import find_spec
from threading import Lock
from typing import Any, Iterable, Literal, get_args

from ._display import Display, picture_in
from ._errors import CheckError, Error, SessionEnded
from ._format import LIST, TABLE, Chunks, frame_of
from ._schema import forget_columns
from ._shell import ERRORS, OUTPUT, Event, Shell, find_shell
from ._values import decode, encode

Table = Literal["records", "pandas", "arrow", "polars"]
TYPE_NAMES = {bool: "Bool", int: "Int", float: "Float", str: "String",
              bytes: "Bytes"}

sessions: weakref.WeakSet[Session] = weakref.WeakSet()


def common_type(values: Iterable[Any]) -> str:
    kinds = set(map(type, values))
    if kinds == {int} and not -2**63 <= min(values) <= max(values) < 2**63:
        return "Any"
    return TYPE_NAMES.get(kinds.pop(), "Any") if len(kinds) == 1 else "Any"


def type_of(value: Any, encoded: Chunks) -> str:
    """Returns the type that M31's checker is to give to an input."""
    if encoded[1][0] in (LIST, TABLE):
        return f"List[{common_type(value) if type(value) is list else 'Any'}]"
    return common_type([value])


def release(resources: ExitStack, owner: int) -> None:
    """A forked process must not close the session of its parent."""
    if os.getpid() == owner:
        resources.close()


class Session:
    """An m31sh that keeps its variables and functions between runs.

    Use `connect` to open one. Several threads may share it, and take turns.
    """

    def __init__(self, shell: Shell, table: Table,
                 resources: ExitStack) -> None:
        self._shell, self._table = shell, table
        self._close = weakref.finalize(self, release, resources, os.getpid())
        self._lock = Lock()
        self._runs = 0
        # What is known of columns by their names does not apply to the tables
        # of a later session.
        if all(each.closed for each in sessions):
            forget_columns()
        sessions.add(self)

    def run(self, code: str, /, **variables: Any) -> Any:
        """Sets the variables, runs the code, and returns its last value.

        Raises `m31.Error` if the code fails. A KeyboardInterrupt stops it.
        The session stays usable in both cases.
        """
        with self._lock:
            if not self._close.alive:
                raise SessionEnded("the session is closed: open a new one "
                                   "with `m31.connect`")
            for name, value in variables.items():
                if not name.isidentifier():
                    raise ValueError(f"{name!r} cannot be a variable's name")
                encoded = encode([value])
                self._run_cell(
                    f"<{name}>",
                    f"{name}: {type_of(value, encoded)} = python.input()",
                    frame_of(b"i", encoded))
            self._runs += 1
            return self._run_cell(f"<run {self._runs}>", code, [])

    @property
    def closed(self) -> bool:
        return self._shell.has_ended or not self._close.alive

    def close(self) -> None:
        """Ends m31sh and the agents that were started for it."""
        self._close()

    def __enter__(self) -> Session:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run_cell(self, name: str, code: str, value: Chunks) -> Any:
        display = Display()
        try:
            kept = show(self._shell.run(name, code, value), display)
        except BaseException:
            show(self._shell.interrupt(), display)
            raise
        finally:
            display.clear_progress()
        last = dict(kept)
        if last["d"] != b"0":
            report = b"".join(body for letter, body in kept if letter == "e")
            raise (CheckError if last["d"] == b"1" else Error)(
                report.decode(errors="replace") or "the cell was interrupted")
        if "S" in last:
            return picture_in(last["S"])
        return decode(last["v"], self._table)[0] if "v" in last else None


def show(events: Iterable[Event], display: Display) -> list[Event]:
    """Returns the events that are not for the display."""
    kept = []
    for letter, body in events:
        if letter in (OUTPUT, ERRORS):
            display.write(sys.stdout if letter == OUTPUT else sys.stderr, body)
        elif letter == "p":
            display.show_progress(str(body, "utf-8", "replace"))
        elif letter == "s":
            display.show(picture_in(body))
        else:
            kept.append((letter, body))
    return kept


def connect(agents: str | Iterable[str] = (), *, table: Table | None = None,
            ray: bool | str = False, dask: Any = None,
            cores: int | None = None, gpus: float = 0,
            shell: str | os.PathLike[str] | None = None,
            **options: object) -> Session:
    """Starts m31sh, and returns its session.

    agents   Addresses as for `m31sh --connect`, such as "ssh:big,ssh:old".
    table    What a list of rows is returned as. The default is "pandas" if
             that is installed, and otherwise "records".
    ray      The address of a Ray cluster, or True for the current one. An
             agent runs on each of its nodes.
    dask     A `distributed.Client`. An agent runs on each of its workers.
    cores    The most cores that each of those agents takes.
    gpus     The GPUs that each agent on Ray reserves. Nodes that have fewer
             get no agent.
    shell    The path of m31sh, if it is not $M31_SHELL or on the PATH.
    options  Other options of m31sh, as in `memory="4GB"` or `durable=True`.
    """
    table = table or ("pandas" if find_spec("pandas") else "records")
    if table not in get_args(Table):
        raise ValueError(f"`table` must be one of {get_args(Table)}")
    if cores is not None and (cores < 1 or not ray and dask is None):
        raise ValueError("`cores` must be at least 1, and needs `ray` or "
                         "`dask`; `processors` limits m31sh itself")
    if gpus < 0 or gpus > 1 and gpus % 1 or gpus and not ray:
        raise ValueError("`gpus` must be a whole number or a fraction of one "
                         "GPU, and needs `ray`")
    command = [os.fspath(shell or find_shell())]
    command += ["--python-tables"] if table != "records" else []
    for name, value in options.items():
        if value is not None and value is not False:
            command.append("--" + name.replace("_", "-")
                           + ("" if value is True else f"={value}"))
    addresses = [agents] if isinstance(agents, str) else list(agents)
    with ExitStack() as resources:
        if ray or dask is not None:
            from ._clusters import addresses_on
            addresses += addresses_on(ray, dask, cores, gpus, resources)
        child = Shell(command + [f"--connect={each}" for each in addresses])
        resources.callback(child.close)
        sys.stderr.write(child.await_start())
        kept = resources.pop_all()
    return Session(child, table, kept)
