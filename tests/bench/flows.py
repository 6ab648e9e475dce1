"""Six everyday flows on one core and on all, beside DuckDB."""
import os
import re
import resource
import subprocess
import time

import agent_flows
import flow_spellings
import processes
import stored_flows

# The flow, the same in SQL, and the goal as a multiple of DuckDB's time.
FLOWS = [
    ('files("orders.csv") | csv | sumBy(.city, .amount) | top(3)',
     "select city, sum(amount) from 'orders.csv' group by 1 "
     "order by 2 desc limit 3", 0.6),
    ('files("orders.csv") | csv'
     ' | filter(r => r.amount > 250 and r.note == "ok")'
     " | sumBy(r => r.day[0..7], r => r.amount * 2) | top(3)",
     "select strftime(day, '%Y-%m'), sum(amount * 2) from 'orders.csv' "
     "where amount > 250 and note = 'ok' group by 1 "
     "order by 2 desc limit 3", 1.0),
    ('files("events.jsonl") | json | filter(e => e.status == 500)'
     " | sumBy(.city, .ms) | top(3)",
     "select city, sum(ms) from 'events.jsonl' where status = 500 "
     "group by 1 order by 2 desc limit 3", 1.0),
    ('files("logs/*.gz") | lines | filter(l => " 404 " in l)'
     " | map(l => l.split()[0]) | freq | top(3)",
     "select split_part(l, ' ', 1), count(*) from read_csv('logs/*.gz', "
     "columns={l: 'text'}, delim='\x01', quote='', header=false, "
     "auto_detect=false) where l like '% 404 %' group by 1 "
     "order by 2 desc, 1 limit 3", 1.0),
    ('files("orders.csv") | csv | topBy(.amount, 3)',
     "from 'orders.csv' order by amount desc, id limit 3", 1.5),
    ('files("orders.csv") | csv | countBy(.user) | top(3)',
     "select user, count(*) from 'orders.csv' group by 1 "
     "order by 2 desc, 1 limit 3", 1.3)]
NAMES = ["csv | sumBy", "csv | filter | sumBy", "json | filter | sumBy",
         "8 .gz | filter | map | freq", "csv | topBy", "csv | countBy"]

DATA = r"""
mawk 'BEGIN { srand(7); print "id,day,city,user,amount,note"
  for (i = 0; i < 5000000; i++)
    printf "%d,2026-%02d-%02d,city%d,u%d,%d.%02d,%s\n", i, 1 + i % 12,
      1 + i % 28, rand() * 200, rand() * 1000000, rand() * 500, rand() * 100,
      (i % 50 ? "ok" : "\"late, by a day\"") }' >orders.csv
mawk 'BEGIN { srand(8); for (i = 0; i < 3000000; i++)
  printf "{\"id\":%d,\"city\":\"city%d\",\"status\":%d,\"ms\":%d," \
    "\"tags\":[\"a\",\"b\"],\"path\":\"/shop/item/%d\"}\n", i, rand() * 200,
    (rand() < 0.1 ? 500 : 200), rand() * 900, rand() * 50000 }' >events.jsonl
mkdir logs
for k in 0 1 2 3 4 5 6 7; do
  mawk -v k=$k 'BEGIN { srand(k); for (i = 0; i < 400000; i++)
    printf "192.0.2.%d - - [26/Dec/2026:05:%02d:%02d +0000] " \
      "\"GET /item/%d HTTP/1.1\" %d %d\n", rand() * 250, i % 60, i % 59,
      rand() * 5000, (rand() < 0.05 ? 404 : 200), rand() * 9000 }' |
    gzip -1 >logs/access$k.log.gz
done
"""


def answer_of(output):
    """DuckDB's sums of Floats are not exact, so they are rounded."""
    def cell(text):
        try:
            return round(float(text), 1)
        except ValueError:
            return text
    return [cell(each) for each in re.findall(r'[^\s,"]+', output)]


def serial_share(bench, flow):
    """Returns the share of the processor time that more cores cannot divide.
    That is the time of the main thread, which owns the flow, or that of the
    threads that read the files, whichever is more."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    threads = {}
    with subprocess.Popen([bench.shell, "-c", flow], cwd=bench.folder,
                          env=bench.environment,
                          stdout=subprocess.DEVNULL) as process:
        tasks = f"/proc/{process.pid}/task"
        while process.poll() is None:
            try:
                for task in os.listdir(tasks):
                    with open(f"{tasks}/{task}/schedstat") as times, \
                            open(f"{tasks}/{task}/comm") as name:
                        threads[task] = (name.read().strip(),
                                         int(times.read().split()[0]) / 1e9)
            except (OSError, IndexError):
                pass
            time.sleep(0.005)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    total = sum(after[:2]) - sum(before[:2])
    owner = threads.pop(str(process.pid))[1]
    readers = sum(used for name, used in threads.values()
                  if name != "m31-mapper")
    return max(owner, readers) / total


def measure(bench):
    subprocess.run(["sh", "-ec", DATA], cwd=bench.folder, check=True)
    duck = bench.tool("m31-duck")
    has_duck = subprocess.run([duck], capture_output=True).returncode == 0
    print(f"flows: whole processes on {len(os.sched_getaffinity(0))} cores"
          + ("" if has_duck else "; this build has no DuckDB"))
    for name, (flow, query, goal) in zip(NAMES, FLOWS):
        commands = {"one": [bench.shell, "--processors", "1", "-c", flow],
                    "all": [bench.shell, "-c", flow]}
        if has_duck:
            commands["DuckDB"] = [
                duck, f"copy ({query}) to '/dev/stdout' (header false)"]
        runs = processes.in_turns(bench, commands)
        answers = [answer_of(run.output) for run in runs.values()]
        if any(each != answers[0] for each in answers):
            raise SystemExit(f"{name}: the answers differ: {runs}")
        share = serial_share(bench, flow)
        print(f"  {name:28}" + "".join(
            f"{who:>7} {run.seconds:5.2f} s {run.megabytes:4.0f} MB"
            for who, run in runs.items())
            + f"   serial {share:.0%}: at most {min(16, 1 / share):.1f}x"
            " on 16 cores", flush=True)
        ours = runs["all"]
        bench.goal(f"{name}, times one core",
                   ours.seconds / runs["one"].seconds, 1.1)
        if has_duck:
            bench.goal(f"{name}, times DuckDB",
                       ours.seconds / runs["DuckDB"].seconds, goal)
        if name != NAMES[-1]:
            bench.goal(f"{name}, MB", ours.megabytes, 100)
    flow_spellings.measure(bench)
    agent_flows.measure(bench)
    stored_flows.measure(bench)
