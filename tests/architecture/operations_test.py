#!/usr/bin/python3
"""The table of the host's operations is complete and consistent."""
import collections
import re
import unittest

import tree

Row = collections.namedtuple(
    "Row", "name handler needs access subject view restart harmless")
ROWS = [Row(*(cell.strip(' "') for cell in cells.split(",")))
        for cells in re.findall(
            r"^OPERATION\((.*)\)$",
            tree.read("kernel/code/operations.def").decode(), re.M)]


class Operations(unittest.TestCase):
    def test_all_that_the_library_and_the_checker_call_is_declared(self):
        called = {name for path, text in tree.text_files()
                  if path.startswith(("share/m31/", "kernel/checker/infer/"))
                  for name in re.findall(r'\bhost\("([\w.]+)"[,)]', text)}
        self.assertGreater(len(called), 200)
        self.assertEqual(called - {row.name for row in ROWS}, set())

    def test_no_change_of_a_file_or_start_of_a_program_is_just_repeated(self):
        for row in ROWS:
            if (row.subject == "program"
                    or (row.subject, row.access) == ("file", "writes")):
                self.assertIn(row.restart, ("idempotent", "at_most_once"), row)

    def test_whatever_names_a_subject_can_be_restricted(self):
        for row in ROWS:
            if row.subject not in ("none", "program"):
                self.assertIn(row.needs, ("db", "fs", "host", "http"), row)
            continues = row.name in ("db.output", "db.send")  # after db.write
            if not continues and (row.subject != "none"
                                  or row.needs not in ("", "fs", "http")):
                self.assertNotEqual(row.access, "unlimited", row)


if __name__ == "__main__":
    unittest.main()
