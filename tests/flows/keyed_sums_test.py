#!/usr/bin/python3
"""Every spelling of a sum by key agrees with the loop over a list."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROWS = 'files("t.csv") | csv'
SPELLINGS = ["{rows} | list | sumBy(.k, {v})", "{rows} | sumBy(.k, {v})",
             "{rows} | sumBy(r => r.k, {v})",
             '{rows} | sumBy(rows.Field("k"), {v})',
             "{rows} | filter(r => True) | sumBy(.k, {v})",
             "(xs = {rows}; xs | sumBy(.k, {v}))",
             "{rows} | sumBy(.k, {v}) | mapValues(n => n)",
             "{rows} | summarize(g => g.sumBy(.k, {v}))"]
PRELUDE = """type Most = {n: Int}
fn +(a: Most, b: Most) -> Most: Most(max(a.n, b.n))
"""
MODES = [{}, {"M31_SPLIT_BYTES": "5", "M31_TABLE_KEYS": "1"}]


class KeyedSums(shell.ShellTest):
    def results(self, expressions, **mode):
        return self.assert_ok(self.code(PRELUDE + "\n".join(
            f"try: print({each})\ncatch e: print(reflect(e).type)"
            for each in expressions), **mode)).text.splitlines()

    def check(self, table, expected, value=".v"):
        self.write("t.csv", "k,v\n" + table.replace(" ", "\n"))
        for mode in MODES:
            self.assertEqual(
                self.results((each.format(rows=ROWS, v=value)
                              for each in SPELLINGS), **mode),
                [expected] * len(SPELLINGS), mode)

    def test_missing_values_count_as_zero(self):
        self.check("a,12 b, a,NA a,30 c,0.5", '["a": 42, "b": 0, "c": 0.5]')

    def test_codes_stay_apart_as_keys_and_are_numbers_as_values(self):
        self.check("01,7 1,2 01,3", '["01": 10, "1": 2]')
        self.check("a,007 a,2", '["a": 9]')

    def test_an_overflow_is_an_error(self):
        self.check(f"a,{2**62} b,1 a,{2**62}", "Overflow")

    def test_a_word_is_an_error(self):
        self.check("a,1 b,2 a,many", "TypeError")

    def test_other_values_are_added_with_their_own_plus(self):
        for value, a, b in [("r => (r.v, 1)", "(4, 2)", "(2, 1)"),
                            ("r => [r.v]", "[1, 3]", "[2]"),
                            ("r => Most(r.v)", "Most(n: 3)", "Most(n: 2)")]:
            self.check("a,1 b,2 a,3", f'["a": {a}, "b": {b}]', value)

    def test_a_missing_column_keeps_the_error_of_each_spelling(self):
        for name in "t.csv", "u.csv":
            self.write(name, "k,v\na,1\n")
        for rows in ROWS, 'files("?.csv") | csv':
            found = self.results(
                [each.format(rows=rows, v=".nope") for each in SPELLINGS]
                + [rows + " | count({nope: 1})"])
            self.assertEqual(
                found,
                ["TypeError", "BadData", "TypeError", "BadData", "TypeError",
                 "BadData", "BadData", "TypeError", "BadData"])

    def test_other_json_fields_may_hold_numbers_of_any_size(self):
        self.write("t.json", f'{{"k": "a", "v": 1, "id": {2**64}}}\n' * 50)
        for mode in MODES:
            self.assertEqual(self.results(
                (f'files("t.json") | json | {end}' for end in
                 ("sumBy(.k, .v)", "count({v: 1})", "sumBy(.k, .id)")),
                **mode), ['["a": 50]', "50", "BadData"])

    def test_an_example_counts_the_same_rows_as_in_a_list(self):
        self.write("t.csv", "k,v\n" + "a,1\na,\nb,1.0\n,2\n7,NA\n" * 9000)
        counts = [f"{ROWS} | count({{{fields}}})" for fields in (
            'k: "a"', 'k: "a", v: 1', "v: 1.0", "v: None", "k: 7", 'v: "1"',
            'v: 2, k: ""', "v: True")]
        self.assertEqual(
            self.results(counts, M31_SPLIT_BYTES="2000"),
            self.results(each.replace("| count", "| list | count")
                         for each in counts))

    def test_fields_and_examples_run_in_a_typed_loop(self):
        self.write("t.csv", "k,v,w\n" + "abcdef,1234,x\n" * 400_000)
        for end in "sumBy(.k, .v)", "meanBy(.k, .v)", 'count({k: "a", v: 1})':
            done = self.run_shell("--processors=2", "-c",
                                  f"explain({ROWS} | {end}, run: True)",
                                  M31_SPLIT_BYTES="100000", M31_TYPED="on")
            self.assertRegex(done.text, r"(?s)read: k, v\n.*\ntyped ")


if __name__ == "__main__":
    unittest.main()
