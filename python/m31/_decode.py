"""Turns the columns that M31 sends into Python's values."""
from __future__ import annotations

from datetime import date
from typing import Any, Callable, Iterable, Optional

from ._format import (BOOLEAN, BYTES, DATE, DECIMAL, DURATION, INTEGER, LIST,
                      MAP, MIXED, NONE, RANGE, REAL, RECORD, SET, TABLE, TEXT,
                      TUPLE, ZONED_TIME, Column, Record, unpack_bits)
from ._moments import EPOCH_DAY, duration_of, time_of, zone_named

MakeTable = Optional[Callable[[Column], Any]]


# In M31, lists, records and Maps can be keys too.
class ListKey(list[Any]):
    def __hash__(self) -> int:  # type: ignore[override]
        return hash(tuple(map(as_key, self)))


class DictKey(dict[Any, Any]):
    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(map(as_key, self.items())))


class RecordKey(DictKey, Record):
    pass


KEY_TYPES: dict[type, type] = {list: ListKey, dict: DictKey,
                               Record: RecordKey, set: frozenset}


def as_key(value: Any) -> Any:
    if type(value) is tuple:
        return tuple(map(as_key, value))
    return KEY_TYPES[type(value)](value) if type(value) in KEY_TYPES else value


def keys_of(column: Column) -> list[Any]:
    keys = values_of(column)
    return keys if column.kind < LIST else list(map(as_key, keys))


def integers_of(column: Column) -> list[int]:
    numbers, width = column.numbers, column.width
    if width <= 8:
        return numbers.cast("q" if width == 8 else "i").tolist()
    return [int.from_bytes(numbers[at:at + width], "little", signed=True)
            for at in range(0, len(numbers), width)]


def slices_of(column: Column, items: Any) -> list[Any]:
    if column.rows == 1:
        return [items]
    offsets = column.numbers
    return [items[begin:end] for begin, end in zip(offsets, offsets[1:])]


def strings_of(column: Column) -> list[str]:
    text = bytes(column.text)
    if text.isascii():
        return slices_of(column, text.decode())
    return [each.decode("utf-8", "surrogateescape")
            for each in slices_of(column, text)]


def rows_of(column: Column, table: MakeTable) -> Iterable[tuple[Any, ...]]:
    fields = [values_of(part, table) for part in column.parts]
    return zip(*fields) if fields else [()] * column.rows


def decimals_of(column: Column) -> list[Any]:
    from decimal import Decimal
    if column.kind == DECIMAL:
        return [Decimal(f"{each}e-{column.units}")
                for each in integers_of(column)]
    found = map(Decimal, str(column.note, "ascii").split())
    if not column.valid:
        return list(found)
    return [is_valid and next(found)
            for is_valid in unpack_bits(column.valid, column.rows)]


def scalars_of(column: Column) -> list[Any]:
    """The values of rows that are null have no meaning."""
    kind = column.kind
    if kind == INTEGER:
        return integers_of(column)
    if kind == DECIMAL or kind == REAL and column.note:
        return decimals_of(column)
    if kind == REAL:
        return column.numbers.cast("d").tolist()
    if kind == TEXT:
        return strings_of(column)
    if kind == BYTES:
        return slices_of(column, bytes(column.text))
    if kind == BOOLEAN:
        return list(map(bool, unpack_bits(column.numbers, column.rows)))
    if kind == DURATION:
        return list(map(duration_of, integers_of(column)))
    if kind == DATE:
        return [date.fromordinal(EPOCH_DAY + day)
                for day in integers_of(column)]
    zone = zone_named(column.zone) if column.zone else None
    factor = 10**9 // column.units
    return [time_of(each * factor, zone) for each in integers_of(column)]


def values_of(column: Column, table: MakeTable = None) -> list[Any]:
    kind, parts = column.kind, column.parts
    if kind == NONE:
        return [None] * column.rows
    if kind < LIST or kind == ZONED_TIME:
        if not column.valid:
            return scalars_of(column)
        return [value if is_valid else None for value, is_valid in zip(
            scalars_of(column), unpack_bits(column.valid, column.rows))]
    if kind == RECORD:
        return [Record(zip(column.names, row))
                for row in rows_of(column, table)]
    if kind == TABLE and table:
        return [table(column)]
    if kind in (LIST, TABLE):
        return slices_of(column, values_of(parts[0]))
    if kind == TUPLE:
        return list(rows_of(column, table))
    if kind == RANGE:
        return [range(*ends) for ends in rows_of(column, table)]
    if kind == SET:
        return list(map(set, slices_of(column, keys_of(parts[0]))))
    if kind == MAP:
        keys, values = parts[0].parts
        return [dict(zip(*each)) for each in zip(
            slices_of(column, keys_of(keys)),
            slices_of(column, values_of(values, table)))]
    sources = [iter(values_of(part, table)) for part in parts]
    return [next(sources[part]) for part in column.numbers]


def has_decimals(column: Column) -> bool:
    """Returns whether it has only numbers, of which floats would lose some."""
    if column.kind != MIXED:
        return column.kind == REAL and bool(column.note)
    kinds = {part.kind for part in column.parts} - {NONE}
    return REAL in kinds and kinds <= {INTEGER, REAL} and any(
        has_decimals(part) or part.kind == INTEGER and any(
            each and float(each) != each for each in values_of(part))
        for part in column.parts)


def numbers_as_decimals(column: Column) -> list[Any]:
    from decimal import Decimal
    return [None if each is None else Decimal(str(each))
            for each in values_of(column)]
