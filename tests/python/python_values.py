"""Random values and tables, each in Python and as an expression of M31."""
import datetime
import zoneinfo

from python_case import m31

ZONES = {"UTC": datetime.timezone.utc,
         "-03:30": datetime.timezone(datetime.timedelta(hours=-3.5)),
         "Europe/Berlin": zoneinfo.ZoneInfo("Europe/Berlin")}
SCALARS = "bool", "int", "float", "string", "bytes", "date", "time", "duration"
NESTED = "list", "tuple", "record", "map", "set", "range"
# This keeps a list from turning its Ints into Floats.
PRELUDE = "fn a(x: Any) -> Any: x"


def scalar(rng, kind, zone):
    number = rng.getrandbits(rng.choice([1, 8, 31])) - 100
    if kind == "bool":
        return number % 2 == 0, str(number % 2 == 0)
    if kind == "int":
        return rng.choice([(number, str(number)), (2**63 - 1, "Int.MAX"),
                           (-2**63, "Int.MIN")])
    if kind == "float":
        value = rng.choice([number / 7, -0.0, 5e-324, float("inf")])
        return value, repr(value).replace("inf", "1e308 * 10.0")
    if kind == "string":
        text = "".join(rng.choices(["a", "NA", "é", "🌌", "\0", "\n", "7"],
                                   k=rng.choice([0, 1, 3, 30])))
        return text, '"%s"' % "".join(f"\\u{{{ord(c):x}}}" for c in text)
    if kind == "bytes":
        data = rng.randbytes(rng.randrange(5))
        return data, f'unhex("{data.hex()}")'
    if kind == "date":
        day = datetime.date.fromordinal(1 + number % 3_652_059)
        return day, f"time.date({day.year}, {day.month}, {day.day})"
    if kind == "duration":
        return datetime.timedelta(microseconds=number), f"1us * {number}"
    # Berlin's clocks showed the last of these twice.
    second = rng.choice([number, 1_698_543_000])
    return (datetime.datetime.fromtimestamp(second, ZONES[zone]),
            f'time.Time(1s * {second}, "{zone}")')


def record(fields):
    return (m31.Record({name: each[0] for name, each in fields.items()}),
            "{%s}" % ", ".join(f'"{name}": a({each[1]})'
                               for name, each in fields.items()))


def listed(items):
    return ([each[0] for each in items],
            "[%s]" % ", ".join(f"a({each[1]})" for each in items))


def value(rng, depth=3):
    kind = rng.choice((None, *SCALARS) + NESTED * depth)
    if kind is None:
        return None, "None"
    if kind in SCALARS:
        return scalar(rng, kind, rng.choice(list(ZONES)))
    count = rng.randrange(4) + 2 * (kind == "tuple")
    items = [value(rng, depth - 1) for _ in range(count)]
    key_kind = rng.choice(["int", "string", "date"])
    keys = sorted(dict(scalar(rng, key_kind, "") for _ in items).items())
    if kind == "list":
        return listed(items)
    if kind == "tuple":
        return tuple(listed(items)[0]), f"({listed(items)[1][1:-1]})"
    if kind == "record":
        return record(dict(zip(rng.sample(["a", "b c", "é"], 3), items)))
    if kind == "set":
        return set(listed(keys)[0]), f"Set({listed(keys)[1]})"
    if kind == "range":
        return range(-1, count), f"-1..{count}"
    pairs = list(zip(keys, items))
    return ({key[0]: each[0] for key, each in pairs}, "[%s]" % (", ".join(
        f"{key[1]}: a({each[1]})" for key, each in pairs) or ":"))


def column_maker(rng, zones, depth=2):
    """Returns a function that makes cells of one type, perhaps with gaps."""
    kind = rng.choice(SCALARS + ("list", "record") * depth)
    zone, gaps = rng.choice(zones), rng.choice([0, 0, 0.3, 0.3, 1])
    inner = kind in NESTED and column_maker(rng, zones, depth - 1)

    def make():
        if rng.random() < gaps:
            return None, "None"
        if kind == "list":
            return listed([inner() for _ in range(rng.randrange(3))])
        if kind == "record":
            return record({"x": inner(), "y": inner()})
        return scalar(rng, kind, zone)
    return make


def table(rng, zones):
    columns = {name: column_maker(rng, zones) for name in "abc"}
    return listed([record({name: make() for name, make in columns.items()})
                   for _ in range(rng.choice([1, 2, 9]))])
