"""The shared store beside etcd. Both have three members on loopback, and a
client that reaches the leader over TCP. Only m31 encrypts its connections."""
import concurrent.futures
import contextlib
import glob
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import threading
import time

import books as texts
import etcd_peer
import figure2
import mirror

NAMES = ("alpha", "beta", "gamma")
CALLS = 500
COUNTERS, PASSES, CLIENTS = 10_000, 10, 4
# Each way has its counters, concurrent clients, and counters per transaction.
ETCD_WAYS = {
    "32 clients, one counter each": (2000, 32, 1),
    "4 clients, transactions of 128 (the default limit)": (COUNTERS, 4, 128),
    "4 clients, transactions of 1000": (COUNTERS, 4, 1000)}
IDLE_S = 10
SINGLE_CALLS = """
fs.addSpace({key: {single: Int}, value: {n: Int}})
_ = fs.put({single: -1})
began = clock.ticks()
for single in 0..%(calls)d: r = fs.put({single, n: single + %(value)d})
written = clock.ticks()
total = 0
for single in 0..%(calls)d: total += fs.get({single})?.n ?? 0
print((written - began) / 1s, (clock.ticks() - written) / 1s, total)
"""
# Each pass is committed before the next begins, so the write buffer never
# combines two increments of one counter.
INCREMENTS = f"""
fs.addSpace({{key: {{counter: Int}}, value: {{n: Int}}}})
for _ in 0..{PASSES}:
  for counter in 0..{COUNTERS}: fs.invoke({{counter, n: Int.incr}})
  r = fs.invoke({{counter: -1, n: Int.incr}})
"""
WRITER = """
fs.addSpace({key: {paused: Int}, value: {n: Int}})
for line in stdin | lines: print(fs.invoke({paused: %d, n: Int.incr}).n)
"""
LARGE_RECORDS = 16384
FILL = f"""
fs.addSpace({{key: {{id: Int}}, value: {{text: String}}}})
for id in 0..{LARGE_RECORDS}:
  fs.put({{id, text: repeat("\\(10000000 + id)", 8192)}})
  if id % 64 == 0: r = fs.get({{id: 0}})
"""


def eventually(condition, what, seconds=60):
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise SystemExit(f"waited in vain until {what}")
        time.sleep(0.1)
    return value


class Group:
    """Members with their own homes, and a shell that is no agent's."""

    def __init__(self, bench):
        self.bench, self.agents = bench, {}
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=bench.folder))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in list(self.agents):
            self.kill(name)
        shutil.rmtree(self.folder, ignore_errors=True)

    def environment(self, name="shell"):
        home = self.folder / name
        home.mkdir(0o700, exist_ok=True)
        return {"HOME": str(home), "XDG_RUNTIME_DIR": str(home),
                "PATH": f"{self.bench.build}:/usr/bin", "LANG": "C.UTF-8"}

    def prefix(self, name):
        """Returns the words that precede every command of this host."""
        return []

    def ip_address(self, name):
        return "127.0.0.1"

    def run(self, *command, on="shell", check=True):
        done = subprocess.run([*self.prefix(on), *command],
                              env=self.environment(on), text=True,
                              stdin=subprocess.DEVNULL, capture_output=True)
        if check and done.returncode != 0:
            raise SystemExit(f"failed: {command}\n{done.stderr}")
        return done.stdout.strip()

    def code(self, code):
        return self.run("m31sh", "--store", "shared", "-c", code).split()

    def start(self, name, *options):
        log = self.folder / f"{name}.log"
        with open(log, "w") as file:
            self.agents[name] = subprocess.Popen(
                [*self.prefix(name), "m31d", "--name", name, *options],
                env=self.environment(name), stdin=subprocess.DEVNULL,
                stdout=file, stderr=file)
        eventually(lambda: "--connect" in log.read_text(), f"{name} is ready")

    def invitation(self):
        return self.run("m31d", "invite", on=NAMES[0])

    def add(self, name):
        address = f"{self.ip_address(name)}:{etcd_peer.free_ports(1)[0]}"
        self.start(name, "--listen", address, "--advertise", address,
                   *(["--join", self.invitation()] if self.agents else []))

    def create(self, names=NAMES, part="voter"):
        for name in names:
            self.add(name)
        self.run("m31d", "join", self.invitation(), "--name", "shell")
        self.run("m31d", "store", "init", on=names[0])
        self.leader(part)

    def leader(self, part="voter", seconds=60):
        """Returns the leader's name, once all members are current."""
        def look():
            rows = re.findall(
                rf"(?m)^(\w+) +(leader|{part}) +ready +0 ",
                self.run("m31d", "store", "status", check=False))
            return len(rows) == len(self.agents) and [
                name for name, its_part in rows if its_part == "leader"]
        return eventually(look, "all replicas are current", seconds)[0]

    def pids(self, name):
        """Returns the agent and its children, among which is m31-store."""
        pid = self.agents[name].pid
        found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True)
        return [pid, *map(int, found.stdout.split())]

    def kill(self, name):
        for pid in self.pids(name):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.agents.pop(name).wait()

    def pause(self, number):
        """Kills the leader, and returns the seconds until a write is made."""
        leader = self.leader()
        with subprocess.Popen(
                ["m31sh", "--store", "shared", "-c", WRITER % number],
                env=self.environment(), stdin=subprocess.PIPE,
                stdout=subprocess.PIPE, text=True) as writer:
            def write(expected):
                print(file=writer.stdin, flush=True)
                if (line := writer.stdout.readline()) != f"{expected}\n":
                    raise SystemExit(f"increment {expected} gave {line!r}")
            write(1)
            self.kill(leader)
            began = time.perf_counter()
            write(2)
            seconds = time.perf_counter() - began
        self.start(leader)
        self.leader()
        return seconds


def medians(rows):
    return [statistics.median(column) for column in zip(*rows)]


def ratio(ours, theirs):
    return statistics.median(a / b for a, b in zip(ours, theirs))


def single_calls(bench, group, etcd):
    ours, theirs = [], []
    for value in range(bench.rounds):
        write, read, total = map(float, group.code(
            SINGLE_CALLS % {"calls": CALLS, "value": value}))
        ours.append((write / CALLS, read / CALLS, total))
        if etcd:
            theirs.append(etcd.single_calls(CALLS, value))
        totals = {rows[-1][-1] for rows in (ours, theirs) if rows}
        if totals != {sum(range(value, value + CALLS))}:
            raise SystemExit(f"the reads have wrong sums: {totals}")
    for name, rows in (("m31", ours), ("etcd", theirs)):
        if rows:
            write, read, *_ = medians(rows)
            print(f"  {name:<5} a durable write {write * 1e3:.2f} ms, "
                  f"a linearizable read {read * 1e3:.2f} ms")
    write, read, _ = medians(ours)
    bench.goal("a write, ms", write * 1e3, 5)
    bench.goal("a linearizable read, ms", read * 1e3, 1)
    if etcd:
        print(f"  etcd's serializable read takes "
              f"{medians(theirs)[2] * 1e3:.2f} ms, which bounds what the "
              "Python client and gRPC add to a call")
        bench.goal("a write, in times of etcd", ratio(
            (row[0] for row in ours), (row[0] for row in theirs)), 1)


def increment_all(group):
    """Returns the seconds that the clients take, with their start."""
    began = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(group.code, [INCREMENTS] * CLIENTS))
    return time.perf_counter() - began


def increments(bench, group, etcd):
    ours, theirs = [], {way: [] for way in ETCD_WAYS if etcd}
    for _ in range(bench.rounds):
        ours.append(CLIENTS * COUNTERS * PASSES / increment_all(group))
        for number, way in enumerate(theirs):
            seconds, used = etcd.increment_all(b"c%d-" % number,
                                               *ETCD_WAYS[way])
            theirs[way].append((ETCD_WAYS[way][0] / seconds, used / seconds))
    if (group.code('fs.space("counter") | map(.n)')
            != [str(bench.rounds * CLIENTS * PASSES)] * (COUNTERS + 1)):
        raise SystemExit("the counters of the shared store are wrong")
    for number, way in enumerate(theirs):
        if (etcd.counters(b"c%d-" % number)
                != [bench.rounds] * ETCD_WAYS[way][0]):
            raise SystemExit(f"the counters of etcd are wrong with {way}")
    print(f"  m31   {statistics.median(ours):9,.0f} increments/s: {CLIENTS} "
          f"clients, batches of {COUNTERS} different counters")
    leads = []
    for way, rows in theirs.items():
        rate, share = medians(rows)
        leads.append(ratio(ours, (row[0] for row in rows)))
        print(f"  etcd  {rate:9,.0f} increments/s: {way}; the client uses "
              f"{share:.0%} of a core; m31 is {leads[-1]:.1f}x as fast")
    if leads:
        bench.goal("30 increments, in times of one by etcd's best way",
                   30 / min(leads), 1)


def pauses(bench, group, etcd):
    rows = [(group.pause(number), *([etcd.pause()] if etcd else []))
            for number in range(bench.rounds)]
    for name, column in zip(("m31", "etcd"), zip(*rows)):
        print(f"  {name:<5} after kill -9 of the leader, writes pause for "
              f"{statistics.median(column):.2f} s, at most {max(column):.2f}")
    bench.goal("the longest pause, s", max(row[0] for row in rows), 3)


def processor_s(pids):
    return sum(int(pathlib.Path(path).read_text().split()[0])
               for pid in pids
               for path in glob.glob(f"/proc/{pid}/task/*/schedstat")) / 1e9


def idle(bench, group, etcd):
    members = {"m31": [group.pids(name) for name in NAMES]}
    if etcd:
        members["etcd"] = [[each.pid] for each in etcd.processes]
    before = {name: list(map(processor_s, members[name])) for name in members}
    time.sleep(IDLE_S)
    percents = {name: sorted(100 * (processor_s(pids) - used) / IDLE_S
                             for pids, used in zip(each, before[name]))
                for name, each in members.items()}
    for name, each in percents.items():
        print(f"  {name:<5} idle members use", ", ".join(
            f"{percent:.2f} %" for percent in each), "of a core")
    bench.goal("the busiest idle agent and its helper, % of a core",
               percents["m31"][-1], 1)


def crawl(bench, port, expected):
    """Returns the seconds of Figure 2 on a new local and a new shared one."""
    times = []
    with Group(bench) as group, contextlib.closing(
            figure2.Run(bench.shell, port)) as run:
        group.create()
        for store in ("local", "shared"):
            run.environment = {**group.environment(), "M31_STORE": store}
            began = time.perf_counter()
            status = run.start(stdout=subprocess.DEVNULL).wait()
            times.append(time.perf_counter() - began)
            if status or figure2.differences(expected, run.table()[0] or {}):
                raise SystemExit(f"Figure 2 is wrong on the {store} store")
    return times


def figure_2(bench):
    books = [book for book in texts.all_books() if texts.is_prose(book[1])]
    expected = texts.words_of_all(books)
    with mirror.Mirror(books) as server:
        for index in range(len(books)):
            server.zip_of(index)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        rows = [crawl(bench, server.port, expected)
                for _ in range(bench.rounds)]
        server.shutdown()
    local, shared = medians(rows)
    print(f"  Figure 2 counts {sum(expected.values()):,} words in {local:.2f} "
          f"s on the local store, and in {shared:.2f} s on the shared store")
    bench.goal("Figure 2, in times of the local store",
               statistics.median(b / a for a, b in rows), 3)


def measure(bench):
    print("replicas: three members on loopback; every write is synced to disk")
    with contextlib.ExitStack() as stack:
        group, etcd = stack.enter_context(Group(bench)), None
        group.create()
        if package := etcd_peer.missing():
            print(f"  etcd is not measured, because {package} is missing")
        else:
            etcd = stack.enter_context(etcd_peer.Etcd(bench.folder))
            etcd.leader()
        for part in (idle, single_calls, increments, pauses):
            part(bench, group, etcd)
    figure_2(bench)


def measure_join(bench):
    print("join: a second member joins a shared store with 1 GiB of records")
    with Group(bench) as group:
        group.create(NAMES[:1])
        group.code(FILL)
        began = time.perf_counter()
        group.add(NAMES[1])
        group.leader(part="learner", seconds=600)
        seconds = time.perf_counter() - began
        group.kill(NAMES[1])
        said = group.run(
            "m31sh", "store", "check", "--store",
            group.folder / f"{NAMES[1]}/.local/share/m31/shared/{NAMES[1]}"
            / "replica")
        if f"is sound: {LARGE_RECORDS} records" not in said:
            raise SystemExit(f"the new replica is incomplete: {said}")
    bench.goal("from the agent's start until its replica is current, s",
               seconds, 60)
