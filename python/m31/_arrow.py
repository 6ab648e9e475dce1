"""Tables of pyarrow and Polars, whose buffers have the layout of a column."""
from __future__ import annotations

from typing import Any

import pyarrow
from pyarrow import types

from ._decode import values_of
from ._encode import write_column
from ._format import (BOOLEAN, BYTES, DATE, DURATION, INTEGER, LIST, MAP,
                      MIXED, NONE, REAL, RECORD, STRING_MAP, TEXT,
                      UNITS_PER_SECOND, ZONED_TIME, Buffer, Chunks, Column,
                      Prepared, head, list_head, sized, table_head, varint)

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
    elif kinds <= {INTEGER, REAL}:
        common = pyarrow.float64()
    elif kinds == {ZONED_TIME}:
        is_distant = any(each.unit == "us" for each in found)
        common = pyarrow.timestamp("us" if is_distant else "ns", "UTC")
    elif kinds == {RECORD}:
        return pyarrow.array(values_of(column))
    else:
        raise ValueError("it mixes " + " and ".join(sorted(map(str, found))))
    if "null" in str(common):  # `take` loses the items of a list of nulls.
        return pyarrow.array(values_of(column), common)
    from pyarrow.compute import sort_indices
    part_of_row = pyarrow.Array.from_buffers(
        pyarrow.uint32(), column.rows, [None, aligned(column.numbers)])
    return pyarrow.concat_arrays([
        pyarrow.nulls(len(part), common) if types.is_null(part.type)
        else part.cast(common, safe=False) for part in parts
    ]).take(sort_indices(sort_indices(part_of_row)))


def array_of(column: Column) -> Any:
    kind, rows = column.kind, column.rows
    buffers = [aligned(column.valid) if column.valid else None,
               aligned(column.numbers)]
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
            "UTC" if column.zone == "Z" else column.zone)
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


def to_arrow(rows: Column) -> Any:
    arrays = {}
    for name, column in zip(rows.names, rows.parts):
        try:
            arrays[name] = array_of(column)
        except (ValueError, TypeError) as error:
            raise TypeError(f"Arrow cannot hold the column `{name}` ({error}):"
                            ' convert it, or use "pandas"') from None
    return pyarrow.table(arrays)


def drop_offsets(column: Column) -> None:
    """Polars only knows the zones that have a name."""
    if column.zone.startswith(("+", "-")):
        column.zone = "UTC"
    for part in column.parts:
        drop_offsets(part)


def to_polars(rows: Column) -> Any:
    import polars
    drop_offsets(rows)
    return polars.from_arrow(to_arrow(rows))


def buffer_of(array: Any, number: int, size: int) -> Buffer:
    buffer = array.buffers()[number]
    return memoryview(buffer).cast("B")[:size] if buffer and size else b""


def simplified(array: Any) -> tuple[Any, int]:
    """Returns one array that begins with its buffers, and its kind if any."""
    array = pyarrow.concat_arrays(getattr(array, "chunks", [array]))
    if types.is_dictionary(array.type):
        return simplified(array.dictionary_decode())
    if types.is_large_list(array.type):
        return array.cast(pyarrow.list_(array.type.value_type)), NONE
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
        out += (head(ZONED_TIME, valid), sized(own.tz or "UTC"),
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
    else:
        write_column(out, array.to_pylist(), level)


def write_named(out: Chunks, names: list[str], arrays: list[Any],
                level: int) -> None:
    for name, array in zip(names, arrays):
        out.append(sized(name))
        write_arrow(out, array, level + 1)


def from_arrow(value: Any) -> Any:
    """Returns the value itself if its type is not known here."""
    def write_table(out: Chunks, level: int) -> None:
        out.append(table_head(value.num_rows, value.num_columns))
        write_named(out, value.schema.names, value.columns, level)

    def write_list(out: Chunks, level: int) -> None:
        out.append(list_head(len(value)))
        write_arrow(out, value, level)

    if isinstance(value, (pyarrow.Table, pyarrow.RecordBatch)):
        return Prepared(write_table)
    if isinstance(value, (pyarrow.Array, pyarrow.ChunkedArray)):
        return Prepared(write_list)
    for method in "as_py", "read_all", "to_arrow", "collect":
        if hasattr(value, method):
            return getattr(value, method)()
    return value
