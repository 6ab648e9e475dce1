#!/usr/bin/python3
"""Flows over a space are split, and print the same as on one core."""
import collections
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

COUNT = 6000 if shell.SLOW == 1 else 1500
# It has gaps, a declared type and a list, and takes several pages.
SPACE = """type Side = Left(n: Int) | Right
fs.addSpace({key: {id: Int}, opts: {versioning: True},
  value: {city: String, km: Float?, side: Side, tags: List[String]}})
"""
LOAD = f"""{SPACE}for id in 0..{COUNT}:
  fs.put({{id, city: "c\\(id * id % 17)", tags: ["t" for _ in 0..id % 3],
          km: if id % 5 == 0: None else: toFloat(id) / 7,
          side: if id % 2 == 0: Left(id) else: Right}})"""
RECORDS = 'fs.space("id")'
UNTYPED = 'fs.space("i" + "d")'
TINY = {"M31_SPLIT_BYTES": "40"}
HAS_SPLITS = r"[1-9]\d* splits? here"


class Spaces(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.environment.pop("M31_SPLIT_BYTES", None)
        self.assert_ok(self.code(LOAD))

    def flow(self, code, processors=2, **environment):
        return self.run_shell("--processors", str(processors), "--tsv", "-c",
                              SPACE + code, **environment)

    def same_as_in_sequence(self, code):
        whole, cut = self.flow(code, 1), self.flow(code, **TINY)
        self.assertEqual((cut.status, cut.out, cut.err),
                         (whole.status, whole.out, whole.err))
        return cut

    def assert_is_split(self, flow, before=""):
        self.assert_ok(self.same_as_in_sequence(before + flow))
        report = self.flow(f"{before}explain({flow}, run: True)", **TINY)
        self.assertRegex(report.text, HAS_SPLITS)

    def test_groups_equal_those_of_python(self):
        sums = collections.Counter()
        for key in range(COUNT):
            sums[f"c{key * key % 17}"] += key
        for source in RECORDS, UNTYPED:
            done = self.flow(f"{source} | sumBy(.city, .id)", **TINY)
            self.assertEqual(done.text, "".join(
                f"{city}\t{total}\n" for city, total in sums.items()))

    def test_reductions_sorts_and_saves_are_split(self):
        for source in RECORDS, UNTYPED:
            for rest in ["map(.km) | compact | sum", "countBy(.side)",
                         "flatMap(.tags) | freq", "topBy(.id, 3)",
                         "map(.city) | words | freq", "last(2)",
                         "filter(r => r.id % 9 == 0) | list",
                         "enumerate | map((i, r) => i * r.id) | sum",
                         "summarizeBy(.city, g => {km: g.meanBy(.km)})",
                         'joinBy([{city: "c1", n: 2}], .city) | sumBy(.n)',
                         "sortBy(.city) | take(3)", "map(.city) | uniq | list",
                         "map(r => r.id * 2) | take(999) | list",
                         'map(r => {r.id, r.km}) | host.save("out.csv")']:
                with self.subTest(source=source, rest=rest):
                    self.assert_is_split(f"{source} | {rest}")

    def test_it_is_split_in_functions_variables_and_sandboxes(self):
        total = "fn total(rows): rows | map(r => r.id * 2) | sum\n"
        self.assert_is_split(f"total({RECORDS})", total)
        self.assert_is_split("total(rows)", f"{total}rows = {RECORDS}\n")
        self.assert_is_split(f"{RECORDS} | filter(r => r.id > 9) | sumBy(.id)")
        for store in "fs", 'fs: fs.at("before")':
            done = self.same_as_in_sequence(
                f'{total}fs.tag("before")\nprint(sandbox({{{store}}})'
                f'.run(() => total({RECORDS})))\nfs.untag("before")')
            self.assertEqual(done.text.split()[0], str(COUNT * (COUNT - 1)))

    def test_the_first_error_is_raised_and_names_no_line(self):
        done = self.same_as_in_sequence(
            f"{RECORDS} | map(r => [0][r.id // 1200]) | sum")
        self.assert_fails(done, "IndexError", "1")
        self.assertNotIn("while reading", done.complaint)

    def test_a_reader_sees_what_it_has_written_far_ahead(self):
        rows = f"{RECORDS} | map(r => {{r.id, r.city}})"
        for reader in (f"for r in {rows}: visit(r)",
                       f"_ = {rows} | map(visit) | list"):
            done = self.same_as_in_sequence(f"""fn visit(r):
  if r.id == 10_000: _ = fs.invoke({{id: 13_999, city: "new"}})
  if r.id == 13_999: print(r.city)
for id in 10_000..14_000: fs.put({{id}})
{reader}""")
            self.assertEqual(done.text, "new\n", done.complaint)

    def test_untyped_records_follow_an_alteration(self):
        done = self.flow(f"""for id in 10_000..14_000: fs.put({{id}})
for r in {UNTYPED}:
  if r.id == 0: fs.alterSpace("id", {{add: {{seats: Int}}}})
  if r.id in [1, 13_999]: print("seats" in show(r))""")
        self.assertEqual(self.assert_ok(done).text, "False\nTrue\n")


if __name__ == "__main__":
    unittest.main()
