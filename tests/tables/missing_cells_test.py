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
EMPTY_STRING = ("warning: an empty cell in a column of strings is not None; "
                "use `isMissing` or `dropMissing` to find it\n")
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
    'rows | count(r => (r.x ?? "gap") == "gap")',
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
    return "\n".join(lines) + "\n", early == late != "nothing"


class Property(shell.ShellTest):
    def answers(self, ending, processors=1, **environment):
        rows = f"({READ}{ending})"
        program = "\n".join(
            "print(" + each.replace("rows", rows).replace(
                "few", f"{rows} | take(9) | list") + ")"
            for each in PIPELINES)
        return self.assert_ok(self.run_shell(
            "--processors", str(processors), "-c", program, **environment))

    def test_the_answers_are_those_after_typed_or_there_is_a_warning(self):
        for seed in range(SEED, SEED + ROUNDS):
            text, is_uniform = generated_table(random.Random(seed))
            self.write("a.csv", text)
            typed, stream = self.answers(" | typed"), self.answers("")
            split = self.answers("", 2, **TINY)
            with self.subTest(seed=seed):
                self.assertEqual((split.text, split.complaint),
                                 (stream.text, stream.complaint))
                for done in stream, self.answers(" | list"):
                    # This warning is no reason for a different answer.
                    said = done.complaint.replace(EMPTY_STRING, "")
                    if is_uniform:
                        self.assertEqual(said, "")
                        self.assertEqual(EMPTY_STRING in done.complaint,
                                         EMPTY_STRING in typed.complaint)
                    if "warning" not in said:
                        self.assertEqual(done.text, typed.text)


class Examples(shell.ShellTest):
    def result(self, text, ending):
        self.write("a.csv", text)
        done = self.assert_ok(self.code(f"{READ} | {ending}"))
        return done.text.strip(), done.complaint

    def test_a_missing_number_is_none_and_keeps_its_text(self):
        text = "id,tip\n1,2\n2,\n3,NA\n"
        for ending, expected in [
                ("count(r => r.tip != None)", "1"),
                ("sumBy(r => r.id + (r.tip ?? 10))", "28"),
                ('count(r => r.tip == "")', "1"),
                ("map(.tip) | list | show", '[2, "", "NA"]'),
                ("drop(1) | map(r => r.tip?.month) | list | show",
                 "[None, None]")]:
            self.assertEqual(self.result(text, ending), (expected, ""))

    def test_among_strings_it_is_a_string(self):
        self.assertEqual(
            self.result("id,land\n1,SE\n2,\n3,NA\n",
                        "count(r => r.land == None)"), ("0", EMPTY_STRING))

    def test_a_column_that_begins_without_values_causes_a_warning(self):
        text = "id,tip\n" + "1,\n" * 30000 + "2,5\n3,\n"
        count, said = self.result(text, "count(r => r.tip == None)")
        self.assertEqual((count, said.count("warning")), ("30001", 1))
        self.assertIn("`| typed`", said)
        self.assertEqual(self.result(text, "sumBy(.tip)"), ("5", ""))

    def test_none_as_a_value_causes_a_warning(self):
        _, said = self.result("id,tip\n1,2\n2,\n",
                              'count(r => r.tip == json("null"))')
        self.assertIn("write `== None`", said)

    def test_a_late_string_is_reported_where_it_matters(self):
        text = "v,n\n" + "3.1,1\n3.10,1\n" * 8000 + "3.9.2,1\n"
        _, said = self.result(text, "sumBy(.v, .n)")
        self.assertIn("a.csv, line 16002: `3.9.2` is a string", said)
        self.assertEqual(self.result(text, "sumBy(.n)"), ("16001", ""))
        self.assertEqual(self.result(text, "typed | countBy(.v) | len"),
                         ("3", ""))

    def test_strings_in_a_later_file_are_reported(self):
        self.write("a.csv", "v\n3.10\n")
        self.write("b.csv", "v\n3.9.2\n")
        done = self.assert_ok(self.code('files("*.csv") | csv | countBy(.v)'))
        self.assertIn("b.csv: there are strings in `v`", done.complaint)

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
