"""Tables with every type, extreme values, gaps and no rows, as programs that
save them and programs that print where the files differ from them."""
import collections
import os
import struct
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 8)
PRELUDE = """type Point = {x: Float?, on: time.Date?, tags: List[String]}
fn at(ns: Int): time.Time(1ns * ns, "UTC")
"""
VALUES = {
    "Int": ["0", "-1", "Int.MIN", "Int.MAX", "9007199254740993"],
    "Float": ["0.0", "-0.0", "0.00001", "5e-324", "1.7976931348623157e308",
              "0.1 + 0.2", "1e21", "-3.0"],
    "Bool": ["True", "False"],
    "String": ['""', '" "', '"NA"', '"007"', '"1.10"', '"2026-01-01"', '"=1"',
               r'"a,\"b\"\t\\n\n"', r'"\r\n"', '"é😀"', '"#x"', '"null"'],
    "Bytes": ['b""', r'b"\\x41"', 'b"a,b"'],
    "time.Date": ["time.date(1, 1, 1)", "time.date(9999, 12, 31)",
                  "time.date(1969, 12, 31)", "time.date(2024, 2, 29)"],
    "time.Time": ["at(0)", "at(-1)", "at(1700000000123456000)",
                  "at(9223372036854775000)", "at(-9223286400000000000)"],
    "Duration": ["0s", "1ns", "-1500ms", "400d"],
    "List[Int?]": ["[]", "[None]", "[Int.MIN, None, 2]"],
    "List[List[String]]": ["[]", "[[]]", '[["a", ""], []]'],
    "Map[Int, Float]": ["[:]", "[2: 0.5, -1: 1e-7]"],
    "Point": ["Point(None, None, [])",
              'Point(1e-9, time.date(2026, 1, 2), ["x"])'],
}
# JSON has no such numbers, and a table of text has no such bytes.
ONLY_IN_PARQUET = {"Float": ["Float.inf", "-Float.inf", "Float.nan"],
                   "Bytes": [r'b"\0\xff\n"'], "String": [r'"a\0b"']}
KEYS = ['"1.1"', '"1.10"', '"03"', '"11"', '"a/b c"', '"São"']
TYPES_OF_CSV = ("Int", "Float", "Bool", "time.Date", "time.Time")

Column = collections.namedtuple("Column", "name type has_gaps cells")


def make_column(chance, number, kind, count, ending):
    choices = VALUES[kind] + ONLY_IN_PARQUET.get(kind, []) * (
        ending == "parquet")
    if kind == "Float":
        bits = chance.randrange(0x7ff << 52)
        choices += [repr(struct.unpack("d", struct.pack("Q", bits))[0])]
    gaps = chance.choice([0, 0.3, 1])
    return Column(f"c{number}", kind, gaps > 0, [
        "None" if chance.random() < gaps else chance.choice(choices)
        for _ in range(count)])


class Table:
    def __init__(self, ending, number):
        chance = seeds.generator(ending, str(number))
        self.ending, self.folder = ending, f"tables/{ending}{number}"
        self.count = [0, 1, 30, 9][number % 4]
        self.has_keys = self.count > 0 and number % 8 >= 4
        self.keys = chance.choices(chance.sample(KEYS, 3), k=self.count)
        self.columns = [
            make_column(chance, i, kind, self.count, ending)
            for i, kind in enumerate(chance.sample(list(VALUES), len(VALUES)))
            if (kind, ending) != ("Duration", "parquet")]  # It is refused.

    def fields(self, type_of=lambda c: c.type + "?" * c.has_gaps):
        return "id: Int, " + ", ".join(f"{each.name}: {type_of(each)}"
                                       for each in self.columns)

    def definition(self):
        rows = zip(self.keys, map(str, range(self.count)),
                   *(each.cells for each in self.columns))
        made = ",\n".join(f"Row({', '.join(row)})" for row in rows)
        return (f"{PRELUDE}type Row = {{key: String, {self.fields()}}}\n"
                f"rows: List[Row] = [{made}]\n")

    def saving(self):
        return (f'{self.definition()}host.mkdir("{self.folder}")\n'
                f'rows | host.save("{self.folder}/t.{self.ending}"'
                f'{", by: .key" * self.has_keys})')

    def reader(self):
        if self.ending in ("csv", "tsv"):
            return "%s({%s})" % (self.ending, self.fields(
                lambda c: c.type + "?" * c.has_gaps if c.type in TYPES_OF_CSV
                else "String"))
        if self.ending == "parquet":
            return "parquet"
        return "json({%s})" % self.fields()

    def expected(self, column):
        """Returns what parquet.md says that the cell `x` becomes."""
        value, gap = "x", "None"
        if self.ending in ("csv", "tsv") and column.type not in TYPES_OF_CSV:
            gap = '""'
            value = {"String": "x", "Bytes": "text(x)",
                     "Duration": "show(x)"}.get(column.type, "toJson(x)")
        elif self.ending == "parquet" and column.type == "Point":
            value = "{x.x, x.on, x.tags}"
        if column.has_gaps:
            return f"(if x == None: show({gap}) else: show({value}))"
        return f"show({value})"

    def differences(self):
        source = f'files("{self.folder}")'
        untyped = {"jsonl": "json"}.get(self.ending, self.ending)
        code = self.definition() + f"""
read = {source} | {self.reader()} | list | sortBy(.id)
assert len(read) == len(rows)
fn compare(name: String, saved: String, found: String):
  if saved != found: print(name, "was", saved, "and is", found)
"""
        if self.ending != "json":
            code += (f'for r in {source} | {untyped} | withKeys:\n'
                     '  compare("key", rows[r.id].key, "\\(r.key)")\n')
        for each in self.columns:
            code += (f"for i, x in enumerate(map(rows, .{each.name})):\n"
                     f'  compare("{each.type}", {self.expected(each)}, '
                     f"show(read[i].{each.name}))\n")
        return code


def generate(ending):
    return [Table(ending, number) for number in range(ROUNDS)]
