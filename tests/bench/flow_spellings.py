"""One flow in several spellings, and flows through stages with state. They
read the files of flows.py."""
import processes

ROWS = 'files("orders.csv") | csv'
FILTER = "filter(r => r.amount > 100)"
SUMMARY = "{n: len(g), total: g.sumBy(.amount)}"
END = f"summarizeBy(.city, g => {SUMMARY})"
INLINE = f"{ROWS} | {FILTER} | {END}"
# Each has its definitions, and the expression that is printed.
SPELLINGS = {
    "inline": ("", INLINE),
    "functions": (f"fn load(): {ROWS}\nfn clean(rows): rows | {FILTER}",
                  f"load() | clean | {END}"),
    "variables": (f"rows = {ROWS}\nlarge = rows | {FILTER}", f"large | {END}"),
    "cells": (f"rows = {ROWS}\nlarge = rows | {FILTER}", f"large | {END}"),
    "named summary": (f"fn stats(g): {SUMMARY}",
                      INLINE.replace(f"g => {SUMMARY}", "stats")),
    "sandbox": ("", "sandbox({host}, limits: {time: 60s, memory: 256mb})"
                    f".run(() => {INLINE})"),
}
WITH_STATE = {
    "enumerate": f"{ROWS} | enumerate | sumBy((i, r) => i % 7 * r.amount)",
    "window": 'files("logs/*.gz") | words | window(2) | freq | top(3)',
    "chunk": f"{ROWS} | map(.amount) | chunk(100) | map(median) | max",
    "uniqBy": f"{ROWS} | uniqBy(.city) | count",
}


def same_runs(bench, commands):
    runs = processes.in_turns(bench, commands)
    outputs = {run.output.replace("m31> ", "").strip()
               for run in runs.values()}
    if len(outputs) > 1:
        raise SystemExit(f"the answers differ: {runs}")
    return runs


def command(bench, name):
    code = "%s\nprint(%s)" % SPELLINGS[name]
    if name == "cells":
        return ["sh", "-c", 'printf "%s\n" "$1" | "$0" -i', bench.shell, code]
    return [bench.shell, "-c", code]


def measure(bench):
    runs = same_runs(bench, {name: command(bench, name) for name in SPELLINGS})
    print(f"spellings: one pipeline takes {runs['inline'].seconds:.2f} s")
    for name, run in list(runs.items())[1:]:
        bench.goal(f"{name}, times the single pipeline",
                   run.seconds / runs["inline"].seconds, 1.2)
    for name, flow in WITH_STATE.items():
        one, every = same_runs(bench, {
            "one": [bench.shell, "--processors", "1", "-c", flow],
            "all": [bench.shell, "-c", flow]}).values()
        bench.goal(f"{name}, times one core", every.seconds / one.seconds, 1.1)
