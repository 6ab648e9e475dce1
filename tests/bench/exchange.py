"""A summary, a join and a sort that two agents save as part files, beside
Dask and Spark. All of them have many processes, so the processor time is that
of the whole machine."""
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
PEERS = {"Dask": os.environ.get("M31_DASK_PYTHON"),
         "Spark": os.environ.get("M31_SPARK_PYTHON")}
ONLY_LOOPBACK = ["unshare", "--map-root-user", "--net", "sh", "-c",
                 'ip link set lo up && exec "$@"', "sh"]
# Sums of quarters are exact in any order.
INPUTS = ["copy (select 'u' || hash(i) % 3000000 as user, i as id,"
          " hash(i + 7) % 2000 / 4 as km, 'c' || i % 97 as city"
          " from range(6000000) t(i)) to 'trips.csv'",
          "copy (select 'u' || i as user, 'k' || i % 50 as country,"
          " i % 80 as age from range(3000000) t(i)) to 'users.csv'"]
JOBS = {"summary": "summarizeBy(.user, g => {n: len(g), km: g.sumBy(.km)})",
        "join": 'joinBy(files("users.csv") | csv, .user)',
        "sort": "sortBy(.user)"}


def busy_s():
    with open("/proc/stat", encoding="ascii") as file:
        user, nice, system = map(int, file.readline().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")


def duck(bench, *statements):
    return subprocess.check_output([bench.tool("m31-duck"), *statements],
                                   cwd=bench.folder)


def answer(bench, job):
    """Returns a digest of the rows, and for a sort of their order."""
    order = "hash(row_number() over (), user)" if job == "sort" else "0"
    return duck(bench, "copy (select count(*), sum(a), sum(b) from"
                f" (select hash(t) as a, {order} as b"
                " from 'out.csv/part-*.csv' t)) to '/dev/stdout'")


def start_agents(bench, stack):
    environment = {**bench.environment, "XDG_RUNTIME_DIR": bench.folder}
    for name in "ab":
        agent = stack.enter_context(subprocess.Popen(
            [bench.tool("m31d"), "--name", name, "--cores", "1"],
            env=environment, stderr=subprocess.PIPE))
        stack.callback(agent.terminate)
        agent.stderr.readline()
    return lambda job: subprocess.check_call(
        [bench.shell, "--connect", "--place=agents", "-c",
         f'files("trips.csv") | csv | {JOBS[job]}'
         ' | host.save("out.csv", parts: True)'],
        cwd=bench.folder, env=environment)


def start_peer(bench, stack, name):
    log = stack.enter_context(open(os.path.join(bench.folder, name), "w+"))
    peer = stack.enter_context(subprocess.Popen(
        [*ONLY_LOOPBACK, PEERS[name], os.path.join(HERE, "exchange_peers.py"),
         name], cwd=bench.folder, text=True, stdin=subprocess.PIPE,
        stdout=subprocess.PIPE, stderr=log))

    def run(job):
        print(job, file=peer.stdin, flush=True)
        if "done\n" not in peer.stdout:
            log.seek(0)
            sys.exit(f"{name} has failed:\n{log.read()}")
    return run


def timed(bench, run, job):
    shutil.rmtree(os.path.join(bench.folder, "out.csv"), ignore_errors=True)
    began, used = time.perf_counter(), busy_s()
    run(job)
    return busy_s() - used, time.perf_counter() - began


def compare(bench, ways, job):
    """The first round checks the answers, and warms the peers up."""
    answers = {}
    for who, run in ways.items():
        timed(bench, run, job)
        answers[who] = answer(bench, job)
    if len(set(answers.values())) != 1:
        sys.exit(f"{job}: the answers differ: {answers}")
    rounds = [{who: timed(bench, run, job) for who, run in ways.items()}
              for _ in range(min(bench.rounds, 3))]
    for who in ways:
        used, took = map(statistics.median,
                         zip(*(each[who] for each in rounds)))
        print(f"  {job:8}{who:6}{used:6.1f} s of processor time, {took:.1f} s")
    if len(ways) > 1:
        bench.goal(f"{job}, in processor times of the faster peer",
                   statistics.median(each.pop("M31")[0] / min(each.values())[0]
                                     for each in rounds), 0.5)


def measure(bench):
    print("exchange: 6 million rows with 2.6 million keys, from CSV to CSV")
    duck(bench, *INPUTS)
    with contextlib.ExitStack() as stack:
        ways = {"M31": start_agents(bench, stack)}
        for name, python in PEERS.items():
            if python:
                ways[name] = start_peer(bench, stack, name)
            else:
                print(f"  M31_{name.upper()}_PYTHON is not set")
        for job in JOBS:
            compare(bench, ways, job)
