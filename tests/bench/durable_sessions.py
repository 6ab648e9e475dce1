"""What a durable session costs, compared with a session that is not."""
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import threading
import time

import books as texts
import figure2
import mirror

CELLS = 300
IMPORT = """fs.addSpace({key: {id: Int}, value: {name: String}})
for row in files("PATH") | csv: fs.put({id: row.id, name: row.name})
fs.count({id: 0..10**9})"""

SORT = """files("PATH") | csv | joinBy(files("PATH") | csv, .id)
  | summarizeBy(.name, g => {n: len(g), id: g.sumBy(.id)})
  | sortBy(.name) | host.save("PATH.sorted.csv")
sha256(host.read("PATH.sorted.csv"))"""


class Sessions:
    """An agent, and the sessions `plain` and `durable` at it."""

    def __init__(self, bench):
        self.bench, self.stores = bench, 0
        self.plain_options = ["--processors=1"]
        self.environment = {**bench.environment,
                            "XDG_RUNTIME_DIR": bench.folder}
        self.agent = subprocess.Popen(
            [bench.tool("m31d"), "--local", "1"], env=self.environment,
            stderr=subprocess.PIPE)
        self.agent.stderr.readline()

    def close(self):
        self.end()
        self.agent.kill()
        self.agent.wait()

    def shell(self, *arguments):
        return subprocess.run(
            [self.bench.shell, *arguments], env=self.environment, text=True,
            stdin=subprocess.DEVNULL, capture_output=True, check=False)

    def end(self):
        for name in ("plain", "durable"):
            self.shell("sessions", "--end", name)

    def run(self, name, *arguments):
        """Returns the seconds and the output of a whole shell."""
        options = ["--durable"] if name == "durable" else self.plain_options
        began = time.monotonic()
        done = self.shell("--attach", name, *options, *arguments)
        if done.returncode:
            sys.exit(f"the session {name} failed: {done.stderr}")
        return time.monotonic() - began, done.stdout

    def new_store(self):
        self.stores += 1
        return os.path.join(self.bench.folder, f"store{self.stores}")

    def compare(self, what, rounds, arguments, is_fresh=True):
        """Returns the medians without and with --durable."""
        times = {"plain": [], "durable": []}
        for number in range(rounds):
            answers = set()
            for name, values in times.items():
                store = ["--store", self.new_store()] if is_fresh else []
                seconds, answer = self.run(name, *store, *arguments(number))
                values.append(seconds)
                answers.add(answer)
            if len(answers) != 1:
                sys.exit(f"{what}: the answers differ: {answers}")
            if is_fresh:
                self.end()
        plain, durable = map(statistics.median, times.values())
        print(f"  {what}: {1000 * plain:.1f} ms, durable"
              f" {1000 * durable:.1f} ms")
        return plain, durable


def measure_cells(bench, sessions):
    plain, durable = sessions.compare(
        "a shell that runs one cell", CELLS,
        lambda n: ["-c", f"fn f{n}(x: Int): x + {n}\nv{n} = [f{n}(1)]"], False)
    bench.goal("what a cell takes longer, ms", 1000 * (durable - plain), 5)
    sessions.shell("sessions", "--end", "plain")
    times = []
    for _ in range(bench.rounds):
        pid = sessions.run("durable", "-c", 'sh("echo $PPID", jail: False)')[1]
        os.kill(int(pid), signal.SIGKILL)
        seconds, answer = sessions.run("durable", "-c", "v0[0] + f299(1)")
        if answer != "301\n":
            sys.exit(f"after a restart, the answer is {answer}")
        times.append(seconds)
    bench.goal(f"from kill -9 until {CELLS} cells are back, s",
               statistics.median(times), 1)
    sessions.end()


def measure_jobs(bench, sessions):
    server = mirror.Mirror(texts.all_books())
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with contextlib.closing(figure2.Run(bench.shell, server.port)) as run:
        plain, durable = sessions.compare("Figure 2", bench.rounds,
                                          lambda _: [run.program])
    server.shutdown()
    bench.goal("Figure 2, durable / on one processor", durable / plain, 1.3)
    path = os.path.join(bench.folder, "rows.csv")
    with open(path, "w", encoding="ascii") as file:
        file.write("id,name\n")
        file.writelines(f"{n},name {n}\n" for n in range(10**6))
    sessions.compare("an import of a million rows", bench.rounds,
                     lambda _: ["-c", IMPORT.replace("PATH", path)])
    sessions.compare("100 programs, one after another", bench.rounds,
                     lambda _: ["-c", 'for _ in 0..100: sh("true")'])
    sessions.plain_options = []
    plain, durable = sessions.compare(
        "a join, a grouping, a sort and a save of a million rows",
        bench.rounds, lambda _: ["-c", SORT.replace("PATH", path)])
    bench.goal("that flow, durable / plain on all cores", durable / plain, 1.2)


def measure(bench):
    print("durable: whole shells that attach to a session")
    with contextlib.closing(Sessions(bench)) as sessions:
        measure_cells(bench, sessions)
        measure_jobs(bench, sessions)
