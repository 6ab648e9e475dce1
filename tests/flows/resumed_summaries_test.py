#!/usr/bin/python3
"""A summary or a join prints the same if the owner of the flow stops
splitting for a part of the input, and then resumes."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402
import summaries_test  # noqa: E402
from summary_cases import Case, two_forms  # noqa: E402

ROWS = 'files("in*") | csv'
JOINED = f'{ROWS} | joinBy(files("others.csv") | csv, .k)'
GROUPED = f"{ROWS} | groupBy(.k)"
SUMMARY = ("map((k, g) => (k, len(g), g.sumBy(.a), g.meanBy(r => r.id / 7), "
           "g.first().id, g.last().id, g.topBy(.a, 2).map(.id)))")
FORCED = {"M31_SPLIT_BYTES": "2000"}


def usual(n):
    return f"{n},{n % 11},{n % 97},ok\n"


class ResumedTest(shell.ShellTest):
    """The input has an unusual stretch between two stretches of usual rows."""

    def write_input(self, unusual, before=6000, length=600, after=3000):
        end = before + length
        self.write("in0.csv", "id,k,a,note\n" + "".join(
            unusual(n) if before <= n < end else usual(n)
            for n in range(end + after)))
        self.write("others.csv", "k,w\n" + "".join(
            f"{n % 8},{n}\n" for n in range(10)))

    def check(self, start, end, status=0, **environment):
        plain_status, found = summaries_test.compare(
            self.folder, Case({}, *two_forms(start, end)), **environment)
        self.assertFalse(found, found)
        self.assertEqual(plain_status, status, end)


class RefusedSplits(ResumedTest):
    """With forced splits, the owner reads exactly those that it cannot
    commit, so these cases do not depend on timing."""

    def test_this_input_has_many_splits(self):
        self.write_input(usual)
        done = self.assert_ok(self.run_shell(
            "--processors", "2", "-c", f"sys.spans(() => {GROUPED} | "
            f'{SUMMARY}) | count(s => s.kind == "split")', **FORCED))
        self.assertGreater(int(done.text), 10)

    def test_sums_that_might_overflow(self):
        big = 2 ** 62
        self.write_input(lambda n: f"{n},3,{big * (-1) ** n},ok\n")
        self.check(GROUPED, SUMMARY, **FORCED)
        self.check(JOINED, "sumBy(r => (r.k, r.w), .a)", **FORCED)

    def test_a_sum_that_overflows_only_fails_if_it_is_read(self):
        self.write_input(lambda n: f"{n},99,{2 ** 62},ok\n" if n % 200 == 0
                         else usual(n))
        self.check(GROUPED, SUMMARY, status=1, **FORCED)
        self.check(GROUPED, "mapValues(g => if len(g) > 3: g.sumBy(.a) "
                   "else: 0)", **FORCED)

    def test_the_first_error_of_a_group_is_kept(self):
        self.write_input(lambda n: f"{n},99,0,ok\n" if n % 200 == 0
                         else usual(n))
        ratio = "g.sumBy(r => r.id // (r.a + r.k % 99 + r.id % 2))"
        self.check(f"{ROWS} | filter(r => r.k > 0) | groupBy(.k)",
                   f"mapValues(g => {ratio})", status=1, **FORCED)
        self.check(f"{ROWS} | filter(r => r.k > 0) | groupBy(.k)",
                   f"mapValues(g => if len(g) > 3: {ratio} else: 0)", **FORCED)

    def test_keys_of_another_kind(self):
        keys = ["1.0", "01", "3.10", "3.1", "", "NA", "NaN", "x", "2026-01-10"]
        self.write_input(lambda n: f"{n},{keys[n // 70 % len(keys)]},1,ok\n")
        self.check(GROUPED, SUMMARY, **FORCED)
        self.check(JOINED, "sumBy(r => (r.k, r.w), .a)", **FORCED)

    def test_a_late_clash_of_column_names(self):
        self.write_input(usual)
        self.write("in1.csv", "id,k,a,w\n" + "1,2,3,4\n" * 10_000)
        self.write("in2.csv", "id,k,a,note\n" + usual(5) * 10_000)
        for end, status in ("sumBy(.k, .w)", 0), ("last(2)", 1), ("count", 1):
            self.check(JOINED, end, status, **FORCED)

    def test_columns_are_not_named_before_a_row_reaches_the_join(self):
        self.write_input(usual)
        self.write("in1.csv", "id,k,a,note,w\n" + "-1,2,3,ok,4\n" * 10_000)
        for bound in -1, 0:
            self.check(f"{ROWS} | filter(r => r.id < {bound})"
                       ' | joinBy(files("others.csv") | csv, .k)',
                       "take(1) | toCsv", **FORCED)

    def test_one_row_decides_whether_the_keys_can_match(self):
        for key, status in (("x", 0), ("y", 0), ("1", 1)):
            self.write_input(
                lambda n: f"{n},{key if n == 6300 else 1},1,ok\n")
            self.write("others.csv", "k,w\nx,1\n")
            self.check(JOINED, "sumBy(.w)", status, **FORCED)


@unittest.skipUnless(shell.RELEASE, "its files are large")
class AbandonedSplits(ResumedTest):
    """Without forced splits, FlowPlan stops splitting when that does not pay,
    and tries again later. The moment depends on timing, but the output must
    not."""

    def assert_abandoned(self, flow):
        """Mappers read nearly all of an input that is split throughout.
        Splits with a typed loop pay even if all keys differ."""
        expected = self.run_shell("--processors", "1", "-c", f"print({flow})")
        for _ in range(10):
            done = self.assert_ok(self.run_shell(
                "--processors", "2", "-c",
                f"spans = sys.spans(() => print({flow}))\n"
                'splits = spans | filter(s => s.kind == "split")\n'
                'eprint(splits.sumBy(.bytes) / host.size("in0.csv"))',
                M31_TYPED="off"))
            self.assertTrue(done.text == expected.text)
            if 0 < float(done.complaint) < 0.7:
                return
        self.fail(f"mappers have read a share of {done.complaint}")

    @shell.long_case
    def test_keys_that_are_all_different(self):
        self.write_input(lambda n: f"{n},{n},{n % 97},ok\n",
                         before=20_000, length=150_000, after=160_000)
        self.assert_abandoned(GROUPED + " | mapValues(g => (len(g), "
                              "g.sumBy(.a), g.last().id))")
        self.check(GROUPED, "map((k, g) => (k, len(g), g.sumBy(.a), "
                   "g.last().id))")
        self.check(JOINED, "sumBy(r => (r.k, r.w), .a)")
        self.check(JOINED, "map(r => (r.k, r.w)) | distinct | count")

    def test_cuts_that_fall_into_quoted_cells(self):
        cell = '"' + "1,2,3,ok\n" * 400 + '"'
        self.write_input(lambda n: f"{n},{n % 13},5,{cell}\n",
                         before=40_000, length=1500, after=200_000)
        self.assert_abandoned(f"{GROUPED} | {SUMMARY}")
        self.check(GROUPED, SUMMARY)
        self.check(JOINED, "sumBy(.w, .a)")


if __name__ == "__main__":
    unittest.main()
