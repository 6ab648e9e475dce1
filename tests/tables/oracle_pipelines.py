"""Generates a pipeline in M31 together with the same query in SQL.

The hidden column `place` has the order of the rows. Where the SQL is not the
obvious one, it follows "Differences from SQL" in missing-values.md."""
from oracle_tables import KINDS, TEXTS

NUMBERS = ("int", "float")
ORDERED = (*NUMBERS, "nan", "string", "date", "decimal")


def quoted(names):
    return ", ".join(f'"{each}"' for each in names)


class Pipeline:
    def __init__(self, chance, first, second):
        self.chance, self.first, self.second = chance, first, second
        self.code, self.columns = first.code, dict(first.columns)
        self.sql = "select *, id place from t"
        self.stages = []
        # Strings of other formats that spell numbers have no order.
        self.ordered = ORDERED + ("code",) * (first.format == "csv")
        stages = [self.filter, self.filter, self.compute, self.gaps, self.join,
                  self.sort, self.top, self.uniq, self.summarize, self.by_key,
                  self.window, self.best]
        for stage in chance.sample(stages, chance.randint(1, 4)):
            stage()
            self.stages.append(stage.__name__)
        newest = list(self.columns)
        self.shown = list(dict.fromkeys([newest[0], *self.some(KINDS, 2),
                                         *newest[-2:]]))

    def some(self, kinds, most=1):
        """Each stage leaves a column of Ints, so the result is not empty."""
        names = [name for name, kind in self.columns.items() if kind in kinds]
        count = self.chance.randint(1, min(most, len(names)))
        return self.chance.sample(names, count)

    def key(self, names, may_be_record=True):
        parts = ", ".join(f"r.{each}" for each in names)
        if len(names) == 1:
            return "." + names[0]
        is_record = may_be_record and self.chance.random() < 0.3
        return f"r => {{{parts}}}" if is_record else f"r => ({parts})"

    def ordering(self, names, descending):
        """Codes are ordered by their values, and then by their spellings."""
        parts = [f'"{each}"{cast} {"desc" * is_down} nulls last'
                 for each, is_down in zip(names, descending)
                 for cast in ["::int"] * (self.columns[each] == "code") + [""]]
        return ", ".join([*parts, "place"])

    def add(self, code, select="*", rest=""):
        self.code += " | " + code
        self.sql = f"select {select} from ({self.sql}) a {rest}"

    def reorder(self, code, order, rest=""):
        self.add(code, f"* replace (row_number() over (order by {order}) "
                 "as place)", rest)

    def fresh(self, kind):
        name = f"y{len(self.stages)}_{len(self.columns)}"
        self.columns[name] = kind
        return name

    def condition(self):
        (name,) = self.some((*NUMBERS, "nan", "float32", "string", "date"))
        kind = self.columns[name]
        cells = self.chance.sample(
            [each for each in KINDS[kind].cells if each != "NaN"], 2)
        ours = [f'"{each}"' if kind == "string" else each if kind != "date"
                else f"time.date{tuple(map(int, each.split('-')))}"
                for each in cells]
        test = self.chance.choice(["<", ">=", "==", "!=", "in", "not in"])
        if kind == "date" and "json" in (self.first.form, self.second.form):
            test = "=="  # A string of JSON is not ordered against a date.
        # A computed column of this kind may hold Ints.
        column = f'"{name}"' + "::double" * (kind == "float")
        if test.endswith("in"):
            return (f"r.{name} {test} [{', '.join(ours)}]",
                    f'coalesce({column} {test} {tuple(cells)}, '
                    f'{test != "in"})')
        theirs = "is distinct from" if test == "!=" else test
        no_nan = f' and not isnan("{name}")' * (kind == "nan" and test == ">=")
        return (f"r.{name} {test} {ours[0]}",
                f"({column} {theirs} '{cells[0]}'{no_nan})")

    def filter(self):
        tests = [self.condition() for _ in range(self.chance.randint(1, 2))]
        between = self.chance.choice([" and ", " or "])
        ours, theirs = map(between.join, zip(*tests))
        self.add(f"filter(r => {ours})", rest="where " + theirs)

    def compute(self):
        (a,), (b,) = self.some(NUMBERS), self.some(NUMBERS)
        ours, theirs = self.chance.choice([
            (f"orNone(r.{a} * 2 - r.{b})", f"{a} * 2 - {b}"),
            (f"(r.{a} ?? 0) + (r.{b} ?? 1)",
             f"coalesce({a}, 0) + coalesce({b}, 1)")])
        name = self.fresh("float")
        self.add(f"map(r => {{...r, {name}: {ours}}})", f"*, {theirs} {name}")

    def gaps(self):
        names = self.some((*ORDERED, "code", "time"), 2)
        tests = (f'"{each}" is not null' for each in names)
        self.add(f"dropMissing({self.key(names)})",
                 rest="where " + " and ".join(tests))

    def join(self):
        shared = [each for each in self.second.columns if each in self.columns]
        # M31 refuses to match a string of these formats with a number.
        if "v" in shared and self.first.format != "csv" == self.second.format:
            shared.remove("v")
        if not shared:
            return
        keys = self.chance.sample(shared, min(len(shared),
                                              self.chance.randint(1, 2)))
        kept = list(dict.fromkeys([*self.some(["int"]), *keys,
                                   *self.some(KINDS, 3)]))
        how = self.chance.choice(["left", "inner", "full", "semi", "anti"])
        if how == "full" or self.chance.random() < 0.3:
            self.add("map(r => {%s})" % ", ".join(f"r.{n}" for n in kept),
                     quoted([*kept, "place"]))
            self.columns = {each: self.columns[each] for each in kept}
        key = self.key(keys)
        code = f'joinBy({self.second.code}, {key}, how: "{how}")'
        rest = f"{how} join u on " + " and ".join(
            f'a."{each}" = u."{each}"' for each in keys)
        if how in ("semi", "anti"):
            return self.add(code, rest=rest)
        # A full join merges the key columns, whose formats may differ.
        merged = keys if how == "full" and "{" not in key else []
        select = [f'if(a.place is null, u."{each}", a."{each}") "{each}"'
                  if each in merged else f'a."{each}"'
                  for each in self.columns]
        added = {"uid": "uid", "w": "w"}
        if "n" in self.columns and "n" not in keys:
            added["n2"] = "n"
        for each in merged:
            if self.columns[each] != "int":
                del self.columns[each]
        for name, own in added.items():
            self.columns[name] = self.second.columns[own]
            select.append(f"u.{own} {name}")
        self.add(code, ", ".join(select) + ", row_number() over "
                 "(order by a.place, u.uid) place", rest)

    def sort(self):
        names = self.some(self.ordered, 3)
        down = [self.chance.random() < 0.5 for _ in names]
        parts = ", ".join(f"desc(r.{each})" if is_down else f"r.{each}"
                          for each, is_down in zip(names, down))
        self.reorder(f"sortBy({self.key(names)}, descending: {down[0]})"
                     if len(set(down)) == 1 else f"sortBy(r => ({parts}))",
                     self.ordering(names, down))

    def top(self):
        names = self.some(self.ordered, 3)
        count = self.chance.choice([1, 5, 40])
        self.reorder(f"topBy({self.key(names)}, {count})",
                     self.ordering(names, [True] * 3))
        self.sql = f"from ({self.sql}) where place <= {count}"

    def uniq(self):
        names = self.some(KINDS, 2)
        self.add(f"uniqBy({self.key(names)})", rest="qualify place = "
                 f"min(place) over (partition by {quoted(names)})")

    def aggregate(self):
        """Returns its code, its SQL and the kind of its result."""
        (number,), (cell,) = self.some(NUMBERS), self.some(KINDS)
        (ordered,) = self.some((*NUMBERS, "date", "decimal"))
        extreme = self.chance.choice(["min", "max"])
        return self.chance.choice([
            (f"g.sumBy(.{number})", f"coalesce(sum({number}), 0)", "float"),
            (f"g.meanBy(.{number})", f"avg({number})", "mean"),
            (f"g.map(.{ordered}).{extreme}()", f"{extreme}({ordered})",
             self.columns[ordered]),
            (f"len(g.map(.{cell}).uniq())", f'count(distinct ["{cell}"])',
             "int")])

    def summarize(self, results=()):
        keys = self.some(KINDS, 2)
        results = [("len(g)", "count(*)", "int"), self.aggregate(), *results]
        self.columns = {each: self.columns[each] for each in keys}
        names = [self.fresh(kind) for _, _, kind in results]
        ours = ", ".join(f"{n}: {each[0]}" for n, each in zip(names, results))
        theirs = ", ".join(f"{each[1]} {n}" for n, each in zip(names, results))
        self.add(f"summarizeBy({self.key(keys)}, g => {{{ours}}})",
                 f"{quoted(keys)}, {theirs}, min(place) place", "group by all")

    def best(self):
        names = [*self.some(self.ordered), *self.some(["int"])]
        (shown,) = self.some(NUMBERS)
        is_most = self.chance.random() < 0.5
        key = self.key(names, names[0] != names[1])
        order = self.ordering(names, [is_most] * 2)
        self.summarize([(
            f"g.{'maxBy' if is_most else 'minBy'}({key}).{shown}",
            f"first({shown} order by {order})",
            "float")])

    def by_key(self):
        (key,), (number,) = self.some(KINDS), self.some(["int"])
        self.columns = {key: self.columns[key]}
        name = self.fresh("int")
        self.add(f"sumBy(.{key}, .{number})"
                 f" | map((key, total) => {{{key}: key, {name}: total}})",
                 f'"{key}", coalesce(sum({number}), 0) {name}, '
                 "min(place) place", "group by all")

    def window(self):
        keys, names = self.some(KINDS, 2), self.some(self.ordered, 2)
        (number,), (ranked,) = self.some(NUMBERS), self.some((*NUMBERS, "nan"))
        order = self.ordering(names, [False] * 2)
        group = "partition by " + quoted(keys)
        over = f"over ({group} order by {order}"
        ours, theirs = self.chance.choice([
            (f"cumulative(t.{number})", f"coalesce(sum({number}) {over}), 0)"),
            (f"lag(t.{number})", f"lag({number}) {over})"),
            (f"movingSum(t.{number}, 2)",
             f"sum({number}) {over} rows 1 preceding)"),
            (f"fill(t.{number})", f"last({number} ignore nulls) {over})"),
            (f"rank(t.{ranked})", f"if({ranked} is null, null, rank() over "
             f"({group} order by {ranked}))")])
        name = self.fresh("float")
        self.sql = (f"select *, {theirs} {name}, min(place) over ({group}) "
                    f"opening from ({self.sql})")
        self.reorder(f"columnsBy({self.key(keys)}, t => {{...t, {name}: "
                     f"{ours}}}, orderBy: {self.key(names)})",
                     "opening, " + order)

    def program(self):
        """It prints the rows, and then a line with a dot."""
        cells = "|".join(f"\\(r.{each})" for each in self.shown)
        return f'for r in {self.code}: print("{cells}")\nprint(".")\n'

    def query(self):
        cells = " || '|' || ".join(f"coalesce(\"{each}\"::varchar, 'None')"
                                   for each in self.shown)
        return f"select {cells} from ({self.sql}) order by place"

    def values_in(self, line):
        """Both programs print the same values in different ways."""
        def value(text, kind):
            if kind in TEXTS:
                return text
            if text == "None":
                return None
            if kind in ("date", "time", "decimal"):
                return text.replace("T", " ").rstrip("Z")
            return f"{float(text.removeprefix('Float.')) + 0.0:.12g}"
        return [value(text, self.columns[name])
                for text, name in zip(line.split("|"), self.shown)]
