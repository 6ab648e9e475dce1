"""Generates programs whose groups and joins can be moved to partitions. They
extend those of summary_cases.py by more keys, and by further stages."""
import summary_cases

# These apply to rows with the columns `key`, `n` and `x`.
STAGES = ["filter(r => r.n > 1)", "filter(r => r.n < 0)",
          "map(r => {r.key, n: r.n * 2, r.x})",
          "flatMap(r => [r for _ in 0..r.n % 3])",
          'filter(r => r.key != 1 and r.key != True and r.x != "2026")']
RISKY_STAGES = ["filter(r => r.x // (r.n - 2) > 0)", "filter(r => r.key > 1)",
                "map(r => {r.key, n: [4, 5, 6][r.n], r.x})"]
CONSUMERS = ["list", "map(r => r)", "count", "topBy(.n, 3)", "topBy(.key, 4)",
             "topBy(r => (r.n, r.x), 2)", "topBy(r => 60 // (r.n - 3), 2)",
             "take(4)", "sortBy(.n) | take(5)", "sortBy(.key)", "last(2)",
             'host.save("/dev/stdout", format: "csv")', "countBy(.n)",
             'sortBy(.n) | host.save("/dev/stdout", format: "csv")',
             "each(r => print(r))", "summarizeBy(.n, g => g.map(.key))"]
MAP_CONSUMERS = ["top(3)", "len", "keys", "values | sum", "pairs", "sort",
                 "filter((k, v) => v > 1)", "mapValues(v => v + 1)",
                 "mapValues((k, v) => (k, v))", "sortBy((k, v) => v)",
                 "map((k, v) => k + 1)", "topBy((k, v) => v, 3)",
                 'host.save("/dev/stdout", format: "jsonl")']
MIXED_KEY = "r => mixed[(r.id * r.id + limit) % 17 % len(mixed)]"
MIXED = ['csv("a\\ntrue\\n").first().a', "True", '"true"', "False", "7", "7.0",
         "time.date(2026, 1, 10)", '"2026-01-10"', '"10.1.2026"', '"x"',
         "time.date(2026, 1, 13)", '"13.01.2026"', '"13.1.2026"', "None"]


class Generator(summary_cases.Generator):
    def __init__(self, r, scale):
        super().__init__(r, scale)
        self.skew = r.choice([0, 0, 1, 4])

    def key(self):
        """A few of the numbered keys are much more frequent than the rest."""
        if self.skew == 0 or self.r.random() < 0.2:
            return super().key()
        number = int(self.r.random() ** self.skew * 40 * self.scale)
        return f"k{number}" if self.key_kind == "strings" else str(number)

    def any_key(self):
        return MIXED_KEY if self.r.random() < 0.25 else super().any_key()

    def join(self):
        text = super().join()
        options = ["", "", ", asOf: (.b, .w)"]
        if "inner" not in text:
            options += [f', how: "{how}"' for how in ("full", "semi", "anti")]
        return text[:-1] + self.r.choice(options) + ")"

    def staged(self):
        r = self.r
        key, x = self.any_key(), self.aggregate()
        if r.random() < 0.1:
            x = "g.sumBy(r => [1s, 2, 3s].map(asAny)[r.id // 30 % 3])"
        start = r.choice([
            f"groupBy({key}) | map((key, g) => {{key, n: len(g), x: {x}}})",
            f"summarizeBy(r => {{key: ({key})(r)}}, "
            f"g => {{n: len(g), x: {x}}})"])
        stages = [self.choose(STAGES, RISKY_STAGES)
                  for _ in range(r.randint(0, 3))]
        return " | ".join([self.source(), start, *stages, r.choice(CONSUMERS)])

    def by_key(self):
        start = self.r.choice(["countBy(KEY)", "map(KEY) | freq",
                               "sumBy(KEY, .id)", "meanBy(KEY, .b)",
                               "sumBy(KEY, r => r.id / 10)"])
        return " | ".join([self.source(), start.replace("KEY", self.any_key()),
                           self.r.choice(MAP_CONSUMERS)])

    def other(self):
        return self.r.choice([self.grouped, self.summarized, self.keyed,
                              self.joined, self.joined])()[0]


def case(r, scale=1):
    """Returns the files and the program."""
    generator = Generator(r, scale)
    files = generator.tables()
    code = r.choice([generator.staged, generator.staged, generator.by_key,
                     generator.other, generator.other])()
    mixed = ", ".join(r.sample(MIXED, r.randint(3, 9)))
    prelude = (f"limit = 20\nmixed: List[Any] = [{mixed}]\n"
               "fn asAny(x: Any) -> Any: x\n" + summary_cases.PRELUDE)
    if "(others" in code:
        prelude += 'others = files("others.csv") | csv | list\n'
    return files, prelude + code
