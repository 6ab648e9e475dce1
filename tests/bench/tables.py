"""The fifteen tasks of tables.md, each from files to a count of rows."""
import os
import shutil
import subprocess
import sys

import processes
import session

TABLES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../tables")
sys.path.insert(0, TABLES)
import tasks  # noqa: E402

# DuckDB and Miller, in the order of the tasks.
OTHERS = [
    ("from o left join c using (customer)",
     "join --ur -j customer -f c.csv o.csv"),
    ("pivot (select date_trunc('month', day), region, amount from o) "
     "on region using sum(amount)",
     "put '$m=$day[1:7]' then stats1 -a sum -f amount -g m,region "
     "then reshape -s region,amount_sum o.csv"),
    ("from o qualify row_number() over (partition by region "
     "order by amount desc) <= 3",
     "filter '$amount!=\"\"' then top -n 3 -f amount -g region -a o.csv"),
    ("select *, sum(amount) over (order by id) total from o",
     "fill-empty -v 0 then step -a rsum -f amount o.csv"),
    ("select *, amount / sum(amount) over () as share from o",
     "fill-empty -v 0 then fraction -f amount o.csv"),
    ("select * replace (last_value(amount ignore nulls) over (order by id) "
     "as amount) from o", "fill-down -f amount o.csv"),
    ("select age // 20 * 20, count(*) from c group by 1",
     "put '$b=$age//20*20' then fill-empty then count -g b c.csv"),
    ("select customer, min(day), max(day) from o group by 1",
     "stats1 -a min,max -f day -g customer o.csv"),
    ("select distinct on (customer) * from o order by day desc, id desc",
     "sort -f day then tail -n 1 -g customer o.csv"),
    ("select *, amount - lag(amount) over (order by id) step from o", None),
    ("select date_trunc('week', day), sum(amount) from o group by 1",
     "put '$w=strftime(strptime($day,\"%F\"),\"%W\")' "
     "then stats1 -a sum -f amount -g w o.csv"),
    ("select unnest(quantile_cont(amount, [0.25, 0.5, 0.9])) from o",
     "stats1 -i -a p25,p50,p90 -f amount then reshape -r p -o p,v o.csv"),
    ("unpivot w on * exclude city", "reshape -r '^2' -o name,value w.csv"),
    ("from a join b using (id) where a != b", None),
    ("select lower(trim(name)), count(*) from c group by 1",
     "put '$n=tolower(strip($name))' then count -g n c.csv")]


def commands(bench, task, query, verbs):
    _, ours, theirs, names = task
    made = {"m31": [bench.shell, "-c", tasks.ours(ours, names) + " | count"],
            "pandas": [session.peer_python() or sys.executable, "-c",
                       tasks.pandas(theirs, names) + "print(len(result))"]}
    duck = bench.tool("m31-duck")
    if subprocess.run([duck], capture_output=True).returncode == 0:
        made["DuckDB"] = [
            duck, *(f"create view {t} as from read_csv('{t}.csv', header=1)"
                    for t in names),
            f"create table r as {query}",
            "copy (select count(*) from r) to '/dev/stdout' (header false)"]
    if verbs and shutil.which("mlr"):
        made["Miller"] = ["sh", "-c", f"mlr --icsv --onidx {verbs} | wc -l"]
    return made


def measure(bench):
    subprocess.run([sys.executable, TABLES + "/tasks_test.py"], check=True,
                   env={**os.environ, "M31_BUILD_DIR": bench.build})
    listed = list(tasks.tasks())
    ours, theirs = (sum(len(task[i]) for task in listed) for i in (1, 2))
    sql, verbs = (sum(len(each[i] or "") for each in OTHERS) for i in (0, 1))
    print(f"tables: typed characters: m31 {ours}, pandas {theirs}, "
          f"DuckDB {sql}, Miller {verbs} (13 tasks)")
    bench.goal("characters, times pandas'", ours / theirs, 1.05)
    for rows in (200_000, 2_000_000):
        print(f"  {rows:,} rows; whole processes")
        subprocess.run([sys.executable, "-c", "import tasks; tasks.write_data"
                        f"({bench.folder!r}, {rows})"], cwd=TABLES, check=True)
        all_runs = []
        for task, others in zip(listed, OTHERS):
            runs = processes.in_turns(bench, commands(bench, task, *others))
            if len({each.output for each in runs.values()}) > 1:
                raise SystemExit(f"{task[0]}: the counts differ: {runs}")
            all_runs.append(runs)
            print(f"    {task[0]:29}" + "".join(
                f"{name:>8} {run.seconds:5.2f} s {run.megabytes:4.0f} MB"
                for name, run in runs.items()), flush=True)
        ours, theirs = (sum(runs[name].seconds for runs in all_runs)
                        for name in ("m31", "pandas"))
        bench.goal(f"{rows:,} rows, times pandas", ours / theirs, 1)
