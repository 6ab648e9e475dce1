"""Views, merges, labels and watchers of the store, from m31sh."""
import shutil
import statistics
import subprocess

import processes

VIEWS = """
fs.addSpace({key: {id: Int}, value: {n: Int}, opts: {versioning: True}})
for id in 0..100000: fs.put({id, n: 1})
fs.tag("before")
for id in 0..100000: fs.put({id, n: 2})
fn gets(n: Int) -> Duration:
  began = clock.ticks()
  for id in 0..20000: assert fs.get({id: id * 7919 % 100000})?.n == n
  clock.ticks() - began
past, present = sandbox({clock, fs: fs.at("before")}), sandbox({clock, fs})
ratios = sort([past.run(gets, [1]) / present.run(gets, [2]) for _ in 0..7])
sandbox({fs: fs.branch("trial")}).run(() =>
  for id in 0..100000: fs.put({id, n: 3}))
began = clock.ticks()
assert isEmpty(fs.merge("trial"))
print(ratios[3], (clock.ticks() - began) / 1s)
assert fs.count({n: 3}) == 100000
"""
LABELS = """
for i in 0..10000:
  fs.label({id: i}, toMap([("l\\(j)", i * 7919 % 10000) for j in 0..100]))
fn search(from: Int) -> Duration:
  began = clock.ticks()
  assert len(fs.labeled({l50: from..from + 100})) == 100
  clock.ticks() - began
print(sort([search(i * 100) for i in 0..21])[10] / 1ms)
"""
WATCHER = """
changes = fs.watch({id: -1})
print("ready")
for _ in 0..101:
  written = 1ns * changes.recv().stamp
  print((clock.now() - written) / 1ms)
"""
WRITER = "for n in 0..101: (_ = fs.put({id: -1, n}); sys.sleep(23ms))"


def measure(bench):
    print("versions: views, merges, labels and watchers of the store")
    done = processes.once(bench, [bench.shell, "-c", VIEWS])
    ratio, merge = map(float, done.output.split())
    bench.goal("a get in a view, in times of a plain one", ratio, 2)
    bench.goal("merging 100000 rows, s", merge, 3)
    done = processes.once(bench, [bench.shell, "-c", LABELS])
    bench.goal("finding 100 of a million labels, ms", float(done.output), 5)
    with subprocess.Popen([bench.shell, "-c", WATCHER], env=bench.environment,
                          stdout=subprocess.PIPE) as watcher:
        watcher.stdout.readline()
        processes.once(bench, [bench.shell, "-c", WRITER])
        lags = list(map(float, watcher.stdout))
    print(f"  the slowest of {len(lags)} changes: {max(lags):.1f} ms")
    bench.goal("from a write to a watcher in another process, ms",
               statistics.median(lags), 20)
    shutil.rmtree(bench.environment["XDG_DATA_HOME"] + "/m31/store")
