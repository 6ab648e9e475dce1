"""What it costs to record spans, to watch a session, and to be watched."""
import contextlib
import os
import statistics
import subprocess
import threading
import time

import books as texts
import figure2
import mirror
import replicas

IDLE_S = 20
# Each round makes a send and a receive, and nothing else.
MESSAGES = """
fn talk():
  to, from = chan(Int, 1)
  began = clock.ticks()
  for i in 0..490_000: (to.send(i); from.recv())
  print((clock.ticks() - began) / 1ns)
talk()
print(len(sys.spans(talk)))"""
TIMED_CRAWL = """
began = clock.ticks()
assert(sys.collect([spawn main(seed)]) == sys.SUCCESS)
print((clock.ticks() - began) / 1s)"""
MILLION = """
fn idle(): PARENT.recv() + 1
all = [spawn idle() for _ in 0..1_000_000]
sys.sleep(2s)
print("ready")
_ = stdin | lines | count
print(len(all))"""


def peak_mb(process):
    return os.wait4(process.pid, 0)[2].ru_maxrss / 1000


def span_cost(bench):
    costs, peaks = [], []
    for _ in range(bench.rounds):
        process = subprocess.Popen([bench.shell, "-c", MESSAGES], text=True,
                                   env=bench.environment,
                                   stdout=subprocess.PIPE)
        plain, recorded, spans = map(float, process.stdout.read().split())
        costs.append((recorded - plain) / spans)
        peaks.append(peak_mb(process))
    print(f"  {spans:,.0f} spans and their rows need {max(peaks):.0f} MB")
    bench.goal("a span, in ns", statistics.median(costs), 100)


def crawl_s(bench, port, expected, is_recorded):
    """Only the program is timed, and not the export of its spans."""
    with contextlib.closing(figure2.Run(bench.shell, port)) as run:
        with open(run.program, "r+") as file:
            definitions = file.read().partition("s,r = ")[0]
            file.seek(0)
            file.write(definitions + TIMED_CRAWL)
            file.truncate()
        options = ["--spans", os.devnull] if is_recorded else []
        output = run.start(*options, stdout=subprocess.PIPE).communicate()[0]
        if figure2.differences(expected, run.table()[0] or {}):
            raise SystemExit("Figure 2 is wrong")
        return float(output)


def figure_2(bench):
    books = [book for book in texts.all_books() if texts.is_prose(book[1])]
    expected = texts.words_of_all(books)
    with mirror.Mirror(books) as server:
        for index in range(len(books)):
            server.zip_of(index)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        pairs = [[crawl_s(bench, server.port, expected, is_recorded)
                  for is_recorded in (False, True)]
                 for _ in range(3 * bench.rounds)]
        server.shutdown()
    plain, recorded = replicas.medians(pairs)
    print(f"  Figure 2 takes {plain:.2f} s, and {recorded:.2f} s with --spans")
    bench.goal("Figure 2 with spans, in times of the plain run",
               statistics.median(b / a for a, b in pairs), 1.05)


def frame(bench):
    with subprocess.Popen([bench.shell, "--fibrils", "2000000", "-c", MILLION],
                          env=bench.environment, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        times = []
        for _ in range(3 * bench.rounds):
            began = time.perf_counter()
            shown = subprocess.run([bench.shell, "top", str(process.pid)],
                                   env=bench.environment, capture_output=True,
                                   text=True, check=True).stdout
            times.append(time.perf_counter() - began)
            if " 1,000,000 " not in shown:
                raise SystemExit("top has not counted the fibrils:\n" + shown)
        process.communicate()
    bench.goal("`m31sh top --once` for a million fibrils, in ms",
               1000 * statistics.median(times), 100)


def idle_agent(bench):
    """Compares an agent that reports to a shell with one that has none."""
    environment = {**bench.environment, "XDG_RUNTIME_DIR": bench.folder}
    with contextlib.ExitStack() as stack:
        def start(*command):
            process = stack.enter_context(subprocess.Popen(
                command, env=environment, stdin=subprocess.PIPE,
                stderr=subprocess.PIPE))
            stack.callback(process.kill)
            return process

        agents = [start(bench.tool("m31d"), "--name", name, "--cores", "1")
                  for name in ("watched", "alone")]
        for agent in agents:
            agent.stderr.readline()
        start(bench.shell, "--connect", "local:watched", "-c", "sys.sleep(1h)")
        time.sleep(1)
        before = [replicas.processor_s([agent.pid]) for agent in agents]
        time.sleep(IDLE_S)
        watched, alone = (100 * (replicas.processor_s([agent.pid]) - used)
                          / IDLE_S for agent, used in zip(agents, before))
    print(f"  an idle agent uses {watched:.2f} % of a core with a shell, and "
          f"{alone:.2f} % without")
    bench.goal("its heartbeats and reports, in % of a core",
               watched - alone, 0.1)


def measure(bench):
    print("observe: the cost of spans, of top, and of the agents' reports")
    for part in span_cost, figure_2, frame, idle_agent:
        part(bench)
