"""`sh.map` and `sh.task` beside GNU parallel."""
import os
import pathlib
import shutil

import processes

LINES, TASKS = 400_000, 300
FILTER = """import sys
for line in sys.stdin:
    if sum(ord(c) * i for i, c in enumerate(line * 2)) % 97 == 0:
        sys.stdout.write(line)
"""
COPIES = r"""_ = host.list("in/*") | parallel(f => sh.task(
  "sort \(f) > out/\(f)", reads: [f], writes: ["out/\(f)"], jail: %s))"""


def seconds_of(bench, commands):
    runs = processes.in_turns(bench, commands)
    answers = {run.output for run in runs.values()}
    if len(answers) != 1 or "" in answers:
        raise SystemExit(f"the answers differ: {list(commands)}")
    for name, run in runs.items():
        print(f"  {name:42}{run.seconds:6.2f} s")
    return [run.seconds for run in runs.values()]


def measure_blocks(bench, folder, parallel):
    (folder / "slow.py").write_text(FILTER)
    (folder / "lines").write_text("".join(
        f"{n} GET /page/{n * n} HTTP/1.1 200 a browser of some kind\n"
        for n in range(LINES)))
    ours = ["-c", 'files("lines") | sh.map("/usr/bin/python3 slow.py")']
    one, two, theirs = seconds_of(bench, {
        "sh.map, one copy": [bench.shell, "--processors=1", *ours],
        "sh.map, two copies": [bench.shell, "--processors=2", *ours],
        "parallel --pipepart -k -j2": [*parallel, "--pipepart", "-k", "-j2",
                                       "-a", "lines",
                                       "/usr/bin/python3 slow.py"]})
    bench.goal("sh.map, time of two copies over one", two / one, 1 / 1.8)
    bench.goal("sh.map, times GNU parallel", two / theirs, 1)


def measure_tasks(bench, folder, parallel):
    (folder / "in").mkdir()
    names = [f"in/{number}" for number in range(TASKS)]
    for name in names:
        (folder / name).write_text(f"z\n{name}\n")
    again = ["sh", "-ec", '"$@"; cat out/in/*', "sh"]
    fresh = ["sh", "-ec", 'rm -rf out records; mkdir -p out/in; "$@"', "sh",
             *again]
    ours = [bench.shell, "--store", "./records", "-c"]
    _, _, _, reused = seconds_of(bench, {
        f"{TASKS} jobs of GNU parallel": [
            *fresh, *parallel, "sort {} > out/{}", ":::", *names],
        f"{TASKS} tasks, jail: False": [*fresh, *ours, COPIES % "False"],
        f"{TASKS} tasks": [*fresh, *ours, COPIES % "True"],
        f"{TASKS} tasks that are reused": [*again, *ours, COPIES % "True"]})
    bench.goal("seconds for a run that reuses all tasks", reused, 1)


def measure(bench):
    cores = len(os.sched_getaffinity(0))
    print(f"workflows: whole processes on {cores} cores")
    if not shutil.which("parallel"):
        return print("  not measured, because GNU parallel is missing")
    parallel = ["env", f"PARALLEL_HOME={bench.folder}", "parallel"]
    measure_blocks(bench, pathlib.Path(bench.folder), parallel)
    measure_tasks(bench, pathlib.Path(bench.folder), parallel)
