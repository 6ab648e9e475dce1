"""Random notebooks whose variables change their types, with what each cell
prints. The model is a dict: an assignment that runs replaces a value, and
nothing else does."""
import collections
import json

NAMES = "abc"
Cell = collections.namedtuple("Cell", "code printed is_interrupted")
# Each kind makes the code of a value, and the value, from a number.
KINDS = [
    lambda n: (f"{n}", n),
    lambda n: (f"{n}.5", n + 0.5),
    lambda n: (f'"s{n}"', f"s{n}"),
    lambda n: ("None", None),
    lambda n: ("[]", []),
    lambda n: (f"[{n}, 1]", [n, 1]),
    lambda n: (f"[{n}] | map(x => x / 2)", [n / 2]),
    lambda n: (f'["t{n}"]', [f"t{n}"]),
    lambda n: (f"{{n: {n}, tags: []}}", {"n": n, "tags": []}),
    lambda n: (f'{{tags: ["t"], n: {n}.5}}', {"n": n + 0.5, "tags": ["t"]}),
    lambda n: (f"if {n} % 2 == 0: {n} else: None", None if n % 2 else n),
    lambda n: (f'json("[{n}]")', [n]),
]
FIELD_TYPES = {"Int": KINDS[0], "Float": KINDS[1], "String": KINDS[2]}


class Failure(Exception):
    pass


class Notebook:
    """A statement is a pair of its lines and a function that runs it."""

    def __init__(self, chance):
        self.chance, self.values, self.printed = chance, {}, []
        self.field_type, self.kinds = "Int", {}

    def cells(self, count, interrupts=True):
        self.values = dict.fromkeys(NAMES, 0)
        yield Cell("; ".join(f"{name} = 0" for name in NAMES), [], False)
        for name in NAMES:
            yield Cell(f"fn read_{name}(): {name}", [], False)
        yield Cell("type Inner = {x: Int}", [], False)
        yield Cell("type Outer = {items: List[Inner]}", [], False)
        for _ in range(count):
            yield (self.edited_type() if self.chance.random() < 0.1
                   else self.cell(interrupts and self.chance.random() < 0.1))

    def edited_type(self):
        self.field_type = self.chance.choice(list(FIELD_TYPES))
        return Cell(f"type Inner = {{x: {self.field_type}}}", [], False)

    def outer(self, n):
        code, value = FIELD_TYPES[self.field_type](n)
        return f"Outer([Inner({code})])", {"items": [{"x": value}]}

    def cell(self, is_interrupted):
        # Within one cell, a variable has at most one new type.
        self.kinds = {name: self.chance.choice([*KINDS, self.outer])
                      for name in NAMES}
        self.printed = []
        lines, run = self.block(2, may_fail=not is_interrupted)
        if is_interrupted:
            lines += ['print("spinning")', "sys.sleep(1h)",
                      *self.block(1, False)[0]]
        try:
            run()
        except Failure:
            pass
        return Cell("\n".join(["if True:", *indented([*lines, "None"])]),
                    self.printed, is_interrupted)

    def block(self, depth, may_fail):
        statements = [self.statement(depth, may_fail)
                      for _ in range(self.chance.randint(1, 3))]

        def run():
            for _, each in statements:
                each()
        return [line for lines, _ in statements for line in lines], run

    def statement(self, depth, may_fail):
        kinds = [self.show, self.show, self.assign, self.assign]
        kinds += [self.fail] if may_fail and self.chance.random() < 0.5 else []
        if depth > 0 and self.chance.random() < 0.4:
            return self.chance.choice([self.branch, self.loop, self.attempt])(
                depth - 1, may_fail)
        return self.chance.choice(kinds)()

    def show(self):
        name = self.chance.choice(NAMES)
        read = self.chance.choice(
            [name, f"read_{name}()", f"([0] | map(i => {name}))[0]"])
        return ([f"print(toJson({read}))"],
                lambda: self.printed.append(self.values[name]))

    def assign(self):
        name = self.chance.choice(NAMES)
        code, value = self.kinds[name](self.chance.randrange(100))
        return [f"{name} = {code}"], lambda: self.values.update({name: value})

    def fail(self):
        def run():
            raise Failure
        return ["_ = 1 // len([])"], run

    def branch(self, depth, may_fail):
        holds = self.chance.random() < 0.5
        blocks = [self.block(depth, may_fail) for _ in range(2)]
        if self.chance.random() < 0.5:
            blocks[1] = ["None"], lambda: None
        return ([f"if len([1]) == {int(holds)}:", *indented(blocks[0][0]),
                 "else:", *indented(blocks[1][0])], blocks[not holds][1])

    def loop(self, depth, may_fail):
        count = self.chance.randrange(3)
        lines, body = self.block(depth, may_fail)
        return ([f"for _ in 0..{count}:", *indented(lines)],
                lambda: [body() for _ in range(count)])

    def attempt(self, depth, may_fail):
        lines, body = self.block(depth, True)
        handler_lines, handler = self.block(depth, may_fail)

        def run():
            try:
                body()
            except Failure:
                handler()
        return ["try:", *indented(lines), "catch (e: DivideByZero):",
                *indented(handler_lines)], run


def indented(lines):
    return ["  " + line for line in lines]


def values_in(output):
    """Reads the lines of JSON, among which there may be messages."""
    values = []
    for line in output.splitlines():
        try:
            values += [] if line.startswith(" ") else [json.loads(line)]
        except ValueError:
            continue
    return values
