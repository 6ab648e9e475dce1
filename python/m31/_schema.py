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

from ._format import Column, Reader, sized, warn_once

LOST_TYPE = ("the type of a column could not be restored, so it has the type "
             "of its values: convert it back in Python")
SENT_NAMES_MAX = 10_000
# Changed rows have no schema, but their sender still knows the categories of
# their columns. This has the type of the last column that a library has sent
# with each name, or None if that had no categories.
sent_categories: dict[tuple[str, str], Any] = {}
# This has the most rows that M31 has sent in a column of each name.
received_rows: dict[str, int] = {}
# The tables of one value, such as groups, often have the same many categories.
# This keeps them by their description, and then by the dtype that they were
# converted to, so that they are only decoded and hashed once.
decoded_categories: dict[str, dict[str, Any]] = {}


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


def forget_columns() -> None:
    sent_categories.clear()
    received_rows.clear()


def note_categories(library: str, names: list[str],
                    types: Iterable[Any]) -> None:
    if len(sent_categories) > SENT_NAMES_MAX:
        sent_categories.clear()
    sent_categories.update(zip(((library, name) for name in names), types))


def schema_of(table: Column, library: str) -> Schema:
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
