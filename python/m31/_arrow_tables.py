"""Tables of pyarrow and Polars."""
from __future__ import annotations

from contextlib import suppress
from typing import Any

import pyarrow
from pyarrow import types

from ._arrow import ARROW_TYPES, array_of, write_arrow, write_named
from ._arrow_schema import (array_like, describe_arrow, field_and_example,
                            is_narrow)
from ._format import (INTEGER, REAL, Chunks, Column, Prepared, prepared_list,
                      table_head, warn_once)
from ._schema import (LOST_TYPE, note_categories, schema_bytes, schema_of,
                      sent_categories)


def field_of(name: str, column: Column, description: str | None,
             is_whole: bool, library: str) -> tuple[Any, Any]:
    """Returns the field and its array. The numbers of a derived table have 64
    bits, as they do in M31."""
    if known := description or sent_categories.get((library, name)):
        with suppress(ValueError, TypeError, NotImplementedError):
            field, example = field_and_example(known)
            if is_whole or not is_narrow(field.type):
                return (field if is_whole else field.with_name(name),
                        array_like(example, column))
            wide = ARROW_TYPES[INTEGER if types.is_integer(field.type)
                               else REAL]
            return pyarrow.field(name, wide), array_of(column).cast(wide)
    if description:
        warn_once(LOST_TYPE)
    try:
        array = array_of(column)
    except (ValueError, TypeError) as error:
        raise TypeError(f"Arrow cannot hold the column `{name}` ({error}):"
                        ' convert it, or use "pandas"') from None
    return pyarrow.field(name, array.type), array


def to_arrow(table: Column, library: str = "arrow") -> Any:
    rows, schema = table.parts[0], schema_of(table, library)
    pairs = [field_of(*each, bool(schema.whole), library)
             for each in zip(rows.names, rows.parts, schema.types)]
    metadata = {key.encode("latin-1"): value.encode("latin-1")
                for key, value in schema.metadata.items()} or None
    if not pairs:  # A table takes its number of rows from a column.
        return pyarrow.table({"": pyarrow.nulls(rows.rows)},
                             metadata=metadata).select([])
    fields, arrays = zip(*pairs)
    return pyarrow.table(list(arrays), schema=pyarrow.schema(fields, metadata))


def drop_offsets(column: Column) -> None:
    """Polars only knows the zones that have a name."""
    if column.zone.startswith(("+", "-")):
        if column.zone.strip("+-:0"):
            warn_once("Polars has no zone for a UTC offset, so those times "
                      'are in UTC: use a zone such as "Europe/Paris"')
        column.zone = "UTC"
    for part in column.parts:
        drop_offsets(part)


def to_polars(table: Column) -> Any:
    import polars
    drop_offsets(table)
    arrow = to_arrow(table, "polars")
    frame = polars.from_arrow(arrow)
    if "" in arrow.schema.names and schema_of(table, "polars").whole:
        frame.columns = arrow.schema.names  # Polars has replaced that name.
    return frame


def from_arrow(value: Any, library: str = "arrow") -> Any:
    def write_table(out: Chunks, level: int) -> None:
        out.append(table_head(value.num_rows, value.num_columns))
        write_named(out, value.schema.names, value.columns, level)
        described = list(map(describe_arrow, value.schema, value.columns))
        note_categories(library, value.schema.names, (
            each if types.is_dictionary(own) else None
            for own, each in zip(value.schema.types, described)))
        out.append(schema_bytes(
            library, value.num_rows, value.schema.names, described,
            {key.decode("latin-1"): each.decode("latin-1")
             for key, each in (value.schema.metadata or {}).items()}))

    if isinstance(value, (pyarrow.Table, pyarrow.RecordBatch)):
        return Prepared(write_table)
    if isinstance(value, (pyarrow.Array, pyarrow.ChunkedArray)):
        return prepared_list(write_arrow, value)
    if hasattr(value, "to_arrow"):
        return from_arrow(value.to_arrow(), "polars")
    for method in "as_py", "read_all", "collect":
        if hasattr(value, method):
            return getattr(value, method)()
    return value
