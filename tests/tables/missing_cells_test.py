#!/usr/bin/python3
"""A missing cell means the same over a stream, a list and typed rows."""
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

READ = 'files("a.csv") | csv'
TINY = {"M31_SPLIT_BYTES": "200"}
ROUNDS = int(os.environ.get("M31_TEST_ROUNDS", 24 // shell.SLOW + 1))
SEED = int(os.environ.get("M31_SEED", 1))
GAPS = ["", "", "NA", "N/A", "null"]
KINDS = {
    "ints": lambda r: str(r.randint(-3, 9)),
    "floats": lambda r: r.choice(["3.1", "3.10", "2.50", "7"]),
    "days": lambda r: f"2026-01-{r.randint(10, 13)}",
    "spelt days": lambda r: f"{r.randint(13, 15)}.9.2025",
    "Bools": lambda r: r.choice(["true", "FALSE"]),
    "strings": lambda r: r.choice(["Oslo", "Lima"]),
    "codes": lambda r: r.choice(["01001", "10001"]),
    "versions": lambda r: r.choice(["3.1", "3.10", "3.9.2"]),
    "nothing": lambda r: "",
}
# `rows` is read once in each. The column `n` always holds numbers.
PIPELINES = [
    "rows | count(r => r.x == None)",
    "rows | filter(r => None != r.x) | sumBy(.id)",
    "rows | map(.x) | compact | count",
    'rows | count(r => toJson(r.x ?? "gap") == toJson("gap"))',
    "rows | count({x: None})",
    "rows | map(.x) | contains(None)",
    "None in (rows | map(.x) | list)",
    "rows | count(r => (match r.x: None => True; _ => False))",
    "rows | sumBy(r => r.id + (r.n ?? 100))",
    "rows | filter(r => r.x != None) | countBy(.x) | values | sort",
    "rows | filter(r => r.n != None and r.n > 2) | count",
    "rows | joinBy(few, r => (r.n, r.x), inner: True) | count",
]


def generated_table(rng):
    """In some tables the column `x` changes after the first 64 KiB."""
    early = rng.choice(list(KINDS))
    is_long = rng.random() < 0.4
    late = early
    if is_long and early in ("ints", "floats", "nothing"):
        late = rng.choice(["ints", "strings", "versions", "codes"])
    gap_rate = rng.choice([0.1, 0.5])
    lines = ["id,x,n,note"]
    for row in range(200 if is_long else rng.randint(4, 30)):
        x = KINDS[early if row < 180 else late](rng)
        x, n = [rng.choice(GAPS) if row > 0 and rng.random() < gap_rate
                else cell for cell in (x, KINDS["ints"](rng))]
        lines.append(f"{row},{x},{n},{'z' * (400 if is_long else 1)}")
    return "\n".join(lines) + "\n"


class Property(shell.ShellTest):
    def answers(self, ending, processors=1, **environment):
        rows = f"({READ}{ending})"
        program = "\n".join(
            "print(" + each.replace("rows", rows).replace(
                "few", f"{rows} | take(9) | list") + ")"
            for each in PIPELINES)
        return self.assert_ok(self.run_shell(
            "--processors", str(processors), "-c", program, **environment))

    def test_the_answers_are_those_after_typed(self):
        for seed in range(SEED, SEED + ROUNDS):
            self.write("a.csv", generated_table(random.Random(seed)))
            typed, stream = self.answers(" | typed"), self.answers("")
            split = self.answers("", 2, **TINY)
            with self.subTest(seed=seed):
                for done in stream, split, self.answers(" | list"):
                    self.assertEqual((done.text, done.complaint),
                                     (typed.text, ""))


class Examples(shell.ShellTest):
    def result(self, text, ending):
        self.write("a.csv", text)
        done = self.assert_ok(self.code(f"{READ} | {ending}"))
        return done.text.strip(), done.complaint

    def test_a_missing_number_is_none(self):
        text = "id,tip\n1,2\n2,\n3,NA\n"
        for ending, expected in [
                ("count(r => r.tip != None)", "1"),
                ("sumBy(r => r.id + (r.tip ?? 10))", "28"),
                ('count(r => r.tip == json("null"))', "2"),
                ("map(.tip) | list | show", "[2, None, None]"),
                ("drop(1) | map(r => r.tip?.month) | list | show",
                 "[None, None]")]:
            self.assertEqual(self.result(text, ending), (expected, ""))

    def test_among_strings_only_an_empty_cell_is_none(self):
        self.assertEqual(
            self.result("id,land\n1,SE\n2,\n3,NA\n",
                        "count(r => r.land == None)"), ("1", ""))

    def test_a_column_may_begin_without_values(self):
        text = "id,tip\n" + "1,\n" * 30000 + "2,5\n3,\n"
        self.assertEqual(self.result(text, "count(r => r.tip == None)"),
                         ("30001", ""))
        self.assertEqual(self.result(text, "sumBy(.tip)"), ("5", ""))

    def test_a_late_string_makes_the_whole_column_text(self):
        text = "v,n\n" + "3.1,1\n3.10,1\n" * 8000 + "3.9.2,1\n"
        self.assertEqual(self.result(text, "countBy(.v) | len"), ("3", ""))

    def test_so_does_a_string_in_a_later_file(self):
        self.write("a.csv", "v\n3.10\n3.1\n")
        self.write("b.csv", "v\n3.9.2\n")
        self.assert_prints('files("*.csv") | csv | countBy(.v) | len', "3")

    def test_a_missing_part_of_a_key_matches_nothing(self):
        text = "shop,till\n1,5\n1,\n"
        for key in ["(r.shop, r.till)", "{r.shop, r.till}", "[r.shop, r.till]",
                    "[(r.shop, r.till)]", "(r.shop, [r.till])"]:
            join = f"joinBy({READ} | list, r => {key}, inner: True) | count"
            with self.subTest(key):
                self.assertEqual(self.result(text, join), ("1", ""))
        self.assert_prints(
            "t = [{k: 1, j: None}, {k: 1, j: 2}]\n"
            "t | joinBy(t, r => [r.k, r.j], inner: True) | count", "1")


if __name__ == "__main__":
    unittest.main()
