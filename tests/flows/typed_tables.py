"""Tables with every kind of cell, as CSV, JSON and Parquet, for the tests of
typed loops. Usual values are more frequent than the others."""
import csv
import json
import os
import re
import subprocess

import shell

INTS = ["0", "1", "2", "3", "7", "-1", "-7", "100"]
HUGE = [str(n) for n in (2**53, 2**53 + 1, -2**53 - 1, 2**63 - 1, -2**63,
                         -2**63 + 1, 2**62, 2**40)]
DAYS = ["2024-02-29", "2024-03-01", "1969-12-31", "2023-12-31"]
TIMES = ["2024-02-29 00:00:00", "2024-02-29 12:30:59", "1969-12-31 23:59:59",
         "2024-03-01T00:00:00"]
WORDS = ["a", "ab", "b", "é", "abcdefgh", "abcdefghi", "abcdefghijklmnopq"]
# Each column has a type in Parquet, usual and rare values, and rare ones that
# only CSV can have. None is missing.
COLUMNS = {
    "i": ("bigint", INTS, [None], ["NA", "+3"]),
    "h": ("bigint", INTS + HUGE, [None], []),
    "u": ("ubigint", INTS[:5], [str(2**64 - 1), None], []),
    "f": ("double", ["0.0", "-0.0", "1.0", "2.5", "-7.25", "3", "1e308",
                     "9007199254740992.0"], [None, "NaN"], ["2.50", " 1.0"]),
    "m": ("decimal(15, 2)", ["0.00", "1.00", "2.50", "-7.25", "0.07", "3"],
          [None, "9999999999999.99"], ["1e2"]),
    "z": ("decimal(30, 0)", INTS, [None], []),
    "b": ("boolean", ["true", "false"], [None], []),
    "s": ("varchar", WORDS, [None, "", "NA", 'x"y', "x\ny"] * 4 + ["x" * 9000],
          []),
    "l": ("varchar", ["3.1", "3.10", "3", "a", "3.9.2", DAYS[0]], [None], []),
    "c": ("varchar", ["007", "7", "01", "1"], [None], []),
    "d": ("date", DAYS, [None, "infinity", "0001-01-01", "9999-12-31"],
          ["2023-02-29", "2024-13-01"]),
    "t": ("timestamp", TIMES, [None, "9999-12-31 00:00:00",
                               "2024-02-29 12:30:59.5"],
          ["2024-02-29 25:00:00", "2024-02-29 12:30:59+01:00"]),
}


def has_parquet():
    return shell.HAS_DUCKDB


def rows_of(chance, columns, count, form, rarity):
    def cell(usual, rare, in_csv):
        rare = rare + in_csv if form == "csv" else rare
        return chance.choice(rare if chance.random() < rarity else usual)
    return [[cell(*each[1:]) for each in columns.values()]
            for _ in range(count)]


def json_line(names, row):
    def value(x):
        is_bare = re.fullmatch(r"-?(0|[1-9]\d{0,18})([.e]\d+)?|true|false",
                               x or "")
        return x if is_bare else json.dumps(x)
    return "{%s}\n" % ", ".join(f'"{name}": {value(x)}'
                                for name, x in zip(names, row))


def write_tables(folder, form, chance, files, rarity=0.15):
    """`files` maps names to columns and a number of rows. Each row also gets
    a number `id`."""
    statements, first = [], 0
    for name, (columns, count) in files.items():
        rows = [[str(first + number), *row] for number, row in enumerate(
            rows_of(chance, columns, count, form, rarity))]
        first += count
        with open(os.path.join(folder, name + ".json"), "w",
                  encoding="utf-8") as file:
            file.writelines(json_line(["id", *columns], row) for row in rows)
        with open(os.path.join(folder, name + ".csv"), "w", newline="",
                  encoding="utf-8") as file:
            missing = "" if form == "csv" else "?"
            csv.writer(file).writerows([["id", *columns]] + [
                [missing if x is None else x for x in row] for row in rows])
        casts = "".join(f", {c}::{each[0]} {c}" for c, each in columns.items())
        statements.append(
            f"copy (select id::int id{casts} from read_csv('{name}.csv', "
            "all_varchar = true, header = true, nullstr = '?')) "
            f"to '{name}.parquet'")
    if form == "parquet":
        subprocess.run([os.path.join(shell.BUILD_DIR, "m31-duck"),
                        *statements], cwd=folder, check=True,
                       env={**os.environ, "TMPDIR": folder})


def run(folder, code, processors=2, **environment):
    # A split has to hold all of a small CSV file.
    split_bytes = "200" if ".parquet" in code else "8000"
    done = subprocess.run(
        [shell.SHELL, f"--processors={processors}", "-c", code], cwd=folder,
        stdin=subprocess.DEVNULL, capture_output=True, check=False, text=True,
        env={**os.environ, "XDG_CONFIG_HOME": folder,
             "M31_SPLIT_BYTES": split_bytes, **environment},
        timeout=120 * shell.PATIENCE)
    return done.returncode, done.stdout, done.stderr


def run_rows(folder, code):
    """Runs it on the path that is the specification."""
    return run(folder, code, 1, M31_TYPED="off")


def typed_rows(folder, flow, before="", **options):
    _, out, err = run(folder, f"{before}\nexplain({flow}, run: True)",
                      **options)
    assert "rows " in out, err
    return sum(map(int, re.findall(r"(?m)^typed +(\d+)", out)))


def first_difference(ours, theirs):
    lines = ["\n".join(map(str, each)).split("\n") + ["(end)"]
             for each in (ours, theirs)]
    return next((f"typed: {a[:400]}\nrows:  {b[:400]}"
                 for a, b in zip(*lines) if a != b), None)
