"""Untidy tables whose answers must not depend on the order of their rows, or
on how they are divided into files, splits and the pieces of a pipe."""
import os
import subprocess
import tempfile

import seeds
import shell

# Each column has many of the first cells, and a few of the others.
FAMILIES = [
    (["1", "20", "300"], ["2.5", "", "NA", "007", "x", "1,250.40", "1.250"]),
    (["3.1", "3.10"], ["3.9.2", "1e3", "inf", "2,5"]),
    (["1.500", "3"], ["1.250,00", "2,5", "0.5", "null"]),
    (["NA", ""], ["DE", "5", "2025-01-31", "true"]),
    (["900", "80"], ["1,200", "$5", "9%", "18446744073709551615"]),
    (["$900", "$1,200"], ["€5", "$2.50", "#N/A"]),
    (["01/02/2025", "3/4/2025"], ["13/02/2025", "2/13/2025", "soon", ""]),
    (["2025-01-31", "2024-12-01"], ["1/15/2025", "2025-01-31 10:00", "?"]),
    (["2025-03-01T09:00:00Z"], ["2025-03-01T10:00:00+02:00", "NULL"]),
    (["true", "false"], ["TRUE", "maybe", ""]),
]
QUERIES = [
    "map(r => toJson(r.v)) | sort | join(' ')",
    "countBy(.v) | values | sort",
    "count(r => r.v == None)",
    "count(r => r.v > 2)",
    "count(r => r.v >= '2025-01-20')",
    "sumBy(.v)",
    "sortBy(r => (r.v, r.id)) | map(.id) | list",
    "topBy(r => r.v, 50) | map(.id) | sort",
]
ROWS = 24
# With such rows, the sample has three of them, and all exceed 16 MiB.
LONG_CELL, LONG_ROWS = "x" * 20_000, 850


def text_of(rows, separator):
    def cell(text):
        return f'"{text}"' if separator in text else text

    return "".join(
        separator.join(map(cell, row)) + "\n"
        for row in [("id", "v", "note"), *rows]
    )


class Case:
    def __init__(self, number, folder, environment):
        self.chance = seeds.generator("kinds", number)
        self.folder, self.environment = folder, {**os.environ, **environment}
        usual, odd = FAMILIES[number % len(FAMILIES)]
        self.is_large = number % 7 == 6
        count = LONG_ROWS if self.is_large else ROWS
        cells = self.chance.choices(usual, k=count)
        cells[:0] = self.chance.sample(odd, self.chance.randint(0, 2))
        note = LONG_CELL if self.is_large else "x"
        self.rows = [(str(n), cell, note) for n, cell in enumerate(cells)]
        self.separator = self.chance.choice(",;")

    def shuffled(self):
        return self.chance.sample(self.rows, len(self.rows))

    def write(self, name, rows):
        with open(f"{self.folder}/{name}", "w", encoding="utf-8") as file:
            file.write(text_of(rows, self.separator))

    def start(self, code, **environment):
        return subprocess.Popen(
            [shell.SHELL, "-c", code.replace("'", '"')],
            cwd=self.folder,
            env={**self.environment, **environment},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )

    def answers(self, rows, queries, **environment):
        """Returns the result of each query, or None after an error."""
        code = "".join(
            f"try: print({rows} | {query})\ncatch e: print('error')\n"
            for query in queries
        )
        output, complaint = self.start(code, **environment).communicate()
        assert complaint == b"", complaint
        lines = output.decode().splitlines()
        return [None if line == "error" else line for line in lines]

    def piped_answer(self, query):
        text = text_of(self.shuffled(), self.separator).encode()
        cut = self.chance.randrange(min(len(text), 200))
        process = self.start(f"print(stdin | csv | {query})")
        process.stdin.write(text[:cut])
        process.stdin.flush()
        shell.let_time_pass(self.chance.choice([0, 0.15]))
        output, _ = process.communicate(text[cut:])
        assert process.returncode in (0, 1), process.returncode
        return output.decode().strip() if process.returncode == 0 else None

    def differences(self):
        # The best 50 of more rows depend on the order of ties.
        queries = QUERIES[:-1] if self.is_large else QUERIES
        self.write("all.csv", self.rows)
        expected = self.answers("host.read('all.csv') | csv", queries)
        self.write("shuffled.csv", self.shuffled())
        rows, cut = self.shuffled(), self.chance.randrange(1, ROWS)
        self.write("1.part", rows[:cut])
        self.write("2.part", rows[cut:])
        split = {"M31_SPLIT_BYTES": "100000" if self.is_large else "40"}
        for source, environment in [
            ("files('shuffled.csv') | csv", {}),
            ("files('shuffled.csv') | csv | list", {}),
            ("files('shuffled.csv') | csv", split),
            ("files('?.part') | csv", split),
        ]:
            found = self.answers(source, queries, **environment)
            if found != expected:
                yield f"{source} {environment}: {found}, not {expected}"
        number = self.chance.randrange(len(queries))
        found = self.piped_answer(queries[number])
        if found not in (None, expected[number]):
            yield f"stdin | {queries[number]}: {found}, not {expected[number]}"


def difference(number, **environment):
    """Returns what is wrong in the case with this number, or None."""
    with tempfile.TemporaryDirectory() as folder:
        case = Case(number, folder, environment)
        found = next(case.differences(), None)
        cells = sorted({row[1] for row in case.rows})
        return found and f"{number}: {cells} {case.separator} {found[:2000]}"
