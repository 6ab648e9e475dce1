"""Turns Python's values into columns for M31.

Values of the same type and shape are written together, so that the loops over
a long list run inside the interpreter's own functions.
"""
from __future__ import annotations

import os
from array import array
from collections.abc import Hashable, Iterable, Mapping, Sequence
from datetime import date, datetime, time, timedelta
from enum import Enum
from itertools import accumulate, chain
from typing import Any, Callable, NamedTuple

from ._format import (BOOLEAN, BYTES, DATE, DECIMAL, DURATION, INTEGER, LIST,
                      MAP, MIXED, NONE, RANGE, REAL, SET, STRING_MAP, TEXT,
                      TUPLE, ZONED_TIME, Chunks, Prepared, Record, head,
                      pack_bits, record_head, sized, varint, warn_once)
from ._moments import (EPOCH_DAY, name_of_zone, nanoseconds_at, nanoseconds_in)

LEVELS_MAX = 32
# A value that contains itself twice doubles its column with each level. It is
# looked for at this level, which few values reach.
LEVEL_OF_CYCLE_CHECK = 3
TUPLE_ITEMS_MAX = 64
DECIMAL_DIGITS_MAX = 38
TOO_DEEP = (f"a value for M31 can be nested at most {LEVELS_MAX} levels deep, "
            "and cannot contain itself")

Values = Sequence[Any]
Writer = Callable[[Chunks, Values, int], None]


class Scaled(NamedTuple):
    """An integer that stands for a decimal, a time or a duration."""
    start: bytes  # This is all that comes before the integers of its column.
    number: int


def integers(values: Values) -> bytes:
    try:
        return b"\x08" + array("q", values).tobytes()
    except OverflowError:
        if max(values) >= 2**127 or min(values) < -2**127:
            raise OverflowError("an int for M31 can have at most 128 bits: "
                                "convert it with `str` or `float`") from None
        return b"\x10" + b"".join(
            each.to_bytes(16, "little", signed=True) for each in values)


def offsets(values: Values) -> bytes:
    return array("I", accumulate(map(len, values), initial=0)).tobytes()


def write_nones(out: Chunks, values: Values, level: int) -> None:
    out.append(head(NONE, bytes((len(values) + 7) // 8)))


def write_bools(out: Chunks, values: Values, level: int) -> None:
    out += head(BOOLEAN), pack_bits(bytes(values))


def write_ints(out: Chunks, values: Values, level: int) -> None:
    out += head(INTEGER), integers(values)


def write_floats(out: Chunks, values: Values, level: int) -> None:
    out += head(REAL), array("d", values).tobytes()


def write_strings(out: Chunks, values: Values, level: int) -> None:
    text = "".join(values)
    if not text.isascii():
        values = [each.encode("utf-8", "surrogateescape") for each in values]
    out += head(TEXT), offsets(values), text.encode("utf-8", "surrogateescape")


def write_bytes(out: Chunks, values: Values, level: int) -> None:
    out += head(BYTES), offsets(values), b"".join(values)


def write_dates(out: Chunks, values: Values, level: int) -> None:
    days = [day.toordinal() - EPOCH_DAY for day in values]
    out += head(DATE), integers(days)


def write_scaled(out: Chunks, values: Values, level: int) -> None:
    out += values[0].start, integers([each.number for each in values])


def write_lists(out: Chunks, values: Values, level: int,
                kind: int = LIST) -> None:
    out += head(kind), offsets(values)
    write_column(out, list(chain.from_iterable(values)), level + 1)


def write_sets(out: Chunks, values: Values, level: int) -> None:
    # The order of a set would otherwise differ from run to run.
    try:
        members = [sorted(each) for each in values]
    except TypeError:
        members = [sorted(each, key=repr) for each in values]
    write_lists(out, members, level, SET)


def write_fields(out: Chunks, fields: Iterable[tuple[str, Values]],
                 level: int) -> None:
    for name, values in fields:
        out.append(sized(name))
        write_column(out, values, level + 1)


def write_tuples(out: Chunks, values: Values, level: int,
                 kind: int = TUPLE) -> None:
    count = len(values[0])
    if not 2 <= count <= TUPLE_ITEMS_MAX:
        return write_lists(out, values, level)
    out += head(kind), varint(count)
    write_fields(out, (("", [each[i] for each in values])
                       for i in range(count)), level)


def write_ranges(out: Chunks, values: Values, level: int) -> None:
    if values[0].step != 1:
        return write_lists(out, values, level)
    ends = [array("q", (each.start, each.stop)) for each in values]
    write_tuples(out, ends, level, RANGE)


def has_string_keys(keys: Iterable[Any]) -> bool:
    return all(issubclass(kind, str) for kind in set(map(type, keys)))


def write_dicts(out: Chunks, values: Values, level: int) -> None:
    keys = list(chain.from_iterable(values))
    out += (head(STRING_MAP if has_string_keys(keys) else MAP),
            offsets(values), record_head(len(keys), 2))
    items = list(chain.from_iterable(map(dict.values, values)))
    write_fields(out, [("key", keys), ("value", items)], level)


def write_records(out: Chunks, values: Values, level: int) -> None:
    if not has_string_keys(values[0]):
        return write_dicts(out, values, level)
    out.append(record_head(len(values), len(values[0])))
    write_fields(out, ((name, [each[name] for each in values])
                       for name in values[0]), level)


def write_prepared(out: Chunks, values: Values, level: int) -> None:
    values[0].write(out, level + 1)


WRITERS: dict[type, Writer] = {
    type(None): write_nones, bool: write_bools, int: write_ints,
    float: write_floats, str: write_strings, bytes: write_bytes,
    date: write_dates, Scaled: write_scaled, list: write_lists,
    set: write_sets, frozenset: write_sets, tuple: write_tuples,
    range: write_ranges, dict: write_dicts, Record: write_records,
    Prepared: write_prepared}
# Values of these types only share a column if this returns the same for them.
SHAPES: dict[type, Callable[[Any], Any]] = {
    Scaled: lambda each: each.start, range: lambda each: each.step == 1,
    tuple: len, Record: tuple, dict: has_string_keys, Prepared: id}
# _values.py registers a function for the types of each optional package.
CONVERTERS: dict[str, Callable[[Any, str], Any]] = {}
# A subclass counts as the first of these that fits.
BASES: list[tuple[Any, Callable[[Any], Any]]] = [
    (Record, Record), (Mapping, dict), (str, str.__str__), (int, int),
    (float, float), ((bytes, bytearray, memoryview), bytes), (tuple, tuple),
    ((set, frozenset), set), (os.PathLike, os.fsdecode), (Iterable, list),
    (time, time.isoformat), (date, lambda day: date(*day.timetuple()[:3]))]


def scaled_time(value: datetime) -> Scaled:
    number = nanoseconds_at(value)
    divisor = 1 if abs(number) < 2**63 - 1 else 1000
    return Scaled(head(ZONED_TIME) + sized(name_of_zone(value.tzinfo, value))
                  + varint(10**9 // divisor), number // divisor)


def scaled_duration(value: timedelta) -> Scaled:
    number = nanoseconds_in(value)
    if not -2**63 <= number < 2**63:
        raise OverflowError("a duration in M31 can be at most 292 years long")
    return Scaled(head(DURATION), number)


def rounded_decimal(value: Any) -> float:
    number = float(value)
    if value.is_finite() and type(value)(repr(number)) != value:
        warn_once(f"a Decimal with more than {DECIMAL_DIGITS_MAX} digits was "
                  "rounded to a float: keep its digits with `str`")
    return number


def scaled_decimal(value: Any) -> Scaled | float:
    if not value.is_finite() or abs(value.adjusted()) > DECIMAL_DIGITS_MAX:
        return rounded_decimal(value)
    whole, _, fraction = format(value, "f").partition(".")
    if len(whole.lstrip("-0") + fraction) > DECIMAL_DIGITS_MAX:
        return rounded_decimal(value)
    return Scaled(head(DECIMAL) + varint(len(fraction)), int(whole + fraction))


def plain(value: Any) -> Any:
    """Returns the same value with a type that has a writer."""
    kind = type(value)
    if kind in WRITERS:
        return value
    if isinstance(value, datetime):
        return None if value != value else scaled_time(value)  # pandas.NaT
    if isinstance(value, timedelta):
        return scaled_duration(value)
    if isinstance(value, Enum):
        return plain(value.value)
    names = getattr(kind, "__dataclass_fields__", None)
    if names or isinstance(value, tuple) and hasattr(kind, "_fields"):
        return Record((name, getattr(value, name))
                      for name in names or kind._fields)
    packages = {base.__module__.partition(".")[0] for base in kind.__mro__}
    if package := next(filter(packages.__contains__, CONVERTERS), None):
        value = CONVERTERS[package](value, package)
    elif kind.__name__ in ("Decimal", "UUID"):
        value = scaled_decimal(value) if "decimal" in packages else str(value)
    if type(value) is not kind:
        return plain(value)
    for base, convert in BASES:
        if isinstance(value, base):
            return convert(value)
    raise TypeError(f"a value of the type {kind.__name__} cannot be passed to "
                    "M31: pass its data, or its bytes from `pickle.dumps`")


def check_depth(values: Iterable[Any], level: int) -> None:
    for value in values:
        if level > LEVELS_MAX + 1:
            raise ValueError(TOO_DEEP)
        if isinstance(value, dict):
            check_depth(value.values(), level + 1)
        elif isinstance(value, (list, tuple)):
            check_depth(value, level + 1)
        elif names := getattr(type(value), "__dataclass_fields__", None):
            check_depth([getattr(value, name) for name in names], level + 1)


def write_column(out: Chunks, values: Values, level: int) -> None:
    if not values:
        return write_nones(out, values, level)
    if level > LEVELS_MAX:
        raise ValueError(TOO_DEEP)
    types = set(map(type, values))
    if level == LEVEL_OF_CYCLE_CHECK and types - {int, float, str}:
        check_depth(values, level)
    if not types <= WRITERS.keys():
        values = list(map(plain, values))
        types = set(map(type, values))
    first = type(values[0])
    if len(types) == 1 and (len(values) == 1 or first not in SHAPES or len(
            set(map(SHAPES[first], values))) == 1):
        return WRITERS[first](out, values, level)
    numbers: dict[Hashable, int] = {}
    part_of_row = array("I", [numbers.setdefault(
        (kind, SHAPES[kind](value)) if kind in SHAPES else kind, len(numbers))
        for kind, value in zip(map(type, values), values)])
    parts: list[list[Any]] = [[] for _ in numbers]
    for number, value in zip(part_of_row, values):
        parts[number].append(value)
    out += head(MIXED), varint(len(parts)), b"\4", part_of_row.tobytes()
    for part in parts:
        WRITERS[type(part[0])](out, part, level)
