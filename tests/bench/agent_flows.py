"""Flows on agents, beside Dask and in the simulator. The agents run on this
machine with one core each, and read the files by themselves."""
import os
import statistics
import subprocess
import sys
import time

import books

HERE = os.path.dirname(os.path.abspath(__file__))
DASK = os.environ.get("M31_DASK_PYTHON")
QUERIES = {
    "words": 'files("words.txt") | split | freq | top(3)',
    "json": 'files("events.jsonl") | json | filter(e => e.status == 500)'
            " | sumBy(.city, .ms) | top(3)",
    "csv": 'files("orders.csv") | csv'
           ' | filter(r => r.amount > 250 and r.note == "ok")'
           " | sumBy(r => r.day[0..7], r => r.amount * 2) | top(3)"}


def used_by(pid):
    """Returns the processor time of an agent and of its ended children."""
    with open(f"/proc/{pid}/stat", encoding="ascii") as file:
        fields = file.read().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def has_mappers(pid):
    return subprocess.run(["pgrep", "-P", str(pid), "m31d-splits"],
                          capture_output=True).returncode == 0


def on_agents(bench, count, query):
    """Returns the seconds from the start of the agents to the answer, the
    shell's share of all processor time, and the answer."""
    environment = {**bench.environment, "XDG_RUNTIME_DIR": bench.folder}
    began = time.perf_counter()
    running = [subprocess.Popen(
        ["taskset", "-c", str(core), bench.tool("m31d"), "--name", f"n{core}",
         "--cores", "1"], env=environment, stderr=subprocess.PIPE)
        for core in sorted(os.sched_getaffinity(0))[:count]]
    try:
        for agent in running:
            agent.stderr.readline()
        with subprocess.Popen(
                [bench.shell, "--connect", "--place=agents", "-c", query],
                cwd=bench.folder, env=environment, text=True,
                stdout=subprocess.PIPE) as process:
            answer = process.stdout.read()
            used = os.wait4(process.pid, 0)[2]
        seconds = time.perf_counter() - began
        while any(has_mappers(agent.pid) for agent in running):
            time.sleep(0.05)
        own = used.ru_utime + used.ru_stime
        others = sum(used_by(agent.pid) for agent in running)
        return seconds, own / (own + others), answer
    finally:
        for agent in running:
            agent.terminate()
            agent.communicate()


def on_dask(bench, name):
    began = time.perf_counter()
    with subprocess.Popen([DASK, os.path.join(HERE, "dask_flows.py"), name],
                          cwd=bench.folder, text=True,
                          stdout=subprocess.PIPE) as process:
        answer = process.stdout.readline()
        return time.perf_counter() - began, 0, answer


def write_words(bench):
    text = b"\n".join(data for _, data in books.all_books() if data.isascii())
    with open(os.path.join(bench.folder, "words.txt"), "wb") as file:
        while file.tell() < 1e9:
            file.write(text + b"\n")


def measure(bench):
    """The other files of the flows benchmark have to be there."""
    write_words(bench)
    print("flows on agents: from the start of the cluster to the answer"
          + ("" if DASK else "; M31_DASK_PYTHON names no Python with Dask"))
    for name, query in QUERIES.items():
        ways = {"one agent": lambda: on_agents(bench, 1, query),
                "two agents": lambda: on_agents(bench, 2, query)}
        if DASK and name != "csv":
            ways["Dask"] = lambda: on_dask(bench, name)
        rounds = [{who: run() for who, run in ways.items()}
                  for _ in range(bench.rounds)]
        answers = {tuple(run[2].split())
                   for each in rounds for run in each.values()}
        if len(answers) != 1:
            sys.exit(f"{name}: the answers differ: {answers}")
        seconds = {who: statistics.median(each[who][0] for each in rounds)
                   for who in ways}
        print(f"  {name:6}" + "".join(f"{who:>12} {taken:5.2f} s"
                                      for who, taken in seconds.items()))
        two = seconds["two agents"]
        bench.goal(f"{name}, two agents, times one",
                   two / seconds["one agent"], 1 / 1.7)
        bench.goal(f"{name}, the shell's share of the processor time",
                   statistics.median(each["two agents"][1] for each in rounds),
                   0.1)
        if "Dask" in ways:
            bench.goal(f"{name}, times Dask", two / seconds["Dask"], 1 / 3)
    print("simulated nodes of four cores; a tenth are slow, a twentieth die")
    for nodes in (10, 100, 1000):
        print("  ", end="", flush=True)
        subprocess.run([bench.tool("m31_sim"), "--flow", str(nodes)],
                       check=True)
