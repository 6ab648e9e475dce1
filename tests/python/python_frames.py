"""Random DataFrames of pandas and Polars, with many dtypes and labels."""
import datetime
import importlib.util
import uuid
from decimal import Decimal

import numpy
import pandas

WORDS = ["", "NA", "b", "a", "é", "007"]
DECIMALS = [Decimal("0.10"), Decimal("-12345678901234567890123.45")]
TIMES = [datetime.datetime(2024, 3, 1, 12), datetime.datetime(1960, 1, 2)]
DISTANT = [*TIMES, datetime.datetime(9999, 12, 30)]
DAYS = [each.date() for each in DISTANT]
CLOCKS = [datetime.time(), datetime.time(1, 2, 3, 4)]
DURATIONS = [datetime.timedelta(days=-3), datetime.timedelta(seconds=1)]
UNSIGNED = [7, 2**63 + 1, 2**64 - 1]
# Each has a dtype and some of its values. The first list cannot have gaps.
FULL = [("int64", [-2**63, 5, 2**53 + 1]), ("int8", [-128, 3]),
        ("uint64", UNSIGNED), ("uint32", [0, 9]), ("bool", [True, False]),
        ("interval[int64, left]", [pandas.Interval(1, 2, "left")])]
WITH_GAPS = [
    ("float64", [0.1, 2.0, numpy.inf]), ("float32", [0.1, 3]),
    ("Int64", [1, 2**53 + 1]), ("UInt8", [0, 255]), ("UInt64", UNSIGNED),
    ("Float32", [0.1]), ("boolean", [True, False]), ("string", WORDS),
    (pandas.Series(WORDS).dtype, WORDS), ("timedelta64[ns]", DURATIONS),
    ("datetime64[ns]", [*TIMES, pandas.Timestamp(1)]),
    ("datetime64[ns, Europe/Berlin]", TIMES), ("datetime64[ns, UTC]", TIMES),
    ("period[M]", ["2024-03", "1999-12"]),
    *[(object, each) for each in (
        WORDS, DECIMALS, DAYS, CLOCKS, DISTANT, [1, 2.5, "x"], [2**80, 1],
        [b"\xff"], [True, False], [(1, "a")], [uuid.UUID(int=7)],
        [pandas.Timestamp(1)])],
    *[(pandas.CategoricalDtype(each, is_ordered), list(each))
      for is_ordered in (False, True) for each in (
          WORDS, [3, 2**53 + 1], TIMES, DECIMALS, [0.5, 2], [True, False],
          pandas.interval_range(0.1, 2.1, 3))]]
if int(pandas.__version__.split(".")[0]) >= 2:
    WITH_GAPS += [("datetime64[s]", DISTANT), ("timedelta64[ms]", DURATIONS),
                  ("datetime64[us, +05:30]", DISTANT)]
    # Debian 13 has pandas 2 without pyarrow.
    if importlib.util.find_spec("pyarrow"):
        WITH_GAPS += [("int32[pyarrow]", [1, 2]), ("date32[pyarrow]", DAYS)]


def pandas_series(rng, rows):
    number = rng.randrange(len(FULL + WITH_GAPS))
    dtype, values = (FULL + WITH_GAPS)[number]
    gaps = 0 if number < len(FULL) else rng.choice([0, 0.3, 1])
    places = [-1 if rng.random() < gaps else rng.randrange(len(values))
              for _ in range(rows)]
    if values is UNSIGNED:  # pandas 1.5 would convert a list through floats.
        values = numpy.array(values, "uint64")
    series = pandas.Series(values, dtype=dtype).reindex(places)
    return series.reset_index(drop=True)


def pandas_labels(rng, count):
    def level():
        series = pandas_series(rng, count)
        return pandas.Index(series, dtype=series.dtype, tupleize_cols=False)
    name = rng.choice([None, None, "a", 1])
    return rng.choice([
        lambda: pandas.RangeIndex(count, name=name),
        lambda: pandas.Index(rng.choices(range(500), k=count), name=name),
        lambda: pandas.Index(rng.choices(WORDS, k=count), name=name),
        lambda: pandas.date_range("2024-03-01", periods=count, name=name),
        lambda: level().rename(name),
        lambda: pandas.MultiIndex.from_arrays(
            [rng.choices(WORDS, k=count), rng.choices(TIMES, k=count)],
            names=[name, None])])()


def pandas_frame(rng):
    rows, columns = rng.choice([0, 1, 2, 9, 9]), rng.randrange(1, 6)
    frame = pandas.DataFrame(
        {number: pandas_series(rng, rows) for number in range(columns)})
    frame.index = pandas_labels(rng, rows)
    frame.columns = pandas_labels(rng, columns)
    return frame


def polars_type(rng, depth=2):
    """Returns a dtype, and a function that makes its values."""
    import polars as pl
    gaps = rng.choice([0, 0, 0.3, 0.3, 1])
    dtype, values = rng.choice([
        (pl.UInt64, UNSIGNED), (pl.Int8, [-128, 3]), (pl.Int64, [2**53 + 1]),
        (pl.Float32, [0.1]), (pl.Float64, [0.1, 2.0]), (pl.String, WORDS),
        (pl.Boolean, [True, False]), (pl.Binary, [b"", b"\xff"]),
        (pl.Decimal(30, 2), DECIMALS), (pl.Decimal(9, 0), [Decimal(4)]),
        (pl.Categorical, WORDS), (pl.Enum(WORDS), WORDS), (pl.Date, DAYS),
        (pl.Time, CLOCKS), (pl.Datetime("ms"), DISTANT), (pl.Null, [None]),
        (pl.Datetime("ns"), TIMES), (pl.Datetime("us", "Asia/Tokyo"), TIMES),
        (pl.Duration("us"), DURATIONS), (pl.Array(pl.Int16, 2), [[1, None]])])
    if depth and rng.random() < 0.3:
        inner, make = polars_type(rng, depth - 1)
        dtype, values = rng.choice([
            (pl.List(inner), [[], [make()], [make(), make()]]),
            (pl.Struct({"x": inner}), [{"x": make()}, {"x": make()}])])
    return dtype, lambda: None if rng.random() < gaps else rng.choice(values)


def polars_frame(rng):
    import polars
    rows = rng.choice([0, 1, 2, 9, 9])
    return polars.DataFrame({
        name: polars.Series([make() for _ in range(rows)], dtype=dtype)
        for name in rng.sample(WORDS[1:], 3)
        for dtype, make in [polars_type(rng)]})
