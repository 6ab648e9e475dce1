"""Flows over the blocks of a shared store, and the import that stores them.
Two members have one core each, and the shell reaches them over TCP."""
import os
import statistics
import subprocess
import sys
import time

import agent_flows
import replicas

FILES = {"words": "words.txt", "json": "events.jsonl", "csv": "orders.csv"}
NAMES = replicas.NAMES[:2]
SHARED = ("--connect", NAMES[0], "--store", "shared")


class PinnedGroup(replicas.Group):
    def start(self, name, *options):
        cores = os.sched_getaffinity(0)
        os.sched_setaffinity(0, [sorted(cores)[NAMES.index(name) - 1]])
        try:
            super().start(name, "--cores", "1", *options)
        finally:
            os.sched_setaffinity(0, cores)

    def timed(self, code, *options):
        """Returns the seconds, the output and the megabytes of a shell."""
        began = time.perf_counter()
        with subprocess.Popen(["m31sh", *options, "-c", code],
                              stdout=subprocess.PIPE, cwd=self.bench.folder,
                              env=self.environment()) as process:
            output = process.stdout.read()
            _, status, used = os.wait4(process.pid, 0)
        if status:
            sys.exit(f"failed: {code}")
        return time.perf_counter() - began, output, used.ru_maxrss / 1024

    def store(self, name):
        """A file that is stored already would not be sent again."""
        self.code(f'fs.remove("/{name}*")')
        return self.timed(f'fs.import(files("{name}"))', *SHARED)


def measure_import(bench, group):
    path = os.path.join(bench.folder, FILES["words"])
    megabytes = os.path.getsize(path) / 1e6
    rounds = [(float(subprocess.check_output([bench.tool("tunnel_rate")])),
               group.store(FILES["words"])) for _ in range(bench.rounds)]
    tunnel, stored = (statistics.median_low(each) for each in zip(*rounds))
    small = group.store(FILES["csv"])
    print(f"  a bare tunnel: {tunnel:.0f} MB/s; an import with two copies:"
          f" {megabytes / stored[0]:.0f} MB/s, in {stored[2]:.0f} MB of memory"
          f" ({small[2]:.0f} MB for {FILES['csv']})")
    bench.goal("import, times a bare tunnel",
               statistics.median(rate * run[0] / megabytes
                                 for rate, run in rounds), 2)


def measure_flow(bench, group, name):
    local = agent_flows.QUERIES[name]
    stored = local.replace('files("', 'fs.files("/')
    rounds = [(group.timed(local, "--processors", "2"),
               group.timed(stored, *SHARED)) for _ in range(bench.rounds)]
    if len({run[1] for each in rounds for run in each}) != 1:
        sys.exit(f"{name}: the answers differ: {rounds}")
    here, there = (statistics.median(run[0] for run in each)
                   for each in zip(*rounds))
    print(f"  {name:6} local files {here:5.2f} s   blocks {there:5.2f} s")
    bench.goal(f"{name}, blocks, times local files",
               statistics.median(b[0] / a[0] for a, b in rounds), 1.3)


def measure(bench):
    """The files of the other flows have to be there."""
    print("stored flows: two members of one core, beside one shell with two")
    with PinnedGroup(bench) as group:
        group.create(NAMES, part="learner")
        measure_import(bench, group)
        group.store(FILES["json"])
        for name in FILES:
            measure_flow(bench, group, name)


def measure_scale(bench):
    print("blocks: the leader's costs, with simulated members")
    subprocess.run([bench.tool("block_costs"),
                    os.path.join(bench.folder, "block-rows"), "1000", "9315"],
                   check=True)
