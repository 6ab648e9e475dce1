"""DataFrames and Series of pandas, with their labels."""
from __future__ import annotations

from contextlib import suppress
from typing import Any

import pandas

from ._format import (Chunks, Column, Prepared, prepared_list, sized,
                      table_head, warn_once)
from ._pandas import write_series
from ._pandas_schema import (UNSUPPORTED, as_categories, describe_dtype,
                             describe_labels, index_of, levels_of, restored)
from ._schema import (SENT_NAMES_MAX, note_categories, received_rows,
                      schema_bytes, schema_of, sent_categories)


def widened(dtype: list[Any] | None) -> list[Any] | None:
    """The numbers of a derived table have 64 bits, as they do in M31."""
    if dtype and dtype[0] == "named" and dtype[1].endswith(("8", "16", "32")):
        return ["named", dtype[1].lstrip("uU").rstrip("0123456789") + "64"]
    return dtype


def column_of(name: str, column: Column, dtype: list[Any] | None) -> Any:
    """A column whose values have left its categories is a plain one."""
    if not dtype and (earlier := sent_categories.get(("pandas", name))):
        with suppress(*UNSUPPORTED, LookupError):
            return as_categories(column, *earlier[1:])
    return restored(column, dtype)


def to_pandas(table: Column) -> Any:
    rows, schema = table.parts[0], schema_of(table, "pandas")
    whole = schema.whole
    if len(received_rows) > SENT_NAMES_MAX:
        received_rows.clear()
    for name in rows.names:
        received_rows[name] = max(received_rows.get(name, 0), rows.rows)
    columns = [column_of(name, column, dtype if whole else widened(dtype))
               for name, column, dtype
               in zip(rows.names, rows.parts, schema.types)]
    is_labelled = whole and whole["index"] and whole["columns"]
    levels = whole["levels"] if is_labelled else 0
    frame = pandas.DataFrame(dict(zip(rows.names[levels:], columns[levels:])),
                             index=pandas.RangeIndex(rows.rows), copy=False)
    if is_labelled:
        frame.index = index_of(whole["index"], columns[:levels])
        frame.columns = index_of(whole["columns"])
    elif whole:
        raise ValueError("the labels of a DataFrame cannot be restored: use "
                         "strings, numbers or times as labels and as their "
                         "names")
    if schema.metadata:
        frame.flags.allows_duplicate_labels = False
    return frame


def has_labels(index: Any, columns: Any = ()) -> bool:
    """Row numbers are not data. A filter or a sort leaves some of those of a
    table that M31 has sent, with some of its columns."""
    if index.names != [None] or len(index) == 0 or index.dtype.kind != "i":
        return index.names != [None] or len(index) > 0
    rows = max((received_rows.get(name, 0) for name in columns), default=0)
    return not (index.equals(pandas.RangeIndex(len(index)))
                or 0 <= index.min() and index.max() < rows)


def is_tally(series: Any) -> bool:
    """These are the names that `value_counts` gives to its result. A column
    of a DataFrame may have them too, but is a view of a 2-D array."""
    return (isinstance(series.name, str)
            and (series.name, series.dtype.kind) in (("count", "i"),
                                                     ("proportion", "f"))
            and type(series.index).__name__ != "RangeIndex"
            and getattr(series.to_numpy().base, "ndim", 1) == 1)


def name_of_column(label: Any) -> str:
    if isinstance(label, tuple):
        return "_".join(str(part) for part in label if part != "")
    return "index" if label is None else str(label)


def write_frame(out: Chunks, frame: Any, level: int) -> None:
    index = frame.index
    levels = levels_of(index) if has_labels(index, frame.columns) else []
    columns = [*zip(index.names, levels), *frame.items()]
    names, dtypes = [name_of_column(label) for label, _ in columns], []
    out.append(table_head(len(frame), len(columns)))
    for name, (_, series) in zip(names, columns):
        out.append(sized(name))
        dtypes.append(describe_dtype(series, write_series(out, series, level)))
    note_categories("pandas", names, (
        dtype if dtype[0] == "category" else None for dtype in dtypes))
    flags = {} if frame.flags.allows_duplicate_labels else {"unique": True}
    out.append(schema_bytes(
        "pandas", len(frame), names, dtypes, flags, levels=len(levels),
        has_labels=any(each.names != [None] or each.dtype.kind not in "iO"
                       for each in frame.axes),
        index=describe_labels(index, are_columns=bool(levels)),
        columns=describe_labels(frame.columns)))


def from_pandas(value: Any) -> Any:
    if getattr(value, "attrs", None):
        warn_once("the `attrs` of a DataFrame or a Series were dropped: pass "
                  "them as a separate value")
    if isinstance(value, pandas.DataFrame):
        return Prepared(lambda out, level: write_frame(out, value, level))
    if isinstance(value, pandas.Series):
        if not has_labels(value.index, [value.name]) and not is_tally(value):
            return prepared_list(write_series, value)
        if not value.index.is_unique:
            return value.to_frame(value.name or "value")
        return {key: None if is_gap else each for key, each, is_gap in zip(
            value.index, value, value.isna())}
    if isinstance(value, (pandas.Interval, pandas.Period)):
        return str(value)
    return None if value is pandas.NA else value
