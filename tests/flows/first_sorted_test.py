#!/usr/bin/python3
"""`sortBy | take` and `countBy | top` drop the rows that cannot come first.
Python and the same program over a list give the expected answers."""
import collections
import itertools
import unittest

from typed_operators_test import seeds, shell, tables

SOURCE = 'files("t.csv") | csv'
COLUMNS = {
    "numbers": lambda chance: chance.choice(
        [str(chance.randrange(-50, 200)), "2.50", "2.5", "1e2", "", "NA"]),
    "strings": lambda chance: chance.choice(["", "NA", "b", "x" * 300]) + (
        "ab"[chance.randrange(2)] * chance.randrange(3)),
    "flags": lambda chance: chance.choice(["true", "false", ""]),
}
# Such a cell in the last row may change the order of all earlier ones.
LAST_CELLS = ["5", "007", "word", "nan"]


class FirstSorted(shell.ShellTest):
    def write_table(self, cells):
        self.write("t.csv", "id,k\n" + "".join(
            f"{i},{cell}\n" for i, cell in enumerate(cells)))

    def printed(self, flows, **environment):
        status, out, err = tables.run(
            self.folder, f"t = {SOURCE} | list\n" + "".join(
                f"print({flow})\n" for flow in flows), **environment)
        self.assertEqual(status, 0, err)
        return out.splitlines()

    def test_a_stream_gives_what_a_list_gives(self):
        chance = seeds.generator("first sorted")
        stages = [f"sortBy({key}, descending: {way}) | take({n}) | map(.id)"
                  for key in (".k", "r => (r.k, r.id % 3)", "r => show(r.k)")
                  for way in (True, False) for n in (0, 1, 40)]
        for column, last in itertools.product(COLUMNS, LAST_CELLS):
            self.write_table([COLUMNS[column](chance) for _ in range(
                12_000 if shell.RELEASE else 300)] + [last])
            lines = self.printed(
                [f"{head} | {each}" for each in stages
                 for head in (SOURCE, "t")], M31_SPLIT_BYTES="9000")
            self.assertEqual(lines[::2], lines[1::2], (column, last))

    def test_ties_keep_their_order(self):
        chance = seeds.generator("ties")
        keys = [chance.randrange(900) for _ in range(5000)]
        self.write_table(keys)
        rows = range(len(keys))
        counts = sorted(collections.Counter(keys).items(),
                        key=lambda pair: (-pair[1], pair[0]))
        self.assertEqual(
            self.printed([f"{SOURCE} | sortBy(.k) | take(20) | map(.id)",
                          f"{SOURCE} | sortBy(.k, descending: True) | take(20)"
                          " | map(.id)", f"{SOURCE} | countBy(.k) | top(2)"],
                         M31_TABLE_KEYS="50"),
            [str(sorted(rows, key=lambda i: keys[i])[:20]),
             str(sorted(rows, key=lambda i: -keys[i])[:20]), str(counts[:2])])

    def test_the_plan(self):
        self.write_table(range(9))
        for stages, kept in [("take(3)", "the items that may come first"),
                             ("drop(1) | take(3)", "all items")]:
            self.assertIn(kept, self.assert_ok(self.code(
                f"explain({SOURCE} | sortBy(.k) | {stages})")).text)


if __name__ == "__main__":
    unittest.main()
