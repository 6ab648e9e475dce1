"""Generates flows, and writes each of them in several ways."""
import json
from typing import NamedTuple

ROW_STAGES = ["filter(r => r.a != limit)", "filter(r => r.day.year() > 2020)",
              "map(r => {...r, a: r.a * 2})",
              "flatMap(r => [r, r])", "compact", "joinBy(names, .b)",
              'joinBy(files("names.csv") | csv, .b, inner: True)',
              "filter(r => 1 // (r.a - 1000) < 5)"]
ROW_ENDS = ["count", "sumBy(.b, .a)", "map(.a) | sum", "countBy(.b)",
            "meanBy(.b, .a)", "topBy(.a, 2) | map(.b)", "map(.nope) | last",
            "map(.b) | uniq | list", "map(.a) | list | last(3)",
            "enumerate | sumBy((i, r) => i * r.a)",
            "map(.a) | window(3) | countBy(w => w[0] < w[2])",
            "map(.a) | chunk(300) | map(sum) | list",
            "sortBy(.a) | map(.b) | last(3)", "summarize(SUMMARY)",
            "map(.a) | median", "map(.a) | stdev", "count({b: \"k1\"})",
            "map(r => {a: r.a}) | toCsv | len", "map(.b) | distinct | count",
            "summarizeBy(r => r.day.year(), SUMMARY)",
            "groupBy(.b) | mapValues(SUMMARY)"]
TEXT_STAGES = ["filter(l => len(l) != limit)", "map(l => l[0..len(l) // 2])",
               'matches("[1-5]")', "upper", "trim", "words",
               'findAll("[0-9]+")', "flatMap(l => [l, l])"]
TEXT_ENDS = ["count", "freq | top(3)", "sumBy(len)", "map(len) | uniq | list",
             "window(2) | countBy(w => w[0] < w[1])", "sort | uniq | count"]
SUMMARY = "{n: len(g), m: g.meanBy(.a), most: g.map(r => r.a + limit).max()}"
PRELUDE = ["limit = 20", 'names = [{b: "k1", name: "one"}]']


class Flow(NamedTuple):
    source: list
    stages: list
    end: str


class Spelling(NamedTuple):
    statements: list
    pipeline: str
    wrapper: str = "%s"  # The last statement is put in here.
    has_cells: bool = False


def files(r):
    """The files are wide, because `explain` only reports splits of 4 MiB.
    A late row has the value on which one stage fails, and another a code."""
    rows = [{"a": 1000 if i == 3100 else r.randrange(100),
             "b": f"k{r.randrange(4)}", "day": f"{2020 + i % 3}-01-31",
             "zip": "01234" if i == 2000 else i, "pad": "x" * 1100}
            for i in range(4000)]
    lines = [",".join(map(str, row.values())) + "\n" for row in rows]
    return {"t.csv": ",".join(rows[0]) + "\n" + "".join(lines),
            "t.json": "".join(json.dumps(row) + "\n" for row in rows),
            "t.txt": "".join(lines).replace(",", " "),
            "names.csv": "b,town\nk1,Oslo\nk2,Lima\nk2,Bern\n"}


def flow(r):
    kind = r.choice(["csv", "csv", "json", "txt"])
    source = [f'files("t.{kind}")']
    if kind == "txt":
        return Flow(source + ["column(2)"] * r.randrange(2),
                    r.sample(TEXT_STAGES, r.randint(1, 3)),
                    r.choice(TEXT_ENDS))
    return Flow(source + [kind], r.sample(ROW_STAGES, r.randint(1, 3)),
                r.choice(ROW_ENDS))


def spellings(r, written):
    """The first one is the single pipeline."""
    def piped(*steps):
        return " | ".join(steps).replace("SUMMARY", "g => " + SUMMARY)

    source, stages, end = written
    cut = r.randint(0, len(stages))
    early, late = source + stages[:cut], stages[cut:]
    inline = piped(*early, *late, end)
    variables = ["xs = " + piped(*early), "ys = " + piped("xs", *late)]
    found = {
        "inline": Spelling([], inline),
        "stages in a function": Spelling(
            ["fn clean(xs): " + piped("xs", *stages)],
            piped(*source, "clean", end)),
        "source in a function": Spelling(
            ["fn load(): " + piped(*early)], piped("load()", *late, end)),
        "end in a function": Spelling(
            [f"fn report(xs): ({variables[1]}; {piped('ys', end)})"],
            piped(*early, "report")),
        "variables": Spelling(variables, piped("ys", end)),
        "local variables": Spelling(
            [], piped("ys", end),
            f"fn main(): ({'; '.join(variables)}; %s)\nmain()"),
        "cells": Spelling(variables, piped("ys", end), has_cells=True),
        "sandbox": Spelling(
            [], inline, "sandbox({host, print, random, sys}, "
            "limits: {memory: 500mb, time: 600s}).run(() => %s)"),
    }
    if " | " in end:
        first, rest = end.split(" | ", 1)
        found["half of the end in a function"] = Spelling(
            ["fn prepare(xs): " + piped("xs", *late, first)],
            piped(*early, "prepare", rest))
    if "SUMMARY" in end:
        named = piped(*early, *late, end.replace("SUMMARY", "stats"))
        found["named summary"] = Spelling(["fn stats(g): " + SUMMARY], named)
        found["summary in a variable"] = Spelling(
            ["stats = g => " + SUMMARY], named, has_cells=True)
    return found
