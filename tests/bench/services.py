"""A counting service beside a Ray actor, which saves nothing. Each client
waits for its answer before it calls again, and all are in one process."""
import collections
import contextlib
import os
import pathlib
import statistics
import subprocess

import replicas

HERE = pathlib.Path(__file__).resolve().parent
PYTHON = HERE.parent.parent / "build/python-packages/bin/python"
# Ray listens on every interface, so it gets a network of its own.
ISOLATED = ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc",
            "--kill-child", "sh", "-c", 'ip link set lo up && "$@"', "sh"]
LOADS = (1, 1000), (32, 250)
SERVICE = """fn add(total: Int, n: Int): (total + n, total + n)
net.service("%s", add, state: 0)"""
CLIENTS = """counter = net.lookup("/service/%s", Service[Int, Int])
fn client(calls: Int): sum([counter.call(1) for _ in 0..calls])
_ = counter.call(0)
began = clock.ticks()
total = sys.gather([spawn client(%d) for _ in 0..%d]) | sum
print((clock.ticks() - began) / 1s, total)"""
SHARED, LOCAL, RAY = ("three replicas, from another member",
                      "the local store, on one machine", "a Ray actor")


def start_service(stack, group, store, caller):
    stack.callback(group.run, "m31sh", "sessions", "--end", store, on="alpha")
    group.run("m31sh", "--attach", store, "--durable", "--store", store, "-c",
              SERVICE % store, on="alpha")
    return lambda clients, calls: group.run(
        "m31sh", "-c", CLIENTS % (store, calls, clients), on=caller)


def start_actor(stack, bench):
    actor = stack.enter_context(subprocess.Popen(
        [*ISOLATED, PYTHON, "-P", HERE / "ray_counter.py"], text=True,
        env={**os.environ, "RAY_USAGE_STATS_ENABLED": "0",
             "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
             "RAY_ACCEL_ENV_VAR_OVERRIDE_ON_ZERO": "0",
             "GRPC_VERBOSITY": "ERROR", "RAY_TMPDIR": bench.folder},
        stdin=subprocess.PIPE, stdout=subprocess.PIPE))

    def run(clients, calls):
        print(clients, calls, file=actor.stdin, flush=True)
        return actor.stdout.readline()
    run(0, 0)
    return run


def rates_of(ways, rounds, clients, calls):
    rates = collections.defaultdict(list)
    for _ in range(rounds):
        totals = set()
        for name, run in ways.items():
            seconds, total = run(clients, calls).split()
            rates[name].append(clients * calls / float(seconds))
            totals.add(total)
        if len(totals) != 1:
            raise SystemExit(f"the sums of the answers differ: {totals}")
    return rates


def measure(bench):
    print("services: calls of a counter")
    with replicas.Group(bench) as group, contextlib.ExitStack() as stack:
        group.create()
        ways = {SHARED: start_service(stack, group, "shared", "shell"),
                LOCAL: start_service(stack, group, "local", "alpha")}
        if PYTHON.exists():
            ways[RAY] = start_actor(stack, bench)
        alone, many = (rates_of(ways, bench.rounds, *load) for load in LOADS)
    for name in ways:
        print(f"  {name}: {1000 / statistics.median(alone[name]):.2f} ms for "
              f"one call, {statistics.median(many[name]):.0f} calls/s from 32")
    if RAY in ways:
        bench.goal("Ray's rate / that with three replicas",
                   replicas.ratio(many[RAY], many[SHARED]), 1)
