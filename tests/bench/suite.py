"""Every query in summaries/ that reads tables, over CSV and over Parquet. It
compares processor times with DuckDB's, and reports their geometric mean."""
import statistics
import subprocess

import summaries

GOALS = {"csv": 0.5, "parquet": 1.0}


def write_parquet(bench, duck):
    names = {name.removesuffix(".csv") for query in query_names()
             for name in summaries.query(query, "sql").split("'")
             if name.endswith(".csv")}
    subprocess.run([duck, *(f"copy (from '{name}.csv') to '{name}.parquet'"
                            for name in names)], cwd=bench.folder, check=True)


def query_names():
    return sorted(path.stem for path in summaries.QUERIES.glob("*.m31")
                  if ".csv" in path.read_text(encoding="utf-8"))


def ratio_of(bench, duck, name, kind):
    ours, theirs = summaries.compared_runs(bench, duck, name, kind)
    ratio = ours.processor_seconds / theirs.processor_seconds
    print(f"  {name:9} {kind:7} M31 {ours.processor_seconds:5.2f} s"
          f"   DuckDB {theirs.processor_seconds:5.2f} s   {ratio:5.2f}x"
          f"   (wall {ours.seconds:5.2f} s and {theirs.seconds:5.2f} s)",
          flush=True)
    return ratio


def measure(bench):
    duck = bench.tool("m31-duck")
    if subprocess.run([duck], capture_output=True).returncode != 0:
        print("suite: skipped, because this build has no DuckDB")
        return
    print(f"suite: {summaries.ROWS:,} rows, processor time", flush=True)
    summaries.write_tables(bench, duck)
    write_parquet(bench, duck)
    for kind, goal in GOALS.items():
        ratios = [ratio_of(bench, duck, name, kind) for name in query_names()]
        bench.goal(f"{kind}, geometric mean of the times DuckDB",
                   statistics.geometric_mean(ratios), goal)
