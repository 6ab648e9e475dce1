#!/usr/bin/python3
"""A flow prints the same and gets the same plan however it is spelled, and
`explain` says what runs. M31_TEST_ROUNDS sets the number of cases."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
import spellings  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or (25 if shell.RELEASE else 2))
ROWS = 'files("t.csv") | csv'


def messages(done):
    """The spellings differ in their positions and their stack traces."""
    return re.findall(r"(?m)(?:error|warning): .*|^  while reading .*",
                      done.complaint)


class WithFiles(shell.ShellTest):
    def setUp(self):
        super().setUp()
        for name, text in spellings.files(seeds.generator("files")).items():
            self.write(name, text)

    def program(self, statements, has_cells=False, processors=2):
        code = "\n".join(spellings.PRELUDE + statements) + "\n"
        done = self.run_shell(
            "--processors", str(processors),
            *(["-i"] if has_cells else ["-c", code]), stdin=code.encode(),
            M31_SPLIT_BYTES="60000")
        self.assert_clean(done)
        return re.sub(r"m31> ", "", done.text).strip(), messages(done)


class Generated(WithFiles):
    def spelled(self, spelling, form, processors=2):
        last = spelling.wrapper % f"print({form % spelling.pipeline})"
        return self.program(spelling.statements + [last], spelling.has_cells,
                            processors)

    def plan_of(self, spelling, fails):
        text, err = self.spelled(spelling, f"explain(%s, run: {not fails})")
        plan = re.search(r"(?m)^splits .*", text)
        self.assertTrue(plan, (spelling, text, err))
        if not fails:
            self.assertEqual("on 2 cores here" in plan[0],
                             bool(re.search(r"nodes +\d+ split", text)), text)
        return plan[0]

    def test_all_spellings_agree(self):
        split = 0
        for number in range(ROUNDS):
            r = seeds.generator("spellings", number)
            forms = spellings.spellings(r, spellings.flow(r))
            expected = self.spelled(forms["inline"], "%s", processors=1)
            fails = any(each.startswith("error") for each in expected[1])
            plan = self.plan_of(forms["inline"], fails)
            split += "on 2 cores" in plan and not fails
            for name, spelling in forms.items():
                with self.subTest(name, number=number, spelling=spelling):
                    self.assertEqual(self.spelled(spelling, "%s"), expected)
                    self.assertEqual(self.plan_of(spelling, fails), plan)
        self.assertGreaterEqual(split, ROUNDS // 3)


class ReadingOn(WithFiles):
    """The compiler cannot follow a stream through a list, so that form shows
    what a later cell has to find."""

    def check(self, stream, *cells):
        plain = self.program([f"xs = [{stream}][0]", *cells], True, 1)
        self.assertTrue(plain[0], plain)
        for processors in 1, 2:
            with self.subTest(stream, cells=cells, processors=processors):
                self.assertEqual(
                    self.program([f"xs = {stream}", *cells], True, processors),
                    plain)

    def test_rows_keep_their_place_and_all_fields(self):
        rest = 'xs | take(1) | map(r => show(r)[0..60]) | list', "xs | count"
        for source in ROWS, 'files("t.json") | json':
            for stages in "", " | filter(r => r.a > limit) | compact":
                for first in ("any(r => r.a == 1000)", "sumBy(.a)", "take(0)",
                              "sumBy(r => 1 // (r.a - 1000))", "sumBy(.nope)",
                              "map(.a) | take(900) | count"):
                    self.check(source + stages, "xs | " + first, *rest)

    def test_lines_keep_their_place(self):
        for stages in "", " | map(l => l[0..9])", " | flatMap(split)":
            self.check('files("t.txt")' + stages,
                       'xs | any(l => startsWith(l, "1000"))',
                       "xs | sumBy(len)")

    def test_looking_at_a_stream_does_not_use_it_up(self):
        for look in "show(xs)", "reflect(xs)", "explain(xs | count)":
            self.check('files("t.txt") | matches("k1") | map(len)',
                       "_ = " + look, "xs | count")

    def test_a_handler_reads_on_after_an_error(self):
        text, said = self.program([
            f"xs = {ROWS} | compact",
            "try: xs | count(r => 1 // (r.a - 1000) < 0)",
            "catch e: xs | sumBy(r => len(r.pad))"])
        self.assertEqual(text, str(899 * 1100))
        self.assertIn("3101 items are gone", "".join(said))

    def test_an_arm_reads_on_after_a_guard(self):
        text, _ = self.program([
            f"xs = {ROWS} | compact", "match 1:",
            "  n if first(xs).a < 0 => n", "  _ => count(xs)"])
        self.assertEqual(text, "3999")

    def test_each_variable_counts_its_own_items(self):
        self.check(ROWS + " | filter(r => r.a > 9)",
                   "ys = xs | filter(r => r.a > 50)", "ys | count",
                   "ys | count", "xs | count")

    def test_stages_with_state_keep_it(self):
        for stage in "enumerate", "map(r => (0, r)) | uniqBy(p => p[1].a)":
            self.check(f"{ROWS} | {stage}",
                       "xs | sumBy(p => 1 // (p[1].a - 7))",
                       "xs | sumBy(p => p[0] + 1)")

    def test_a_stage_sees_the_present_value_of_a_variable(self):
        for value in "90", '"ninety"':
            self.check(ROWS + " | filter(r => r.a > limit)",
                       "limit = " + value, "xs | map(.a) | fold(0, max)", "1")

    def test_a_join_of_two_streams_starts_again_after_an_error(self):
        joined = f'xs = {ROWS} | joinBy(files("names.csv") | csv, .b)'
        self.assertEqual(
            self.program([joined, "xs | sumBy(.nope)", "xs | count"], True)[0],
            self.program([joined, "xs | count"], True)[0])


class Predictions(WithFiles):
    def test_a_wrong_prediction_runs_the_plain_code_and_explain_says_so(self):
        for wanted, count, plan in [(True, 1, "2 cores"), (False, 4000, "no")]:
            text, _ = self.program([
                f"xs = {ROWS} | compact",
                f"if (limit > 0) == {wanted}: xs = filter(xs, r => r.a > 99)",
                "print(explain(xs | count))", "xs | count"])
            self.assertRegex(text, rf"splits .*{plan}.*\n{count}$")

    def test_a_function_that_adds_stages_without_end_is_compiled(self):
        text, _ = self.program([
            "fn deep(xs: Stream[Any], n: Int) -> Int:",
            "  if n == 0: count(xs) else: deep(compact(xs), n - 1)",
            f"deep({ROWS}, 50)"])
        self.assertEqual(text, "4000")

    def test_a_mapper_does_not_call_a_function_in_a_field(self):
        text, _ = self.program([
            'odd: Any = {year: () => (print("called"); 1)}',
            "fn yearOf(r):",
            "  try: (if r.a == 1000: odd else: r.day).year()",
            "  catch e: 0",
            f"{ROWS} | map(yearOf) | min"])
        self.assertEqual(text, "called\n1")

    def test_explain_reports_a_run(self):
        done = self.code(f'explain({ROWS} | sortBy(.a) | host.save("o.csv"), '
                         "run: True)", M31_SORT_BYTES="1000000")
        self.assertRegex(done.text, r"(?s)on disk if.*\nrows +4000 read\n"
                         r"time .* s\nmemory .*\ndisk +[1-9].* MB.*\nnodes")
        self.assertNotRegex(done.text, r"\b_[a-z]")
        self.assertTrue(os.path.exists(self.path("o.csv")))


if __name__ == "__main__":
    unittest.main()
