"""Describes the dtypes and labels of a DataFrame, and gives them to it again.

A dtype is described by a list that begins with its family. The description is
None for labels that cannot be restored.
"""
from __future__ import annotations

import json
from base64 import b64decode, b64encode
from contextlib import suppress
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable
from uuid import UUID

import numpy
import pandas

from ._decode import values_of
from ._encode import TUPLE_ITEMS_MAX
from ._format import (INTEGER, MIXED, NONE, REAL, TEXT, UNITS_PER_SECOND,
                      Chunks, Column, Reader, warn_once)
from ._moments import name_of_zone, nanoseconds_at, zone_named
from ._pandas import (flags_of, numbers_of, objects_of, series_of, strings_of,
                      write_series)
from ._schema import LOST_TYPE, decoded_categories

UNSUPPORTED = TypeError, ValueError, OverflowError, NotImplementedError
UNIT_NAMES = {count: name for name, count in UNITS_PER_SECOND.items()}
GAPS = {"nan": numpy.nan, "<NA>": pandas.NA, "NaT": pandas.NaT}
# These restore a column of objects that all have the same type, and no zone.
OBJECT_TYPES = time, datetime, pandas.Timestamp, Decimal, UUID
OBJECTS: dict[str, Callable[[Any], Any]] = {
    "time": time.fromisoformat, "UUID": UUID,
    "Decimal": lambda each: Decimal(each) if type(each) is int else each,
    "datetime": lambda each: each.replace(tzinfo=None),
    "Timestamp": lambda each: pandas.Timestamp(nanoseconds_at(each))}
EXACT_TYPES = (type(None), int, float, str, bytes, Decimal, date, timedelta,
               bool, numpy.number, numpy.bool_)


def changed_type(cell: Any) -> str | None:
    """Names a type in the cell that returns from M31 as another one."""
    if isinstance(cell, dict):
        cell = [*cell, *cell.values()]
    kind = type(cell)
    if kind in (list, set) or (kind is tuple
                               and 2 <= len(cell) <= TUPLE_ITEMS_MAX):
        if set(map(type, cell)).issubset(EXACT_TYPES):
            return None
        return next(filter(None, map(changed_type, cell)), None)
    is_exact = (cell.tzinfo if isinstance(cell, datetime)
                else isinstance(cell, EXACT_TYPES))
    return None if is_exact else kind.__name__


def describe_objects(values: Any, gaps: Any) -> list[Any]:
    if gaps is None:
        gaps = pandas.isna(values)
    gap, form = str(values[gaps.argmax()]) if gaps.any() else None, None
    first = values[gaps.argmin()] if len(values) else None
    if type(first) in OBJECT_TYPES and all(
            type(each) is type(first) and not getattr(each, "tzinfo", None)
            for each in values[~gaps]):
        form = type(first).__name__
    loss = None
    if len(set(map(type, values[gaps]))) > 1:
        loss = "several kinds of gaps, which all became its first kind"
    elif not form and pandas.api.types.infer_dtype(values) != "string":
        if name := changed_type(values[~gaps].tolist()):
            loss = f"values of the type {name}, which became another type"
    return ["object", gap if gap in GAPS else None, form, loss]


def describe_dtype(series: Any, gaps: Any = None) -> list[Any]:
    dtype = series.dtype
    if isinstance(dtype, numpy.dtype):
        if dtype.kind == "O":
            return describe_objects(series.to_numpy(), gaps)
        return ["time" if dtype.kind == "M" else "named", dtype.name]
    if isinstance(dtype, pandas.CategoricalDtype):
        return ["category", describe_labels(dtype.categories),
                bool(dtype.ordered)]
    if isinstance(dtype, pandas.DatetimeTZDtype):
        return ["time", dtype.base.name, name_of_zone(dtype.tz)]
    if isinstance(dtype, pandas.StringDtype):
        return ["string", dtype.storage, dtype.na_value is pandas.NA]
    if isinstance(dtype, pandas.IntervalDtype):
        return ["interval", str(dtype.subtype), series.array.closed]
    if hasattr(dtype, "pyarrow_dtype"):
        import pyarrow
        from ._arrow_schema import describe_arrow
        return ["arrow", describe_arrow(pyarrow.field("", dtype.pyarrow_dtype),
                                        series.array.__arrow_array__())]
    return ["named", str(dtype)]


def describe_values(index: Any) -> list[Any]:
    if isinstance(index, pandas.RangeIndex):
        return ["range", int(index.start), int(index.stop), int(index.step)]
    out: Chunks = []
    write_series(out, index, 0)
    return ["column", len(index), b64encode(b"".join(out)).decode(),
            describe_dtype(index)]


def describe_frequency(index: Any) -> str | None:
    """Returns "?" for one that its name does not define, as with holidays."""
    if isinstance(index, pandas.PeriodIndex) or not getattr(index, "freq", 0):
        return None
    with suppress(ValueError):
        if pandas.tseries.frequencies.to_offset(index.freqstr) == index.freq:
            return str(index.freqstr)
    return "?"


def describe_labels(index: Any, are_columns: bool = False) -> Any:
    """With `are_columns`, the table's first columns have the values."""
    try:
        names = list(index.names)
        is_plain = all(each is None or type(each) is str for each in names)
        return {
            "names": names if is_plain else None,
            "other names": None if is_plain else describe_values(
                pandas.Series(objects_of(names), dtype=object)),
            "multi": isinstance(index, pandas.MultiIndex),
            "freq": describe_frequency(index),
            "levels": None if are_columns else [
                describe_values(level) for level in levels_of(index)]}
    except UNSUPPORTED:
        return None


def levels_of(index: Any) -> list[Any]:
    # A level's name may be the number of another level.
    if not isinstance(index, pandas.MultiIndex):
        return [index]
    unnamed = index.set_names([None] * index.nlevels)
    return list(map(unnamed.get_level_values, range(index.nlevels)))


def as_objects(column: Column, gap: str | None, form: str | None,
               loss: str | None = None) -> Any:
    if loss:
        warn_once(f"a column with the dtype object had {loss}: convert them "
                  "back with `.map`")
    values = (strings_of(column) if column.kind == TEXT
              else objects_of(values_of(column)))
    if form:
        values = objects_of([None if each is None else OBJECTS[form](each)
                             for each in values])
    if gap:
        values[pandas.isna(values)] = GAPS[gap]
    return pandas.Series(values, dtype=object, copy=False)


def as_named(column: Column, name: str) -> Any:
    dtype = pandas.api.types.pandas_dtype(name)
    if column.kind == REAL and name.startswith("Float"):  # NaN is not NA here.
        gaps = (~flags_of(column.valid, column.rows) if column.valid
                else numpy.zeros(column.rows, bool))
        return pandas.arrays.FloatingArray(
            numbers_of(column, name.lower(), 0), gaps)
    if column.kind in (NONE, MIXED, TEXT) or (column.kind == INTEGER
                                              and column.width > 8):
        if name == "UInt64":  # pandas would convert these through floats.
            values = objects_of(values_of(column))
            gaps = pandas.isna(values)
            return pandas.arrays.IntegerArray(
                numpy.where(gaps, 0, values).astype("u8"), gaps)
        return pandas.Series(values_of(column), dtype=dtype)
    values = series_of(column)
    if values.dtype == dtype:
        return values
    return pandas.Series(values).astype(dtype)


def instants_of(column: Column, name: str) -> Any:
    if column.kind not in (NONE, MIXED):
        unit = UNIT_NAMES[column.units]
        return numbers_of(column, f"M8[{unit}]", None).astype(name, copy=False)
    times = numpy.full(column.rows, None, name)
    for number, part in enumerate(column.parts):
        rows = numpy.frombuffer(column.numbers, "u4") == number
        times[rows] = instants_of(part, name)
    return times


def as_times(column: Column, name: str, zone: str | None = None) -> Any:
    times = pandas.DatetimeIndex(instants_of(column, name))
    if zone is None:
        return times
    known = zone_named(zone)
    return times.tz_localize("UTC").tz_convert(
        timezone(known.utcoffset(None)) if isinstance(known, timezone)
        else zone)


def as_strings(column: Column, storage: str, has_na: bool) -> Any:
    dtype = (pandas.StringDtype(storage)
             if has_na or storage == "pyarrow_numpy"
             else pandas.StringDtype(storage, numpy.nan))
    values = series_of(column)
    return values if values.dtype == dtype else values.astype(dtype)


def as_categories(column: Column, labels: Any, is_ordered: bool) -> Any:
    forms = decoded_categories.setdefault(json.dumps(labels), {})
    if "own" not in forms:
        forms["own"] = index_of(labels)
    categories = forms["own"]
    if isinstance(categories, pandas.IntervalIndex):
        known = {str(each): code for code, each in enumerate(categories)}
        codes = [-1 if each is None else known[each]
                 for each in values_of(column)]
    else:
        values = (restored(column, describe_dtype(categories))
                  if categories.dtype.kind not in "iub"
                  else as_objects(column, None, None))
        index = pandas.Index(values, dtype=values.dtype, tupleize_cols=False)
        if str(index.dtype) not in forms:
            forms[str(index.dtype)] = categories.astype(index.dtype)
        codes = forms[str(index.dtype)].get_indexer(index)
        if numpy.any(numpy.less(codes, 0) != index.isna()):
            raise ValueError("a value is not among the categories")
    return pandas.Categorical.from_codes(codes, categories, is_ordered)


def as_intervals(column: Column, subtype: str, closed: str) -> Any:
    ends = [each[1:-1].split(", ") if each else (None, None)
            for each in values_of(column)]
    return pandas.arrays.IntervalArray.from_arrays(*(
        pandas.Series([each[side] for each in ends], dtype=object).astype(
            subtype) for side in (0, 1)), closed=closed)


def as_arrow(column: Column, description: str) -> Any:
    from ._arrow_schema import array_like, field_and_example
    return pandas.arrays.ArrowExtensionArray(
        array_like(field_and_example(description)[1], column))


FAMILIES: dict[str, Callable[..., Any]] = {
    "object": as_objects, "named": as_named, "time": as_times,
    "string": as_strings, "category": as_categories, "interval": as_intervals,
    "arrow": as_arrow}


def restored(column: Column, dtype: list[Any] | None) -> Any:
    """This interpreter may lack the dtype, and then uses the usual one."""
    if dtype:
        with suppress(*UNSUPPORTED, ImportError, LookupError):
            return FAMILIES[dtype[0]](column, *dtype[1:])
        warn_once(LOST_TYPE)
    return series_of(column)


def values_in(description: list[Any]) -> Any:
    if description[0] == "range":
        return pandas.RangeIndex(*description[1:])
    _, rows, text, dtype = description
    return restored(Reader(b64decode(text)).column(rows), dtype)


def index_of(labels: Any, columns: Any = ()) -> Any:
    levels = [each if isinstance(each, pandas.Index) else
              pandas.Index(each, dtype=each.dtype, tupleize_cols=False)
              for each in columns or map(values_in, labels["levels"])]
    index = (pandas.MultiIndex.from_arrays(levels) if labels["multi"]
             else levels[0])
    if labels["freq"]:
        try:
            index = type(index)(index, freq=labels["freq"])
        except ValueError:
            warn_once("an index lost its custom frequency: assign it to "
                      "`index.freq` again")
    index.names = labels["names"] or list(values_in(labels["other names"]))
    return index
