"""Calls to residents compared with Dask's actors, migrations, policies, and
large messages between local fibrils.

Every way of making a call is a process that stays alive for all rounds, so
that the rounds can alternate without building the data again. It follows the
protocol of timed_calls.py. M31_BENCH_MB sets the size of the largest resident.
"""
import contextlib
import os
import re
import statistics
import subprocess
import sys
import tempfile

import delayed_link
import shaped_network
import timed_calls

HERE = os.path.dirname(os.path.abspath(__file__))
DASK = os.environ.get("M31_DASK_PYTHON")
LARGEST_MB = int(os.environ.get("M31_BENCH_MB", 1000))
# The number of integers that a resident holds, by their size.
COUNTS = {"8 kB": 1000, "8 MB": 1_000_000,
          f"{LARGEST_MB} MB": LARGEST_MB * 125_000}
ECHO, TURN, MIGRATION = "bare echo", "trivial turn", "sys.migrate"

PRELUDE = f"""
fn answerQuestions(call: fn(Int) -> Int):
  for line in stdin | lines:
    question = Int.parse(line)
    answer = call(question)
    times: List[Float] = []
    until = clock.ticks() + {timed_calls.BATCH_S}s
    while len(times) < {timed_calls.CALLS_MIN} or clock.ticks() < until:
      began = clock.ticks()
      again = call(question)
      times.append((clock.ticks() - began) / 1us)
      assert(again == answer)
    print(answer, median(times))
fn ask(ends, question: Int) -> Int:
  ends[0].send(question)
  ends[1].recv()
fn hold(count: Int, inbox: Receiver[Int], outbox: Sender[Int]):
  numbers = list(0..count)
  for index in inbox: outbox.send(numbers[index])
fn holder(count: Int, node: String):
  sys.resident((inbox: Receiver[Int], outbox: Sender[Int]) =>
               hold(count, inbox, outbox), on: node)
fn spin() -> Int:
  n = 0
  while n >= 0: n += 1
  n
"""
RESIDENT = """
ends = holder(%d, "a")
answerQuestions(question => ask(ends, question))
"""
FIBRIL = """
fn serve(count: Int):
  numbers = list(0..count)
  while True:
    index: Int = PARENT.recv()
    PARENT.send(numbers[index])
ends = spawn serve(%d, on: "a")
answerQuestions(question => ask(ends, question))
"""
TURNS = """
answerQuestions(n => (spawn Int.incr(n - 1, on: "a"))[1].recv())
"""
# These turns have no `on:`, because it would take precedence over the policy.
PLACED_TURNS = """
answerQuestions(n => (spawn Int.incr(n - 1))[1].recv())
print(sys.agents()[0].turns > 0)
"""
POLICY = 'sys.policy((work, machines) => ["a"])'
# The fibril lives for one batch only, or it would slow down the other ways.
MIGRATIONS = """
for line in stdin | lines:
  ends = sys.spawn(spin, [], name: "moved")
  _ = sys.migrate(ends, "b")
  times: List[Float] = []
  for step in 0..10:
    node = ["a", "b"][step % 2]
    sys.sleep(20ms)
    began = clock.ticks()
    reached = sys.migrate(ends, node)
    times.append((clock.ticks() - began) / 1us)
    assert(reached == node)
  sys.kill(ends)
  print(line, median(times))
"""
SHARDS = """
count = %d
shards = [holder(count, node) for node in ["a", "b", "c"]]
answerQuestions(question => shards | map(ends => ask(ends, question)) | min)
"""
NEW_PLANS = """
spinning = [spawn spin() for _ in 0..2]
for step in 0..%d:
  node = ["a", "b"][step %% 2]
  sys.sleep(100ms)
  began = clock.ticks()
  sys.policy((work, machines) => [node])
  while (sys.fibrils() | count(f => f.name == "spin" and f.node == node)) < 2:
    sys.sleep(1ms)
  print((clock.ticks() - began) / 1s)
for ends in spinning: sys.kill(ends)
"""
# The time ends when the receiver has answered with the last number.
LARGE_MESSAGES = """
fn receive():
  while True:
    numbers: List[Int] = PARENT.recv()
    PARENT.send(numbers[-1])
fn sendOne(ends: (Sender[List[Int]], Receiver[Int]), count: Int) -> Float:
  numbers = list(0..count)
  began = clock.ticks()
  ends[0].send(numbers)
  last = ends[1].recv()
  took = (clock.ticks() - began) / 1us
  assert(last == %s)
  took
ends = spawn receive()
for line in stdin | lines:
  print(line, median([sendOne(ends, Int.parse(line)) for _ in 0..3]))
"""


class Cluster(contextlib.ExitStack):
    """Agents that the shells reach over Unix sockets or, given a round trip,
    over a delayed link."""

    def __init__(self, bench, round_trip_s=None):
        super().__init__()
        self.bench = bench
        self.folder = tempfile.mkdtemp(dir=bench.folder)
        self.environment = {**bench.environment, "HOME": self.folder,
                            "XDG_RUNTIME_DIR": self.folder}
        self.is_local = round_trip_s is None
        self.near, self.far, self.addresses = [], [], []
        if not self.is_local:
            network = self.enter_context(shaped_network.Network())
            delayed_link.connect(network, round_trip_s)
            self.near, self.far = map(network.prefix, ("near", "far"))

    def start(self, *command, **options):
        return self.enter_context(subprocess.Popen(
            command, env=self.environment, cwd=self.folder, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options))

    def add_agents(self, *names):
        where = (["--local", "1"] if self.is_local else
                 ["--listen", delayed_link.ADDRESSES["far"] + ":0"])
        for name in names:
            agent = self.start(
                *self.far, self.bench.tool("m31d"), *where, "--name", name,
                "--cores", "2", "--memory", "4GB", stderr=subprocess.PIPE)
            self.callback(agent.terminate)
            self.addresses.append(agent.stderr.readline().split()[-1])
            agent.stderr.close()

    def shell(self, code, *options):
        connect = ["--connect", ",".join(self.addresses)]
        return self.start(*self.near, self.bench.shell, *options,
                          *(connect if self.addresses else []),
                          "-c", PRELUDE + code)

    def echo(self):
        where = (os.path.join(self.folder, "echo") if self.is_local
                 else delayed_link.ADDRESSES["far"])
        script = [sys.executable, timed_calls.__file__]
        server = self.start(*self.far, *script, "serve", where)
        self.callback(server.terminate)
        server.stdout.readline()
        return self.start(*self.near, *script, "call", where)

    def dask(self):
        near, far = (["127.0.0.1"] * 2 if self.is_local
                     else delayed_link.ADDRESSES.values())
        client = self.start(
            *self.near, DASK, os.path.join(HERE, "dask_actor.py"), near,
            *map(str, COUNTS.values()))
        worker = self.start(
            *self.far, DASK, "-m", "distributed.cli.dask_worker",
            client.stdout.readline().strip(), "--host", far, "--nthreads=1",
            "--memory-limit=0", "--no-nanny", "--no-dashboard",
            f"--local-directory={self.folder}", stderr=subprocess.DEVNULL)
        self.callback(worker.kill)
        # The client ends first, or it would report the loss of its worker.
        self.callback(client.communicate)
        return client


def batch_us(name, process, question):
    """Every way is written so that its answer equals the question."""
    print(question, file=process.stdin, flush=True)
    printed = process.stdout.readline().split()
    if printed[:-1] != [str(question)]:
        sys.exit(f"{name} answers {printed[:-1]} instead of {question}")
    return float(printed[-1])


def in_turns(ways, rounds):
    """Returns the times of each (process, question) in every round. An extra
    first round waits until all processes have built their data."""
    times = [{name: batch_us(name, *way) for name, way in ways.items()}
             for _ in range(rounds + 1)]
    return {name: [each[name] for each in times[1:]] for name in ways}


def ratio(times, name, reference):
    return statistics.median(
        one / other for one, other in zip(times[name], times[reference]))


def time_calls(cluster):
    cluster.add_agents("a", "b")
    ways = {ECHO: (cluster.echo(), 1), TURN: (cluster.shell(TURNS), 1)}
    dask = cluster.dask() if DASK else None
    for size, count in COUNTS.items():
        ways[f"resident, {size}"] = cluster.shell(RESIDENT % count), count - 1
        if dask:
            ways[f"Dask actor, {size}"] = dask, count - 1
    count = COUNTS["8 MB"]
    ways["fibril with on:, 8 MB"] = cluster.shell(FIBRIL % count), count - 1
    ways[MIGRATION] = cluster.shell(MIGRATIONS), 1
    return in_turns(ways, cluster.bench.rounds)


def measure_calls(bench, link, round_trip_s=None):
    with Cluster(bench, round_trip_s) as cluster:
        times = time_calls(cluster)
    print(f"  {link:<24}{'us':>12}{'echoes':>10}{'turns':>10}")
    for name, values in times.items():
        print(f"    {name:<22}{statistics.median(values):12.1f}"
              f"{ratio(times, name, ECHO):10.2f}"
              f"{ratio(times, name, TURN):10.2f}")
    # A Unix socket has no delay of its own, so its echo measures only how
    # soon a process wakes. There, the round trip is that of a trivial turn.
    unit = ECHO if round_trip_s else TURN
    for size in COUNTS:
        bench.goal(f"{link}, call to a resident of {size} / {unit}",
                   ratio(times, f"resident, {size}", unit), 1.5)
    if round_trip_s:
        # The call returns when the shell has sent the state to the new node.
        # The goal is two round trips and the transfer, so the last half of a
        # round trip, which the call does not include, counts as the transfer.
        bench.goal(f"{link}, {MIGRATION} / {ECHO}",
                   ratio(times, MIGRATION, ECHO), 2)


def measure_memory(bench):
    count = max(COUNTS.values())
    with Cluster(bench) as cluster:
        cluster.add_agents("a", "b", "c")
        shell = cluster.shell(SHARDS % count)
        batch_us("three residents", shell, count - 1)
        # ru_maxrss would include the Python process that forked the shell.
        with open(f"/proc/{shell.pid}/status", encoding="utf-8") as status:
            peak_kib = int(re.findall(r"VmHWM:\s*(\d+)", status.read())[0])
    bench.goal(f"peak of the shell with three residents of {LARGEST_MB} MB,"
               " MB", peak_kib * 1024 / 1e6, 100)


def measure_policies(bench):
    with Cluster(bench) as cluster:
        cluster.add_agents("a")
        ways = {name: (cluster.shell(code + PLACED_TURNS, "--place=agents"), 1)
                for name, code in (("with", POLICY), ("without", ""))}
        times = in_turns(ways, 3 * bench.rounds)
        for name, (shell, _) in ways.items():
            if shell.communicate()[0] != "True\n":
                sys.exit(f"{name} a policy, no turn ran on the agent")
        cluster.add_agents("b")
        changes = 2 * bench.rounds
        seconds = list(map(float, cluster.shell(NEW_PLANS % changes).stdout))
    if len(seconds) != changes:
        sys.exit(f"only {len(seconds)} of {changes} policies took effect")
    print("  from sys.policy until two computing fibrils have moved:"
          f" {1000 * statistics.median(seconds):.1f} ms in the median")
    bench.goal("the slowest change of policy, s", max(seconds), 0.5)
    for name, values in times.items():
        print(f"  a trivial turn {name} a policy:"
              f" {statistics.median(values):.1f} us")
    # The goal is no difference, and the rest is the noise of the measurement.
    bench.goal("a trivial turn with a policy / without",
               ratio(times, "with", "without"), 1.05)


def measure_large_messages(bench):
    last_numbers = {"no longer uses": "count - 1", "still uses": "numbers[-1]"}
    with Cluster(bench) as cluster:
        times = in_turns({
            name: (cluster.shell(LARGE_MESSAGES % last), 10_000_000)
            for name, last in last_numbers.items()}, bench.rounds)
    for name, values in times.items():
        print(f"  sending a List[Int] of 80 MB that the sender {name}:"
              f" {statistics.median(values):.0f} us")
    slowdown = ratio(times, "still uses", "no longer uses")
    print(f"  the copy takes {slowdown:.0f} times as long")


def measure_verifier(bench):
    printed = subprocess.check_output([bench.tool("verify_costs")], text=True)
    for name, *numbers in map(str.split, printed.splitlines()):
        size, restoring, verifying = map(int, numbers)
        state = f"verifying a state of {size} bytes ({name})"
        if name == "small":
            bench.goal(f"{state}, us", verifying / 1000, 1)
        else:
            bench.goal(f"{state} / restoring it", verifying / restoring, 0.25)


def measure(bench):
    print("steering: the median time of one call, with all processes on"
          f" {len(os.sched_getaffinity(0))} cores"
          + ("" if DASK else "; M31_DASK_PYTHON names no Python with Dask"))
    measure_calls(bench, "local agents")
    if obstacle := shaped_network.obstacle() or delayed_link.obstacle():
        print("  delayed links are not measured, because they need network"
              f" namespaces, tc and TUN devices: {obstacle}")
    else:
        for milliseconds in (1, 10):
            measure_calls(bench, f"link of {milliseconds} ms",
                          milliseconds / 1000)
    measure_memory(bench)
    measure_policies(bench)
    measure_large_messages(bench)
    measure_verifier(bench)
