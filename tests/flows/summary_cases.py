"""Generates tables, and programs that summarise or join them.

Each program has two forms. The compiler may fuse and split the first. The
second, the plain form, assigns an intermediate result to a variable, which
prevents that. An expression that can fail has the same line and column in
both forms, so that their error messages can be compared.
"""
import json
import re
from typing import NamedTuple

# The keys of one table are drawn from one of these lists, early keys more
# often than later ones. Some cells are equal although their text differs.
KEYS = {
    "ints": ["1", "2", "3", "0", "-4", "70000", "9007199254740993"],
    "numbers": ["1", "1.0", "2.5", "2.50", "0", "-0.0", "1e0", "NaN",
                "9007199254740993", "9007199254740992.0"],
    "codes": ["1", "01", "10", "001", "010", "2"],
    "labels": ["3.1", "3.10", "3", "3.0", "3.9.2"],
    "days": ["2026-01-10", "2026-01-11", "2026-02-01", "2025-12-31"],
    "spelt days": ["13.9.2025", "13.09.2025", "14.9.2025", "2025-09-13"],
    "times": ["2026-01-10 12:00Z", "2026-01-10 13:00+01:00", "2026-01-10"],
    "Bools": ["true", "false", "TRUE"],
    "strings": ["Oslo", "Lima", "oslo", "S\u00e3o", "a,b", "x\ny", "y" * 300],
}
GAPS = ["", "", "NA", "null"]
ODD_NUMBERS = [*GAPS, *GAPS, "n/a?", "Total", "NaN", "1e300", "-0.0", "07",
               "3.10", "9223372036854775807", "4611686018427387904"]
NAMES = ["Ann", "Bo", "Cy", "", "two\nlines", '1,2\n3,"4"\n']
CITIES = ["north", "south", "east", "west"]
# The reader takes the first 64 KiB at once, so splits come after two of these.
PADDING = "x" * 33000

# The string "1" is not among the odd keys. It equals the cell 1 but not the
# cell 1.0, so even a Map groups those three by the order of its lookups.
PRELUDE = """\
odd: List[Any] = [1, "a", 1.0, None, Float.nan, (1, 2), (1.0, 2), [1, 2], 0,
  {u: 1}, {u: 1.0}, {v: 1}, -0.0, True, time.date(2026, 1, 10), "2026-01-10",
  "", ("a", "bc"), ("ab", "c"), ((1, 2), 3), (1, (2, 3)), (None, 1), 1s]
fn range2(xs): max(xs) - min(xs)
"""
# Each of these has the columns that summarizeBy makes of it.
FIELD_KEYS = {".k": "k: k", ".c": "c: k", "r => r.k": "k: k",
              "r => (r.c, r.k)": "c: k[0], k: k[1]",
              "r => {r.k, r.c}": "k: k.k, c: k.c"}
OTHER_KEYS = ["r => r.id % 3", "r => r.id", "r => (r.k, r.b, r.name)",
              "r => ((r.c, r.b), r.k)", "r => [r.k]", 'r => "\\(r.k)"',
              "r => odd[r.id % len(odd)]", "r => (odd[r.id % 7], r.c)",
              "r => if r.id % 2 == 0: r.k else: odd[r.id % len(odd)]",
              "r => r.id % 4 / 2", ".name", ".a"]
NUMBERS = [".a", ".a", ".a", ".b", ".id", "r => r.a ?? 0", "r => r.id * 0.1",
           "r => (r.a ?? 1) * (1 - r.b)", "r => r.id + limit"]
RISKY_NUMBERS = ["r => 100 // r.b", "r => r.a * 2", "r => r.id / r.b", ".k",
                 "r => 4611686018427387904 - r.id", ".amuont", ".name",
                 "r => [1, 2][r.b]"]
CELLS = [".a", ".k", ".name", ".id", ".b", "r => (r.b, r.c)"]
TESTS = ["r => r.b > 1", "r => r.a != None", 'r => r.c != "east"',
         "r => r.id > limit", "r => r.id % 2 == 0", "r => r.id < 0"]
RISKY_TESTS = ["r => r.a > 50", "r => 6 // r.b > 1", "r => r.bb == 1"]
# In these, G is the group, N a number, C any cell and T a test.
REDUCTIONS = [
    "len(G)", "G.count()", "G.count(T)", "G.sumBy(N)", "G.sumBy(N)",
    "G.meanBy(N)", "G.map(N).sum()", "G.map(N).mean()", "G.map(C).min()",
    "G.map(N).max()", "G.map(C).max()", "G.minBy(N).id", "G.maxBy(C).id",
    "G.topBy(N, 2).map(.id)", "G.first().id", "G.last().name",
    "G.map(C).first()", "G.map(C).last()", "G.map(C).toSet()",
    "len(G.map(C).toSet())", "len(G.map(N))", "(G | map(N) | sum)",
    "G.map(N).filter(x => x != 1).map(x => (x ?? 0) + 1).sum()",
    "G.sumBy(N) / len(G)"]
# These need the mapped values, the rows, or the result of another reduction.
COLLECTIONS = [
    "G.map(N).median()", "G.map(N).stdev()", "range2(G.map(N))", "G.map(C)",
    "G.map(C).distinct()", "G.map(C).last(2)", "G.countBy(.c)", "g[0].id",
    "G.sortBy(N).map(.id)", "G.count(r => r.id > g.meanBy(.id))",
    "G.sumBy(r => len(g))", "[r.id for r in G]", "G.count({b: 1})",
    "G.isEmpty()", "G.map(C).distinct().count()", "len(G.map(N).uniq())"]
GUARDS = ["(if len(g) > 3: X else: None)", "(if len(g) < 0: X else: None)",
          "(if g.count(r => r.b == 0) == 0: X else: None)",
          "(len(g) > 3 and X != 0)", "(try: X catch e: None)",
          "[X for _ in 0..len(g) % 3]"]
# These read the result of a join. The other table has the columns w and name.
JOIN_ENDS = ["count", "sumBy(.c, .w)", "sumBy(.w)", "countBy(.name)",
             "sumBy(r => (r.c, r.w), r => r.id + (r.w ?? 0))", "map(.w)",
             "map(r => (r.id, r.k, r.name, r.name2))", "countBy(.name2)",
             "map(r => (r.id, r.w, r.w2))", "count(r => r.w == None)",
             "filter(r => r.w != None) | meanBy(.k, .a)", "topBy(.w, 3)",
             "map(r => (r.c, r.w)) | distinct | count", "last(2)", "take(5)",
             "filter(r => r.id > limit)", "filter(r => r.id > limit) | toCsv",
             "filter(r => r.id < 0) | toCsv", "sumBy(r => r.id // r.w)",
             "find(r => r.id > 30)", "sumBy(.ww)", "map(.name22) | freq",
             "groupBy(.w) | map((k, g) => (k, len(g), g.sumBy(.a)))"]
FILE_ENDS = ["countBy(.file)", "sumBy(.file, .a)", "last(2)", "count",
             "map(r => (r.id, r.file))", "sumBy(r => (r.file, r.k), .id)",
             "groupBy(.file) | mapValues(g => (len(g), g.meanBy(.a)))",
             "joinBy(others, .k) | sumBy(.file, .w)", "sumBy(.flie, .id)"]


class Case(NamedTuple):
    files: dict
    fused: str
    plain: str


def as_csv(names, rows):
    def quoted(cell):
        if re.search('[,"\n]', cell):
            return '"' + cell.replace('"', '""') + '"'
        return cell
    return "".join(",".join(map(quoted, cells)) + "\n" for cells in
                   [names, *([row[name] for name in names] for row in rows)])


def as_json_lines(names, rows):
    def value(cell):
        if cell in GAPS:
            return "null"
        is_literal = re.fullmatch(
            r"-?(0|[1-9]\d*)(\.\d+)?(e\d+)?|true|false", cell)
        return cell if is_literal else json.dumps(cell)
    return "".join("{" + ", ".join(f'"{name}": {value(row[name])}'
                                   for name in names) + "}\n" for row in rows)


class Generator:
    def __init__(self, r, scale):
        self.r, self.scale = r, scale
        self.format = r.choice(["csv", "csv", "csv", "typed", "json"])
        self.key_kind = r.choice(list(KEYS))
        self.oddness = r.choice([0, 0, 0.02, 0.1, 0.3]) / scale ** 0.7
        self.riskiness = r.choice([0, 0, 0.1, 0.4])
        self.float_share = r.choice([0, 0, 0.05, 0.5, 1])
        self.row_count = 0
        self.lacks_columns = False

    def key(self):
        r = self.r
        if r.random() < self.oddness:
            return r.choice(r.choice([GAPS, GAPS, *KEYS.values()][:r.choice(
                [2, 2, None])]))
        keys = KEYS[self.key_kind]
        return keys[min(r.randrange(len(keys)), r.randrange(len(keys)))]

    def row(self):
        """Only the rare city `isle` has zero divisors."""
        r = self.r
        self.row_count += 1
        number = str(r.randint(-9, 99))
        if r.random() < self.float_share:
            number += r.choice([".0", ".1", ".25", ".50"])
        if r.random() < self.oddness:
            number = r.choice(GAPS if self.format == "typed" else ODD_NUMBERS)
        is_rare = r.random() < 0.03 / self.scale
        return {"id": str(self.row_count), "k": self.key(), "a": number,
                "c": "isle" if is_rare else r.choice(CITIES),
                "b": "0" if is_rare else str(r.randint(1, 3)),
                "name": r.choice(NAMES), "p": "x", "w": str(r.randint(1, 9)),
                "name2": "mine", "file": "own"}

    def tables(self):
        r = self.r
        write = as_json_lines if self.format == "json" else as_csv
        names = ["id", "k", "c", "a", "b", "name", "p"]
        files = {}
        for number in range(r.choice([1, 1, 2, 4])):
            r.shuffle(names)
            own = list(names)
            if r.random() < (0.35 if number else 0.1):
                own.append(r.choice(["w", "w", "name2", "file"]))
            if r.random() < self.oddness / 2:
                own.remove(r.choice(["name", "a"]))
                self.lacks_columns = True
            count = r.choice([0, 3, *[r.randint(10, 70)] * 10]) * self.scale
            rows = [self.row() for _ in range(count)]
            if self.format != "json" and r.random() < 0.8:
                for row in rows[r.choice([0, 1, 6]):][:2]:
                    row["p"] = PADDING
            files[f"in{number}.txt"] = write(own, rows)
        files["others.csv"] = self.other_table()
        files["cities.csv"] = as_csv(["c", "name", "size"], [
            {"c": r.choice(CITIES), "name": r.choice(NAMES), "size": str(size)}
            for size in range(4)])
        return {name: text.encode() for name, text in files.items()}

    def other_table(self):
        """Its keys may repeat, be missing, or be of another kind."""
        r = self.r
        kind = r.choice([self.key_kind] * 4 + [r.choice(list(KEYS))])
        keys = r.choices(KEYS[kind] + GAPS[1:3], k=r.choice([0, 2, 5, 5, 9]))
        names = ["k", "key", "name", "w"]
        names += r.choice([[], [], ["c"], ["name2"], ["c", "a"]])
        return as_csv(names, [
            {"k": key, "key": key, "name": f"n{place}", "name2": "theirs",
             "w": r.choice(["1", "2", "3", "4.5", "0", ""]), "a": "1000",
             "c": r.choice(CITIES)} for place, key in enumerate(keys)])

    def choose(self, safe, risky):
        is_risky = self.r.random() < self.riskiness
        return self.r.choice(risky if is_risky else safe)

    def source(self):
        reader = self.format
        if reader == "typed":
            number = "Float?" if self.float_share else "Int?"
            reader = (f"csv({{id: Int, k: String, c: String, a: {number}, "
                      "b: Int, name: String})")
        text = f'files("in*") | {reader}'
        if self.r.random() < 0.25:
            text += f" | filter({self.choose(TESTS, RISKY_TESTS)})"
        return text

    def any_key(self):
        return self.choose([*FIELD_KEYS, *FIELD_KEYS, *OTHER_KEYS],
                           [".c"] * 6 + [".kk", "r => 6 // r.b"])

    def aggregate(self):
        r = self.r
        text = r.choice(COLLECTIONS if r.random() < 0.12 else REDUCTIONS)
        if r.random() < 0.15 + self.riskiness:
            text = r.choice(GUARDS).replace("X", text)
        text = text.replace("G", "g.filter(T)" if r.random() < 0.2 else "g")
        choices = {"N": (NUMBERS, RISKY_NUMBERS), "T": (TESTS, RISKY_TESTS),
                   "C": (CELLS, CELLS + RISKY_NUMBERS)}
        return re.sub(r"\b[NTC]\b",
                      lambda found: self.choose(*choices[found[0]]), text)

    def aggregates(self):
        return [self.aggregate() for _ in range(self.r.randint(1, 4))]

    def grouped(self):
        r = self.r
        parts = ", ".join(self.aggregates())
        end = r.choice([
            f"map((k, g) => (k, {parts}))", f"map((k, g) => (k, {parts}))",
            f"mapValues(g => (0, {parts}))",
            f"values | map(g => (0, {parts}))",
            f"values | flatMap(g => [(0, {parts})])",
            f"map((k, g) => (print(k); print({parts}); k))",
            f"map((k, g) => (k, g.count(r => r.k == k), {parts}))",
            r.choice(["mapValues(len)", "mapValues(.sumBy(.a))",
                      "values | flatMap(.topBy(.a, 2))",
                      "values | map(.last())", "values | map(.maxBy(.a))"])])
        return two_forms(f"{self.source()} | groupBy({self.any_key()})", end)

    def summarized(self):
        key, key_columns = self.r.choice(list(FIELD_KEYS.items()))
        columns = ", ".join(f"x{place}: {each}"
                            for place, each in enumerate(self.aggregates()))
        source = self.source()
        return (f"(\n{source}\n| summarizeBy(\n{key}\n, g => {{\n"
                f"{columns}\n}}))",
                f"held = (\n{source}\n| groupBy(\n{key}\n"
                f")); (held | map((k, g) => {{{key_columns},\n{columns}\n}}))")

    def join(self):
        r = self.r
        table = r.choice(["others", "others", 'files("others.csv") | csv',
                          "others | map(o => {o.k, o.key, o.name, o.w})"])
        keys = self.choose(
            [".k", ".k", ".k", ".k, .key", ".b, .w", "r => (r.k, r.k)",
             "r => (r.k, r.b), o => (o.key, o.w)"],
            [".k", ".c, .w", ".id, .name", ".kk, .k", ".k, .kk",
             "r => 6 // r.b, .w", "r => (r.k, r.c), .k"])
        return f"joinBy({table}, {keys}{r.choice(['', ', inner: True'])})"

    def joined(self):
        r = self.r
        stages = [self.source(), self.join()]
        if r.random() < 0.3:
            stages.append(r.choice([
                self.join(), 'joinBy(files("cities.csv") | csv, .c)',
                'joinBy(files("cities.csv") | csv, .c, inner: True)']))
        ends = [each for each in JOIN_ENDS
                if self.riskiness or not re.search(r"ww|w2|22|//", each)]
        return two_forms(" | ".join(stages), r.choice(ends))

    def with_file(self):
        return two_forms(f"{self.source()} | withFile",
                         self.r.choice(FILE_ENDS))

    def keyed(self):
        """The plain form uses the Map of groupBy to decide which keys are
        equal. The values are those of `id`, so adding them cannot fail."""
        start, end, plain_end = self.r.choice([
            ("sumBy(", ", .id)", "mapValues(g => g.sumBy(.id))"),
            ("sumBy(", ", r => r.id / 4)",
             "mapValues(g => g.sumBy(r => r.id / 4))"),
            ("sumBy(", ", r => (r.id, 1, r.id / 4))", "mapValues(g => "
             "(g.sumBy(.id), len(g), g.sumBy(r => r.id / 4)))"),
            ("meanBy(", ", .id)", "mapValues(g => g.meanBy(.id))"),
            ("map(", ") | distinct | list", "keys"),
            ("map(", ") | distinct | count", "len")])
        # These ends wait for a later file to have an absent column, whereas
        # groupBy raises an error, so they only get columns that exist.
        self.riskiness = 0
        source, key = self.source(), self.any_key()
        while self.lacks_columns and re.search(r"\.(a|name)\b", source + key):
            source, key = self.source(), self.any_key()
        return (f"(\n{source}\n| {start}\n{key}\n{end})",
                f"held = (\n{source}\n| groupBy(\n{key}\n"
                f")); held | {plain_end}")


def two_forms(start, end):
    return (f"(\n{start}\n\n| {end})",
            f"held = (\n{start}\n); (held\n| {end})")


def case(r, scale=1):
    """With a scale, files have that many times the rows, but not as many
    times the odd cells."""
    generator = Generator(r, scale)
    files = generator.tables()
    forms = r.choice([generator.grouped] * 4 + [generator.joined] * 4
                     + [generator.summarized, generator.keyed] * 2
                     + [generator.with_file])()
    prelude = "limit = 20\n"
    if re.search("odd|range2", forms[0]):
        prelude += PRELUDE
    if re.search(r"\(others", forms[0]):
        prelude += 'others = files("others.csv") | csv | list\n'
    return Case(files, *(prelude + form for form in forms))
