#!/usr/bin/python3
"""Groups and joins print the same from partitions as from one table.
M31_TEST_ROUNDS sets the number of generated cases."""
import collections
import os
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import partition_cases  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402
import summaries_test  # noqa: E402
from summaries_test import report, run  # noqa: E402


def compare_generated(number, **agents):
    r = seeds.generator("partitions", number)
    files, code = partition_cases.case(r, r.choice([1, 1, 5]))
    ways = [(1, {"M31_TABLE_KEYS": "2"}),
            (2, {"M31_TABLE_KEYS": r.choice(["2", "2", "5", "30"]),
                 "M31_SPLIT_BYTES": r.choice(["30", "300", "1000"]),
                 "M31_SORT_BYTES": r.choice(["1024", "100000"]), **agents})]
    with tempfile.TemporaryDirectory() as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as file:
                file.write(data)
        whole = run(folder, code, 1)
        for processors, environment in ways:
            parted = run(folder, code, processors, **environment)
            if parted != whole or whole[0] not in (0, 1, 2):
                return whole[0], report(f"case {number}, {environment}", code,
                                        whole=whole, parted=parted)
    return whole[0], None


class Generated(unittest.TestCase):
    def test_partitions_change_nothing(self):
        summaries_test.check_generated(self, compare_generated,
                                       summaries_test.ROUNDS)


class Keys(shell.ShellTest):
    def check(self, code, **way):
        whole = run(self.folder, code, 1)
        self.assertEqual(whole[0], 0, whole[2])
        self.assertEqual(run(self.folder, code, 2, **way), whole)
        return whole

    def test_counts_in_a_variable_use_partitions_and_keep_their_order(self):
        keys = [f"u{i * i % 701}" for i in range(3000)]
        self.write("t.csv", "k\n" + "\n".join(keys))
        counts = sorted(collections.Counter(keys).items())
        count = 'm = files("t.csv") | csv | countBy(.k)'
        show = "for k, n in m: print(k, n)"
        for code in (f"{count}\n{show}",
                     f"fn f():\n  {count}\n  {show}\nf()"):
            whole = self.check(code, M31_TABLE_KEYS="20",
                               M31_SPLIT_BYTES="300")
            self.assertEqual(whole[1].split(), [
                str(each).encode() for pair in counts for each in pair])
        plan = self.code(f"fn f():\n  {count}\n  len(m)\nexplain(f())")
        self.assertRegex(plan.text, "groups +in partitions")

    def test_a_split_does_not_decide_whether_a_date_finds_its_string(self):
        self.write("t.txt", "0\n1\n2\n" + "2\n1\n" * 300)
        keys = ("day = time.date(2026, 1, 13)\n"
                'keys: List[Any] = [day - 1, "13.01.2026", day]\n'
                'files("t.txt") | map(line => keys[Int.parse(line)]) | ')
        for end in "sumBy(k => k, k => 1)", "countBy(k => k) | top(3)":
            self.check(keys + end, M31_SPLIT_BYTES="30")

    def test_a_label_is_not_merged_with_a_number_of_a_later_table(self):
        self.write("t.csv", "k,p\n3.1,x\n" + "".join(
            f"{n},{'x' * 40_000}\n" for n in range(4))
            + "3.10,x\n3.9.2,x\n3.10,x\n")
        self.check('files("t.csv") | csv | summarizeBy(.k, g => len(g))',
                   M31_TABLE_KEYS="5")

    def test_a_partitioned_join_matches_codes_with_numbers(self):
        self.write("a.csv", "k\n6\n007\n")
        self.write("b.csv", "k\n6\n7\n8\n")
        _, out, _ = self.check(
            'files("a.csv") | csv | joinBy(files("b.csv") | csv, .k, '
            "inner: True) | count",
            M31_TABLE_KEYS="2")
        self.assertEqual(out, b"2\n")


if __name__ == "__main__":
    unittest.main()
