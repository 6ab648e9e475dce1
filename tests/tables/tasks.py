"""The fifteen tasks of tables.md, data for them, and their answers."""
import csv
import datetime
import io
import pathlib
import random
import re

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/tables.md"


def tasks():
    """(name, M31, pandas, the tables that it reads)"""
    for name, ours, theirs in re.findall(
            r"(?m)^\| (\w.*?) \| `(.*)` \| `(.*)`",
            PAGE.read_text()):
        yield (name, ours.replace(r"\|", "|"), theirs,
               sorted(set(re.findall(r"\b[ocwab]\b", ours))))


def write_data(folder, rows):
    """One customer for 100 orders; w has as many cells as o has rows."""
    rng = random.Random(1)
    people = max(rows // 100, 20)
    days = [str(datetime.date(2025, 1, 1) + datetime.timedelta(n))
            for n in range(365)]

    def write(name, head, lines):
        with open(f"{folder}/{name}.csv", "w") as file:
            file.write(head + "\n")
            file.writelines(",".join(map(str, each)) + "\n" for each in lines)

    write("o", "id,day,customer,region,amount", (
        (i, rng.choice(days), rng.randrange(people + 3),
         rng.choice(["north", "east", "south", "west"]),
         "" if i % 50 == 7 else f"{cents / 100:.2f}")
        for i, cents in enumerate(rng.sample(range(rows * 5), rows))))
    write("c", "customer,name,age", (
        (i, rng.choice(["ada ", "Ada", "BO LI", "bo li", "eve"]),
         "" if i % 9 == 4 else rng.randrange(18, 90)) for i in range(people)))
    write("w", "city,2022,2023,2024,2025", (
        (f"c{i}", *rng.sample(range(999), 4)) for i in range(rows // 4)))
    for name, more in (("a", 0), ("b", 1)):
        write(name, "id,stock,price", (
            (i, i % 90 + more * (i % 97 == 0), i % 1000 / 4)
            for i in range(rows // 2)))


def ours(code, tables):
    return "".join(f'{name} = files("{name}.csv") | csv | typed\n'
                   for name in tables) + code


def pandas(code, tables):
    return "import pandas as pd\n" + "".join(
        f"{t} = pd.read_csv('{t}.csv', parse_dates={['day'] * (t == 'o')})\n"
        for t in tables) + f"result = {code}\n"


def pandas_rows(name, result):
    """As TSV, with the labels that M31 has: a period is its first day."""
    if "month" in name:
        result = result.to_timestamp()
    if "compare" in name:
        result = result[["self", "other"]]
    has_labels = result.ndim == 1 or any(result.index.names)
    return result.to_csv(sep="\t", header=False, index=has_labels)


def normal(text):
    """Rows in any order, numbers to eight digits."""
    def cell(written):
        try:
            return f"{round(float(written), 9):.8g}"
        except ValueError:
            return "" if written == "None" else written
    return sorted([cell(each) for each in row]
                  for row in csv.reader(io.StringIO(text), delimiter="\t"))


def answers(task, run):
    """Both, over the files of the working folder."""
    name, code, theirs, tables = task
    names = {}
    exec(pandas(theirs, tables), names)
    return (normal(run(ours(code, tables))),
            normal(pandas_rows(name, names["result"])))
