"""Runs in the Python that has pyarrow, for parquet_peers_test.py.

    parquet_peer.py CASE      writes the files of that case, then does `expect`
    parquet_peer.py expect    reads each NAME.parquet of the current folder

`expect` writes NAME.json, which has the cells of each column as pyarrow reads
them, formatted as by M31's `show`.
"""
import datetime
import decimal
import itertools
import json
import math
import operator
import os
import pathlib
import re
import sys
import uuid

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402

decimal.getcontext().prec = 100
CHANCE = seeds.generator("parquet peer", *sys.argv[1:])
IS = pa.types
ROWS = 2500     # M31 decodes 2048 rows at a time.
NS_PER = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
DAY_NS = 86_400 * 10**9
EPOCH = datetime.datetime(1970, 1, 1)
FIRST_DAY, LAST_DAY = -719_162, 2_932_896   # These are the years 1 and 9999.

INTEGERS = [pa.int8(), pa.int16(), pa.int32(), pa.int64(),
            pa.uint8(), pa.uint16(), pa.uint32(), pa.uint64()]
FLOATS = [pa.float16(), pa.float32(), pa.float64()]
DECIMALS = [pa.decimal128(*digits) for digits in (
    (2, 1), (9, 0), (9, 2), (15, 15), (18, 0), (18, 4), (19, 3), (38, 0),
    (38, 10))]
WIDE_DECIMALS = [pa.decimal256(*digits) for digits in (
    (12, 2), (39, 0), (50, 20), (76, 38))]
TIMES = [pa.timestamp(unit, zone) for unit in NS_PER
         for zone in (None, "UTC")] + [pa.timestamp("us", "Asia/Tokyo")]
CLOCKS = [pa.time32("s"), pa.time32("ms"), pa.time64("us"), pa.time64("ns")]
DURATIONS = [pa.duration(unit) for unit in NS_PER]
TEMPORAL = [pa.date32(), *TIMES, *CLOCKS, *DURATIONS]
STRINGS = [pa.string(), pa.large_string(), pa.binary()]
FIXED = [pa.binary(1), pa.binary(12), pa.binary(21), pa.uuid()]
DICTIONARY = pa.dictionary(pa.int32(), pa.string())
COMMON = [pa.bool_(), *INTEGERS, *FLOATS, *DECIMALS, *TEMPORAL, *STRINGS]
FLAT = [*COMMON, *WIDE_DECIMALS, *FIXED, pa.json_(), pa.null(), DICTIONARY]


# ---- Random tables

def integer_between(least, greatest):
    """Returns one of the bounds, or a number of any magnitude."""
    if CHANCE.random() < 0.05:
        return CHANCE.choice([least, greatest, 0])
    limit = 1 << CHANCE.randint(0, greatest.bit_length())
    return CHANCE.randint(max(least, -limit), min(greatest, limit))


def text():
    size = CHANCE.choice([0, 1, 3, 7, 8, 15, 16, 17, 40])
    return CHANCE.choice(["", "", "a shared prefix/"]) + "".join(
        CHANCE.choices('abcxyzAB019 ,"\\\n\t\0é€😀', k=size))


def json_value(depth=2):
    size = CHANCE.randrange(3)
    match CHANCE.randrange(4 if depth else 2):
        case 0:
            return CHANCE.choice([None, True, False, 2.5, -7, 10**12])
        case 1:
            return text()
        case 2:
            return [json_value(depth - 1) for _ in range(size)]
    return {f"k{i}": json_value(depth - 1) for i in range(size)}


def number_type(kind):
    """Returns the type of the integers that store a temporal type."""
    return pa.int32() if kind.bit_width == 32 else pa.int64()


def value(kind):
    """Returns a random value. That of a temporal type is an integer."""
    if IS.is_boolean(kind):
        return CHANCE.random() < 0.5
    if IS.is_integer(kind):
        limits = np.iinfo(kind.to_pandas_dtype())
        return integer_between(int(limits.min), int(limits.max))
    if IS.is_floating(kind):
        if CHANCE.random() < 0.05:
            return CHANCE.choice([math.nan, math.inf, -math.inf, 0.0, -0.0])
        if CHANCE.random() < 0.5:
            return CHANCE.randint(-9999, 9999) / 100
        return float(np.frombuffer(CHANCE.randbytes(kind.byte_width),
                                   kind.to_pandas_dtype())[0])
    if IS.is_decimal(kind):
        limit = 10**kind.precision - 1
        digits = integer_between(-limit, limit)
        return decimal.Decimal(digits).scaleb(-kind.scale)
    if IS.is_date(kind):
        return integer_between(FIRST_DAY, LAST_DAY)
    if IS.is_time(kind):
        return integer_between(0, DAY_NS // NS_PER[kind.unit] - 1)
    if IS.is_timestamp(kind) and kind.unit != "ns":
        day = DAY_NS // NS_PER[kind.unit]
        return integer_between(FIRST_DAY * day, LAST_DAY * day)
    if IS.is_temporal(kind):
        limit = (2**63 - 2) // NS_PER[kind.unit]
        return integer_between(-limit, limit)
    if kind == pa.json_():
        return json.dumps(json_value())
    if kind in FIXED:
        return CHANCE.randbytes(getattr(kind, "storage_type", kind).byte_width)
    if IS.is_binary(kind):
        return text().encode() + CHANCE.randbytes(CHANCE.randrange(3))
    return None if IS.is_null(kind) else text()


def is_nan(cell):
    return isinstance(cell, float) and math.isnan(cell)


def ordered(cells):
    return sorted(cells, key=lambda cell: (is_nan(cell), cell))


def values(kind, count):
    """Returns values that are unrelated, few, in runs or sorted."""
    shape = CHANCE.choice(["any", "any", "few", "runs", "sorted"])
    if shape in ("any", "sorted"):
        cells = [value(kind) for _ in range(count)]
        is_sorted = shape == "sorted" and not IS.is_null(kind)
        return ordered(cells) if is_sorted else cells
    few = [value(kind) for _ in range(CHANCE.choice([1, 2, 5, 300]))]
    cells = []
    while len(cells) < count:
        run = CHANCE.choice([1, 7, 8, 9, 200]) if shape == "runs" else 1
        cells += [CHANCE.choice(few)] * run
    return cells[:count]


def nulls(count, nullable):
    share = CHANCE.choice([0, 0.02, 0.1, 0.3, 0.3, 0.8]) if nullable else 0
    mask = [CHANCE.random() < share for _ in range(count)]
    if share and CHANCE.random() < 0.3:
        first = CHANCE.randint(0, count)
        last = min(count, first + count // 4)
        mask[first:last] = [True] * (last - first)
    return mask


def flat_array(kind, cells):
    if isinstance(kind, pa.BaseExtensionType):
        return pa.ExtensionArray.from_storage(
            kind, pa.array(cells, kind.storage_type))
    if IS.is_temporal(kind):
        return pa.array(cells, number_type(kind)).view(kind)
    if IS.is_floating(kind):
        return pa.array(cells, pa.float64()).cast(kind)
    return pa.array(cells, kind)


def array(field, count):
    kind, mask = field.type, nulls(count, field.nullable)
    if not IS.is_nested(kind):
        return flat_array(kind, [None if is_null else cell for cell, is_null
                                 in zip(values(kind, count), mask)])
    is_null = pa.array(mask, pa.bool_())
    if IS.is_struct(kind):
        return pa.StructArray.from_arrays(
            [array(part, count) for part in kind], fields=list(kind),
            mask=is_null)
    sizes = [0 if absent else CHANCE.choice([0, 1, 1, 2, 4])
             for absent in mask]
    offsets = [0, *itertools.accumulate(sizes)]
    if IS.is_map(kind):
        as_key = "k{}".format if IS.is_string(kind.key_type) else int
        keys = [as_key(key) for size in sizes
                for key in CHANCE.sample(range(-20, 20), size)]
        return pa.MapArray.from_arrays(
            offsets, flat_array(kind.key_type, keys),
            array(kind.item_field, offsets[-1]), type=kind, mask=is_null)
    lists = pa.ListArray if IS.is_list(kind) else pa.LargeListArray
    return lists.from_arrays(offsets, array(kind.value_field, offsets[-1]),
                             type=kind, mask=is_null)


def field(name, kind):
    return pa.field(name, kind, IS.is_null(kind) or CHANCE.random() < 0.75)


def nested_type(leaves, depth):
    if depth == 0:
        return CHANCE.choice(leaves)

    def part(name):
        return field(name, nested_type(
            leaves, CHANCE.choice([depth - 1, CHANCE.randrange(depth)])))
    match CHANCE.randrange(3):
        case 0:
            return CHANCE.choice([pa.list_, pa.large_list])(part("element"))
        case 1:
            return pa.struct(map(part, "abc"[:CHANCE.randint(1, 3)]))
    return pa.map_(CHANCE.choice([pa.string(), pa.int32(), pa.date32()]),
                   part("value"))


def nested_types(leaves, count):
    return [nested_type(leaves, 1 + i % 5) for i in range(count)]


def table(kinds, rows=ROWS):
    fields = [field(f"c{i}", kind) for i, kind in enumerate(kinds)]
    return pa.table([array(each, rows) for each in fields],
                    schema=pa.schema(fields))


# ---- Cells as M31 shows them

ESCAPES = {**{code: f"\\x{code:02x}" for code in [*range(32), 127]},
           **str.maketrans({"\n": "\\n", "\t": "\\t", "\r": "\\r",
                            '"': '\\"', "\\": "\\\\"})}
BYTE_ESCAPES = {**ESCAPES,
                **{code: f"\\x{code:02x}" for code in range(128, 256)}}
UNITS = {"d": DAY_NS, "h": 3600 * 10**9, "min": 60 * 10**9, **NS_PER}


def show(cell):
    match cell:
        case str():
            return f'"{cell.translate(ESCAPES)}"'
        case bytes():
            return f'b"{cell.decode("latin-1").translate(BYTE_ESCAPES)}"'
        case float() if not math.isfinite(cell):
            return re.sub("inf|nan", r"Float.\g<0>", repr(cell))
        case float():
            return re.sub(r"e\+?(-?)0*", r"e\1", repr(cell))
        case int() if not -2**63 <= cell < 2**63:
            return f'"{cell}"'
        case list():
            return show_list(map(show, cell))
        case dict():
            return show_map(zip(map(show, cell), map(show, cell.values())))
    return str(cell)


def show_list(items):
    return f"[{', '.join(items)}]"


def show_map(pairs):
    return f"[{', '.join(map(': '.join, pairs)) or ':'}]"


def show_duration(ns):
    unit = next(unit for unit, size in UNITS.items() if ns % size == 0)
    return f"{ns // UNITS[unit]}{unit}" if ns else "0s"


def show_time(ns, has_zone):
    if -2**63 <= ns < 2**63:
        return f'time.Time(at: {show_duration(ns)}, zone: "UTC")'
    seconds, rest = divmod(ns, 10**9)
    whole = (EPOCH + datetime.timedelta(seconds=seconds)).isoformat()
    fraction = f".{rest:09}".rstrip("0").rstrip(".")
    return show(whole + fraction + "Z" * has_zone)


def show_decimal(cell, kind):
    if kind.scale == 0:
        # A whole number beyond 128 bits is a Float that keeps its digits.
        whole = int(cell)
        return show(whole) if -2**127 <= whole < 2**127 else str(whole)
    if kind.precision <= 38:
        return format(cell, "f")
    # A wider decimal drops its trailing zeros, and may be an ordinary Float.
    cell = cell.normalize()
    if len(cell.as_tuple().digits) <= 15:
        return show(float(cell))
    return format(cell, "f") + ".0" * (cell.as_tuple().exponent >= 0)


def show_flat(cell, kind):
    if cell is None:
        return "None"
    if IS.is_decimal(kind):
        return show_decimal(cell, kind)
    if IS.is_date(kind):
        day = EPOCH + datetime.timedelta(days=cell)
        return (f"time.Date(year: {day.year}, month: {day.month}, "
                f"day: {day.day})")
    if IS.is_timestamp(kind):
        return show_time(cell * NS_PER[kind.unit], kind.tz is not None)
    if IS.is_temporal(kind):
        return show_duration(cell * NS_PER[kind.unit])
    if isinstance(kind, pa.JsonType):
        return show(json.loads(cell))
    return show(str(cell) if isinstance(cell, uuid.UUID) else cell)


def widened(cell):
    """A narrow float with a fraction is read as its shortest decimal."""
    if cell is None or not math.isfinite(cell) or cell.is_integer():
        return cell
    return float(str(np.float32(cell)))


def flat_cells(column):
    if IS.is_temporal(column.type):
        return column.view(number_type(column.type)).to_pylist()
    if column.type in (pa.float16(), pa.float32()):
        return list(map(widened, column.cast(pa.float64()).to_pylist()))
    return column.to_pylist()


def shown(column):
    kind = column.type
    if not IS.is_nested(kind):
        return [show_flat(cell, kind) for cell in flat_cells(column)]
    if IS.is_struct(kind):
        parts = [[f"{part.name}: {cell}" for cell in shown(inner)]
                 for part, inner in zip(kind, column.flatten())]
        cells = ["{" + ", ".join(row) + "}" for row in zip(*parts)]
    else:
        is_map = IS.is_map(kind)
        items = (list(zip(shown(column.keys), shown(column.items)))
                 if is_map else shown(column.values))
        cells = [(show_map if is_map else show_list)(items[first:last])
                 for first, last
                 in itertools.pairwise(column.offsets.to_pylist())]
    return [cell if is_valid else "None"
            for cell, is_valid in zip(cells, column.is_valid().to_pylist())]


def read(path):
    """Returns the columns by name, with a chunk for each row group. pyarrow
    needs the unit of INT96 times, so the name of such a file ends with it."""
    unit = "us" if path.stem.endswith("int96_us") else "ns"
    file = pq.ParquetFile(path, coerce_int96_timestamp_unit=unit)
    whole = pa.concat_tables(map(file.read_row_group,
                                 range(file.num_row_groups)))
    return dict(zip(whole.column_names, whole.columns))


def expect():
    for path in pathlib.Path().glob("*.parquet"):
        path.with_suffix(".json").write_text(json.dumps({
            name: [cell for chunk in column.chunks for cell in shown(chunk)]
            for name, column in read(path).items()}))


# ---- The cases

CODECS = ["none", "snappy", "gzip", "brotli", "zstd", "lz4"]
VERSIONS = ["1.0", "2.0"]
TINY_PAGES = {"data_page_size": 1, "write_batch_size": 7}


def save(name, rows, **options):
    """Chooses the options that are not specified at random."""
    pq.write_table(rows, f"{name}.parquet", **{
        "compression": CHANCE.choice(["none", "snappy", "zstd", "lz4"]),
        "data_page_version": CHANCE.choice(VERSIONS),
        "row_group_size": CHANCE.choice([ROWS, 2049, 2048, 700]),
        "write_page_checksum": CHANCE.random() < 0.5,
        "write_page_index": CHANCE.random() < 0.5,
        "use_dictionary": CHANCE.random() < 0.5,
        **CHANCE.choice([{}, TINY_PAGES, {"max_rows_per_page": 333}]),
        **options})


def types():
    rows = table(FLAT)
    save("plain", rows, use_dictionary=False)
    save("dictionary", rows, use_dictionary=True)
    save("no_arrow_schema", rows.slice(0, 300), store_schema=False,
         write_statistics=False, write_time_adjusted_to_utc=True)
    save("one_row", rows.slice(0, 1))
    save("no_rows", rows.slice(0, 0))
    save("all_null", pa.table({f"c{i}": flat_array(kind, [None] * 70)
                               for i, kind in enumerate(FLAT)}))
    save("integer_decimals", table(DECIMALS + WIDE_DECIMALS),
         store_decimal_as_integer=True)
    save("format_1", table(INTEGERS + STRINGS, 300), version="1.0")
    for unit in "us", "ns":
        kind = pa.timestamp(unit)
        save(f"int96_{unit}", table([kind, kind, pa.list_(kind)]),
             use_deprecated_int96_timestamps=True)


def encodings():
    numbers = INTEGERS + [pa.date32(), pa.timestamp("us"), *CLOCKS[1:],
                          pa.decimal128(9, 2), pa.decimal128(18, 4)]
    fixed = FIXED + [pa.float16(), pa.decimal128(38, 10)]
    for encoding, kinds in {
            "PLAIN": [pa.bool_()] * 3, "RLE": [pa.bool_()] * 5,
            "DELTA_BINARY_PACKED": numbers,
            "DELTA_LENGTH_BYTE_ARRAY": STRINGS + [pa.json_()],
            "DELTA_BYTE_ARRAY": STRINGS + fixed,
            "BYTE_STREAM_SPLIT": numbers + FLOATS + fixed}.items():
        rows = table(kinds + [pa.list_(CHANCE.choice(kinds))])
        for version in VERSIONS:
            save(f"{encoding}_{version}", rows, column_encoding=encoding,
                 use_dictionary=False, data_page_version=version,
                 store_decimal_as_integer=True)
    rows = table(numbers + FLOATS + STRINGS + [pa.list_(pa.string())])
    for version in VERSIONS:
        save(f"fallback_{version}", rows, use_dictionary=True,
             dictionary_pagesize_limit=300, write_batch_size=50,
             data_page_version=version)


def codecs():
    rows = table([pa.int64(), pa.bool_(), pa.string(), pa.null(),
                  pa.list_(pa.float64())])
    for codec, version in itertools.product(CODECS, VERSIONS):
        save(f"{codec}_{version}", rows, compression=codec,
             compression_level=1 if codec == "brotli" else None,
             data_page_version=version, write_page_checksum=True)


def nesting():
    for i in range(12):
        save(f"nested_{i}",
             table(nested_types(FLAT, 5), ROWS if i < 3 else 200),
             use_compliant_nested_type=i % 3 > 0)


def sizes():
    strings = [CHANCE.randbytes(CHANCE.choice([0, 9, 20_000, 200_000])).hex()
               for _ in range(30)]
    long = pa.table({"s": strings + [None, strings[0] + "x" * 2_000_000]})
    save("long_dictionary", long, use_dictionary=True)
    for encoding in "PLAIN", "DELTA_LENGTH_BYTE_ARRAY", "DELTA_BYTE_ARRAY":
        save(f"long_{encoding}", long, use_dictionary=False,
             column_encoding=encoding)
    lists = [[None if i % 11 == 0 else f"s{i}" for i in range(size)]
             for size in (0, 2047, 2048, 2049, 1, 30_000, 0, 4096)]
    for version in VERSIONS:
        save(f"long_lists_{version}", pa.table({"xs": lists, "n": range(8)}),
             data_page_version=version)
    many = table([pa.int64(), pa.string(), pa.list_(pa.int8())], 40_000)
    save("one_page", many, row_group_size=10**6, data_page_size=2**28,
         max_rows_per_page=10**6)
    save("tiny_pages", many.slice(0, ROWS), data_page_size=1,
         write_batch_size=1)
    save("tiny_groups", many.slice(0, 300), row_group_size=1)


def polars():
    import polars as pl
    for codec in "uncompressed", *CODECS[1:]:
        is_full = codec == "zstd"
        kinds = [*COMMON, DICTIONARY, pa.null()]
        kinds = kinds if is_full else CHANCE.sample(kinds, 6)
        rows = table(kinds + nested_types(COMMON, 5), ROWS if is_full else 400)
        pl.from_arrow(rows).write_parquet(
            f"{codec}.parquet", compression=codec,
            row_group_size=CHANCE.choice([150, 2100]),
            data_page_size=CHANCE.choice([100, None]))


def duckdb():
    """Writes the table that the test has DuckDB copy."""
    kinds = COMMON + [pa.uuid(), pa.json_()]
    pq.write_table(table(kinds + nested_types(kinds, 5)), "source")


def ranges():
    kinds = CHANCE.sample(FLAT, 6) + [pa.string()] + nested_types(FLAT, 3)
    rows = table(kinds, 5000)
    save("one_group", rows, row_group_size=5000, max_rows_per_page=300)
    save("one_page", rows, row_group_size=5000, data_page_size=2**28,
         max_rows_per_page=5000)
    save("many_groups", rows, row_group_size=450)


OPERATORS = {"==": operator.eq, "!=": operator.ne, "<": operator.lt,
             "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def is_literal(cell, kind):
    """Returns whether a program can spell exactly this value, as its type.
    M31 refuses to compare a missing cell with the empty string."""
    if cell in (None, "") or is_nan(cell):
        return False
    if IS.is_decimal(kind):
        return len(cell.as_tuple().digits) <= 15
    if IS.is_timestamp(kind):
        return abs(cell * NS_PER[kind.unit]) < 2**63
    return not IS.is_integer(kind) or abs(cell) < 2**63


def conditions(name, column):
    """Yields conditions, each with the numbers of the rows that it keeps."""
    chunks = [flat_cells(chunk) for chunk in column.chunks]
    cells, kind = list(itertools.chain(*chunks)), column.type
    # The bounds of a row group decide whether it is skipped.
    bounds = [pick(present) for chunk in chunks for pick in (min, max)
              if (present := [c for c in chunk if is_literal(c, kind)])]
    literals = [cell for cell in cells if is_literal(cell, kind)]
    for sign, holds in OPERATORS.items():
        if not literals or IS.is_boolean(kind) and sign not in ("==", "!="):
            continue
        literal = CHANCE.choice(CHANCE.choice([bounds, literals]))
        yield (f"r.{name} {sign} {show_flat(literal, kind)}",
               [i for i, cell in enumerate(cells)
                if (sign == "!=" if cell is None else holds(cell, literal))])
    sign = CHANCE.choice(["==", "!="])
    yield (f"r.{name} {sign} None",
           [i for i, cell in enumerate(cells) if OPERATORS[sign](cell, None)])


def filters():
    """Also writes NAME.filters, with a column, a condition and its rows."""
    kinds = [*COMMON, *WIDE_DECIMALS, *FIXED, DICTIONARY]
    for name, count, group in ("sorted", 900, 130), ("unsorted", ROWS, 2100):
        columns = {"n": pa.array(range(count))}
        for i, kind in enumerate(kinds):
            cells = values(kind, count)
            cells = ordered(cells) if name == "sorted" else cells
            columns[f"c{i}"] = flat_array(kind, [
                None if is_null else cell
                for cell, is_null in zip(cells, nulls(count, True))])
        columns["inner"] = array(pa.field("inner", pa.list_(pa.struct(
            {"a": pa.int8(), "b": pa.list_(pa.bool_())}))), count)
        columns["pairs"] = array(pa.field(
            "pairs", pa.map_(pa.int32(), pa.string())), count)
        save(name, pa.table(columns), row_group_size=group,
             store_decimal_as_integer=CHANCE.random() < 0.5)
        path = pathlib.Path(f"{name}.parquet")
        path.with_suffix(".filters").write_text(json.dumps([
            (key, *condition) for key, column in read(path).items()
            if not IS.is_nested(column.type)
            for condition in conditions(key, column)]))


CASES = {case.__name__: case for case in (
    types, encodings, codecs, nesting, sizes, polars, duckdb, ranges, filters)}
if sys.argv[1] != "expect":
    CASES[sys.argv[1]]()
expect()
