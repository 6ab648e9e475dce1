#!/usr/bin/python3
"""Modules as files: where they are found, and where their errors point."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class Modules(shell.ShellTest):
    def test_beside_the_file_then_here_then_in_the_path(self):
        for folder in ("far", "here/deep"):
            os.makedirs(os.path.join(self.folder, folder))
        for path, value in (("far/m.m31", 3), ("m.m31", 2), ("here/m.m31", 1)):
            with open(os.path.join(self.folder, path), "w", encoding="utf-8") as file:
                file.write(f"fn which(): {value}\n")
        with open(os.path.join(self.folder, "here", "main.m31"), "w", encoding="utf-8") as file:
            file.write("import m\nprint(m.which())\n")
        self.environment["M31_PATH"] = "/nowhere:" + os.path.join(self.folder, "far")
        self.assertEqual(self.assert_ok(self.run_shell("here/main.m31")).out, b"1\n")
        os.remove(os.path.join(self.folder, "here", "m.m31"))
        self.assertEqual(self.assert_ok(self.run_shell("here/main.m31")).out, b"2\n")
        self.assertEqual(self.assert_ok(self.code("import m; m.which()")).out, b"2\n")
        os.remove(os.path.join(self.folder, "m.m31"))
        self.assertEqual(self.assert_ok(self.run_shell("here/main.m31")).out, b"3\n")
        del self.environment["M31_PATH"]
        done = self.run_shell("here/main.m31")
        self.assertEqual(done.status, 2)
        self.assertIn("here/main.m31:1:8: error: the module `m` is not known", done.complaint)

    def test_a_library_never_runs_the_module_of_another_folder(self):
        for folder, factor in (("metric", 100), ("imperial", 12)):
            os.mkdir(os.path.join(self.folder, folder))
            self.write(f"{folder}/unit.m31", f"fn factor(): {factor}\n")
            self.write(f"{folder}/util.m31", "import unit\nfn small(n): n * unit.factor()\n")
            self.write(f"{folder}/{folder}Sizes.m31", "import util\nfn small(n): util.small(n)\n")
        self.environment["M31_PATH"] = "metric:imperial"
        self.assert_refused(self.code("import metricSizes\nimport imperialSizes"), "imperial/unit.m31", "metric/unit.m31")
        cells = "import metricSizes\nimport imperialSizes\nprint(metricSizes.small(2))\n"
        done = self.run_shell("-i", stdin=cells.encode())
        self.assertIn("200", done.text)
        self.assertIn("imperial/unit.m31", done.complaint)
        self.assert_prints("import metricSizes\nimport imperial.imperialSizes\n"
                           "print(metricSizes.small(2), imperialSizes.small(2))", "200 24")

    def test_a_program_keeps_the_space_that_it_declares(self):
        self.assert_ok(self.code('fs.addSpace({name: "order", key: "id", value: {cents: Int}}); _ = fs.put({id: "1", cents: 5})'))
        self.assert_prints('JOB = {name: "job", key: "id", value: {state: String}}\nfs.addSpace(JOB)\n'
                           'fs.put({id: "1", state: "ready"})\nprint(fs.get({id: "1"})?.state)', "ready")
        self.assert_refused(self.code('fs.get({id: "1"})'), "several spaces have these fields", 'such as `space: "')

    def test_a_module_and_its_users_keep_their_space(self):
        self.assert_ok(self.code('fs.addSpace({name: "order", key: "id", value: {n: Int}}); _ = fs.put({id: "a", n: 70})'))
        self.write("jobs.m31", 'fn add(id: String) -> Int: fs.invoke({id, n: Int.incr}).n\n'
                               'fn setup(): fs.addSpace({name: "job", key: "id", value: {n: Int}})\n')
        self.assert_prints('import jobs\njobs.setup()\nprint(jobs.add("a"), fs.get({id: "a"})?.n, fs.get({id: "a"}, space: "order")?.n)',
                           "1 1 70")

    def test_a_user_of_a_module_with_a_space_can_be_tested(self):
        self.write("hits.m31", 'fn setup(): fs.addSpace({key: "page", value: {n: Int}})\n'
                               'fn add(page: String, by: Int) -> Int: fs.invoke({page, n: Int.incr(by)}).n\n')
        self.write("site.m31", 'import hits\nfn visit(page: String) -> Int: hits.add(lower(page), 1)\n'
                               'test "a visit counts":\n  hits.setup()\n  assert visit("A") == 1\n')
        self.assertIn("1 passed", self.assert_ok(self.run_shell("test", "site.m31")).text)

    def test_fibrils_run_the_code_of_modules(self):
        with open(os.path.join(self.folder, "m.m31"), "w", encoding="utf-8") as file:
            file.write("type P = {x: Int}\nBASE = 10\nfn f(n: Int): P(x: n + BASE)\n")
        done = self.assert_ok(self.code("import m\ncs = [sys.spawn(m.f, [i]) for i in 0..3]\nprint(sys.gather(cs))"))
        self.assertEqual(done.text, "[m.P(x: 10), m.P(x: 11), m.P(x: 12)]\n")

    def test_an_error_inside_points_into_its_file_and_nothing_runs(self):
        with open(os.path.join(self.folder, "m.m31"), "w", encoding="utf-8") as file:
            file.write("fn f(x: Int) -> String:\n  x\n")
        done = self.code("print(1)\nimport m")
        self.assertEqual((done.status, done.out), (2, b""))
        self.assertIn("m.m31:2:3: error: the result: expected String, found Int", done.complaint)

    def test_what_is_no_module_file_is_none(self):
        os.mkdir(os.path.join(self.folder, "d.m31"))
        os.mkfifo(os.path.join(self.folder, "p.m31"))
        for name in ("d", "p"):
            self.assertIn(f"the module `{name}` is not known", self.code(f"import {name}").complaint)

    def test_constants(self):
        self.write("m.m31", """## How many.
LIMIT: Int = 5
names: List[String] = []
rates: Map[String, Float] = ["a": 1]
half: Float = 1
note: String? = None
type P = {x: Int}
origin = P(0)
square = x => x * x
cube = x => x * x * x
add: fn(Int, Int) -> Int = (a, b) => a + b
twice = [n * 2 for n in 0..LIMIT]
words = "a b" | split
fn f(): (LIMIT + 1, names, rates["a"], square(3), add(1, 2), twice[-1])
""")
        self.assert_prints("import m; print(m.LIMIT, m.names, m.rates, m.half, m.note, m.origin.x, m.twice, m.words, m.f())",
                           '5 [] ["a": 1.0] 1.0 None 0 [0, 2, 4, 6, 8] ["a", "b"] (6, [], 1.0, 9, 3, 8)')
        self.assert_prints("import m; print(m.square(2), m.cube(2), m.add(1, 2), [1, 2] | map(m.cube), 3 | m.square)", "4 8 3 [1, 8] 9")
        self.assert_prints('import m; xs = m.names; xs.append("x"); print(xs, m.names, sys.gather([sys.spawn(m.f, []) for i in 0..2]) | map(t => t[5]))',
                           '["x"] [] [8, 8]')
        self.assert_prints("import m\nmatch 5:\n  m.LIMIT => print(\"all\")\n  _ => print(\"no\")", "all")

    def test_a_table_is_made_once(self):
        self.write("m.m31", "table = (0..1000000) | list\nfn at(i: Int): table[i]\n")
        self.assert_prints("import m; s = 0\nfor i in 0..100000: s += m.at(i)\nprint(s)", "4999950000", timeout_s=20 * shell.PATIENCE)

    def test_a_changed_constant_reaches_the_modules_that_read_it(self):
        self.write("rates.m31", "USUAL = 19\n")
        self.write("tax.m31", "import rates\nALL = [rates.USUAL, 7]\nfn usual(): rates.USUAL\n")
        cell = "import tax; print(tax.ALL[0], tax.usual())\n"
        cells = cell + 'host.write("rates.m31", "USUAL = 21")\n' + cell
        done = self.run_shell("-i", stdin=cells.encode())
        self.assertEqual(done.text.replace("m31> ", "").split(), ["19", "19", "21", "21"], done.complaint)

    def test_what_is_no_constant(self):
        self.write("m.m31", """said = print("said")
day = [random.int(0, 3)]
n: Int = "a"
loop = [other]
other = loop[0]
unknown = [nothing]
table = [1, 2]
fn f(): table.append(4)
fn g(): table += [3]
""")
        self.assert_refused(self.code("import m"), "m.m31:1:8: error: `said` is a constant, so it cannot use `print`", "fn said(): ..",
                            "`day` is a constant, so it cannot use `random`", "m.m31:3:10: error: expected Int, found String",
                            "the constant `loop` depends on itself: loop -> other -> loop", "the name `nothing` is not known",
                            "m.m31:8:9: error: `table` is a module constant", "m.m31:9:9: error: `table` is a module constant")
        self.write("m.m31", "x = 1\nx: Int = 2\na, b = (1, 2)\n")
        self.assert_refused(self.code("import m"), "m.m31:2:1: error: the constant `x` is already defined", "m.m31:3:1: error: a module can only contain definitions",
                            "a constant is assigned exactly once, with `NAME = ..`")
        self.write("m.m31", "x = 1\n")
        self.assert_refused(self.code("import m; m.x = 3"), "`m.x` is a module constant and cannot be modified")

    def store(self, name, text):
        self.write("text", text)
        self.assert_ok(self.code(f'fs.write("/m31/{name}.m31", host.read("text"))'))

    def test_constants_of_stored_modules(self):
        self.store("m", "limit: Int = 5\nnames = [\"a\"]\nfn f(): names | count\n")
        self.assert_prints("import m; print(m.limit, m.names, m.f(), sys.gather([sys.spawn(m.f, [])]))", '5 ["a"] 1 [1]')

    def test_stored_modules_come_after_files(self):
        self.store("m", "## Which one.\nfn which(): \"stored\"\n")
        self.assert_prints("import m; m.which()", "stored")
        self.assertIn("Which one.", self.code("import m; help(m.which)").text)
        self.write("m.m31", 'fn which(): "file"\n')
        self.assert_prints("import m; m.which()", "file")
        self.store("text", 'fn upper(s: String): "stored"\n')     # nothing of the library can be replaced
        self.assert_prints('import text; "a" | upper', "A")

    def test_a_folder_of_modules_is_imported_at_once(self):
        os.mkdir(self.path("lib"))
        self.write("lib/a.m31", "import b\nfn f(): b.g() + 1\n")
        self.write("lib/b.m31", "fn g(): 41\n")
        self.assert_ok(self.code('for name in ["a", "b"]: fs.write("/m31/\\(name).m31", host.read("lib/\\(name).m31"))'))
        self.assert_prints("import a; a.f()", "42")
        self.assert_prints("import a\nsys.gather([sys.spawn(a.f, []) for i in 0..2])", "42\n42")

    def test_stored_modules_that_import_each_other_are_refused(self):
        self.store("p", "import q\nfn f(): 1\n")
        self.store("q", "import p\nfn f(): 2\n")
        self.assert_refused(self.code("print(1)\nimport p"), "/fs/m31/q.m31:1:8", "modules import each other: p -> q -> p")

    def test_errors_in_a_stored_module_name_it(self):
        self.store("m", "fn f(x: Int) -> String:\n  x\n")
        self.assert_refused(self.code("print(1)\nimport m"), "/fs/m31/m.m31:2:3: error: the result: expected String, found Int")

    def test_a_stored_module_that_changes_is_loaded_again(self):
        self.store("m", "fn f(): 1\n")
        cells = 'import m; print(m.f())\nfs.write("/m31/m.m31", "fn f(): 2\\n")\nimport m; print(m.f())\n'
        done = self.run_shell("-i", stdin=cells.encode())
        self.assertEqual(done.text.replace("m31> ", "").split(), ["1", "2"], done.complaint)


if __name__ == "__main__":
    unittest.main()
