#!/usr/bin/python3
"""Cells share their variables, and old values are freed. Each session has a
limit on its memory that it would exceed otherwise."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

# A sanitizer needs more memory than any limit here, so only values are tested.
ROWS = 300_000 if shell.RELEASE else 300
TABLE = f'[{{id: i, name: "the row number \\(i)"}} for i in 0..{ROWS}]'


class LongSession(shell.ShellTest):
    def lines(self, *cells):
        limit = ["--memory", "250MB"] if shell.RELEASE else []
        done = self.run_shell("-i", *limit, stdin="\n".join(cells).encode())
        self.assert_clean(done)
        self.assertNotIn("error", done.complaint)
        return [line.rpartition("> ")[2] for line in done.text.splitlines()
                if not line.endswith("> ")]

    def test_answers_keep_no_copy_of_a_value_of_any_type(self):
        for value, rows in [
                ("rows", "v"), ('["all": rows]', 'v["all"]'),
                ("(x: Any = rows; x)", "v"), ("holding(rows)", "v()"),
                ("{rows, ends: chan(Int)}", "v.rows")]:
            with self.subTest(value):
                self.assertEqual(self.lines(
                    "fn holding[T](x: T) -> fn() -> T: () => x",
                    f"rows = {TABLE}; v = {value}",
                    *(f"a{i} = (len({rows}), {rows}[{i}])" for i in range(40)),
                    "print(a39[0], a7[1].name)"), [f"{ROWS} the row number 7"])

    def test_a_part_does_not_keep_the_rest_of_an_old_value(self):
        cells = [cell for i in range(20)
                 for cell in (f"t = {TABLE}", f"few{i} = t[{i}..30]", "t[1]")]
        self.assertEqual(
            self.lines(*cells, "print(few0[0].id, few19[0].name)")[-1],
            "0 the row number 19")

    def test_a_variable_that_shrinks_frees_the_rest(self):
        cells = [cell for i in range(20) for cell in (
            f"d{i} = {{rows: {TABLE}, tags: [{i}]}}", f"d{i}.rows.clear()")]
        self.assertEqual(self.lines(*cells, "print(d3)"),
                         ["{rows: [], tags: [3]}"])

    @shell.long_case
    def test_many_changes_in_place_can_be_undone(self):
        cells = [f't.append({{id: {i}, name: "new \\({i})"}})'
                 for i in range(200)]
        self.assertEqual(
            self.lines(f"t = {TABLE}", *cells, *[":undo"] * 5,
                       f"print(t[-1].name, t[{ROWS}..] | sumBy(.id))"),
            [f"new 194 {sum(range(195))}"])

    def test_a_sandbox_is_not_charged_for_what_it_only_reads(self):
        self.assertEqual(self.lines(
            f"t = {TABLE}", "box = sandbox({print}, limits: {memory: 1mb})",
            ":enter box", "print(len(t), t[5].id)"), [f"{ROWS} 5"])

    def test_parts_that_are_shared_stay_so_in_a_message(self):
        self.assertEqual(self.lines(
            "x: Any = 1", "for _ in 0..60: x = [x, x]",
            "print((spawn (() => len(x[1][0]))())[1].recv())"), ["2"])

    def test_a_function_sees_its_changes_to_a_variable_under_both_names(self):
        self.assertEqual(self.lines(
            "xs = [1]", "ys = xs",
            "fn grow(var zs: List[Int]): (zs.append(2); len(xs))",
            "print(grow(xs), xs, ys)"), ["2 [1, 2] [1]"])


if __name__ == "__main__":
    unittest.main()
