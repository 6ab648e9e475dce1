"""What agents cost and gain. All run on this machine, over CURVE."""
import contextlib
import os
import re
import shutil
import signal
import statistics
import subprocess
import time

HERE = os.path.dirname(os.path.abspath(__file__))
FIB = "fn fib(n: Int) -> Int: if n < 2: n else: fib(n - 1) + fib(n - 2)\n"
SPAWNS = """
fn trips(count: Int):
  for n in 0..count: assert((spawn Int.incr(n))[1].recv() == n + 1)
trips(1000)
began = clock.ticks()
trips(10000)
print((clock.ticks() - began) / 10ms)
assert(sys.nodes()[1].turns == 11000)
"""
LOOP = """
fn work(steps: Int) -> Int:
  total = 0
  for i in 0..steps: total = (total + i) % 1000003
  total
"""
# Beside others, or there would be no reason to move it.
LARGE = FIB + """
fn large() -> Int:
  rows = [list(i..i + 1_000_000) for i in 0..375]
  (0..4) | map(_ => rows | map(sum) | sum) | sum
sys.gather([spawn large()] + [spawn fib(38) for _ in 0..4])
"""
CELL = ("(fn f{0}(n: Int): n + {0}); began = clock.ticks();"
        " assert((spawn f{0}(0))[1].recv() == {0});"
        " print((clock.ticks() - began) / 1us)\n")


class Measurement(contextlib.ExitStack):
    def __init__(self, bench):
        super().__init__()
        self.bench = bench
        self.environment = {**bench.environment, "HOME": bench.folder,
                            "XDG_RUNTIME_DIR": bench.folder}

    def keep(self, *command, **options):
        process = self.enter_context(subprocess.Popen(
            command, env=self.environment, text=True, **options))
        self.callback(process.terminate)
        return process

    def agent(self, *prefix):
        began = time.perf_counter()
        process = self.keep(*prefix, self.bench.tool("m31d"), "--listen",
                            "127.0.0.1:0", stderr=subprocess.PIPE)
        process.address = process.stderr.readline().split()[-1]
        process.ready_ms = 1000 * (time.perf_counter() - began)
        process.stderr.close()
        return process

    def run(self, *command, **options):
        return subprocess.run(command, env=self.environment, text=True,
                              cwd=self.bench.folder, capture_output=True,
                              check=True, **options)

    def shell(self, *agents, place="agents"):
        addresses = ",".join(each.address for each in agents)
        return [self.bench.shell] + (
            ["--connect", addresses, "--place", place] if agents else [])

    def ratio(self, what, code, first, second, rounds):
        """Of the median times of two shells, which have to answer alike."""
        times, answers = ([], []), set()
        for _ in range(min(rounds, self.bench.rounds)):
            for taken, shell in zip(times, (first, second)):
                began = time.perf_counter()
                answers.add(self.run(*shell, "-c", code).stdout)
                taken.append(time.perf_counter() - began)
        if len(answers) != 1:
            raise SystemExit(f"{what}: the answers differ: {answers}")
        one, other = map(statistics.median, times)
        print(f"  {what}: {one:.2f} s against {other:.2f} s")
        return one / other

    def start(self, agent):
        with open(f"/proc/{agent.pid}/status", encoding="utf-8") as status:
            resident_kb = int(re.search(r"VmRSS:\s*(\d+)", status.read())[1])
        self.bench.goal("first start of m31d, ms", agent.ready_ms, 100)
        self.bench.goal("idle m31d, MB", resident_kb / 1000, 20)

    def spawns(self, agent):
        yardstick = self.bench.tool("yardstick_curve")
        commands = {
            "bare CURVE": [yardstick],
            "m31sh": [*self.shell(agent), "-c", SPAWNS],
            "bare CURVE with a process behind it": [yardstick, "relayed"],
            "m31sh over the local socket": [
                *self.shell(), "--connect", "--place=agents", "-c", SPAWNS]}
        if shutil.which("erlc"):
            self.environment["ERL_EPMD_PORT"] = "24369"
            self.keep("epmd", "-address", "127.0.0.1")
            self.run("erlc", os.path.join(HERE, "remote_spawn.erl"))
            commands["Erlang, unencrypted"] = (
                "erl -noshell -sname m31bench@localhost -s remote_spawn main"
                " -kernel inet_dist_use_interface {127,0,0,1}").split()
        rounds = [[float(self.run(*each).stdout) for each in commands.values()]
                  for _ in range(self.bench.rounds)]
        medians = list(map(statistics.median, zip(*rounds)))
        for name, median in zip(commands, medians):
            print(f"  there and back, {name}: {median:.1f} us")
        self.bench.goal("spawn with reply / bare round trip",
                        medians[1] / medians[0], 1.5)

    def interrupt(self, agent):
        def once():
            shell = self.keep(*self.shell(agent), "-c", FIB + """
cs = [spawn fib(60) for _ in 0..2]; sys.sleep(200ms); print(); sys.gather(cs)
""", stdout=subprocess.PIPE)
            shell.stdout.readline()
            began = time.perf_counter()
            shell.send_signal(signal.SIGINT)
            shell.wait()
            while subprocess.run(["pgrep", "-P", str(agent.pid)], check=False,
                                 capture_output=True).stdout:
                continue
            return 1000 * (time.perf_counter() - began)

        self.bench.goal("Ctrl-C until shell and turns have ended, ms",
                        max(once() for _ in range(10)), 100)

    def speedup(self):
        held = [self.agent("taskset", "-c", str(core))
                for core in sorted(os.sched_getaffinity(0))[:2]]
        what = "two agents of one core / one"
        self.bench.goal(what, self.ratio(
            what, FIB + "sys.gather([spawn fib(35) for _ in 0..40])",
            self.shell(*held), self.shell(held[0]), 7), 1 / 1.6)

    def overheads(self, agent):
        steps = int(float(self.run(
            *self.shell(), "-c", LOOP + "t = clock.ticks(); n = work(10**8)\n"
            "1e8 * (1ms / (clock.ticks() - t))").stdout))
        many = f"sys.gather([spawn work({steps}) for _ in 0..50_000]) | sum"
        # What 3 GB of fresh pages cost differs twofold from run to run.
        for what, code, rounds in [("50,000 fibrils of 1 ms", LOOP + many, 3),
                                   ("a fibril with 3 GB", LARGE, 15)]:
            self.bench.goal(f"{what}, with an agent / without", self.ratio(
                what, code, self.shell(agent, place="auto"), self.shell(),
                rounds), 1.1)

    def cells(self, agent):
        def session(count):
            """The times of its cells, and the bytes that it sent."""
            done = self.run(
                *self.shell(agent), "--trace=nodes", "-i",
                input="".join(CELL.format(i + 1) for i in range(count)))
            return (re.findall(r"\d+\.\d+", done.stdout),
                    int(re.search(r"(\d+) bytes sent", done.stderr)[1]))

        def cost(number):
            times, sent = session(number)
            return float(times[number - 1]), sent - session(number - 1)[1]

        rounds = [cost(3) + cost(300) for _ in range(20)]
        medians = list(map(statistics.median, zip(*rounds)))
        print("  a new function there and back: {:.0f} us and {:.0f} bytes in"
              " cell 3, {:.0f} us and {:.0f} in cell 300".format(*medians))
        self.bench.goal("cell 300 / 3, time", medians[2] / medians[0], 1.2)
        self.bench.goal("cell 300 / 3, bytes", medians[3] / medians[1], 1.1)

    def simulated(self):
        for nodes in ("10", "100", "1000"):
            done = self.run(self.bench.tool("m31_sim"), "--nodes", nodes)
            print("  simulated,", done.stdout, end="")


def measure(bench):
    print(f"constellation: {__doc__}")
    with Measurement(bench) as measurement:
        agent = measurement.agent()
        measurement.start(agent)
        measurement.spawns(agent)
        measurement.interrupt(agent)
        measurement.cells(agent)
        measurement.simulated()
        measurement.speedup()
        measurement.overheads(agent)
