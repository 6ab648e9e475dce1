"""The store beside raw LMDB and SQLite; a put beside a search; a backup."""
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile

import processes

ENGINES = ("lmdb", "m31", "sqlite")
FILL = """
fs.addSpace({key: {id: Int}, value: {group: Int, text: String}})
for id in 0..1000000:
  fs.put({id, group: id * 2654435761 % 100000, text: "record \\(id)"})
"""
SEARCH = """
began = clock.ticks()
assert(count(fs.search({group: 5})) == 10)
first = clock.ticks() - began
while fs.status()[0].unindexed > 1000: sys.sleep(1s)
print(first / 1s, (clock.ticks() - began) / 1s)
_ = fs.put({id: -2})
"""
PUTS = """
longest = 0s
while fs.get({id: -2}) == None:
  began = clock.ticks()
  _ = fs.put({id: -1})
  longest = max(longest, clock.ticks() - began)
  sys.sleep(20ms)
print(longest / 1s)
"""


def one_size(bench, engine, count):
    with tempfile.TemporaryDirectory(dir=bench.folder) as folder:
        done = processes.once(
            bench, [bench.tool("store_sizes"), engine, folder, str(count)])
        size = sum(f.stat().st_size for f in pathlib.Path(folder).iterdir())
    return *map(float, done.output.split()), done.megabytes, size / 2**20


def sizes(bench):
    print("  records  engine   k puts/s  index s  look-up us  "
          "memory and map MB  disk MB")
    for count in (10**4, 10**5, 10**6, 10**7):
        rounds = [[one_size(bench, engine, count) for engine in ENGINES]
                  for _ in range(bench.rounds if count < 10**7 else 1)]
        rows = [list(map(statistics.median, zip(*runs)))
                for runs in zip(*rounds)]
        if len({row[3] for row in rows}) != 1:
            raise SystemExit(f"the engines find different records: {rows}")
        for engine, (put, index, find, _, memory, disk) in zip(ENGINES, rows):
            print(f" {count:8}  {engine:7}{count / put / 1e3:10.0f}"
                  f"{index:9.2f}{find * 1e6:12.1f}{memory:19.0f}{disk:9.0f}")
        raw, ours, _ = rows
        bench.goal(f"puts of {count}, in times of LMDB", ours[0] / raw[0], 2)
        bench.goal(f"look-up in {count}, in times of LMDB",
                   ours[2] / raw[2], 1.5)


def first_search(bench):
    filled = processes.once(bench, [bench.shell, "-c", FILL])
    with subprocess.Popen([bench.shell, "-c", PUTS], env=bench.environment,
                          stdout=subprocess.PIPE) as writer:
        searched = processes.once(bench, [bench.shell, "-c", SEARCH])
        first, whole = map(float, searched.output.split())
        print(f"  m31sh: a million puts {filled.seconds:.1f} s, the first "
              f"search {first:.2f} s, all indexed after {whole:.0f} s")
        bench.goal("the longest put meanwhile, s",
                   float(writer.stdout.read()), 1)


def backup(bench):
    data = bench.environment["XDG_DATA_HOME"] + "/m31/store/data.mdb"
    files = (2**30 - os.path.getsize(data)) // 2**23 + 1
    processes.once(bench, [bench.shell, "-c", f"for i in 0..{files}: "
                           'fs.write("/\\(i)", repeat("abcdefgh", 1048576))'])
    commands = (["sh", "-c", 'cp --reflink=never "$0" b && sync b', data],
                [bench.shell, "store", "backup", "b"])

    def timed(command):
        seconds = processes.once(bench, command).seconds
        os.remove(os.path.join(bench.folder, "b"))
        os.sync()
        return seconds

    copy, ours = map(statistics.median, zip(
        *(list(map(timed, commands)) for _ in range(bench.rounds))))
    print(f"  1 GiB: cp and sync {copy:.2f} s, backup {ours:.2f} s")
    bench.goal("backup, in times of cp and sync", ours / copy, 1.5)
    shutil.rmtree(os.path.dirname(data))


def measure(bench):
    print("store: durable puts in batches of 50,000; a look-up finds ten")
    sizes(bench)
    counters = processes.once(bench, [bench.tool("store_bench"), "counters"])
    print("  flushes of counters,", counters.output.splitlines()[-1])
    first_search(bench)
    backup(bench)
