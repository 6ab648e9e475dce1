"""Loops over strings and maps beside C++, Lua, node and Python: wall time.

$M31_OTHER_SHELL names an earlier m31sh to run beside them.
"""
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys

import books
import compiled
import processes

HERE = pathlib.Path(__file__).resolve().parent
LARGER = {"strhash": ("1_?000_?000", "5000000"), "trees": (r"\b14\b", "17"),
          "knucleotide": ("200_?000", "1000000"),
          "json": ("50_?000", "200000")}
SCRIPT = {"earlier": 0.5, "python": 1, "node": 1}
GOALS = {"strhash": {"C++": 1.5}, "knucleotide": {"C++": 1.5},
         "json": {"node": 1}, "trees": {"C++": 1.2},
         "wordcount": {"yardstick": 6}, "counters": SCRIPT, "reshape": SCRIPT,
         "report": SCRIPT, "join": SCRIPT, "twokeys": SCRIPT}


def prepare(folder):
    below = random.Random(1).randrange
    text = b"\n".join(data for _, data in books.all_books() if data.isascii())
    (folder / "books.txt").write_bytes(
        (text * (31_000_000 // len(text) + 1))[:31_000_000])
    (folder / "access.log").write_text("".join(
        f"10.0.{below(20)}.{below(250)} GET /items/{below(2000)} "
        f"{200 + 100 * below(4)} {below(9999)}\n" for _ in range(10**6)))
    (folder / "events.json").write_text("".join(json.dumps(
        {"id": i, "user": {"name": f"user{below(999)}", "age": below(90)},
         "tags": ["new"] * below(4), "price": below(999), "count": below(9)})
        + "\n" for i in range(300_000)))
    for compiler, source in (("g++", HERE / "strings/peers.cc"),
                             ("gcc", HERE / "compiled/trees.c")):
        subprocess.run([compiler, "-O2", source, "-o", folder / source.stem],
                       check=True)
    for name, change in LARGER.items():
        for file in (name + ".m31", name + ".lua"):
            code = re.sub(*change, (HERE / "interpreter" / file).read_text())
            (folder / file).write_text(code)
        for old, new in compiled.LUA_5_1:
            code = code.replace(old, new)
        (folder / f"{name}.jit").write_text(code)
    for script in HERE.glob("strings/*.m31"):
        shutil.copy(script, folder)


def commands(bench, name):
    made = {"m31": [bench.shell, name + ".m31"],
            "earlier": [os.environ.get("M31_OTHER_SHELL", ""), name + ".m31"],
            "node": ["node", HERE / "strings/peers.js", name]}
    if name not in ("json", "trees"):
        made["python"] = [sys.executable, HERE / "strings/peers.py", name]
    if name in LARGER:
        made["lua5.4"] = ["lua5.4", name + ".lua"]
    if name in ("knucleotide", "trees"):  # the others need 64-bit integers
        made["luajit"] = ["luajit", name + ".jit"]
    if name in ("strhash", "knucleotide"):
        made["C++"] = [bench.folder + "/peers", name]
    if name == "trees":
        made |= {"C++": [bench.folder + "/trees"],
                 "node": ["node", HERE / "compiled/trees.js"]}
    if name == "wordcount":
        made["yardstick"] = ["sh", "-c", 'exec "$0" <books.txt >counted',
                             bench.tool("yardstick_words")]
    return {who: each for who, each in made.items() if shutil.which(each[0])}


def measure(bench):
    print("strings: whole processes, ms")
    prepare(pathlib.Path(bench.folder))
    for name, goals in GOALS.items():
        runs = processes.in_turns(bench, commands(bench, name))
        if {each.output for each in runs.values()} - {runs["m31"].output, ""}:
            raise SystemExit(f"{name}: the answers differ: {runs}")
        print(f"  {name:12}", *(f" {who} {1000 * each.seconds:.0f}"
                                for who, each in runs.items()))
        for who in sorted(goals.keys() & runs.keys()):
            bench.goal(f"{name}, times {who}",
                       runs["m31"].seconds / runs[who].seconds, goals[who])
