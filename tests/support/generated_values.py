"""Generates M31 values of every kind, and code that observes each as a string.

Functions and streams read the top-level variables of VARIABLES, and many also
capture the local variable `n`."""
import dataclasses

TYPES = ["type Held[T] = {item: T}",
         "type Choice[T] = Some(item: T) | Nothing"]
VARIABLES = ["rate = 3", 'names = ["a", "b"]',
             "helper: fn(Int) -> Int = x => x + rate",
             "fn scaled(x: Int) -> Int: x * rate + len(names)",
             "steps: List[fn(Int) -> Int] = []",
             "steps.append(x => if x < 1: rate else: steps[0](x - 1) + 1)"]
NUMBERS = "".join(f"{n}\n" for n in range(9))  # Streams read this from n.txt.
PLAIN = [("Int", "n + 1"), ("Float", "n / 4"), ("String", '"é\\(n)"'),
         ("Bool", "n > 1"), ("Bytes", 'b"\\xff"'), ("Duration", "n * 1s"),
         ("Range", "(0..n)"), ("Set[Int]", "Set([n, 1])"),
         ("time.Date", "time.date(2026, 1, 1) + n"), ("Any", 'json("[1]")')]
BODIES = ["x + 1", "x + n", "x * rate", "x * rate + n", "helper(x)",
          "scaled(x + n)", "len(names[-1]) + x", "steps[0](x)"]


@dataclasses.dataclass
class Value:
    type: str
    code: str
    look: str  # An expression of the type String, in which @ is the value.

    def seen(self, expression):
        return self.look.replace("@", expression)


def change(random):
    """Returns a statement that changes what functions and streams read."""
    number = random.randrange(4, 99)
    # Without its type, a later cell would define a new variable `helper`.
    return random.choice([
        f"rate = {number}", f'names.append("{number}")',
        f"helper: fn(Int) -> Int = x => x - {number} * rate"])


def function(random):
    body = random.choice(BODIES)
    return random.choice([f"(x => {body})", f"((x: Int) => {body})", "scaled"])


def stream(random):
    return Value("Stream[Int]",
                 '(files("n.txt") | map(Int.parse)'
                 f" | map({function(random)})"
                 " | filter(x => x % 4 != rate % 4))", "show(list(@))")


def leaf(random):
    name, code = random.choice(PLAIN)
    return random.choice([
        Value(name, code, "show(@)"),
        Value("fn(Int) -> Int", function(random), "show((@)(5))"),
        Value("fn(Int) -> fn(Int) -> Int",
              f"(y => x => y + {random.choice(BODIES)})", "show((@)(1)(2))"),
        Value("{size: Int, apply: fn(Int) -> Int}",
              f"{{size: n, apply: {function(random)}}}",
              "show(@.apply(@.size))")])


def value(random, depth=2):
    """Returns a value that can be sent to another fibril."""
    if depth == 0 or random.random() < 0.3:
        return leaf(random)
    a, b = value(random, depth - 1), value(random, depth - 1)
    part = f"part{depth}"
    return random.choice([
        Value(f"({a.type}, {b.type})", f"({a.code}, {b.code})",
              f"({a.seen('@[0]')} + {b.seen('@[1]')})"),
        Value(f"{{p: {a.type}, q: {b.type}}}", f"{{p: {a.code}, q: {b.code}}}",
              f"({a.seen('@.p')} + {b.seen('@.q')})"),
        Value(f"List[{a.type}]", f"[{a.code} for _ in 0..2]", a.seen("@[1]")),
        Value(f"Map[Int, {a.type}]", f"[7: {a.code}]", a.seen("@[7]")),
        Value(f"Held[{a.type}]", f"Held({a.code})", a.seen("@.item")),
        Value(f"Choice[{a.type}]", f"Some({a.code})",
              f'(match @: Some({part}) => {a.seen(part)}; _ => "")')])
