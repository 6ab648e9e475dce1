"""Generates untidy files, and flows that read them."""
import gzip
from typing import NamedTuple

ODD_CELLS = ['"x\ny"', '"1,2\n3,4\n"', '"say ""hi""\n"', "01234", "NA", "",
             '5" nail', "caf\xe9", "caf\xc3\xa9", "1.50", "3.1", "3.10",
             "-0.0", "a\\tb", "C:\\x", "Total", "1e300", "9223372036854775807",
             "2026-01-31", "\x81", " 7", '"007"', "1,5"]
ODD_VALUES = ["null", "true", '"x"', "1.5", "-0", "1e-400", "1e400", "NaN",
              "9223372036854775807", "9223372036854775808", '"\\ud83d"',
              '"\\udc00 \\u00e9\\n"', '"\xff"', "[1, [2]]", '{"a": {"b": []}}',
              "0.0", "5e-324", "01", "1.", "123456789012345678901234567890"]
# {a} and {b} are fields, or functions of a line.
ENDS = ["count", "map({a}) | sum", "map({a}) | mean", "sumBy({b}, {a})",
        "meanBy({b}, {a})", "countBy({b})", "map({b}) | freq", "sumBy({a})",
        "map({a}) | max", "map({b}) | min", "maxBy({a})", "minBy({b})",
        "topBy({a}, 3)", "map({b}) | top(4)", "last(3)", "map({a}) | last",
        "map({b}) | toSet", "map({b}) | Set", "map({b}) | uniq",
        "map(r => (({b})(r), ({a})(r))) | toMap", "map({a}) | contains(97)",
        "find(r => ({a})(r) == 98)", "all(r => ({a})(r) != 99)", "map({a})",
        "count(r => ({a})(r) == 7)", "take(9)", "map({a}) | sort | take(5)",
        "groupBy({b}) | mapValues(len)", "flatMap(r => [r, r]) | count",
        "map(r => 100 // (({a})(r) - 50)) | sum",
        "map({a}) | drop(20) | first", "uniqBy({b}) | count",
        "enumerate | sumBy((i, r) => i * ({a})(r))",
        "map({b}) | window(3) | freq", "map({a}) | chunk(4) | map(sum)",
        "chunk(50) | map(len) | last(2)",
        "enumerate(5) | find((i, r) => ({a})(r) == 98)",
        "map({a}) | window(2) | map(w => w[0]) | scan(0, (s, x) => "
        "len(show(1 // (x - 50))))"]
TEXT_STAGES = ["lines", "words", "split | lower", "column(1)", "trim",
               'matches("[1-5]")', 'findAll("[0-9]+") | upper']


class Case(NamedTuple):
    files: dict
    code: str
    stdin: str  # This is the name of a file, or empty.


def table(r, names, separator, oddness, scale):
    def cell(name):
        if name == "p":
            return "x"
        if r.random() < oddness * (0.2 if name == "a" else 1):
            return r.choice(ODD_CELLS)
        number = r.randint(1, 99)
        return r.choice([str(number)] * 3 + [f"{number}.{number % 7}"])

    def row():
        cells = [cell(name) for name in names]
        if r.random() < oddness / 2:
            cells = r.choice([[], [""] * len(names), cells[:-1], cells[:-1],
                              names, ["Total"] + cells[1:], cells + [""],
                              cells + ["9"] * (r.random() < 0.3), ["# note"]])
        return separator.join(cells)

    lines = ["A title", ""] if r.random() < oddness else []
    if r.random() > oddness:
        lines.append(separator.join(names + [""] * (r.random() < oddness)))
    if "p" in names:
        # The reader takes the first 64 KiB at once, so cuts come after these.
        lines += [row() for _ in range(r.randint(0, 3))]
        lines += [separator.join("x" * 33000 if name == "p" else "7"
                                 for name in names)] * 2
    lines += [row() for _ in range(r.randint(0, 80) * scale)]
    if r.random() < oddness:
        lines += [separator * (len(names) - 1)] * 2
    if r.random() < oddness / 2:
        lines.insert(r.randint(0, len(lines)), f'1{separator}"open')
    return r.choice(["\n", "\n", "\r\n"]).join(lines) + r.choice(["\n", ""])


def documents(r, oddness, scale):
    def value():
        odd = r.random() < oddness / 3
        return r.choice(ODD_VALUES) if odd else str(r.randint(1, 99))

    def document():
        fields = [f'"{name}": {value()}' for name in "abc"
                  if r.random() > oddness / 20]
        if r.random() < 0.3:
            fields.append('"d": [\n{"a": 7}\n]' if r.random() < oddness
                          else '"d": {"a": [1, "x"]}')
            r.shuffle(fields)
        if r.random() < oddness / 10:
            return r.choice(["{" + ", ".join(fields), "", "[1]", "7", "}"])
        gap = "\n  " if r.random() < oddness else ""
        return "{" + gap + ("," + (gap or " ")).join(fields) + gap[:1] + "}"

    values = [document() for _ in range(r.randint(0, 60) * scale)]
    if r.random() < 0.15:
        return "[\n" + ",\n".join(values) + "\n]\n"
    ends = ["\n"] * 19 + [" "]
    return "".join(each + r.choice(ends) for each in values)


def flow(r, kind):
    fields = {"a": ".a", "b": ".b"}
    if kind == "txt":
        stages = [r.choice(TEXT_STAGES)]
        fields = {"a": "l => len(l) * 7", "b": "l => l[0..min(1, len(l))]"}
    elif r.random() < 0.2:
        stages = [kind + r.choice(["({a: Float?, b: String})",
                                   "({a: Float, b: Float?})"])]
        if kind == "json":
            stages = ["json({a: Float, b: Int?})"]
        fields["a"] = "r => r.a ?? 0.0" if "a: Float?" in stages[0] else ".a"
    else:
        stages = [kind]
    if r.random() < 0.5:
        stages.append(r.choice(["filter(r => ({a})(r) != limit)",
                                "filter(r => ({a})(r) > limit)"]))
    ends = ENDS + (["freq"] * 6 if kind == "txt" else [])
    if stages == [kind]:
        ends = ends + ["sumBy(.b, .a)", "count({b: 7})", "withFile | last(2)"]
    text = " | ".join(stages + [r.choice(ends)])
    for name, function in fields.items():
        field = function[1:] if function.startswith(".") else None
        if field:
            text = text.replace(f"({{{name}}})(r)", f"r.{field}")
        text = text.replace(f"{{{name}}}", function)
    return text


def case(r, scale=1):
    """With a scale, files have so many times the rows, but not as many times
    the oddities."""
    kind = r.choice(["csv", "csv", "csv", "tsv", "json", "json", "txt"])
    oddness = r.choice([0, 0.01, 0.03, 0.1, 0.3]) / scale ** 0.7
    names = ["a", "b", "c", "d"][:r.randint(2, 4)]
    names += ["p"] * (kind != "txt" and r.random() < 0.7)
    r.shuffle(names)
    separator = "\t" if kind == "tsv" else r.choice(",,;")
    files = {}
    is_packed = r.random() < 0.2
    for number in range(r.choice([1, 1, 2, 5])):
        if r.random() < oddness:
            names = r.sample(names + ["e"], len(names))
        text = (documents(r, oddness, scale) if kind == "json"
                else table(r, names, separator, oddness, scale))
        data = text.encode("latin-1")
        if is_packed and r.random() < 0.9:
            cut_off = 5 if r.random() < oddness / 3 else 0
            packed = gzip.compress(data, mtime=0)
            files[f"in{number}.gz"] = packed[:len(packed) - cut_off]
        else:
            files[f"in{number}.{kind}"] = data
    stdin = next(iter(files)) if r.random() < 0.15 else ""
    source = "stdin" if stdin else 'files("in*")'
    return Case(files, f"limit = 20\n{source} | {flow(r, kind)}", stdin)
