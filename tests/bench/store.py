"""The store beside raw LMDB and SQLite; a put beside a search; a backup."""
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile

import processes

ENGINES = ("lmdb", "m31", "sqlite")
# Records, and runs for each round (0: one in all).
SIZES = ((10**4, 10), (10**5, 4), (10**6, 2), (10**7, 0))
BATCH = 50_000  # about what a fibril buffers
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
READS = """
began = clock.ticks()
for group in 0..20000: assert(count(fs.search({group})) == 10)
looked_up = clock.ticks()
assert((fs.space("id") | map(.group) | sum) == 49999500000)
print((looked_up - began) / 20000 / 1s, (clock.ticks() - looked_up) / 1s)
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


def one_size(bench, engine, count, batch):
    with tempfile.TemporaryDirectory(dir=bench.folder) as folder:
        done = processes.once(bench, [bench.tool("store_sizes"), engine,
                                      folder, str(count), str(batch)])
        size = sum(f.stat().st_size for f in pathlib.Path(folder).iterdir())
    return *map(float, done.output.split()), done.megabytes, size / 2**20


def in_turns(bench, count, batch, times):
    return [[one_size(bench, engine, count, batch) for engine in ENGINES]
            for _ in range(max(1, bench.rounds * times))]


def ratio(rounds, column):
    return statistics.median(
        ours[column] / raw[column] for raw, ours, _ in rounds)


def sizes(bench):
    print("  records  engine   k puts/s  index s  look-up us  "
          "memory and map MB  disk MB")
    for count, times in SIZES:
        rounds = in_turns(bench, count, BATCH, times)
        rows = [list(map(statistics.median, zip(*runs)))
                for runs in zip(*rounds)]
        if len({row[3] for row in rows}) != 1:
            raise SystemExit(f"the engines find different records: {rows}")
        for engine, (put, index, find, _, memory, disk) in zip(ENGINES, rows):
            print(f" {count:8}  {engine:7}{count / put / 1e3:10.0f}"
                  f"{index:9.2f}{find * 1e6:12.1f}{memory:19.0f}{disk:9.0f}")
        bench.goal(f"puts of {count}, in times of LMDB", ratio(rounds, 0), 2)
        bench.goal(f"look-up in {count}, in times of LMDB",
                   ratio(rounds, 2), 1.5)
        if count == 10**7:
            bench.goal(f"indexing {count}, in times of SQLite",
                       rows[1][1] / rows[2][1], 2)


def small_batches(bench):
    for batch in (100, 1000, 3000, 10_000):
        bench.goal(f"puts of 100000 by {batch}, in times of LMDB",
                   ratio(in_turns(bench, 10**5, batch, 2), 0), 2)


def counters(bench):
    for increments, flushes in ((100, 300), (1000, 300), (400_000, 15)):
        done = processes.once(bench, [
            bench.tool("store_bench"), "counters", "60000", str(increments),
            str(flushes)])
        print(f"  flushes of {increments} increments,",
              done.output.splitlines()[-1])


def first_search(bench):
    filled = processes.once(bench, [bench.shell, "-c", FILL])
    with subprocess.Popen([bench.shell, "-c", PUTS], env=bench.environment,
                          stdout=subprocess.PIPE) as writer:
        searched = processes.once(bench, [bench.shell, "-c", SEARCH])
        first, whole = map(float, searched.output.split())
        print(f"  m31sh: a million puts {filled.seconds:.1f} s, the first "
              f"search {first:.2f} s, all indexed after {whole:.0f} s")
        bench.goal("the longest put meanwhile, s",
                   float(writer.stdout.read()), 0.5)


def reads(bench):
    processes.once(bench, [bench.shell, "-c",
                           "for id in [-1, -2]: fs.delete({id})"])
    runs = [processes.once(bench, [bench.shell, "-c", READS]).output.split()
            for _ in range(bench.rounds)]
    look_up, scan = (statistics.median(map(float, c)) for c in zip(*runs))
    print(f"  m31sh: a look-up {look_up * 1e6:.0f} us, "
          f"all records as a flow {scan:.2f} s")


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
    print(f"store: durable puts in batches of {BATCH}; a look-up finds ten")
    sizes(bench)
    small_batches(bench)
    counters(bench)
    first_search(bench)
    reads(bench)
    backup(bench)
