"""What a spread space costs the members, beside a whole one in the same store
of five. Both have the options of the paper's Figure 2."""
import statistics
import time

import replicas

NAMES = (*replicas.NAMES, "delta", "epsilon")
RECORDS, BULK, CALLS = 1_000_000, 200_000, 1000
HEAD = """fs.addSpace({key: "%(space)s", value: {freq: Int},
  opts: {partitions: 8, failures: 2, spread: %(spread)s}})
fn key(i: Int): "w\\(i %% %(records)d * 2654435761 %% 4294967311)"
"""
LOAD = """for i in 0..%(records)d: fs.put({%(space)s: key(i), freq: i})
fs.count("%(space)s")"""
# Each has its number of operations, and prints a result that is compared.
PHASES = {
    "a get": (CALLS, """[fs.get({%(space)s: key(i * 19)})?.freq ?? 0
  for i in 0..%(count)d] | sum"""),
    "a single write": (CALLS, """[fs.invoke({%(space)s: key(i * 17),
  freq: Int.incr}).freq for i in 0..%(count)d] | sum"""),
    "a buffered increment": (BULK, """for i in 0..%(count)d:
  fs.invoke({%(space)s: key(i * 7), freq: Int.incr})
fs.get({%(space)s: key(7)})?.freq""")}
GOALS = {"a get": 2, "a single write": 2, "a buffered increment": 1}


def run(group, spread, code, count=0):
    """Returns the output, its seconds, and the processor seconds of each
    member until it has no more to do."""
    def used():
        return [replicas.processor_s(group.pids(name)) for name in NAMES]
    words = {"space": "spread" if spread else "whole", "spread": spread,
             "records": RECORDS, "count": count}
    before, began = used(), time.perf_counter()
    printed = group.code((HEAD + code) % words)
    seconds = time.perf_counter() - began
    replicas.eventually(
        lambda: group.code(HEAD % words + 'fs.shards("%(space)s")'
                           " | sumBy(.behind)" % words) == ["0"],
        "the copies have caught up")
    group.leader()
    return printed, seconds, [b - a for a, b in zip(before, used())]


def compare(bench, group, name):
    count, code = PHASES[name]
    rounds = [[run(group, spread, code, count) for spread in (False, True)]
              for _ in range(bench.rounds)]
    if any(whole[0] != spread[0] for whole, spread in rounds):
        raise SystemExit(f"{name} has another result in a spread space")
    for kind, runs in zip(("whole", "spread"), zip(*rounds)):
        wall, busiest, total = replicas.medians(
            (seconds / count * 1e6, max(used) / count * 1e6,
             sum(used) / count * 1e6) for _, seconds, used in runs)
        print(f"  {name}, {kind}: {wall:.1f} µs; processor time of the "
              f"busiest member {busiest:.1f} µs, of all {total:.1f} µs")
    figure = max if GOALS[name] == 1 else sum
    bench.goal(f"{name}, spread, in times of whole ("
               f"{'the busiest member' if figure is max else 'all members'})",
               statistics.median(figure(spread[2]) / figure(whole[2])
                                 for whole, spread in rounds), GOALS[name])


def measure(bench):
    print(f"spread spaces: five members, and {RECORDS:,} records in a space")
    with replicas.Group(bench) as group:
        for name in NAMES:
            group.add(name)
        group.run("m31d", "join", group.invitation(), "--name", "shell")
        group.run("m31d", "store", "init", on=NAMES[0])
        for spread in (False, True):
            printed, seconds, used = run(group, spread, LOAD)
            if printed != [str(RECORDS)]:
                raise SystemExit(f"the load has stored {printed}")
            print(f"  loading, {'spread' if spread else 'whole'}: "
                  f"{seconds:.1f} s; processor time of the busiest member "
                  f"{max(used):.1f} s, of all {sum(used):.1f} s")
        for name in PHASES:
            compare(bench, group, name)
