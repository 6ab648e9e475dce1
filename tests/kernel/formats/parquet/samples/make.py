"""Writes the files that file_fuzz_test.cc damages:  make.py M31_DUCK

It needs pyarrow. Most pages are not compressed, so that a changed byte reaches
the decoders.
"""
import pathlib
import subprocess
import sys
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

HERE = pathlib.Path(__file__).resolve().parent
NUMBERS = [None if i % 7 == 3 else i * i % 23 - 5 for i in range(24)]


def column(convert, kind):
    return pa.array([n if n is None else convert(n) for n in NUMBERS], kind)


FLAT = pa.table({
    "n": column(int, pa.int64()),
    "s": column(lambda n: "ab" * (n % 5), pa.string()),
    "x": column(float, pa.float32()),
    "d": column(int, pa.date32()),
    "t": column(int, pa.timestamp("ms")),
    "m": column(Decimal, pa.decimal128(9, 2))})
RARE = pa.table({
    "n": column(abs, pa.uint64()),
    "b": column(bool, pa.bool_()),
    "m": column(Decimal, pa.decimal128(30, 2)),
    "w": column(Decimal, pa.decimal256(50, 9)),
    "t": column(int, pa.timestamp("ns")),
    "p": column(int, pa.duration("s"))})
NESTED = pa.table({
    "n": FLAT["n"],
    "l": column(lambda n: [[n, None], None, []][:n % 4],
                pa.list_(pa.list_(pa.int32()))),
    "r": column(lambda n: {"a": n, "m": [("k", n)] * (n % 2)}, pa.struct(
        {"a": pa.int8(), "m": pa.map_(pa.string(), pa.int64())}))})
DUCKS = """copy (select n, {'a': n, 'b': [n, 2], 'c': 'x'}::variant v,
  if(n = 0, [1.5]::variant, {'k': [true]}::variant) w,
  u, to_months(n) i, 'MULTIPOINT(1 2, 3 4)'::geometry g
  from range(3) t(n), (select '01234567-89ab-4def-8123-456789abcdef'::uuid u))
  to 'variants.parquet' (compression uncompressed)"""


def write(name, table, compression="none", store_schema=False, **options):
    pq.write_table(table, HERE / f"{name}.parquet", compression=compression,
                   store_schema=store_schema, **options)


write("dictionaries", FLAT, row_group_size=16)
write("encodings", FLAT, use_dictionary=False, data_page_version="2.0",
      column_encoding={"n": "DELTA_BINARY_PACKED", "x": "BYTE_STREAM_SPLIT",
                       "s": "DELTA_LENGTH_BYTE_ARRAY", "m": "DELTA_BYTE_ARRAY",
                       "d": "DELTA_BINARY_PACKED"})
write("codecs", FLAT, dict(zip(
    "nsxdtm", ["snappy", "gzip", "brotli", "lz4", "zstd", "none"])))
write("rare", RARE, use_dictionary=False, store_schema=True,
      use_deprecated_int96_timestamps=True)
write("nested", NESTED, data_page_size=1, write_batch_size=12)
subprocess.run([sys.argv[1], DUCKS], cwd=HERE, check=True)
