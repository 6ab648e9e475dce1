"""Tables and questions for kept_test.py."""
import datetime

DAY = datetime.date(2024, 1, 1)
# Each function returns the text of a cell.
KINDS = {
    "ints": lambda r: str(r.randrange(-3, 9)),
    "wide": lambda r: str(r.randrange(-2**63, 2**63) >> r.choice([0, 9, 40])),
    "floats": lambda r: f"{r.uniform(-9, 9):.{r.randrange(1, 4)}f}",
    "numbers": lambda r: r.choice(["1", "1.0", "2.50", "2.5", "1e2", "100"]),
    "zeros": lambda r: r.choice(["0", "-0.0", "0.0", "+1", " 2"]),
    "words": lambda r: r.choice(["ant", "Bee", "\u00e9lan", "a b", "x" * 40]),
    "texts": lambda r: f"/item-{r.randrange(10**6)}" * r.choice([1, 1, 70]),
    "codes": lambda r: r.choice(["007", "07", "7", "012"]),
    "labels": lambda r: r.choice(["3.1", "3.10", "3.9.2", "7", "7.0"]),
    "stray": lambda r: r.choice(["1", "2", "3.5"] * 20 + ["?"]),
    "days": lambda r: str(DAY + datetime.timedelta(r.randrange(9) * 20)),
    "spelt": lambda r: f"{r.randrange(11, 15)}/0{r.randrange(1, 3)}/2025",
    "times": lambda r: f"2025-03-0{r.randrange(1, 4)}T10:00:00" + r.choice(
        ["", "Z", "Z", "+01:00"]),
    "bools": lambda r: r.choice(["true", "False", "TRUE"]),
    "blank": lambda r: ""}


def table(rng, rows, kinds):
    """Returns CSV with the columns `id`, `k`, `v` and `n`."""
    gaps = [rng.choice([0, 0, 0.1]) for _ in kinds]

    def cell(kind, share):
        if rng.random() < share:
            return rng.choice(["", "NA"])
        return KINDS[kind](rng)
    return "id,k,v,n\n" + "".join(
        f"{i},{','.join(map(cell, kinds, gaps))},{rng.randrange(4)}\n"
        for i in range(rows))


def parts_of(question):
    """Returns the statements before its last expression, and that."""
    before, _, last = question.rpartition("; ")
    if not before or before.count("(") != before.count(")"):
        return "None", question
    return before, last


# These make no row of a tidy table `t`, apart from those of their results.
ON_COLUMNS = """len
filter(r => r.v > 2)
filter(r => r.k == "ant" and r.n < 3)
filter(r => r.id < 0)
filter(r => "\\(r.k)".contains("n")) | countBy(.n)
filter(r => r.n > 0) | reverse | drop(3) | take(50) | typed
map(r => {...r, w: r.v * 2 + r.n})
map(r => {w: r.id / 2, ...r, k: "<\\(r.k)>", f: 1.5, e: None})
map(r => {r.k, b: r.n > 1, s: "\\(r.n)", i: len("\\(r.v)")}) | sumBy(.s, .i)
map(r => {r.k, r.v, s: "\\(r.n)"}) | filter(r => r.s != "1") | sortBy(.v)
map(r => {r.v, s: "\\(r.k)"}) | map(r => {...r, u: upper(r.s)}) | describe
map(r => (r.k, r.n)) | freq
map(r => "\\(r.k)")
map(.v) | sum
map(.v) | mean
map(.v) | max
map(.v) | min
map(.v) | median
map(.v) | quantile([0.1, 0.9])
map(.v) | stdev
map(.k) | freq
map(.v) | compact
map(.v) | filter(x => x > 1) | map(x => x + 1)
count(r => r.k == r.v)
count({n: 1})
any(r => r.id == 40)
all(r => r.n < 9)
find(r => r.id > 30 and r.n == 2)
sumBy(.v)
meanBy(.v)
sumBy(.k, .v)
sumBy(r => (r.k, r.n), .id)
meanBy(.k, .v)
countBy(.k)
countBy(r => (r.k, r.v))
countBy(r => r.n % 2)
summarizeBy(.k, g => {c: len(g), s: g.sumBy(.v), m: g.maxBy(.n).id})
summarizeBy(r => {r.k, r.n}, g => {m: g.map(.v).median()})
summarizeBy(.n, g => {a: g.map(.k).min(), d: g.map(.k).uniq().len()})
summarizeBy(.n, g => {s: g.map(.v).stdev(), q: g.map(.v).quantile(0.3)})
summarizeBy(.n, g => {a: g.minBy(.k).id, b: g.maxBy(.k).k, c: g.topBy(.v, 2)})
summarize(g => {c: len(g), s: g.meanBy(.v)})
groupBy(.k) | map((k, g) => (k, len(g)))
groupBy(.k) | values | map(g => g.sumBy(.n))
groupBy(.k) | mapValues(g => g.sortBy(.v).take(2))
groupBy(.k) | mapValues((k, g) => (k, g[len(g) // 2].v))
groupBy(r => r.id % 40) | map((k, g) => (k, g.map(.k).uniq()))
groupBy(r => (r.k, r.n)) | flatMap((_, g) => g.drop(1).take(1))
groupBy(.n) | values | flatMap(g => g.columns(c => {...c, v: lag(c.v)})) | len
columnsBy(.k, c => {...c, all: cumulative(c.n)}) | sumBy(.k, .all)
columnsBy(.n, c => {c.id, before: lag(c.v)}, orderBy: r => -r.id)
sortBy(.k)
sortBy(.v, descending: True)
sortBy(r => (r.k, r.v))
sortBy(r => (r.n, r.k), descending: True) | sumBy(.k, .n)
sortBy(.v) | take(3)
columns(c => {...c, total: cumulative(c.n), before: lag(c.k)}) | last(3)
columnsBy(.n, c => {...c, m: movingMean(c.id, 3), r: rank(c.id)}) | last(3)
unpivot(["id", "k"]) | sumBy(.name, .value)
topBy(.v, 4)
topBy(r => (r.n, r.k), 2)
topBy(.k, 0)
maxBy(.v)
minBy(.v)
dropMissing
dropMissing(.v)
dropMissing(["k"])
dropColumns(["v"]) | renameColumns(["k": "key"]) | countBy(.key)
describe
correlation(.v, .n)
correlation(r => r.id % 7, .v)
flatMap(r => [r.k, r.n]) | len
sample(5, 1)
shuffle(2) | take(9)
last(2)
take(0)""".splitlines()

OTHERS = """t
t[3]
(t[-1], t[2..5], t[4..4], t.get(7), t.first())
t[1000]
t | map(.k) | uniq
t | map(.k) | max
t | map(r => {r.k, r.n}) | uniq
t | uniqBy(.k)
t | map(.k) | toSet
t | correlation(.k, .v)
t | flatMap(r => [r, r])
t | enumerate
correlation(t.map(.n), t.map(.v))
t | sample(0, 1)
t | sample(-1, 1)
t | maxBy(.k)
t | minBy(r => (r.n, r.k))
t | sortBy(r => (r.n, desc(r.k)))
t | joinBy(u, .k)
t | joinBy(u, .k, inner: True) | sumBy(.v2, .n)
t | joinBy(u, .id, .n) | typed | describe
t | joinBy(u, r => (r.k, r.n)) | sortBy(.id2) | dropMissing(["id2"])
t | joinBy(u, .k, .v, how: "anti")
t | joinBy(u, .k, how: "semi")
t | joinBy(u, .k, how: "full")
t | joinBy(u, .n, asOf: .id)
t | joinBy([{n: 1, name: "one"}], .n) | countBy(.name)
t | joinBy(u | filter(r => r.n == 1), .k)
(t + u + reverse(t)) | countBy(.k)
(t + dropColumns(u, ["v"]), map(t, .k) + map(u, .v), t + take(u, 1))
both = t + u; both = both + t; both[0] = None; (both, t)
t | joinBy(files("u.csv") | csv, .k)
files("u.csv") | csv | joinBy(t, .k) | list
files("u.csv") | csv | joinBy(t, .n, how: "full") | map(.v2) | list
files("u.csv") | csv | joinBy(t, r => (r.n, r.k), how: "semi") | list
files("u.csv") | csv | joinBy(t, .n, asOf: .id) | list
t | groupBy(.k) | values | flatMap(g => g.take(0))
t | columnsBy(.n, c => if c.n[0] == 2: {c.id} else: c)
t | columnsBy(.n, c => {c.id, short: c.v.drop(1)})
mixed(t, u)
own: List[Any] = t | map(r => {r.k, one: 1, none: None}); (own, own + t)
own: List[Any] = t | map(r => {r.k, r.n}) | take(0); (own, describe(own))
both = mixed(t, u); (both + both + t, reverse(both)[3..], both | sortBy(.n))
both = mixed(t, u); both | sortBy(.n) | map(marked)
both = mixed(t, u); [orNone(marked(r)) for r in both + both]
both = mixed(t, u); both | reverse | filter(r => r.n > 0) | map(r => r + 1)
both = mixed(t, u); both | filter(r => r.a == None) | sumBy(.n, .b)
both = mixed(t, u); both | columnsBy(.n, c => {...c, b: fill(c.b)})
both = mixed(t, u); both | groupBy(.n) | values | flatMap(g => g.last(2))
both = mixed(t, u); (uniq(both), describe(both), typed(both), toJson(both))
both = mixed(t, u); both | joinBy(last(both, 11), .n) | dropColumns(["n"])
both = mixed(t, u); host.save(both, "o.csv"); host.read("o.csv")
both = mixed(t, u); both | sql("select count(a), count(b) from rows")
t | sumBy(.k.floor("month"), .n)
t | filter(r => r.k > time.date(2024, 3, 1)) | countBy(.k.month)
t | filter(r => r.v > meanBy(t, .v))
t | map(r => if r.id == 33: {r.id} else: r)
t | map(r => {...r, all: [r.k]})
t | map(r => {...r, x: if r.id == 44: [r.id] else: r.v})
t | map(r => {...r, x: orNone(r.v + r.k)})
t | map(r => r.nope)
t | map(r => 1 // (r.id - 50))
t | filter(r => (print(r.id); True)) | len
t | fillMissing({v: 0, k: "none"})
t | fillMissing({nope: 0})
t | typed({k: String, n: Float})
t | typed({v: Int?})
t | typed(missing: ["?", "7"], dayFirst: True)
t | renameColumns(["k": "v"])
t | dropColumns(["nope"])
t | columns(c => {...c, total: cumulative(c.v), k: fill(c.k), r: rank(c.v)})
t | columns(c => {a: movingSum(c.v, 3), b: movingMean(c.k, 4), ...c, n: c.id})
t | columns(c => {r: rank(c.k, descending: True), d: deltas(c.v), ...c})
t | columns(c => {c.id, x: c.n.map(x => x + len(c.k)), l: lag(c.v, 1, 0)})
t | columns(c => {...c, x: movingSum(c.n, 0)})
t | columns(c => {e: ewm(c.v, span: 3), i: interpolate(c.v), d: deltas(c.k)})
t | columnsBy(.n, c => {e: ewm(c.v, 1), i: interpolate(c.v), d: deltas(c.v)})
t | columns(c => {a: c.v ?? 0, b: c.k ?? c.v ?? 0.5, c: lag(c.v) ?? c.k})
t | columns(c => {a: (c.v ?? 0) * c.id, b: (lag(c.v) ?? 1.5) + c.id})
t | columns(c => {a: abs(c.v - 3), b: -c.v, c: -(c.id - 1), d: abs(c.v)})
t | columns(c => {a: sqrt(c.id), b: sqrt(c.v)})
t | sumBy(.n, r => (r.v ?? 0) * r.id)
t | countBy(r => r.v ?? 0)
t | map(r => {r.id, x: if r.id > 5: r.v else: r.k ?? 0.0})
t | columns(c => {...c, x: lag(c.nope)})
t | columns(c => {...c, x: c.n.drop(1)})
t | columns(c => {...c, x: len(c)})
t | columns(c => {...c, x: [[x] for x in c.n]})
t | columnsBy(.k, c => {c.id, s: cumulative(c.v), m: movingMean(c.v, 2)})
t | columnsBy(.n, c => {...c, a: lead(c.k, 2), r: rank(c.v)}, orderBy: .k)
t | columnsBy(.n, c => {c.id, f: fill(c.v), d: deltas(c.id)}, orderBy: .v)
t | unpivot(["id"])
t | unpivot([], "value") | take(9)
t | unpivot(["n", "n"])
t | unpivot(["id", "k", "v", "n"])
t | unpivot(["id"]) | countBy(.value)
t | unpivot(["id"]) | map(.value) | uniq
t | unpivot(["id"]) | sumBy(.value, .id)
t | pivot(.n, .k, .v, len)
t | pivot(.id, .n, .k)
t | groupBy(r => r.id % 17) | values | flatMap(g => g.topBy(.v, 2))
t | groupBy(r => r.id % 19) | mapValues(g => g.minBy(.k))
t | summarizeBy(r => r.id % 17, g => {a: g.map(.v).min(), b: g.map(.k).max()})
t | groupBy(.k)
t | summarizeBy(r => r.id // 2, g => {a: g.maxBy(.k), m: g.map(.v).median()})
t | groupBy(.v) | values | flatMap(g => g.reverse().map(.id))
t | groupBy(.k) | map(pair => pair[1][0])
t | spread | filter(r => r.n == 1) | list
t | spread | map(r => {r.k, f: 1.5, e: None, s: "\\(r.v)"}) | list | sortBy(.s)
all: List[Any] = t | spread | map(r => {r.v, b: r.n > 1}) | list; all + t
t | toJson
t | sql("select k, sum(n) from rows group by 1 order by 1")
(t == list(t), t == u, t + u, [t], {t}, ["t": t], "\\(t)", t[1] in t)
[r.k for r in t if r.n > 1]
[r for r in t if r.n > 1]
[r.v * r["n"] for r in t]
[r.v * 2 for r in t]
[r.nope for r in t]
[(own = r; own.n += 1; own) for r in t]
[(() => r.k)() for r in t if r.n > 1]
sum([1 for a in t for b in t if a.n == b.n])
c = t; c.append(u[0]); c[1].n = 9; (c, t)
c = t; c[1].n += 1; (c, t)
c = t; c.extend(u); c = c[2..]; c.pop(); (c, t)
changed(t)
d = {rows: u}; replace(d.rows, t); d
sandbox({}).run(() => t | sumBy(.n, .id))
sandbox({}).run(() => t | filter(r => r.n > 0))
(_, got) = sys.spawn(() => t | filter(r => r.n > 1)); [got.recv()]
host.save(t | sortBy(.n), "o.csv"); host.read("o.csv")
summary(t, 1)
f = r => r.n + 1; t | map(r => f(r))""".splitlines()

FUNCTIONS = """\
fn changed(rows): (own = rows; own[0].n += 1; own[2] = own[1]; own)
fn mixed(left, right) -> List[Any]: (\
first: List[Any] = left | spread | map(r => {r.n, a: r.k, b: None}) | list; \
second: List[Any] = right | spread | map(r => {r.n, a: None, b: r.v}) | list; \
first + second)
fn marked(row): (own = row; own.a = 1; own)
fn replace(var rows: List[Any], other): rows = other
fn summary(rows, least): rows | filter(r => r.n >= least) | summarizeBy(\
.k, g => {n: g.count(r => r.n > least)})
"""
