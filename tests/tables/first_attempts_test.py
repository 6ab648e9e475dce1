#!/usr/bin/python3
"""What a user of pandas, SQL or nushell types first works, or its message
leads to a spelling that works."""
import unittest

from penguins import LOAD, PenguinTest

WORKING = ['t.scatter(.flipper, .mass, color: .species)',
           't.sumBy(.species, r => r.mass > 4000)']
# Each entry has the attempt, a part of the advice, and where that leads.
ADVISED = [
    ('t.shape', 'len(rows)', 'len(t)'),
    ('t.head(5)', '`take`', 't.take(5)'),
    ('t.columns', 'map(.column)', 'describe(t).map(.column)'),
    ('t.dtypes', 'describe(rows)', 'describe(t)'),
    ('t.select("species", "mass")',
     'keepColumns([', 't.keepColumns(["species", "mass"])'),
    ('t[["species", "mass"]]',
     'keepColumns([.species, .mass])', 't.keepColumns([.species, .mass])'),
    ('t.drop("island")', 'dropColumns([', 't.dropColumns(["island"])'),
    ('t.rename({"mass": "weight"})',
     'renameColumns([', 't.renameColumns(["mass": "weight"])'),
    ('t.where(.mass > 4000)', '`filter`', 't.filter(x => x.mass > 4000)'),
    ('t.dropna()', 'dropMissing', 't.dropMissing()'),
    ('t.fillna(0)', 'fillMissing({', 't.fillMissing({mass: 0})'),
    ('t.sort_values("mass")', 'sortBy(.age)', 't.sortBy(.mass)'),
    ('t.orderBy(.species, .mass)',
     'sortBy(.city, .age)', 't.sortBy(.species, .mass)'),
    ('t.sortBy("mass")', '`.mass`', 't.sortBy(.mass)'),
    ('t.value_counts("species")', 'countBy(.city)', 't.countBy(.species)'),
    ('t.groupBy(.species).mean(.mass)',
     'meanBy(.key, .value)', 't.meanBy(.species, .mass)'),
    ('t.groupBy("species").count()',
     'countBy(.species)', 't.countBy(.species)'),
    ('t.mass.mean()', 'map(.mass)', 't.map(.mass).mean()'),
    ('t.avg(.mass)', 'meanBy(.age)', 't.meanBy(.mass)'),
    ('t.drop_duplicates()', 'uniq(xs)', 'uniq(t)'),
    ('t.nlargest(3, "mass")', 'topBy(.age, 3)', 't.topBy(.mass, 3)'),
    ('t.assign(kg: .mass / 1000)',
     'orNone(', 't.map(r => {...r, kg: orNone(r.mass / 1000)})'),
    ('t.merge(u, on: "species")',
     'joinBy(other, .id)', 't.joinBy(u, .species)'),
    ('t.pivot_table(index: "species", columns: "island", values: "mass")',
     'pivot(.row, .column, .value, mean)',
     't.pivot(.species, .island, .mass, mean)'),
    ('t.corr(.mass, .flipper)',
     '`correlation`', 't.correlation(.mass, .flipper)'),
    ('t.map(.when.strftime("%Y-%m"))',
     '.format(layout)', 't.map(.when.format("%Y-%m"))'),
    ('t.to_csv("out.csv")', 'host.save(rows, ', 'host.save(t, "out.csv")'),
    ('t.plot(x: "flipper", y: "mass")',
     'scatter(.x, .y)', 't.scatter(.flipper, .mass)'),
    ('t.boxplot(.mass, by: .species)',
     '`boxPlot`', 't.boxPlot(.mass, by: .species)'),
    ('linreg(t, .flipper, .mass)',
     'fitLine(rows, .x, .y)', 'fitLine(t, .flipper, .mass)'),
    ('fromUnix(1)', 'time.ofUnix(1)', 'time.ofUnix(1)'),
    ('time.fromUnix(1)', 'time.ofUnix(1)', 'time.ofUnix(1)'),
    ('t.groupBy(.species, .island)',
     'groupBy(r => (', 't.groupBy(r => (r.species, r.island))'),
    ('t.info()', 'describe(rows)', 'describe(t)'),
    ('t.query("mass > 1")', 'filter(r => ', 't.filter(r => r.mass > 1)'),
    ('t | get("mass")', 'map(.age)', 't | map(.mass)'),
    ('t.meanBy(.species, .island, .mass)',
     'meanBy(r => (', 't.meanBy(r => (r.species, r.island), .mass)'),
    ('t.filter(r => r.mass between 1 and 2)',
     'low <= x <= high', 't.filter(r => 1 <= r.mass <= 2)'),
    ('t.filter(r => r.species like "A%")',
     'startsWith', 't.filter(r => r.species.startsWith("A"))'),
    ('t.map(r => dateTrunc("month", r.when))',
     'floor("month")', 't.map(.when.floor("month"))'),
    ('t | histogram(.mass)', '`hist`', 't | hist(.mass)'),
    ('ps()', 'host.processes()', 'len(host.processes())'),
    ('ls()', 'host.ls()', 'host.ls()'),
    ('host.move("a", "b")', 'host.rename(', 'host.rename("out.csv", "b")'),
    ('fromYaml("a: 1")', '`yaml`', 'yaml("a: 1")'),
]


class FirstAttempts(PenguinTest):
    def test_each_message_has_its_advice(self):
        for attempt, advice, _ in ADVISED:
            with self.subTest(attempt):
                done = self.code(LOAD + attempt)
                self.assertIn(done.status, (1, 2))
                self.assertIn(advice, done.complaint)

    def test_the_advised_spellings_work(self):
        spellings = WORKING + [spelling for _, _, spelling in ADVISED]
        done = self.code(LOAD + "\n".join(f"print({s})" for s in spellings))
        self.assertEqual((done.status, done.complaint), (0, ""))


if __name__ == "__main__":
    unittest.main()
