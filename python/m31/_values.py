"""Converts any values, including those of the optional packages.

The module for such a package is only imported when a value requires it.
"""
from __future__ import annotations

from typing import Any

from ._decode import values_of
from ._encode import CONVERTERS, Values, write_column
from ._format import Buffer, Chunks, Column, Reader, varint
from ._schema import decoded_categories


def from_package(value: Any, package: str) -> Any:
    """Returns the value itself if its type is not known."""
    if package == "numpy":
        from ._pandas import from_numpy
        return from_numpy(value)
    if package == "pandas":
        from ._pandas_tables import from_pandas
        return from_pandas(value)
    from ._arrow_tables import from_arrow
    return from_arrow(value)


CONVERTERS.update(
    dict.fromkeys(("numpy", "pandas", "pyarrow", "polars"), from_package))


def table_of(column: Column, table: str) -> Any:
    if table == "pandas":
        from ._pandas_tables import to_pandas
        return to_pandas(column)
    from ._arrow_tables import to_arrow, to_polars
    return to_arrow(column) if table == "arrow" else to_polars(column)


def encode(values: Values) -> Chunks:
    out: Chunks = [varint(len(values))]
    write_column(out, values, 0)
    return out


def decode(frame: Buffer, table: str) -> list[Any]:
    reader = Reader(frame)
    try:
        return values_of(reader.column_with_notes(reader.count()),
                         lambda column: table_of(column, table))
    finally:
        decoded_categories.clear()
