"""Describes the type of an Arrow column, and gives it to the column again.

A type is described by an example, which is an array without rows. Unlike the
type alone, it has the values of its dictionaries.
"""
from __future__ import annotations

from base64 import b64decode, b64encode
from typing import Any

import pyarrow
from pyarrow import ipc, types

from ._arrow import aligned, array_of, interleaved
from ._decode import values_of
from ._format import LIST, MAP, MIXED, NONE, RECORD, TEXT, Column
from ._moments import nanoseconds_of_day


def describe_arrow(field: Any, column: Any) -> str:
    example = pyarrow.nulls(0, field.type)
    if "dictionary" in str(field.type):
        chunks = getattr(column, "chunks", [column])
        example = pyarrow.concat_arrays(
            [each[:0] for each in chunks] or [example])
    sink, schema = pyarrow.BufferOutputStream(), pyarrow.schema([field])
    with ipc.new_stream(sink, schema) as writer:
        writer.write_batch(pyarrow.record_batch([example], schema=schema))
    return b64encode(sink.getvalue()).decode()


def field_and_example(description: str) -> tuple[Any, Any]:
    batch = ipc.open_stream(b64decode(description)).read_next_batch()
    batch.validate(full=True)
    return batch.schema.field(0), batch.column(0)


def is_narrow(own: Any) -> bool:
    return bool((types.is_integer(own) or types.is_floating(own))
                and own.bit_width < 64)


def dictionary_like(example: Any, column: Column) -> Any:
    from pyarrow.compute import index_in
    own, known = example.type, example.dictionary
    values = array_like(known, column)
    numbers = index_in(values, value_set=known, skip_nulls=True)
    if numbers.null_count != values.null_count:
        raise ValueError("a value is not in the dictionary")
    return pyarrow.DictionaryArray.from_arrays(
        numbers.cast(own.index_type), known, ordered=own.ordered)


def lists_like(example: Any, column: Column) -> Any:
    own, items = example.type, array_like(example.values, column.parts[0])
    ends = pyarrow.Array.from_buffers(pyarrow.int32(), column.rows + 1,
                                      [None, aligned(column.numbers)])
    if types.is_large_list(own):
        ends = ends.cast(pyarrow.int64())
    buffers = [None] if types.is_fixed_size_list(own) else ends.buffers()
    return pyarrow.Array.from_buffers(own, column.rows, buffers,
                                      children=[items])


def array_like(example: Any, column: Column) -> Any:
    own, kind = example.type, column.kind
    if isinstance(own, pyarrow.BaseExtensionType):
        return own.wrap_array(array_like(example.storage, column))
    if types.is_dictionary(own):
        return dictionary_like(example, column)
    if kind == NONE:
        return pyarrow.nulls(column.rows, own)
    if types.is_decimal(own):
        return pyarrow.array(values_of(column), own)
    if kind == MIXED:
        return interleaved(
            column, [array_like(example, part) for part in column.parts])
    if kind in (LIST, MAP) and not types.is_struct(own):
        return lists_like(example, column)
    if kind == RECORD and column.parts:
        return pyarrow.StructArray.from_arrays(
            list(map(array_like, example.flatten(), column.parts)),
            fields=list(own))
    if kind == TEXT and types.is_time(own):
        return pyarrow.array([each and nanoseconds_of_day(each)
                              for each in values_of(column)],
                             pyarrow.time64("ns")).cast(own)
    return array_of(column).cast(own)
