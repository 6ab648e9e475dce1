#!/usr/bin/python3
"""Programs of several files: subfolders, renamed imports, and their tests."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PROJECT = {
    "app/lib/units.m31": "type Length = {m: Int}\nUNIT = Length(1)\n",
    "app/lib/geo.m31": "import units\n"
                       "type Shape = Square(side: units.Length) | Dot\n"
                       "fn area(side: units.Length) -> Int: side.m ** 2\n"
                       'test "area": assert area(units.UNIT) == 1\n',
    "app/units.m31": 'fn name(): "another module"\n',
    "app/tests/geo_test.m31": "import lib.geo, lib.units as u\n"
                              'test "2": assert geo.area(u.Length(2)) == 4\n',
}


class Projects(shell.ShellTest):
    def setUp(self):
        super().setUp()
        for name, text in PROJECT.items():
            self.add(name, text)

    def add(self, name, text):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        return self.write(name, text)

    def main(self, text, *options):
        return self.run_shell(*options, self.add("app/main.m31", text))

    def test_subfolders_and_other_names(self):
        done = self.assert_ok(self.main(
            "import lib.geo, lib.units as u, units, regex as re\n"
            "fn side(s: lib.geo.Shape) -> u.Length:\n"
            "  match s: geo.Square(n) => n; lib.geo.Dot => u.UNIT\n"
            "fn unused(x): lib.geo.area(u.Length(x))\n"
            "print(geo.area(u.Length(3)), lib.geo.area(side(geo.Dot)))\n"
            'print(units.name(), re.quote("."), '
            'parallel([u.UNIT], geo.area))'))
        self.assertEqual(done.text, "9 1\nanother module \\. [1]\n")

    def test_types_from_a_subfolder_are_read_back(self):
        done = self.assert_ok(self.main(
            "import lib.geo, lib.units\nx = geo.Square(units.UNIT)\n"
            "print(data(show(x)) == x, "
            "json(toJson(x), lib.geo.Shape) == [x])"))
        self.assertEqual(done.text, "True True\n")

    def test_a_name_belongs_to_the_file_that_chose_it(self):
        self.add("app/other.m31", "import lib.units as u\nfn f(): u.UNIT.m\n")
        done = self.main(
            "import units as u, other\nprint(u.name(), other.f())")
        self.assertEqual(self.assert_ok(done).text, "another module 1\n")

    def test_a_name_can_be_given_again_at_the_prompt(self):
        done = self.run_shell("-i", stdin=(
            b"import app.units as u\nimport app.missing as u\n"
            b"print(u.name())\nimport app.lib.units as u\nprint(u.UNIT.m)\n"))
        self.assertEqual(done.text.replace("m31> ", ""), "another module\n1\n")

    def test_what_cannot_be_imported(self):
        for text, message in {
                "import units, lib.units": "`import lib.units as NAME`",
                "import lib.missing as m": "`lib.missing` is not known",
                "import host as h": "a capability cannot be renamed",
                "import units as": "a name after `as`"}.items():
            self.assert_refused(self.main(text), message)

    def test_files_with_the_names_of_the_library(self):
        for name in ("statistics", "text", "path"):
            self.add(f"app/{name}.m31", "type T = {n: Int}\nfn mean(xs): 0\n")
        done = self.assert_ok(self.main(
            "import statistics, text, path as mine\n"
            "print(statistics.mean([2]), mean([2]), text.T(1), text(b'a'), "
            'mine.mean([2]), path.ext("a.b"))'))
        self.assertEqual((done.text, done.complaint),
                         ("0 2.0 text.T(n: 1) a 0 .b\n", ""))
        self.assertEqual(self.main("import path\npath.mean([2])").text, "0\n")
        self.add("app/path.m31", 'import path\nfn ext(): path.ext("a.b")\n')
        self.assertEqual(self.main("import path\npath.ext()").text, ".b\n")

    def test_all_tests_below_a_folder_run(self):
        self.add("app/.old/x.m31", 'test "hidden": assert False\n')
        self.add("app/script.m31", "a, b = 1, 2\nc = a + b\n")
        self.assertEqual(self.assert_ok(self.run_shell("test", "app")).text,
                         "2 passed, 0 failed\n")
        self.add("app/lib/bad.m31", 'test "bad": assert False\n')
        done = self.run_shell("test", "app")
        self.assertEqual(done.status, 1)
        self.assertIn('app/lib/bad.m31:1: FAILED test "bad"', done.text)
        os.mkdir(self.path("empty"))
        self.assertEqual(self.run_shell("test", "empty").status, 2)

    def test_a_script_that_requires_arguments(self):
        self.add("tool.m31", "fn double(n: Int) -> Int: 2 * n\n"
                 'opts = sys.options({n: 1}, args: "INPUT...")\nn = opts.n\n'
                 'test "double": assert double(2) == 4\n'
                 'test "options": assert n == 1\n')
        done = self.run_shell("test", "tool.m31")
        self.assertIn("tool.m31:2: note: a test has no command", done.text)
        self.assertIn("1 passed, 1 failed", done.text)

    def test_the_formatter_indents_a_body_from_its_statement(self):
        text = ("import lib.geo as g\nfn f(a: Int,\n     b: Int) -> Int:\n"
                "  if max(a,\n         b) > 0:\n    return 1\n  0\n")
        self.add("f.m31", text)
        self.assert_ok(self.run_shell("fmt", "--check", "f.m31"))


if __name__ == "__main__":
    unittest.main()
