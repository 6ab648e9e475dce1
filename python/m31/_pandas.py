"""Columns of pandas, and NumPy's arrays. Neither needs pyarrow."""
from __future__ import annotations

from datetime import timezone
from typing import Any

import numpy

from ._decode import has_decimals, numbers_as_decimals, values_of
from ._encode import write_column
from ._format import (BOOLEAN, DATE, DURATION, INTEGER, MIXED, NONE, REAL,
                      TEXT, UNITS_PER_SECOND, ZONED_TIME, Chunks, Column,
                      Prepared, head, prepared_list, sized, varint)
from ._moments import name_of_zone, zone_named

SAMPLE_ROWS = 2000
SHORT_BYTES = 24


def flags_of(bits: memoryview, rows: int) -> Any:
    return numpy.unpackbits(numpy.frombuffer(bits, "u1"), count=rows,
                            bitorder="little").view(bool)


def numbers_of(column: Column, dtype: str, gap: Any) -> Any:
    """Returns a copy, which is aligned and can be changed."""
    stored = "f8" if column.kind == REAL else f"i{column.width}"
    numbers = numpy.frombuffer(column.numbers, stored).astype(dtype)
    if column.valid:
        numbers[~flags_of(column.valid, column.rows)] = gap
    return numbers


def merged(column: Column, dtype: str, gap: Any) -> Any:
    """Returns the parts of a mixed column as one array."""
    numbers = numpy.full(column.rows, gap, dtype)
    part_of_row = numpy.frombuffer(column.numbers, "u4")
    for number, part in enumerate(column.parts):
        if part.kind != NONE:
            numbers[part_of_row == number] = numbers_of(part, dtype, gap)
    return numbers


def repeated_strings(text: Any, offsets: Any) -> Any:
    """Makes one object for each distinct string, as `read_csv` does. Returns
    None unless they are short and repeat often. `text` has no NUL."""
    import pandas
    sizes = numpy.diff(offsets)
    sample = range(0, len(sizes), 1 + len(sizes) // SAMPLE_ROWS)
    if len(sizes) < 10 * SAMPLE_ROWS or sizes.max() > SHORT_BYTES or len({
            text[offsets[row]:offsets[row + 1]].tobytes()
            for row in sample}) > 0.9 * len(sample):
        return None
    # Each string is compared eight bytes at a time.
    padded = numpy.concatenate([text, numpy.zeros(SHORT_BYTES + 8, "u1")])
    words = numpy.ndarray(len(padded) - 7, "u8", padded, strides=1)
    codes = numpy.zeros(len(sizes), "i8")
    for at in range(0, sizes.max(), 8):
        masks = numpy.array([256**min(max(size - at, 0), 8) - 1
                             for size in range(SHORT_BYTES + 1)], "u8")
        more, found = pandas.factorize(
            words[at:][offsets[:-1]] & masks[sizes], size_hint=SAMPLE_ROWS)
        codes = more if at == 0 else pandas.factorize(
            codes * len(found) + more, size_hint=SAMPLE_ROWS)[0]
    examples = numpy.empty(codes.max() + 1, "i8")
    examples[codes] = numpy.arange(len(codes))
    return numpy.array([
        str(text[offsets[row]:offsets[row + 1]], "utf-8", "surrogateescape")
        for row in examples], object)[codes]


def split_strings(text: Any, offsets: Any) -> Any:
    """One `split` is faster than many slices. `text` has no NUL."""
    ends = offsets[1:-1]
    is_text = numpy.ones(len(text) + len(ends), bool)
    is_text[ends + numpy.arange(len(ends))] = False
    joined = numpy.zeros(len(is_text), "u1")
    joined[is_text] = text
    return numpy.array(str(joined, "utf-8", "surrogateescape").split("\0"),
                       object)


def strings_of(column: Column) -> Any:
    text = numpy.frombuffer(column.text, "u1")
    if not text.all():
        return numpy.array(values_of(column), object)
    offsets = numpy.frombuffer(column.numbers, "u4").astype("i8")
    if (strings := repeated_strings(text, offsets)) is None:
        strings = split_strings(text, offsets)
    if column.valid:
        strings[~flags_of(column.valid, column.rows)] = None
    return strings


def string_series_of(column: Column) -> Any:
    """It has the dtype that this version of pandas gives to strings."""
    import pandas
    dtype = pandas.Series([""]).dtype
    if getattr(dtype, "storage", "") == "pyarrow":
        from ._arrow import array_of
        try:
            return dtype.__from_arrow__(array_of(column))
        except ValueError:  # It is not valid UTF-8.
            dtype = object
    return pandas.Series(strings_of(column), dtype=dtype, copy=False)


def series_of(column: Column) -> Any:
    import pandas
    kind, rows = column.kind, column.rows
    if has_decimals(column):
        return pandas.Series(numbers_as_decimals(column), dtype=object)
    if kind == REAL:
        return numbers_of(column, "f8", numpy.nan)
    if kind == TEXT:
        return string_series_of(column)
    if kind == BOOLEAN or kind == INTEGER and column.width == 8:
        values, with_gaps = (
            (numbers_of(column, "i8", 0), pandas.arrays.IntegerArray)
            if kind == INTEGER else
            (flags_of(column.numbers, rows), pandas.arrays.BooleanArray))
        if column.valid:
            return with_gaps(values, ~flags_of(column.valid, rows))
        return values
    if kind == DURATION:
        return numbers_of(column, "m8[ns]", None)
    if kind == DATE:
        return numbers_of(column, "M8[D]", None).astype(object)
    if kind == ZONED_TIME and column.units == 10**9:
        times = pandas.DatetimeIndex(numbers_of(column, "M8[ns]", None))
        if not column.zone:
            return times
        zone = zone_named(column.zone)
        return times.tz_localize("UTC").tz_convert(
            zone if isinstance(zone, timezone) else column.zone)
    # A CSV file often has 3 beside 2.5.
    if kind == MIXED and all(part.kind in (NONE, INTEGER, REAL)
                             and part.width == 8 for part in column.parts):
        return merged(column, "f8", numpy.nan)
    return pandas.Series(objects_of(values_of(column)), dtype=object,
                         copy=False)


def objects_of(values: list[Any]) -> Any:
    objects = numpy.empty(len(values), object)
    for row, value in enumerate(values):
        objects[row] = value
    return objects


def bits_of(flags: Any) -> bytes:
    return bytes(numpy.packbits(flags, bitorder="little"))


def write_array(out: Chunks, array: Any, level: int, gaps: Any = None,
                zone: str = "") -> None:
    kind = array.dtype.kind if array.ndim == 1 and len(array) else "O"
    if kind in "mM":
        gaps = numpy.isnat(array)
    valid = bits_of(~gaps) if gaps is not None and gaps.any() else b""
    unit = numpy.datetime_data(array.dtype)[0] if kind in "mM" else ""
    if kind == "b":
        out += head(BOOLEAN, valid), bits_of(array)
        return
    if kind == "f":
        out.append(head(REAL, valid))
    elif kind == "i" or kind == "u" and int(array.max()) < 2**63:
        out += head(INTEGER, valid), b"\x08"
    elif kind == "m" and unit == "ns":
        out += head(DURATION, valid), b"\x08"
    elif kind == "M" and unit in UNITS_PER_SECOND:
        out += (head(ZONED_TIME, valid), sized(zone),
                varint(UNITS_PER_SECOND[unit]), b"\x08")
    elif array.ndim > 1 and array.dtype.kind in "mM":
        return write_column(out, list(array), level)
    else:
        if valid:
            array = numpy.where(gaps, None, array.astype(object))
        return write_column(out, array.tolist(), level)
    numbers = numpy.ascontiguousarray(array, "f8" if kind == "f" else "i8")
    out.append(memoryview(numbers.view("u1")))


def write_series(out: Chunks, series: Any, level: int) -> Any:
    """Returns which rows are gaps, if it had to find that out."""
    dtype = series.dtype
    if getattr(dtype, "storage", "").startswith("pyarrow"):
        from ._arrow import write_arrow
        return write_arrow(out, series.array.__arrow_array__(), level)
    if hasattr(dtype, "tz"):
        return write_array(out, series.values, level,
                           zone=name_of_zone(dtype.tz))
    if hasattr(dtype, "numpy_dtype"):
        values = series.to_numpy(dtype.numpy_dtype, na_value=0)
    elif dtype.name == "category":
        # pandas would convert integers with gaps through floats.
        values = objects_of([*dtype.categories, None])[series.array.codes]
    else:
        values = series.to_numpy(
            None if isinstance(dtype, numpy.dtype) else object)
    gaps = numpy.asarray(series.isna())
    write_array(out, values, level, gaps)
    return gaps


def from_numpy(value: Any) -> Any:
    if isinstance(value, numpy.floating):
        return float(value)
    if isinstance(value, (numpy.generic, numpy.ndarray)):
        if type(value) is numpy.ndarray and value.ndim > 0:
            return prepared_list(write_array, value)
        if value.ndim > 0 or value.dtype.kind not in "mM":
            return value.tolist()
        return Prepared(
            lambda out, level: write_array(out, value.reshape(1), level))
    return value
