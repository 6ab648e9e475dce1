"""Generated tables, written for M31 in several formats and for DuckDB as SQL.

`t` lies in several files. Some are empty, and the first ones lack the column
`late`. `u` is the second table of joins."""
import collections
import json
import pathlib

Kind = collections.namedtuple("Kind", "sql first cells")
LONG = "20260000000000000"
KINDS = {
    "int": Kind("bigint", "2", ["0", "1", "1", "1", "1", "2", "7", "-3"]),
    "float": Kind("double", "0.5", ["2.5", "2.50", "-0.25", "7.0", "100.75"]),
    "nan": Kind("double", "0.5", ["NaN", "1.5", "-2.0", "3.25"]),
    "float32": Kind("float", "0.7", ["0.7", "0.1", "0.3", "1.5"]),
    "string": Kind("varchar", "Oslo", ["Oslo", "Oslo", "Rome", "NA", "Århus"]),
    "code": Kind("varchar", "007", ["007", "07", "7", "100", "20"]),
    "version": Kind("varchar", "3.9.2", ["3.1", "3.10", "3.9"]),
    "date": Kind("date", "2026-01-31", ["2025-12-01", "2026-01-02",
                                        "2026-02-01"]),
    "time": Kind("timestamp", "2026-01-31 10:00:00", ["2026-01-31 10:00:00",
                                                      "2026-02-01 00:00:30"]),
    "decimal": Kind("decimal(38, 2)", LONG + "1.00",
                    [f"{LONG}{n}.00" for n in range(4)])}
TEXTS = ("string", "code", "version")
SHARED = {"k": "int", "s": "string", "c": "code", "v": "version", "d": "date",
          "at": "time", "big": "decimal", "n": "int"}
FIRST = {"id": "int", **SHARED, "x": "float", "f": "nan", "p": "float32",
         "late": "int"}
SECOND = {"uid": "int", **SHARED, "w": "float"}
READERS = {"csv": "csv", "json": "json", "parquet": "parquet",
           "typed": "csv | typed", "list": "csv | list",
           "parquet list": "parquet | list"}


def literal(text):
    return "null" if text is None else f"'{text}'"


class Table:
    def __init__(self, chance, name, form, counts):
        self.name, self.form, self.chance = name, form, chance
        self.format = READERS[form].split()[0]
        self.columns = dict(FIRST if name == "t" else SECOND)
        if self.format == "json":
            del self.columns["big"]  # JSON has no decimals.
        self.gaps = {each: chance.choice([0, 0.15, 0.15, 0.6])
                     for each in self.columns}
        numbers = iter(range(sum(counts)))
        self.files = [[self.row(next(numbers)) for _ in range(count)]
                      for count in counts]
        # Whole rows of CSV, and objects of JSON, only have their own columns.
        self.early_files = 0
        if "late" in self.columns and form not in ("json", "list"):
            self.early_files = chance.randrange(len(counts))
        for rows in self.files[:self.early_files]:
            for row in rows:
                row["late"] = None
        self.code = f'files("{name}?.{self.format}") | {READERS[form]}'

    def row(self, number):
        key, *others = self.columns
        return {key: str(number),
                **{each: self.cell(each, number) for each in others}}

    def cell(self, column, number):
        """The first row shows the kind of each column. The versions of `u`
        all look like numbers."""
        kind = self.columns[column]
        if number == 0:
            is_plain = kind == "version" and self.name == "u"
            return "3.1" if is_plain else KINDS[kind].first
        if self.chance.random() < self.gaps[column]:
            return None
        text = self.chance.choice(KINDS[kind].cells)
        return None if text == "NaN" and self.format != "parquet" else text

    def select(self, rows, names):
        values = ", ".join(
            "(" + ", ".join(literal(row.get(each)) for each in names) + ")"
            for row in [*rows, {}])
        casts = ", ".join(
            f'col{i}::{KINDS[self.columns[each]].sql} "{each}"'
            for i, each in enumerate(names))
        return f"select {casts} from (values {values}) where col0 is not null"

    def csv_line(self, row, names):
        def gap(name):
            is_text = self.columns[name] in TEXTS
            return "" if is_text else self.chance.choice(["", "", "NA"])
        return ",".join(row[each] or gap(each) for each in names)

    def json_line(self, row):
        def value(name):
            is_number = self.columns[name] not in (*TEXTS, "date", "time")
            return json.loads(row[name] or "null") if is_number else row[name]
        return json.dumps({name: value(name) for name in row})

    def write(self, folder):
        """Returns the statements that DuckDB has to run in the folder."""
        everything = [row for rows in self.files for row in rows]
        statements = [f"create table {self.name} as "
                      + self.select(everything, list(self.columns))]
        for number, rows in enumerate(self.files):
            names = [each for each in self.columns
                     if each != "late" or number >= self.early_files]
            path = pathlib.Path(folder, f"{self.name}{number}.{self.format}")
            if self.format == "parquet":
                statements.append(
                    f"copy ({self.select(rows, names)}) to '{path.name}'")
                continue
            lines = map(self.json_line, rows) if self.format == "json" else [
                ",".join(names), *(self.csv_line(row, names) for row in rows)]
            path.write_text("".join(line + "\n" for line in lines), "utf-8")
        return statements
