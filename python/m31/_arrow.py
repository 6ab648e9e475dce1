"""Arrays of pyarrow, whose buffers have the layout of a column."""
from __future__ import annotations

from typing import Any

import pyarrow
from pyarrow import types

from ._decode import has_decimals, numbers_as_decimals, values_of
from ._encode import write_column
from ._format import (BOOLEAN, BYTES, DATE, DURATION, INTEGER, LIST, MAP,
                      MIXED, NONE, REAL, RECORD, STRING_MAP, TEXT,
                      UNITS_PER_SECOND, ZONED_TIME, Buffer, Chunks, Column,
                      head, sized, varint, warn_once)
from ._moments import time_of_day

ARROW_TYPES = {
    BOOLEAN: pyarrow.bool_(), REAL: pyarrow.float64(),
    INTEGER: pyarrow.int64(), DURATION: pyarrow.duration("ns"),
    DATE: pyarrow.date32(), TEXT: pyarrow.string(), BYTES: pyarrow.binary()}
# These are found by the beginning of a type's name.
KINDS = {"bool": BOOLEAN, "double": REAL, "float": REAL, "int": INTEGER,
         "uint": INTEGER, "duration": DURATION, "date": DATE, "string": TEXT,
         "binary": BYTES}


def aligned(view: memoryview) -> Any:
    return pyarrow.py_buffer(bytes(view))


def mixed_array_of(column: Column) -> Any:
    """Ints beside Floats become Floats, and several zones become UTC."""
    parts = [array_of(part) for part in column.parts]
    kinds = {part.kind for part in column.parts} - {NONE}
    found = {part.type for part in parts} - {pyarrow.null()}
    if len(found) == 1:
        (common,) = found
    elif kinds == {INTEGER}:
        common = pyarrow.decimal128(38, 0)
    elif kinds <= {INTEGER, REAL}:
        common = pyarrow.float64()
    elif kinds == {ZONED_TIME}:
        warn_once("the times of a column differ in their zone or precision, "
                  'so Arrow has them in UTC: use the table type "pandas"')
        is_distant = any(each.unit == "us" for each in found)
        common = pyarrow.timestamp("us" if is_distant else "ns", "UTC")
    elif kinds == {RECORD}:
        return pyarrow.array(values_of(column))
    else:
        raise ValueError("it mixes " + " and ".join(sorted(map(str, found))))
    if "null" in str(common):
        return pyarrow.array(values_of(column), common)
    return interleaved(column, [
        pyarrow.nulls(len(part), common) if types.is_null(part.type)
        else part.cast(common, safe=False) for part in parts])


def interleaved(column: Column, parts: list[Any]) -> Any:
    """Joins the parts of a mixed column, which have the same type."""
    from pyarrow.compute import sort_indices
    part_of_row = pyarrow.Array.from_buffers(
        pyarrow.uint32(), column.rows, [None, aligned(column.numbers)])
    joined = pyarrow.concat_arrays(parts)
    places = sort_indices(sort_indices(part_of_row))
    if ": null" in str(joined.type):  # `take` loses the nulls in a list.
        return pyarrow.concat_arrays(
            [joined.slice(place, 1) for place in places.to_pylist()])
    return joined.take(places)


def array_of(column: Column) -> Any:
    kind, rows = column.kind, column.rows
    buffers = [aligned(column.valid) if column.valid else None,
               aligned(column.numbers)]
    if has_decimals(column):
        return pyarrow.array(numbers_as_decimals(column))
    if kind == MIXED:
        return mixed_array_of(column)
    if kind == RECORD and column.parts:
        return pyarrow.StructArray.from_arrays(
            list(map(array_of, column.parts)), column.names)
    if kind == LIST:
        items = array_of(column.parts[0])
        return pyarrow.Array.from_buffers(pyarrow.list_(items.type), rows,
                                          buffers, children=[items])
    if kind == MAP and column.parts[0].parts[0].kind not in (TEXT, NONE):
        ends = pyarrow.Array.from_buffers(pyarrow.int32(), rows + 1, buffers)
        return pyarrow.MapArray.from_arrays(
            ends, *map(array_of, column.parts[0].parts))
    if kind == ZONED_TIME:
        chosen = pyarrow.timestamp(
            "ns" if column.units == 10**9 else "us",
            "UTC" if column.zone == "Z" else column.zone or None)
    elif column.width == 16:
        chosen = pyarrow.decimal128(38, 0)
    elif kind in ARROW_TYPES:
        chosen = ARROW_TYPES[kind]
    else:
        return pyarrow.array(values_of(column))
    if kind in (TEXT, BYTES):
        buffers.append(aligned(column.text))
    array = pyarrow.Array.from_buffers(chosen, rows, buffers)
    array.validate(full=kind == TEXT)
    return array


def buffer_of(array: Any, number: int, size: int) -> Buffer:
    buffer = array.buffers()[number]
    return memoryview(buffer).cast("B")[:size] if buffer and size else b""


def simplified(array: Any) -> tuple[Any, int]:
    """Returns one array that begins with its buffers, and its kind if any."""
    array = pyarrow.concat_arrays(getattr(array, "chunks", [array]))
    if types.is_dictionary(array.type):
        return simplified(array.dictionary_decode())
    if types.is_large_list(array.type):
        # `cast` would damage a list of lists of nulls.
        ends = array.offsets.cast(pyarrow.int32())
        return pyarrow.Array.from_buffers(
            pyarrow.list_(array.type.value_type), len(array),
            [array.buffers()[0], ends.buffers()[1]],
            children=[array.values]), NONE
    for prefix, kind in KINDS.items():
        if str(array.type).removeprefix("large_").startswith(prefix):
            try:
                return array.cast(ARROW_TYPES[kind]), kind
            except ValueError:  # A value is too large for that type.
                break
    return array, NONE


def write_arrow(out: Chunks, array: Any, level: int) -> None:
    rows = len(array)
    if rows == 0 or types.is_null(array.type):
        return write_column(out, [None] * rows, level)
    array, kind = simplified(array)
    own = array.type
    valid = buffer_of(array, 0, (rows + 7) // 8) if array.null_count else b""
    if kind in (TEXT, BYTES):
        offsets = buffer_of(array, 1, 4 * rows + 4)
        size = int.from_bytes(offsets[-4:], "little")
        out += head(kind, valid), offsets, buffer_of(array, 2, size)
    elif kind != NONE:
        width = b"" if kind in (BOOLEAN, REAL) else varint(own.bit_width // 8)
        out += (head(kind, valid), width,
                buffer_of(array, 1, (rows * own.bit_width + 7) // 8))
    elif types.is_timestamp(own):
        out += (head(ZONED_TIME, valid), sized(own.tz or ""),
                varint(UNITS_PER_SECOND[own.unit]), b"\x08",
                buffer_of(array, 1, 8 * rows))
    elif types.is_struct(own) and own.num_fields:
        out += head(RECORD, valid), varint(own.num_fields)
        write_named(out, [field.name for field in own], array.flatten(), level)
    elif types.is_list(own) or types.is_map(own) and len(array.values):
        kind = (LIST if types.is_list(own) else
                STRING_MAP if types.is_string(own.key_type) else MAP)
        out += head(kind, valid), buffer_of(array, 1, 4 * rows + 4)
        write_arrow(out, array.values, level + 1)
    elif types.is_map(own):
        write_column(out, [{} if each.is_valid else None for each in array],
                     level)
    elif own == pyarrow.time64("ns"):
        write_column(out, [None if each is None else time_of_day(each) for each
                           in array.view(pyarrow.int64()).to_pylist()], level)
    elif types.is_fixed_size_list(own) and "time64[ns]" in str(own):
        write_arrow(out, array.cast(pyarrow.list_(own.value_type)), level)
    else:
        write_column(out, array.to_pylist(), level)


def write_named(out: Chunks, names: list[str], arrays: list[Any],
                level: int) -> None:
    for name, array in zip(names, arrays):
        out.append(sized(name))
        write_arrow(out, array, level + 1)
