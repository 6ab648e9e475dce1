#!/usr/bin/python3
"""Random sessions agree with a model in which no value is ever changed, so no
variable can change through another one.

M31_SEED selects other sessions, and M31_TEST_ROUNDS sets their number. A
failure lists the cells of its session."""
import collections
import json
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
from prompts import Prompt  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or max(2, 6 // shell.SLOW))
STEPS = 100

# Each value has a kind, which stands for its type. A `doc` is a JSON object in
# an Any, and a `line` is a row of a table. No collection is ever empty.
FIELDS = {"row": ("n", "ints", "text"), "nest": ("rows", "index", "tags"),
          "port": ("ints", "rows"), "tool": ("ints", "call"),
          "doc": ("cell", "array"), "line": ("cell",)}
ITEMS = {"ints": "n", "rows": "row", "index": "ints", "table": "line",
         "array": "cell"}
DATA = ("ints", "text", "tags", "row", "rows", "index", "nest", "doc", "table",
        "line")
KINDS = (*DATA, "port", "tool", "call")
PRELUDE = (
    "box = sandbox({print})",
    "fn holding(xs: List[Int]) -> fn() -> List[Int]: () => xs",
    "fn callable(f: fn() -> List[Int]) -> fn() -> List[Int]: f",
    "fn asAny(x: Any) -> Any: x",
    "fn push(var xs: List[Int], x: Int): xs.append(x)",
    "fn spin(n: Int) -> Int: if n < 0: n else: spin(1 - n)",
    'fn litter(n: Int) -> Int: len([[i] for i in 0..n])')

Place = collections.namedtuple("Place", "code kind value path")


def kind_of(name):
    return name.rstrip("AB")


def replaced(whole, path, part):
    if not path:
        return part
    copy = whole.copy()
    copy[path[0]] = replaced(whole[path[0]], path[1:], part)
    return copy


class Model:
    """Generates code, together with its value or its effect on `variables`.
    The value of a closure is a Python function of the variables."""

    def __init__(self, generator, large_share):
        self.generator, self.large_share = generator, large_share
        self.variables = {}

    def number(self):
        return self.generator.randrange(1000)

    def places_in(self, place):
        """Yields the place, its fields, and one item of each collection."""
        yield place
        code, kind, value, path = place
        parts = [(f".{name}", name, name) for name in FIELDS.get(kind, ())]
        if kind in ITEMS:
            key = self.generator.choice(
                list(value) if kind == "index" else [0, len(value) // 2, -1])
            parts = [(f"[{json.dumps(key)}]", ITEMS[kind], key)]
        for step, inner, key in parts:
            yield from self.places_in(
                Place(code + step, inner, value[key], (*path, key)))

    def place(self, kinds=None):
        places = [place for name, value in self.variables.items()
                  for place in self.places_in(
                      Place(name, kind_of(name), value, (name,)))
                  if not kinds or place.kind in kinds]
        return self.generator.choice(places) if places else None

    def record(self, kind):
        parts = {name: self.value(name) for name in FIELDS[kind]}
        fields = [f"{name}: {code}" for name, (code, _) in parts.items()]
        fields += ["ends: chan(List[Int], 1)"] * (kind == "port")
        return ("{" + ", ".join(fields) + "}",
                {name: value for name, (_, value) in parts.items()})

    def fresh(self, kind):
        n = self.number()
        is_large = self.generator.random() < self.large_share
        size = 4100 + n if is_large else self.generator.choice([2, 5, 40])
        match kind:
            case "n" | "cell":
                return str(n), n
            case "ints":
                return f"list({n}..{n + size})", list(range(n, n + size))
            case "text":
                return (f'repeat("ä{n}€😀", {size // 2})',
                        f"ä{n}€😀" * (size // 2))
            case "tags":
                return f"Set(0..{size})", list(range(size))
            case "array":
                return f"json(toJson(list(0..{size})))", list(range(size))
            case "doc":
                code, value = self.value("ints")
                form = self.generator.choice(["json(toJson(%s))", "asAny(%s)"])
                return (form % f"{{cell: asAny({n}), array: asAny({code})}}",
                        {"cell": n, "array": value})
            case "table":
                lines = f'["\\(i),\\(repeat("7", i % 3))" for i in 0..{size}]'
                return (f'typed(csv("id,cell\\n" + join({lines}, "\\n")))',
                        [{"id": i, "cell": (None, 7, 77)[i % 3]}
                         for i in range(size)])
            case "line":
                code, value = self.value("table")
                return f"last({code})", value[-1]
            case "rows":
                (a, first), (b, second) = self.value("row"), self.value("row")
                return f"[{a}, {b}]", [first, second]
            case "index":
                code, value = self.value("ints")
                return (f'[k: {code} for k in ["a", "b"]]',
                        {"a": value, "b": value})
            case "call" if n % 2:
                return "callable(() => intsA)", lambda now: now["intsA"]
            case "call":
                code, value = self.value("ints")
                return f"holding({code})", lambda now: value
        return self.record(kind)

    def derived(self, place):
        code, kind, value, _ = place
        forms = [(code, value)]
        if kind in ("ints", "rows", "table", "text") and len(value) > 1:
            forms += [(f"{code}[1..]", value[1:]),
                      (f"{code}[..-1]", value[:-1]),
                      (f"{code}[-2..]", value[-2:]),
                      (f"reverse({code})", value[::-1])]
        if kind in ("ints", "rows", "table"):
            field = {"rows": "n", "table": "id"}.get(kind)
            key = f"x.{field}" if field else "x"
            key_of = (lambda x: x[field]) if field else int
            rest = key_of(value[0]) % 2
            forms += [(f"sortBy({code}, x => {key} % 7)",
                       sorted(value, key=lambda x: key_of(x) % 7)),
                      (f"filter({code}, x => {key} % 2 == {rest})",
                       [x for x in value if key_of(x) % 2 == rest])]
        if kind == "row":
            forms.append((f"{{...{code}, n: 0}}", {**value, "n": 0}))
        if kind == "index":
            forms.append((f"toMap(pairs({code}))", value))
        if kind == "ints" and "intsA" in self.variables:
            if call := self.place(["call"]):
                forms.append((f"{call.code}()", call.value(self.variables)))
        return self.generator.choice(forms)

    def value(self, kind):
        place, chance = self.place([kind]), self.generator.random()
        if not place or chance < 0.2 or kind == "cell":
            return self.fresh(kind)
        if chance < 0.5:
            return place.code, place.value
        return self.derived(place)

    def store(self, place, code, value):
        self.variables = replaced(self.variables, place.path, value)
        return f"{place.code} = {code}"

    def assignment(self, name=None):
        name = name or self.generator.choice(list(self.variables))
        code, value = self.value(kind_of(name))
        self.variables = {**self.variables, name: value}
        return f"{name} = {code}"

    def change(self):
        code, kind, old, path = self.place()
        n, forms = self.number(), []
        if kind in ("ints", "rows", "table", "array"):
            item, new = self.value(ITEMS[kind])
            forms += [(f".append({item})", old + [new]),
                      (f".insert(0, {item})", [new] + old)]
        if kind in ("ints", "rows", "table") and len(old) > 1:
            forms += [(".pop(); None", old[:-1]),
                      (".removeAt(0); None", old[1:]),
                      (f" = {code}[1..]", old[1:])]
        if kind == "ints":
            forms += [(f".push({n})", old + [n]), (f" += [{n}]", old + [n])]
        if kind == "n":
            forms.append((" += 1", old + 1))
        if kind == "text":
            forms.append((f' += "ö{n}"', f"{old}ö{n}"))
        if kind == "tags":
            forms.append((f".add({-n})", old + [-n] * (-n not in old)))
            forms += [(f".remove({old[0]})", old[1:])] * (len(old) > 1)
        if kind == "index":
            (item, new), (first, *rest) = self.value("ints"), old.items()
            forms.append((f'["k{n}"] = {item}', {**old, f"k{n}": new}))
            forms += [(f'.remove("{first[0]}")', dict(rest))] * bool(rest)
        if not forms or n % 4 == 0:
            other, new = self.value(kind)
            forms = [(f" = {other}", new)]
        suffix, new = self.generator.choice(forms)
        self.variables = replaced(self.variables, path, new)
        return code + suffix

    def statements(self):
        makers = self.generator.choices([self.assignment, self.change], [1, 2],
                                        k=self.generator.randint(1, 3))
        return "; ".join(make() for make in makers)

    def changed_copy(self, place):
        """Returns a block that changes and returns a copy of `given`, which
        has the value of the place, and the result of that block."""
        inner = Model(self.generator, 0)
        inner.variables = {place.kind: place.value}
        code = f"{place.kind} = given; {inner.change()}; {inner.change()}"
        return f"({code}; {place.kind})", inner.variables[place.kind]

    def as_data(self, code, kind, value):
        if kind == "call":
            return f"{code}()", value(self.variables)
        if kind in DATA:
            return code, value
        codes, values = zip(*(self.as_data(f"{code}.{name}", name, value[name])
                              for name in FIELDS[kind]))
        return f"({', '.join(codes)})", list(values)


class Session(Model):
    """Runs the model's code at a prompt, and compares the results."""

    def __init__(self, generator, large_share, prompt):
        super().__init__(generator, large_share)
        self.prompt, self.is_entered = prompt, False
        self.history = []   # This has the state before each cell, for `:undo`.
        self.committed = {}
        self.results, self.pending = {}, {}

    def run(self, cell, error="", **options):
        output = self.prompt.run(cell, **options)
        assert error in output if error else "error" not in output, output
        return output

    def define(self, cell, error="", **options):
        self.run(cell, error, **options)
        self.history.append((len(self.prompt.cells), self.committed))
        self.committed = self.variables

    def expect(self, *pairs):
        output = self.run("; ".join(f"print(toJson({code}))"
                                    for code, _ in pairs))
        assert len(output.splitlines()) == len(pairs), output[:2000]
        for line, (code, value) in zip(output.splitlines(), pairs):
            right = json.dumps(value, ensure_ascii=False, separators=",:")
            if line != right:
                at = max(0, len(os.path.commonprefix([line, right])) - 60)
                raise AssertionError(
                    f"from character {at}, {code} is\n{line[at:at + 200]}\n"
                    f"but should be\n{right[at:at + 200]}")

    def compare(self, names=None):
        """Reading a variable may move it, so most cells read only a few."""
        names = names or self.generator.sample(list(self.variables), 3)
        self.expect(*(self.as_data(name, kind_of(name), self.variables[name])
                      for name in names))

    def compare_all(self):
        self.compare(list(self.variables))

    def receive(self, kind, code, value):
        self.define(self.store(self.place([kind]), code, value))

    def modify(self):
        self.define(self.statements())

    def collect_garbage(self):
        self.define(f"{self.statements()}; "
                    f"assert litter({20000 // shell.SLOW ** 2}) > 0; "
                    f"{self.statements()}")

    def stop_midway(self, stop, error, **options):
        reached, variables = self.statements(), self.variables
        skipped, self.variables = self.statements(), variables
        self.define(f"{reached}; {stop}; {skipped}", error, **options)

    def fail(self):
        ints = self.place(["ints"]).code
        self.stop_midway(f"{ints}[1000000] = 0", "IndexError")

    def interrupt(self):
        self.stop_midway('print("spinning"); print(spin(0))', "nterrupted",
                         interrupts=True)

    def reject(self):
        self.run(f"{self.statements()}; print(unknown)", "`unknown`")
        self.variables = self.committed

    def undo(self):
        for _ in range(min(len(self.history), self.generator.randint(1, 3))):
            output = self.prompt.run(":undo")
            if "error" in output and "undid" not in output:
                return
            number, before = self.history.pop()
            assert f"undid [{number}]" in output, output
            self.variables = self.committed = before
            self.pending.pop(number, None)

    def forget(self):
        name = self.generator.choice(list(self.variables))
        self.variables = {other: value for other, value
                          in self.variables.items() if other != name}
        self.define(f":forget {name}")
        self.run(name, f"`{name}`")
        if self.number() % 2:
            self.undo()

    def assign_missing(self):
        for name in (kind + letter for kind in KINDS for letter in "AB"):
            if name not in self.variables:
                self.define(self.assignment(name))

    def index_text(self):
        code, _, text, _ = self.place(["text"])
        at = self.generator.randrange(len(text))
        self.expect((f"{code}[{at}]", text[at]), (f"len({code})", len(text)))

    def look_up(self):
        code, _, tags, _ = self.place(["tags"])
        wanted = self.generator.choice([tags[-1], self.number()])
        self.expect((f"{wanted} in {code}", wanted in tags))

    def show(self):
        kind = self.generator.choice(DATA)
        code, value = self.value(kind)
        self.run(code)
        self.results[len(self.prompt.cells)] = kind, value
        self.modify()
        self.receive(kind, "_", value)

    def recall(self):
        kept = [n for n in self.results if n > len(self.prompt.cells) - 90]
        if kept:
            number = self.generator.choice(kept)
            kind, value = self.results[number]
            self.receive(kind, f"_{number}", value)

    def use_channel(self):
        ends = self.place(["port"]).code + ".ends"
        code, value = self.value("ints")
        self.run(f"{ends}[0].send({code})")
        self.receive("ints", f"{ends}[1].recv()", value)

    def enter_or_exit(self):
        self.run(":exit" if self.is_entered else ":enter box")
        self.is_entered = not self.is_entered

    def call_sandbox(self):
        place = self.place(DATA)
        block, value = self.changed_copy(place)
        self.receive(place.kind, self.generator.choice([
            f"box.run(given => {block}, [{place.code}])",
            f"box.run(() => (given = {place.code}; {block}))"]), value)

    def start_stream(self):
        number = len(self.prompt.cells) + 1
        code, items = self.value("ints")
        self.define(f"s{number} = spread({code}) | map(x => x + intsB[-1])")
        self.pending[number] = lambda: self.receive(
            "ints", f"list(s{number})",
            [x + self.variables["intsB"][-1] for x in items])

    def start_fibril(self):
        if self.is_entered:
            return
        number, place = len(self.prompt.cells) + 1, self.place(DATA)
        block, value = self.changed_copy(place)
        wait = "assert PARENT.recv() == 1"
        self.define(f"f{number} = " + self.generator.choice([
            f"sys.spawn(given => ({wait}; {block}), [{place.code}])",
            f"sys.spawn(given => (r = {block}; {wait}; r), [{place.code}])",
            f"sys.spawn(() => ({wait}; given = {place.code}; {block}), [])"]))
        self.pending[number] = lambda: self.receive(
            place.kind, f"(f{number}[0].send(1); f{number}[1].recv())", value)

    def finish_one(self):
        if self.pending and not self.is_entered:
            self.pending.pop(self.generator.choice(list(self.pending)))()

    def play(self):
        for cell in PRELUDE:
            self.run(cell)
        self.assign_missing()
        self.history.clear()
        steps = [self.collect_garbage, self.fail, self.interrupt, self.reject,
                 self.forget, self.index_text, self.look_up, self.show,
                 self.recall, self.use_channel, self.call_sandbox,
                 self.start_stream, self.start_fibril, self.enter_or_exit,
                 self.compare_all, *[self.finish_one] * 2,
                 *[self.undo, self.compare] * 3, *[self.modify] * 8]
        for step in self.generator.choices(steps, k=STEPS):
            step()
            self.assign_missing()
            if self.is_entered and self.number() % 6 == 0:
                self.enter_or_exit()
        if self.is_entered:
            self.enter_or_exit()
        while self.pending:
            self.finish_one()
        self.compare_all()


class SessionModel(shell.ShellTest):
    def test_no_variable_changes_through_another(self):
        for number in range(ROUNDS):
            process = self.start("-i", stdin=subprocess.PIPE,
                                 stderr=subprocess.STDOUT)
            prompt = Prompt(process)
            generator = seeds.generator("session", number)
            try:
                Session(generator, (0.4, 0, 0.1)[number % 3], prompt).play()
                process.stdin.write(b":exit 0\n")
                process.stdin.flush()
                status = process.wait(30 * shell.PATIENCE)
                assert status == 0, process.stdout.read().decode()
            except AssertionError as error:
                raise AssertionError("\n".join([
                    f"session {number} of seed {seeds.SEED}:", *prompt.cells,
                    str(error)])) from None


if __name__ == "__main__":
    unittest.main()
