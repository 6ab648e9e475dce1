"""Runs in the Python that has pyarrow, for pyarrow_test.py.

    arrow_peer.py write FOLDER    writes the sample files
    arrow_peer.py read PATH       prints the types and the rows as JSON
    arrow_peer.py filter FOLDER   prints `n` of the rows whose `k` is 2
    arrow_peer.py rewrite FOLDER  reads each file, and writes it again
"""
import datetime
import json
import pathlib
import sys
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

NOON = datetime.datetime(1969, 12, 31, 12, 30, 1, 123456)
# Each column gets a null as its last value.
COLUMNS = {
    "small": (pa.int8(), [-128, 10]),
    "unsigned": (pa.uint32(), [2**32 - 1, 0]),
    "big": (pa.int64(), [-2**63, 2**63 - 1]),
    "real": (pa.float64(), [0.1 + 0.2, -float("inf")]),
    "single": (pa.float32(), [0.5, -0.0]),
    "flag": (pa.bool_(), [True, False]),
    "Text": (pa.string(), ["NA", "a longer one, with é\nand \"quotes\""]),
    "blob": (pa.binary(), [b"\0\n\\x41\xff", b""]),
    "price": (pa.decimal128(9, 2), [Decimal("12.50"), Decimal("-0.05")]),
    "long": (pa.decimal128(38, 10),
             [Decimal("1234567890123456789012345678.0123456789"),
              Decimal("-0.0000000001")]),
    "whole": (pa.decimal128(12, 0), [Decimal(7), Decimal(-10**11)]),
    "day": (pa.date32(), [datetime.date(1, 1, 1), datetime.date(2026, 2, 28)]),
    "at": (pa.timestamp("us", "UTC"),
           [NOON, NOON.replace(year=2262, month=1)]),
    "ns": (pa.timestamp("ns"), [1, -1_000_000_001]),
    "items": (pa.list_(pa.list_(pa.int64())), [[[1, None], [], None], []]),
    "point": (pa.struct([("x", pa.decimal128(5, 1)), ("on", pa.date32()),
                         ("tags", pa.list_(pa.string()))]),
              [{"x": Decimal("1.5"), "on": NOON.date(), "tags": ["a"]},
               {"x": None, "on": None, "tags": None}]),
    "scores": (pa.map_(pa.string(), pa.float64()),
               [[("b", 1.5), ("a", None)], []]),
}
OTHERS = {
    "huge": pa.array([2**64 - 1], pa.uint64()),
    "far": pa.array([datetime.datetime(9999, 12, 31, 23, 59, 59)],
                    pa.timestamp("ms")),
    "clock": pa.array([datetime.time(1, 30)], pa.time64("us")),
    "kind": pa.array(["a"]).dictionary_encode(),
    "id": pa.array([bytes(range(240, 256))], pa.uuid()),
    "nothing": pa.array([None]),
}

# awkward.parquet beside this file has these, for the tests without pyarrow.
AWKWARD = {
    "price": pa.array([Decimal("1.5"), Decimal("-20.25")],
                      pa.decimal256(65, 30)),
    "parts": pa.array([[{"n": 1, "N": Decimal("0.1")}], []], pa.list_(
        pa.struct([("n", pa.int8()), ("N", pa.decimal256(40, 2))]))),
    "long": pa.array([Decimal("1.234567890123456789"), None],
                     pa.decimal256(76, 38)),
    "t": pa.array([1, 2], pa.timestamp("ns", "UTC")),
    "T": pa.array([300, 301]),
    "nones": pa.array([[None], []]),
}


def write(folder):
    pq.write_table(pa.table(AWKWARD), folder / "awkward.parquet",
                   store_schema=False, write_statistics=False)
    pq.write_table(pa.table({name: pa.array([*values, None], kind)
                             for name, (kind, values) in COLUMNS.items()}),
                   folder / "types.parquet")
    pq.write_table(pa.table(OTHERS), folder / "others.parquet")
    pq.write_to_dataset(pa.table({"k": ["a/b c", None], "n": [1, 2]}),
                        folder / "keyed", partition_cols=["k"])


def read(path):
    table = pq.read_table(path)
    types = {field.name: str(field.type) for field in table.schema}
    # Python's times have no nanoseconds.
    rows = pa.table({
        name: table[name].cast(pa.int64()) if kind == "timestamp[ns]"
        else table[name] for name, kind in types.items()}).to_pylist()
    print(json.dumps({"types": types, "rows": rows}, default=str))


def rewrite(folder):
    for path in folder.rglob("*.parquet"):
        pq.write_table(pq.ParquetFile(path).read(), path)


def filter_by_key(folder):
    print(*pq.read_table(folder, filters=[("k", "=", 2)])["n"].to_pylist())


ACTIONS = {"write": write, "read": read, "rewrite": rewrite,
           "filter": filter_by_key}
ACTIONS[sys.argv[1]](pathlib.Path(sys.argv[2]))
