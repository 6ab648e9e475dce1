"""Everyday tasks beside the best of DuckDB and the usual text tools. It
compares processor times, and reports their geometric mean."""
import shutil
import statistics
import subprocess

import processes

ROWS = 500_000
TABLE = f"""create table t as select i as id,
    'shop ' || hash(i, 1) % 90 as shop,
    '/' || ['books', 'toys', 'tools'][(1 + hash(i, 2) % 3)::int] || '/'
        || hash(i, 3) % 50000 as page,
    (1 + hash(i, 4) % 40)::int as n,
    strftime(to_timestamp(1.7e9 + hash(i, 5) % 50000000)::timestamp,
             '%H.%M.%S on %d.%m.%Y') as stamp,
    case when hash(i, 6) % 99 = 0 then 'Denied' else 'fine' end as state
    from range({ROWS}) as r(i);
copy t to 't.csv'; copy t to 't.parquet'; copy t to 't.json' (array);
copy (from t, range(4)) to 't.log' (header false, delimiter ' ', quote '')"""
CSV, LOG = 'files("t.csv") | csv', 'files("t.log")'
STAMP = "strptime(stamp, '%H.%M.%S on %d.%m.%Y')"
# Each has the options and the program of M31, and then its peers. The order
# of the lines does not count.
TASKS = {
    "array": ([], 'files("t.json") | json | flatten | sumBy(.shop, .n)',
              "select shop, sum(n) from 't.json' group by 1"),
    "parse times": (
        [], CSV + ' | countBy(r => time.parseAs(r.stamp, '
        '"%H.%M.%S on %d.%m.%Y").month())',
        f"select month({STAMP}), count(*) from 't.csv' group by 1"),
    "format times": (
        [], CSV + ' | countBy(r => time.ofUnix(r.id * 99).format("%a %b %Y"))',
        "select strftime(make_timestamp(id * 99000000), '%a %b %Y'), count(*)"
        " from 't.csv' group by 1"),
    "print rows": ([], CSV + " | filter(r => r.n > 9)",
                   "from 't.csv' where n > 9"),
    "print CSV": (["--csv"], CSV + " | filter(r => r.n > 9)",
                  "mawk -F, 'NR == 1 || $4 > 9' t.csv"),
    "find text": ([], LOG + ' | filter(line => "Denied" in line)',
                  "grep -F Denied t.log", "rg -F Denied t.log"),
    "find any case": ([], LOG + ' | matches("(?i)denied") | count',
                      "grep -ci denied t.log", "rg -ci denied t.log"),
    "find a pattern": ([], LOG + r' | matches(r"/to\w+/\d*77 3")',
                       r"grep -P '/to\w+/\d*77 3' t.log",
                       r"rg '/to\w+/\d*77 3' t.log"),
    "last lines": ([], LOG + " | last(20)", "tail -n 20 t.log"),
    "count runs": ([], LOG + " | column(3) | sort | countRuns | count",
                   "cut -d' ' -f4 t.log | sort | uniq -c | wc -l"),
    "sample": ([], CSV + " | sample(50) | count",
               "select count(*) from (from 't.csv' using sample 50)"),
    "median": ([], 'files("t.parquet") | parquet | map(.id) | median',
               "select median(id) from 't.parquet'")}


def command_of(duck, peer):
    """Returns None if the peer is not installed."""
    if peer.startswith(("select ", "from ")):
        return [duck, f"copy ({peer}) to '/dev/stdout' (header false, "
                "delimiter '\t', use_tmp_file false)"]
    return shutil.which(peer.split()[0]) and [
        "env", "LC_ALL=C", "sh", "-c", peer]


def ratio_of(bench, duck, name):
    options, program, *peers = TASKS[name]
    commands = {peer: command for peer in peers
                if (command := command_of(duck, peer))}
    if not commands:
        return None
    runs = processes.in_turns(
        bench, {"M31": [bench.shell, *options, "-c", program], **commands})
    if len({tuple(sorted(run.output.splitlines()))
            for run in runs.values()}) > 1:
        raise SystemExit(f"{name}: the answers differ")
    ours = runs.pop("M31").processor_seconds
    best = min(runs, key=lambda peer: runs[peer].processor_seconds)
    theirs = runs[best].processor_seconds
    label = "DuckDB" if commands[best][0] == duck else best.split()[0]
    print(f"  {name:15} M31 {ours:6.3f} s   {label:6} {theirs:6.3f} s"
          f"   {ours / theirs:5.2f}x", flush=True)
    return ours / theirs


def measure(bench):
    duck = bench.tool("m31-duck")
    if subprocess.run([duck], capture_output=True).returncode != 0:
        print("wide: skipped, because this build has no DuckDB")
        return
    print(f"wide: {ROWS:,} rows, processor time", flush=True)
    subprocess.run([duck, TABLE], cwd=bench.folder, check=True)
    ratios = [ratio_of(bench, duck, name) for name in TASKS]
    bench.goal("geometric mean of the times of the best peer",
               statistics.geometric_mean(filter(None, ratios)), 1.0)
