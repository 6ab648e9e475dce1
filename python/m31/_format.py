"""The bytes of a column, as kernel/data/column_batch.h defines them."""
from __future__ import annotations

import sys
from functools import cache
from typing import Any, Callable, NamedTuple, Sequence, Union

(NONE, BOOLEAN, REAL, INTEGER, DURATION, DATE, TIME, DECIMAL, TEXT, BYTES,
 LIST, MAP, RECORD, ZONED_TIME, TUPLE, RANGE, SET, STRING_MAP, TABLE,
 MIXED) = range(20)

FRAME_BYTES_MAX = 1 << 30
UNITS_PER_SECOND = {"s": 1, "ms": 10**3, "us": 10**6, "ns": 10**9}
DIGITS = bytes.maketrans(b"\0\1", b"01")
FLAGS = bytes.maketrans(b"01", b"\0\1")
NO_BYTES = memoryview(b"")

Buffer = Union[bytes, memoryview]
Chunks = list[Buffer]


class Record(dict[str, Any]):
    """A dict that is a record in M31. Any other dict is a Map there."""
    __slots__ = ()


class Prepared(NamedTuple):
    """A table or an array, which writes itself as a column of one row."""
    write: Callable[[Chunks, int], None]


class Column:
    """A column that has been read. It points into its frame."""
    valid = numbers = text = note = NO_BYTES
    width = 8
    units = 0  # For a decimal, this is its scale.
    zone = ""  # It is empty for times that have none.
    names: Sequence[str] = ()
    parts: Sequence[Column] = ()

    def __init__(self, kind: int, rows: int) -> None:
        self.kind, self.rows = kind, rows


class Reader:
    def __init__(self, frame: Buffer) -> None:
        self.frame, self.at = memoryview(frame), 0
        self.columns: dict[int, Column] = {}  # by their positions

    def take(self, size: int) -> memoryview:
        self.at += size
        return self.frame[self.at - size:self.at]

    def count(self) -> int:
        byte = self.frame[self.at]
        self.at += 1
        return byte if byte < 128 else byte - 128 | self.count() << 7

    def name(self) -> str:
        return str(self.take(self.count()), "utf-8", "surrogateescape")

    def column_with_notes(self, rows: int) -> Column:
        """See kernel/formats/python/column_builder.h for the notes."""
        start, column = self.at, self.column(rows)
        while self.at < len(self.frame):
            noted = self.columns[start + self.count()]
            noted.note = self.take(self.count())
        return column

    def column(self, rows: int) -> Column:
        kind, has_nulls = self.take(2)
        column = self.columns[self.at - 2] = Column(kind, rows)
        if has_nulls:
            column.valid = self.take((rows + 7) // 8)
        if kind in (RECORD, TUPLE, RANGE):
            if count := self.count():
                column.names, column.parts = zip(
                    *[(self.name(), self.column(rows)) for _ in range(count)])
        elif kind in (INTEGER, DURATION, DATE, ZONED_TIME, DECIMAL):
            if kind == ZONED_TIME:
                column.zone, column.units = self.name(), self.count()
            elif kind == DECIMAL:
                column.units = self.count()
            column.width = self.count()
            column.numbers = self.take(rows * column.width)
        elif kind == REAL:
            column.numbers = self.take(rows * 8)
        elif kind == BOOLEAN:
            column.numbers = self.take((rows + 7) // 8)
        elif kind == MIXED:
            sizes = [0] * self.count()
            column.numbers = self.take(rows * self.count()).cast("I")
            for part in column.numbers:
                sizes[part] += 1
            column.parts = [self.column(size) for size in sizes]
        elif kind != NONE:
            column.numbers = self.take(4 * rows + 4).cast("I")
            if kind in (TEXT, BYTES):
                column.text = self.take(column.numbers[rows])
            else:
                column.parts = [self.column(column.numbers[rows])]
        return column


def unpack_bits(bits: Buffer, rows: int) -> bytes:
    """Returns a byte of 0 or 1 for each row."""
    digits = bin(int.from_bytes(bits, "little") | 1 << rows)
    return digits[:2:-1].encode().translate(FLAGS)


def pack_bits(flags: bytes) -> bytes:
    number = int(flags[::-1].translate(DIGITS) or b"0", 2)
    return number.to_bytes((len(flags) + 7) // 8, "little")


def varint(count: int) -> bytes:
    if count < 128:
        return bytes((count,))
    return bytes((count & 127 | 128,)) + varint(count >> 7)


def sized(name: str) -> bytes:
    text = name.encode("utf-8", "surrogateescape")
    return varint(len(text)) + text


def head(kind: int, valid: Buffer = b"") -> bytes:
    return bytes((kind, len(valid) > 0)) + valid


def list_head(items: int, kind: int = LIST, valid: bytes = b"") -> bytes:
    """Begins a column with one list, whose items have to follow."""
    if items > 64 << 20:
        raise ValueError("a list or a table for M31 can have at most "
                         "67,108,864 rows: pass it in parts")
    return head(kind, valid) + bytes(4) + items.to_bytes(4, "little")


def prepared_list(write_items: Callable[[Chunks, Any, int], Any],
                  items: Any) -> Prepared:
    def write(out: Chunks, level: int) -> None:
        out.append(list_head(len(items)))
        write_items(out, items, level)
    return Prepared(write)


def table_head(rows: int, columns: int) -> bytes:
    """Begins a column with one table, whose named columns have to follow.
    The bitmap announces that its schema (_schema.py) comes after those."""
    return list_head(rows, TABLE, b"\1") + record_head(rows, columns)


def record_head(rows: int, fields: int) -> bytes:
    if fields > 10_000:
        raise ValueError("a table for M31 can have at most 10,000 columns")
    # M31 refuses rows that take no bytes at all.
    valid = b"" if fields else pack_bits(b"\1" * rows)
    return head(RECORD, valid) + varint(fields)


def frame_of(letter: bytes, chunks: Chunks) -> Chunks:
    size = 1 + sum(map(len, chunks))
    if size > FRAME_BYTES_MAX:
        raise ValueError("at most 1 GiB can be passed to M31 at once: pass "
                         "it in parts, or through a Parquet file")
    return [size.to_bytes(4, "little") + letter, *chunks]


@cache
def warn_once(loss: str) -> None:
    """Reports that the format cannot hold a part of a value."""
    print("warning:", loss, file=sys.stderr)
