"""Nine group summaries and joins, compared with DuckDB.

The queries and the generator of their tables are in summaries/.
M31_BENCH_ROWS sets the number of rows. The goals are meant for the default.
"""
import itertools
import math
import os
import pathlib
import re
import subprocess

import processes

QUERIES = pathlib.Path(__file__).with_suffix("")
ROWS = int(float(os.environ.get("M31_BENCH_ROWS") or 2e6))
# The goal of each query is a multiple of DuckDB's time.
GOALS = {"brc": 1.0, "tpch01": 1.0, "tpch03": 1.0, "join2": 1.0,
         "group02": 1.5, "group05": 1.5, "group08": 1.5, "distinct": 1.5,
         "join5": 1.5}
# These have few groups, so their memory must not grow with their input. Each
# reads one file, which has this number of header lines.
BOUNDED = {"brc": ("measurements.txt", 0), "tpch01": ("lineitem.csv", 1)}
BOUNDED_MB = 100


def query(name, language):
    return (QUERIES / f"{name}.{language}").read_text(encoding="utf-8")


def write_tables(bench, duck):
    subprocess.run([duck, f"create macro row_count() as {ROWS}",
                    query("data", "sql")], cwd=bench.folder, check=True)


def are_same_cells(ours, theirs):
    """DuckDB's sums of Floats are not exact, so Floats may differ a little."""
    if ours == theirs or ours.isdigit() and theirs.isdigit():
        return ours == theirs
    try:
        return math.isclose(float(ours), float(theirs), rel_tol=1e-9,
                            abs_tol=1e-12)
    except ValueError:
        return False


def compare_answers(name, ours, theirs):
    """The order of the rows only counts if the SQL query specifies one."""
    tables = [[line.split("\t") for line in output.splitlines()]
              for output in (ours, theirs)]
    if "order by" not in query(name, "sql"):
        tables = [sorted(rows) for rows in tables]
    if not any(tables):
        raise SystemExit(f"{name}: the answer is empty; use more rows")
    for left, right in itertools.zip_longest(*tables, fillvalue=[]):
        if len(left) != len(right) or not all(map(are_same_cells, left,
                                                  right)):
            raise SystemExit(f"{name}: M31 prints the row {left} where "
                             f"DuckDB prints {right}")


def compared_runs(bench, duck, name, kind="csv"):
    code, sql = (query(name, language).replace("csv", kind)
                 for language in ("m31", "sql"))
    if kind == "parquet":  # Its columns have types, so dates are no strings.
        sql = re.sub(r", types=\{.*?\}", "", sql)
        code = re.sub(r'"(\d{4})-0?(\d+)-0?(\d+)"', r"time.date(\1, \2, \3)",
                      code)
    commands = {
        "M31": [bench.shell, "-c", code],
        "DuckDB": [duck, f"copy ({sql}) to '/dev/stdout' "
                         "(header false, delimiter '\t')"]}
    compare_answers(name, *(processes.once(bench, command).output
                            for command in commands.values()))
    return processes.in_turns(bench, commands).values()


def measure_query(bench, duck, name):
    ours, theirs = compared_runs(bench, duck, name)
    ratio = ours.seconds / theirs.seconds
    print(f"  {name:9} M31 {ours.seconds:5.2f} s {ours.megabytes:5.0f} MB"
          f"   DuckDB {theirs.seconds:5.2f} s {theirs.megabytes:5.0f} MB"
          f"   {ratio:5.2f}x", flush=True)
    bench.goal(f"{name}, times DuckDB", ratio, GOALS[name])
    bench.goal(f"{name}, times DuckDB's memory",
               ours.megabytes / theirs.megabytes, 2)
    if name in BOUNDED:
        bench.goal(f"{name}, MB", ours.megabytes, BOUNDED_MB)
    return ours.megabytes


def repeat_rows(path, header_lines, times):
    """Rewrites a file in place so that it has its rows that many times."""
    with open(path, "rb") as source, open(path, "ab") as target:
        start = sum(len(source.readline()) for _ in range(header_lines))
        end = os.path.getsize(path)
        for _ in range(times - 1):
            source.seek(start)
            while block := source.read(min(1 << 20, end - source.tell())):
                target.write(block)


def measure_ten_times(bench, name):
    file_name, header_lines = BOUNDED[name]
    path = os.path.join(bench.folder, file_name)
    repeat_rows(path, header_lines, 10)
    run = processes.once(bench, [bench.shell, "-c", query(name, "m31")])
    os.remove(path)
    print(f"  {name:9} M31 {run.seconds:5.2f} s {run.megabytes:5.0f} MB"
          "   with ten times the rows", flush=True)
    bench.goal(f"{name}, MB with ten times the rows", run.megabytes,
               BOUNDED_MB)


def measure(bench):
    duck = bench.tool("m31-duck")
    if subprocess.run([duck], capture_output=True).returncode != 0:
        print("summaries: skipped, because this build has no DuckDB")
        return
    print(f"summaries: {ROWS:,} rows, whole processes on "
          f"{len(os.sched_getaffinity(0))} cores", flush=True)
    write_tables(bench, duck)
    megabytes = {name: measure_query(bench, duck, name) for name in GOALS}
    for name in BOUNDED:
        # A query that has already missed its goal could exhaust the memory.
        if megabytes[name] <= BOUNDED_MB:
            measure_ten_times(bench, name)
