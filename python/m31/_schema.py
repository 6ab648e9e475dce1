"""The schema of a table: its types and labels, which M31's values lack.

M31 keeps it with each row until that row is changed, and sends it back with
the rows (kernel/vm/table_schema.h). It is JSON, and never a pickle, because it
may come from a worker in a jail. Its first line has the "library" that wrote
it, the "names" and "types" of the columns, and the table's "metadata". The
second has the number of "rows" and any labels, and only comes back with the
whole table.
"""
from __future__ import annotations

import json
from typing import Any, Iterable, NamedTuple

from ._format import MIXED, Column, Reader, sized, warn_once

LOST_TYPE = ("the type of a column could not be restored, so it has the type "
             "of its values: convert it back in Python")
PLAIN, CATEGORICAL, NAIVE = range(3)
SENT_NAMES_MAX = 10_000
# Changed rows have no schema, so only their sender can notice what they have
# lost. This has the kind of the last column that was sent with each name.
sent_kinds: dict[str, int] = {}


class Schema(NamedTuple):
    types: list[Any]  # It has None for a column whose type is not known.
    metadata: dict[str, Any] = {}  # In pandas, these are the flags.
    whole: Any = None  # This is all that was written, if nothing has changed.


def schema_bytes(library: str, rows: int, names: list[str], types: list[Any],
                 metadata: dict[str, Any], has_labels: bool = False,
                 **others: Any) -> bytes:
    if not rows and not names and (metadata or has_labels):
        warn_once("a table with neither rows nor columns lost its labels or "
                  "metadata: give it a column to keep them")
    first = json.dumps({"library": library, "names": names, "types": types,
                        "metadata": metadata})
    return sized(first + "\n" + json.dumps({"rows": rows, **others}))


def note_sent_columns(names: list[str], kinds: Iterable[int]) -> None:
    if len(sent_kinds) > SENT_NAMES_MAX:
        sent_kinds.clear()
    sent_kinds.update(zip(names, kinds))


def is_in_utc(column: Column) -> bool:
    parts = column.parts if column.kind == MIXED else [column]
    return any(part.zone == "UTC" for part in parts)


def warn_of_lost_type(name: str, column: Column) -> None:
    """Times with a new name may be derived from those that were sent."""
    kind = sent_kinds.get(name)
    if kind == CATEGORICAL:
        warn_once(f"the column `{name}` lost its categories and their order, "
                  "because its rows were rebuilt in M31: convert it back in "
                  "Python")
    elif kind != PLAIN and is_in_utc(column) and NAIVE in sent_kinds.values():
        warn_once("times without a zone count as UTC in rows that were "
                  f"rebuilt in M31, and the column `{name}` is in UTC: remove "
                  "its zone in Python, or send the times with a zone")


def schema_of(table: Column, library: str) -> Schema:
    rows, schema = table.parts[0], common_schema(table, library)
    for name, column, known in zip(rows.names, rows.parts, schema.types):
        if not known:
            warn_of_lost_type(name, column)
    return schema


def common_schema(table: Column, library: str) -> Schema:
    """The rows of several tables keep the types on which those agree."""
    rows, reader, found = table.parts[0], Reader(table.note[1:]), []
    while reader.at < len(reader.frame):
        first, _, second = reader.name().partition("\n")
        found.append(json.loads(first) | json.loads(second or "{}"))
    if table.note and not found:
        warn_once("a small part of a table lost its column types, because the "
                  "categories or metadata are too large to send with it: "
                  "convert the categories to strings first")
    if not found or any(each["library"] != library
                        or each["names"] != found[0]["names"]
                        for each in found):
        return Schema([None] * len(rows.parts))
    metadata = found[0]["metadata"]
    if any(each["metadata"] != metadata for each in found):
        metadata = {}
        warn_once("rows of tables with different metadata or flags were "
                  "combined, so the result has none: set them in Python")
    if table.note[0] and found[0]["rows"] == rows.rows:
        return Schema(found[0]["types"], metadata, found[0])
    return Schema([types[0] if types.count(types[0]) == len(types) else None
                   for types in zip(*(each["types"] for each in found))],
                  metadata)
