"""Flows over the blocks of a shared store, and the import that stores them.
Two members have one core each, and the shell reaches them over TCP."""
import os
import statistics
import subprocess
import sys
import time

import agent_flows
import replicas
import shaped_network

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
        command = [*self.prefix("shell"), "m31sh", *options, "-c", code]
        with subprocess.Popen(command,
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


class ShapedGroup(PinnedGroup):
    """The shell and each member have a network namespace of their own."""

    def __init__(self, bench, network):
        super().__init__(bench)
        self.network = network
        for name in ("shell", *NAMES):
            network.add_host(name)

    def prefix(self, name):
        return self.network.prefix(name)

    def ip_address(self, name):
        return self.network.addresses[name]


def tunnel_rate(command, count=1):
    """Runs bare tunnels at the same time, and returns their mean MB/s."""
    tunnels = [subprocess.Popen(command, stdout=subprocess.PIPE)
               for _ in range(count)]
    outputs = [each.communicate()[0] for each in tunnels]
    if any(each.returncode for each in tunnels):
        sys.exit(f"failed: {command}")
    return statistics.mean(map(float, outputs))


def megabytes_of(bench, name):
    return os.path.getsize(os.path.join(bench.folder, name)) / 1e6


def import_rate(bench, group):
    """Returns the MB/s of an import, and the shell's peak memory in MB."""
    seconds, _, memory = group.store(FILES["words"])
    return megabytes_of(bench, FILES["words"]) / seconds, memory


def measure_import(bench, group):
    """Two copies cross two tunnels. On shared cores, the rate of two bare
    tunnels that run at the same time is thus the ceiling for an import."""
    command = [bench.tool("tunnel_rate")]
    rounds = [(tunnel_rate(command), tunnel_rate(command, count=2),
               *import_rate(bench, group)) for _ in range(bench.rounds)]
    alone, paired, imported, _ = zip(*rounds)
    tunnel, ceiling, rate, memory = replicas.medians(rounds)
    small = group.store(FILES["csv"])
    print(f"  a bare tunnel: {tunnel:.0f} MB/s; an import with two copies:"
          f" {rate:.0f} MB/s, in {memory:.0f} MB of memory"
          f" ({small[2]:.0f} MB for {FILES['csv']})")
    print(f"  two bare tunnels at the same time: {ceiling:.0f} MB/s each,"
          f" which is {replicas.ratio(paired, alone):.2f} of the rate of one;"
          f" the import reaches {replicas.ratio(imported, paired):.2f} of it")
    bench.goal("import, times a bare tunnel",
               replicas.ratio(alone, imported), 2)


def measure_shaped_import(bench):
    if obstacle := shaped_network.obstacle():
        print("  links of 1 Gbit/s are not measured, because they need network"
              f" namespaces and tc: {obstacle}")
        return
    command = shaped_network.on_shaped_loopback(bench.tool("tunnel_rate"))
    with shaped_network.Network() as network, \
            ShapedGroup(bench, network) as group:
        group.create(NAMES, part="learner")
        rounds = [(tunnel_rate(command), import_rate(bench, group)[0])
                  for _ in range(bench.rounds)]
        total = 1e6 * megabytes_of(bench, FILES["words"]) * bench.rounds
        sent = ", ".join(f"{name} {network.bytes_sent(name) / total:.2f}"
                         for name in ("shell", *NAMES))
    tunnel, rate = replicas.medians(rounds)
    print(f"  over links of 1 Gbit/s, a bare tunnel: {tunnel:.0f} MB/s;"
          f" an import with two copies: {rate:.0f} MB/s")
    print(f"  bytes sent for each imported byte: {sent}")
    bench.goal("import at 1 Gbit/s, times a bare tunnel",
               replicas.ratio(*zip(*rounds)), 2)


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
    measure_shaped_import(bench)


def measure_scale(bench):
    print("blocks: the leader's costs, with simulated members")
    subprocess.run([bench.tool("block_costs"),
                    os.path.join(bench.folder, "block-rows"), "1000", "9315"],
                   check=True)
