"""Writes and changes tables with deltalake:  delta_peer.py FOLDER

After each step, it copies the table to FOLDER/NAME, and writes the rows that
deltalake reads from it to FOLDER/NAME.parquet.

`delta_peer.py --read TABLE..` only writes the rows of existing tables.
"""
import datetime
import decimal
import itertools
import os
import shutil
import sys

import deltalake
import pyarrow
import pyarrow.parquet

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402

NOON = datetime.datetime(2026, 1, 2, 12, 0, 0, 250)
COLUMNS = {
    "code": (pyarrow.string(), ["1", "20", "3"]),
    "city": (pyarrow.string(), ["São Paulo", "a/b=c%20+'", "NA", "x:y"]),
    "day": (pyarrow.date32(), [NOON.date(), datetime.date(1969, 7, 20)]),
    "at": (pyarrow.timestamp("us", "UTC"), [NOON, NOON.replace(hour=0)]),
    "local": (pyarrow.timestamp("us"), [NOON]),
    "flag": (pyarrow.bool_(), [True, False]),
    "n": (pyarrow.int32(), [-1, 0, 7]),
    "price": (pyarrow.decimal128(9, 2), [decimal.Decimal("1.50")]),
    "x": (pyarrow.float64(), [0.1, 2.0]),
    "tags": (pyarrow.list_(pyarrow.string()), [[], ["a", None]]),
    "point": (pyarrow.struct({"a": pyarrow.int64()}), [{"a": 1}])}
LATER_COLUMNS = COLUMNS | {
    "point": (pyarrow.struct({"a": pyarrow.int64(), 'b"': pyarrow.string()}),
              [{"a": 2, 'b"': "new"}]),
    "tip": (pyarrow.float64(), [0.5])}
PARTITIONS = [[], ["code", "day"], ["city"], ["at", "flag"], ["n", "price"]]
rng, ids = seeds.generator("delta"), itertools.count()


def rows(columns, count):
    if count > 1000:  # deltalake would take minutes for all columns.
        columns = {name: columns[name] for name in ("code", "n", "x", "tip")
                   if name in columns}
    return pyarrow.table({"id": list(itertools.islice(ids, count))} | {
        name: pyarrow.array(rng.choices([*values, None], k=count), kind)
        for name, (kind, values) in columns.items()})


def steps(path, keys, count):
    def write(columns, **options):
        deltalake.write_deltalake(path, rows(columns, count),
                                  partition_by=keys, **options)

    def table():
        return deltalake.DeltaTable(path)
    write(COLUMNS, configuration={"delta.enableChangeDataFeed": "true"})
    write(COLUMNS, mode="append")
    table().update({"x": "x + 1"}, predicate="id % 3 = 0")
    table().delete("id % 7 = 0")
    yield "updated"
    write(LATER_COLUMNS, mode="append", schema_mode="merge")
    table().create_checkpoint()
    yield "widened"
    for version in range(table().version()):
        os.remove(f"{path}/_delta_log/{version:020}.json")
    table().optimize.compact()
    yield "compacted"
    write(LATER_COLUMNS, mode="overwrite")
    table().restore(table().version() - 1)
    # deltalake 1.5 cannot vacuum a table with null among its keys.
    if not keys:
        table().vacuum(0, dry_run=False, enforce_retention_duration=False)
    yield "restored"
    table().delete()
    yield "emptied"


def save_rows_of(path):
    """`to_pyarrow_table` can lose a column of lists, so this uses SQL."""
    query = deltalake.QueryBuilder().register("t", deltalake.DeltaTable(path))
    # On several threads, deltalake 1.5 applies a vector to the wrong rows.
    query.execute("set datafusion.execution.target_partitions = 1").read_all()
    names = [it.name for it in deltalake.DeltaTable(path).schema().fields]
    table = pyarrow.table(query.execute("select * from t").read_all())
    pyarrow.parquet.write_table(table.select(names), path + ".parquet")
    print(os.path.basename(path), flush=True)


def main(folder):
    for number, keys in enumerate(PARTITIONS):
        path = f"{folder}/current{number}"
        for step in steps(path, keys, 60):
            save_rows_of(shutil.copytree(path, f"{folder}/{step}{number}"))
    large = f"{folder}/large"
    list(itertools.islice(steps(large, ["code"], 370_000), 2))
    save_rows_of(large)


if __name__ == "__main__":
    if sys.argv[1] == "--read":
        for name in sys.argv[2:]:
            save_rows_of(name)
    else:
        main(sys.argv[1])
