"""Saving, sorting on disk and Parquet, compared with DuckDB and GNU sort.

The tables are those of summaries.py, and M31_BENCH_ROWS sets their size too.
"""
import filecmp
import os
import subprocess

import processes
import summaries

REWRITE = ('files("groups.csv") | csv | filter(r => r.v1 > 1) | '
           'map(r => {...r, v4: r.v1 * r.v2}) | host.save("ours.csv")')
TABLES = {
    "rewrite": (REWRITE,
                "select *, v1 * v2 v4 from 'groups.csv' where v1 > 1"),
    "sort": ('files("x.csv") | csv | sortBy(r => (r.v1, r.id3)) | '
             'host.save("ours.csv")', "from 'x.csv' order by v1, id3")}
SUM = 'files("groups.{0}") | {0} | filter(r => r.v1 > 2) | sumBy(.id1, .v3)'
# With the usual number of rows, these lines have 2 GB.
LINES = """copy (select
  printf('198.51.100.%d - [%d] "GET /shop/%x HTTP/1.1" %d '
  || '"a client that is being tested/1.0"', hash(i) % 250,
  1700000000 + i // 50, hash(i + 1), hash(i + 2) % 90000) from range({}) t(i))
  to 'lines.txt' (header false, quote '', delimiter '\t')"""
EVENTS = """copy (select 'u' || hash(i) % ({0} // 2) as user,
  hash(i + 7) % 10000 / 4 as amount from range({0}) t(i)) to 'events.csv'"""
USERS = ('files("events.csv") | csv | summarizeBy(.user, g => '
         '{n: len(g), total: g.sumBy(.amount)}) | host.save("ours.csv")')


def compare(bench, name, commands, goal):
    """The commands print their answers, or write the two files."""
    printed = {processes.once(bench, each).output
               for each in commands.values()}
    written = [os.path.join(bench.folder, each)
               for each in ("ours.csv", "theirs.csv")]
    if not (filecmp.cmp(*written, shallow=False) if printed == {""}
            else len(printed) == 1):
        raise SystemExit(f"{name}: the answers differ")
    runs = processes.in_turns(bench, commands)
    (_, ours), (peer, theirs) = runs.items()
    print(f"  {name:8}" + "".join(
        f"   {who} {run.seconds:5.2f} s {run.megabytes:4.0f} MB"
        for who, run in runs.items()), flush=True)
    bench.goal(f"{name}, times {peer}", ours.seconds / theirs.seconds, goal)


def in_shell(bench, code, *options):
    return [bench.shell, *options, "-c", code]


def measure_parquet(bench, duck, name):
    subprocess.run([duck, "copy (from 'groups.csv') to 'groups.parquet'"],
                   cwd=bench.folder, check=True)
    compare(bench, name, {"Parquet": in_shell(bench, SUM.format("parquet")),
                          "CSV": in_shell(bench, SUM.format("csv"))}, 1)


def measure_conversion(bench, duck, kind):
    """The processor time includes that of the helper processes."""
    source = f"groups.{kind}"
    commands = {
        "M31": in_shell(bench, f'files("{source}") | {kind} | '
                        'host.save("ours.parquet")'),
        "DuckDB": [duck, f"copy (from '{source}') to 'theirs.parquet'"]}
    for command in commands.values():
        processes.once(bench, command)
    for name in "ours", "theirs":
        processes.once(
            bench, [duck, f"copy (from '{name}.parquet') to '{name}.csv'"])
    if not filecmp.cmp(os.path.join(bench.folder, "ours.csv"),
                       os.path.join(bench.folder, "theirs.csv"), False):
        raise SystemExit(f"{kind} to Parquet: the answers differ")
    runs = processes.in_turns(bench, commands)
    print(f"  {kind:7} to Parquet" + "".join(
        f"   {who} {run.seconds:5.2f} s ({run.processor_seconds:5.2f} s of "
        f"processor time) {run.megabytes:4.0f} MB"
        for who, run in runs.items()), flush=True)
    ours, theirs = runs.values()
    bench.goal(f"{kind} to Parquet, times DuckDB",
               ours.seconds / theirs.seconds, 1.3)


def measure_large_summary(bench, duck):
    """DuckDB has no limit on its memory, and writes groups in any order."""
    def run(command):
        return subprocess.run(command, cwd=bench.folder, check=True,
                              stdout=subprocess.PIPE).stdout

    commands = {
        "M31": in_shell(bench, USERS, "--memory", "200MB"),
        "DuckDB": [duck, "copy (select user, count(*) n, sum(amount) total "
                   "from 'events.csv' group by 1) to 'theirs.csv'"]}
    run([duck, EVENTS.format(3 * summaries.ROWS)])
    for command in commands.values():
        run(command)
    if len({run(["sh", "-c", f"LC_ALL=C sort {name}.csv | cksum"])
            for name in ("ours", "theirs")}) > 1:
        raise SystemExit("users: the answers differ")
    runs = processes.in_turns(bench, commands)
    run([duck, EVENTS.format(30 * summaries.ROWS)])
    runs["M31 x10"] = processes.once(bench, commands["M31"])
    print("  users   " + "".join(
        f"   {who} {each.seconds:5.2f} s {each.megabytes:4.0f} MB"
        for who, each in runs.items()), flush=True)
    ours, theirs, larger = (each.processor_seconds for each in runs.values())
    bench.goal("users, processor time, times DuckDB", ours / theirs, 2)
    bench.goal("users, growth with ten times the rows", larger / ours, 12)


def measure(bench):
    duck = bench.tool("m31-duck")
    if subprocess.run([duck], capture_output=True).returncode != 0:
        print("saving: skipped, because this build has no DuckDB")
        return
    print(f"saving: {summaries.ROWS:,} rows, whole processes on "
          f"{len(os.sched_getaffinity(0))} cores", flush=True)
    summaries.write_tables(bench, duck)
    for name, (code, query) in TABLES.items():
        compare(bench, name, {
            "M31": in_shell(bench, code),
            "DuckDB": [duck, f"copy ({query}) to 'theirs.csv'"]}, 1.5)
    measure_large_summary(bench, duck)
    measure_parquet(bench, duck, "sum")
    for kind in "csv", "parquet":
        measure_conversion(bench, duck, kind)
    summaries.repeat_rows(os.path.join(bench.folder, "groups.csv"), 1, 10)
    measure_parquet(bench, duck, "sum x10")
    bench.goal("rewrite, MB with ten times the rows",
               processes.once(bench, in_shell(bench, REWRITE)).megabytes, 100)
    subprocess.run([duck, LINES.format(10 * summaries.ROWS)],
                   cwd=bench.folder, check=True)
    compare(bench, "lines", {
        "M31": in_shell(bench, 'files("lines.txt") | sort | '
                        'host.save("ours.csv")', "--memory", "256MB"),
        "GNU sort": ["env", "LC_ALL=C", "sort", "-S", "256M",
                     "-o", "theirs.csv", "lines.txt"]}, 1)
