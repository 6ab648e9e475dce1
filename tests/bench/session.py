"""Loads a table once and asks twenty questions, each in its own cell, in M31,
Polars, DuckDB and pandas. README.md describes the method and the settings."""
import collections
import configparser
import contextlib
import csv
import ctypes
import itertools
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

import summaries

HERE = pathlib.Path(__file__).resolve().parent
PYTHON = HERE.parent.parent / "build/python-packages/bin/python"
MARKER = "the cell has ended"
SMALL_ANSWERS = 1000
SMALL_ANSWERS_MB = 50
LENGTH_MS = 10

LOAD = {"M31": 'files("rides.csv") | csv | typed',
        "Polars": 'pl.read_csv("rides.csv", try_parse_dates=True)',
        "DuckDB": "from 'rides.csv'",
        "pandas": 'pd.read_csv("rides.csv", parse_dates=["day"])'}
LENGTH = {**dict.fromkeys(LOAD, "len(t)"), "DuckDB": "select count(*) from t"}
ZERO = {**dict.fromkeys(LOAD, "0"), "DuckDB": "select 0"}
SMALL_ANSWER = {"M31": "t[{}].minutes", "Polars": 't[{}, "minutes"]',
                "DuckDB": "select minutes from t where id = {}",
                "pandas": 't.at[{}, "minutes"]'}

Cost = collections.namedtuple("Cost", "seconds processor_seconds peak_mb")


class Session:
    """A process that reads cells from a pipe."""

    def __init__(self, system, process):
        self.system, self.process = system, process
        self.proc = pathlib.Path(f"/proc/{process.pid}")
        self.clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(process.pid,
                                                 ctypes.byref(self.clock)):
            raise SystemExit(f"{system} has no processor clock")
        self.run("")

    def run(self, cell):
        """Returns the lines that a cell prints, including any error."""
        self.process.stdin.write(f'{cell}\nprint("{MARKER}")\n')
        self.process.stdin.flush()
        lines = []
        for line in self.process.stdout:
            if MARKER in line:
                return lines
            lines.append(line.replace("m31> ", ""))
        raise SystemExit(f"{self.system} exited in {cell!r}\n{''.join(lines)}")

    def megabytes(self, field="VmRSS"):
        status = (self.proc / "status").read_text()
        return int(re.search(rf"{field}:\s*(\d+)", status)[1]) / 1024

    def clocks(self):
        return time.perf_counter(), time.clock_gettime(self.clock.value)

    def assign(self, name, code):
        """Assigns the value of `code` to a variable, and returns the cost."""
        if self.system == "DuckDB":
            code = f"keep({name!r}, {code!r})"
        (self.proc / "clear_refs").write_text("5")  # This resets VmHWM.
        began = self.clocks()
        if output := self.run(f"{name} = {code}"):
            raise SystemExit(f"{self.system}: {code}\n{''.join(output)}")
        return Cost(*(now - then for now, then in zip(self.clocks(), began)),
                    self.megabytes("VmHWM"))

    def ask(self, question):
        """Freeing the previous answer is not part of the cost."""
        self.assign("answer", ZERO[self.system])
        return self.assign("answer", question[self.system])

    def rows_of(self, name):
        """The peers print an empty string where M31 prints None."""
        cell = name if self.system == "M31" else f"show({name})"
        return [[value or "None" for value in row]
                for row in csv.reader(self.run(cell), delimiter="\t")]


def peer_python():
    """Returns a Python with current versions of Polars and pandas, if any."""
    return os.environ.get("M31_BENCH_PYTHON") or PYTHON.exists() and PYTHON


def commands(bench):
    python = peer_python()
    library = os.environ.get("M31_DUCKDB") or f"{bench.build}/libduckdb.so"
    script = "-P", HERE / "session_peers.py"
    found = {"M31": [bench.shell, "-i"],
             "DuckDB": [sys.executable, *script, "DuckDB", library]}
    for peer in "Polars", "pandas":
        if python:
            found[peer] = [python, *script, peer]
        else:
            print(f"  {peer} is not installed")
    return found


def start(stack, bench, system, command):
    process = stack.enter_context(subprocess.Popen(
        command, cwd=bench.folder, env=bench.environment, encoding="utf-8",
        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT))
    stack.callback(process.kill)
    return Session(system, process)


def compare_answers(sessions, title, name, is_ordered=False):
    arrange = list if is_ordered else sorted
    answers = {each.system: arrange(each.rows_of(name)) for each in sessions}
    expected = answers.pop("DuckDB")
    if not expected:
        raise SystemExit(f"{title}: the answer is empty; use more rows")
    for system, rows in answers.items():
        for left, right in itertools.zip_longest(rows, expected, fillvalue=[]):
            if len(left) != len(right) or not all(
                    map(summaries.are_same_cells, left, right)):
                raise SystemExit(f"{title}: {system} returns the row {left} "
                                 f"where DuckDB returns {right}")


def ratios(rounds, field="seconds"):
    """Returns M31's cost as a multiple of each peer's. A round is a list with
    one Cost for each session, and M31's comes first."""
    return [statistics.median(getattr(costs[0], field)
                              / getattr(costs[peer], field)
                              for costs in rounds)
            for peer in range(1, len(rounds[0]))]


def print_row(title, cells, multiples=()):
    print(f"  {title:26}" + "".join(f"{each:>20}" for each in cells)
          + "".join(f"{each:8.2f}x" for each in multiples), flush=True)


def print_rounds(title, rounds):
    print_row(title, (f"{cost.seconds * 1000:.1f} ms {cost.peak_mb:5.0f} MB"
                      for cost in map(statistics.median_low, zip(*rounds))),
              ratios(rounds))


def print_memory(title, megabytes):
    print_row(title, (f"{each:.1f} MB" for each in megabytes))


def measure_question(bench, sessions, title, question):
    for each in sessions:
        each.ask(question)
    compare_answers(sessions, title, "answer",
                    question.get("ordered") == "yes")
    rounds = [[each.ask(question) for each in sessions]
              for _ in range(max(1, bench.rounds // 2))]
    print_rounds(title, rounds)
    return rounds


def megabytes_of_small_answers(session):
    """Stops early if the variables could exhaust the machine's memory."""
    before = session.megabytes()
    for i in range(SMALL_ANSWERS):
        session.assign(f"n{i}", SMALL_ANSWER[session.system].format(i))
        if (added := session.megabytes() - before) > 10 * SMALL_ANSWERS_MB:
            print(f"  {session.system} stops after {i + 1} small answers")
            break
    return added


def measure_questions(bench, sessions):
    questions = configparser.ConfigParser(interpolation=None)
    questions.read(HERE / "session/questions.ini", encoding="utf-8")
    results = [measure_question(bench, sessions, title, questions[title])
               for title in questions.sections()]
    print_memory("peak of all questions", (
        max(cost.peak_mb for cost in costs)
        for costs in zip(*itertools.chain(*results))))
    for kind, field in ("wall", "seconds"), ("processor", "processor_seconds"):
        by_peer = zip(*(ratios(rounds, field) for rounds in results))
        print_row(f"geometric mean, {kind}", [""] * len(sessions),
                  map(statistics.geometric_mean, by_peer))


def measure_sessions(bench, sessions):
    print_row("wall time and peak memory", ["M31", *(
        f"{peer.system} {peer.run('print(version)')[0].strip()}"
        for peer in sessions[1:]), "  M31's time / each peer's"])
    print_rounds("loading", [[each.assign("t", LOAD[each.system])
                              for each in sessions]])
    print_memory("after loading", (each.megabytes() for each in sessions))
    lengths = measure_question(bench, sessions, "len(t)", LENGTH)
    # The questions come later, because memory that they free could hide this.
    added = [megabytes_of_small_answers(each) for each in sessions]
    compare_answers(sessions, "the first small answer", "n0")
    print_memory(f"{SMALL_ANSWERS:,} small answers add", added)
    measure_questions(bench, sessions)
    bench.goal("len(t), ms", 1000 * statistics.median(
        costs[0].seconds for costs in lengths), LENGTH_MS)
    bench.goal(f"{SMALL_ANSWERS:,} small answers, MB", added[0],
               SMALL_ANSWERS_MB)


def measure(bench):
    duck = bench.tool("m31-duck")
    if not duck or subprocess.run([duck], capture_output=True).returncode:
        print("session: skipped, because this build has no DuckDB")
        return
    if summaries.ROWS < SMALL_ANSWERS:
        raise SystemExit(f"M31_BENCH_ROWS must be at least {SMALL_ANSWERS}")
    print(f"session: {summaries.ROWS:,} rows, loaded once, on "
          f"{len(os.sched_getaffinity(0))} cores", flush=True)
    subprocess.run([duck, f"create macro row_count() as {summaries.ROWS}",
                    (HERE / "session/data.sql").read_text(encoding="utf-8")],
                   cwd=bench.folder, check=True)
    with contextlib.ExitStack() as stack:
        measure_sessions(bench, [start(stack, bench, *each)
                                 for each in commands(bench).items()])
