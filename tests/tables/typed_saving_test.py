#!/usr/bin/python3
"""`typed` with declared columns, directly before `host.save`."""
import unittest

from saving_test import Saving, shell

COUNT = 2_500


class InBatches(Saving):
    def assert_like_a_list(self, rows):
        for name in "o.csv", "o.jsonl":
            self.assertEqual(self.saved(rows, name),
                             self.saved(f"all = {rows}\nall", name))

    def test_one_date_decides_the_order_for_all_batches(self):
        unclear = ["01/02/2025,1.50"] * COUNT
        for lines in (unclear + ["01/13/2025,?"], ["13/01/2025,?"] + unclear):
            self.write("t.csv", "\n".join(["day,x", *lines]))
            self.assert_like_a_list(
                'files("t.csv") | csv | typed({day: time.Date, x: Float?}, '
                'missing: ["?"])')

    def test_columns_that_come_late_or_end_early(self):
        self.write("t.jsonl", '{"a": "1"}\n' * COUNT + '{"b": "2"}\n' * COUNT)
        for columns in "{a: Int?}", "{b: Int?}":
            self.assert_like_a_list(
                f'files("t.jsonl") | json | typed({columns})')

    def test_an_error_names_its_line_and_leaves_no_file(self):
        self.write("t.csv", "n\n" + "1\n" * COUNT + "x\n")
        save = 'files("t.csv") | csv | typed({%s: Int}) | host.save("o.csv")'
        self.assert_fails(self.code(save % "n"),
                          f"t.csv, line {COUNT + 2}, column `n`")
        self.assert_fails(self.code(save % "m"), "there is no column `m`")
        self.assertEqual(self.files(), ["t.csv"])

    @unittest.skipUnless(shell.RELEASE, "it is too slow in this build")
    def test_the_rows_need_not_fit_in_memory(self):
        text = "n,s\n" + "".join(f"{i},row {i}\n" for i in range(1_000_000))
        self.write("t.csv", text)
        self.assert_ok(self.run_shell(
            "--memory", "30MB", "-c",
            'files("t.csv") | csv | typed({n: Int}) | host.save("o.csv")'))
        self.assertEqual(self.read("o.csv"), text.encode())


if __name__ == "__main__":
    unittest.main()
