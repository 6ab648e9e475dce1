#!/usr/bin/python3
"""Notebook 6 in a browser, as a person uses it: the example notebooks, tables and plots, completion, tooltips, input, interrupt, restart."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "notebook"), os.path.join(os.path.dirname(HERE), "support")]
import notebook  # noqa: E402
import shell  # noqa: E402

KERNEL = os.path.join(os.path.abspath(shell.BUILD_DIR), "m31-kernel")
EXAMPLES = os.path.join(shell.SOURCE_DIR, "share", "examples")


def why_not():
    if shell.SANITIZED or shell.TORMENT:
        return "a browser and a slow kernel wait for each other: release and debug builds only"
    return notebook.missing()


def scratch(cells):
    return {"cells": [{"cell_type": "code", "id": f"cell-{i}", "metadata": {}, "execution_count": None, "outputs": [], "source": ""} for i in range(cells)],
            "metadata": {"kernelspec": {"display_name": "M31", "language": "m31", "name": "m31"}}, "nbformat": 4, "nbformat_minor": 5}


class Notebook(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if reason := why_not():
            raise unittest.SkipTest(reason)
        packages = notebook.install_packages(os.path.join(shell.SOURCE_DIR, "build"))
        cls.folder = tempfile.mkdtemp(prefix="m31-notebook-")
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        prefix = os.path.join(cls.folder, "prefix")
        environment = notebook.environment_in(cls.folder, JUPYTER_PATH=os.path.join(prefix, "share", "jupyter"))
        subprocess.run([KERNEL, "--install", "--prefix", prefix], env=environment, check=True, stdout=subprocess.DEVNULL)
        cls.notebooks = os.path.join(cls.folder, "examples")
        shutil.copytree(EXAMPLES, cls.notebooks)
        with open(os.path.join(cls.notebooks, "scratch.ipynb"), "w", encoding="utf-8") as file:
            json.dump(scratch(4), file)
        with open(os.path.join(cls.notebooks, "lines.txt"), "w", encoding="utf-8") as file:
            file.writelines(f"line {i} of many\n" for i in range(200_000))
        cls.server = notebook.Server(cls.folder, cls.notebooks, environment)
        cls.addClassCleanup(cls.server.close)
        cls.browser = notebook.Browser(cls.folder, packages, environment)
        cls.addClassCleanup(cls.browser.close)

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])


class Examples(Notebook):
    def run_example(self, name):
        self.browser.open(self.server, f"notebooks/{name}.ipynb")
        cells = self.browser.run_all()
        code = [cell for cell in cells if cell["type"] == "code"]
        self.assertTrue(code)
        for cell in code:
            self.assertEqual(cell["errors"] + cell["stderr"], [], cell["source"])
            self.assertIsInstance(cell["prompt"], int, cell["source"])
        if shots := os.environ.get("M31_SCREENSHOTS"):
            self.browser.screenshot(os.path.join(shots, name + ".png"))
        return code

    def test_stations(self):
        cells = self.run_example("stations")
        self.assertIn("Main Street", self.with_source(cells, "describe")["text"])
        self.assertIn("2025-07", self.with_source(cells, "weekly")["text"])

    def with_source(self, cells, part):
        return next(cell for cell in cells if part in cell["source"])

    def test_tour(self):
        cells = self.run_example("tour")
        self.assertIn("the", cells[0]["text"])
        self.assertEqual(self.with_source(cells, "sortBy(.name)")["tables"][0][0][-2:], ["name", "born"])
        self.assertIn("6.0 Point(x: 4.0, y: 6.0)", self.with_source(cells, "type Point")["text"])
        self.assertIn("5050", self.with_source(cells, "jobs, todo")["text"])

    def test_word_frequencies(self):
        cells = self.run_example("word_frequencies")
        self.assertIn("made-up texts 0", cells[0]["text"])               # the copy has no pages beside it
        self.assert_has_plots(cells, 4)

    def test_data_analysis(self):
        cells = self.run_example("data_analysis")
        self.assertIn("Andromeda", self.with_source(cells, "messier == 31")["text"])
        self.assertEqual(len(self.with_source(cells, "take(5)")["tables"][0]), 6)
        self.assert_has_plots(cells, 6)

    def test_sandboxes(self):
        cells = self.run_example("sandbox_tour")
        self.assertIn("refused:", self.with_source(cells, "fn nosy")["text"])
        self.assertIn("16 MB", self.with_source(cells, "fn hoard")["text"])

    def assert_has_plots(self, cells, at_least):
        plots = [svg for cell in cells for svg in cell["svgs"]]
        self.assertGreaterEqual(len(plots), at_least)
        for plot in plots:
            self.assertGreater(plot["width"], 200)
            self.assertGreater(plot["height"], 80)


class Cells(Notebook):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser.open(cls.server, "scratch.ipynb")

    def test_values_and_what_is_printed(self):
        cell = self.browser.run(0, 'print("one")\n1 + 2')
        self.assertEqual(cell["text"].split(), ["one", "3"])
        self.assertEqual(cell["kinds"], ["stream", "execute_result"])

    def test_rows_are_a_table(self):
        cell = self.browser.run(0, '[{name: "Ada", born: 1815}, {name: "<b>", born: 1906}]')
        table = cell["tables"][0]
        self.assertEqual([row[-2:] for row in table], [["name", "born"], ["Ada", "1815"], ["<b>", "1906"]])

    def test_dollar_signs_in_data_are_not_typeset(self):
        self.browser.run(0, 'view(["$5 to $10": 1]); view(bar(["$5 to $10": 1])); html("$x^2$")')
        formulas = "[...document.querySelectorAll('.output script[type^=math]')].map(each => each.textContent)"
        self.assertEqual(shell.eventually(lambda: self.browser.ask("evaluate", code=formulas), "MathJax has run"), ["x^2"])

    def test_an_error_shows_its_place(self):
        cell = self.browser.run(0, "size = 4\ntotal = sized + 1")
        self.assertEqual(cell["kinds"], ["error"])
        self.assertIn("total = sized + 1", cell["errors"][0])
        self.assertIn("^^^^^", cell["errors"][0])
        cell = self.browser.run(0, "xs = [1]\nxs[5]")
        self.assertIn("IndexError", cell["errors"][0])
        self.assertIn("xs[5]", cell["errors"][0])

    def test_progress_is_shown_while_it_runs(self):
        self.browser.start(0, 'n = 0\nfor line in files("lines.txt") | lines:\n  n += 1\n  if n % 400 == 0: sys.sleep(10ms)\nn')
        self.browser.ask("wait_for", selector=".m31-progress", timeout_ms=30_000)
        self.assertIn("lines.txt", self.browser.text_of(0))
        self.browser.wait()
        self.assertIn("200000", self.browser.cell(0)["text"].replace(",", ""))

    def test_a_question_is_answered(self):
        self.browser.start(0, 'name = ask("who? ")\nprint("hello, \\(name)")')
        self.browser.answer("Ada")
        self.browser.wait()
        self.assertIn("hello, Ada", self.browser.cell(0)["text"])

    def test_tab_completes(self):
        self.browser.run(0, "numbers = [3, 1, 2]\npoint = {longitude: 1.0, latitude: 2.0}")
        self.assertEqual(self.browser.completions(1, "numb"), [])
        self.assertEqual(self.browser.text_of(1), "numbers")
        offered = self.browser.completions(1, "point.l")
        self.assertEqual([each.split()[0] for each in offered[:2]], ["longitude", "latitude"])
        self.assertTrue(any(each.split()[0] == "sortBy" for each in self.browser.completions(1, "numbers | s")))

    def test_tab_completes_while_a_cell_runs(self):
        self.browser.run(0, "thousands_of_names = 1")
        self.browser.start(2, "while True: None")
        try:
            self.assertEqual(self.browser.completions(1, "thousands_"), [])
            self.assertEqual(self.browser.text_of(1), "thousands_of_names")
        finally:
            self.browser.interrupt()
            self.browser.wait()

    def test_a_tooltip_says_what_a_word_is(self):
        said = self.browser.tooltip(1, "sortBy(")
        self.assertIn("sortBy[T](xs: List[T], f) -> List[T]", said)
        self.browser.run(0, "## Half of it.\nfn half(x: Float) -> Float: x / 2.0")
        said = self.browser.tooltip(1, "half(")
        self.assertIn("half(x: Float) -> Float", said)
        self.assertIn("Half of it.", said)

    def test_interrupt(self):
        self.browser.run(0, "kept = 7")
        self.browser.start(1, 'print("begun")\nwhile True: None')
        shell.eventually(lambda: "begun" in self.browser.cell(1)["text"], "the cell runs")
        self.assertEqual(self.browser.cell(1)["prompt"], "*")
        self.browser.interrupt()
        self.browser.wait(30)
        self.assertEqual(self.browser.cell(1)["kinds"][-1:], ["error"])
        self.assertIn("interrupt", self.browser.cell(1)["errors"][0].lower())
        self.assertIn("7", self.browser.run(0, "kept")["text"])

    def test_controls_run_a_function_again(self):
        self.browser.run(0, 'live((n, s) => repeat(s, n), slider(1..=3, "n"), choice(["<a>", "b"]))')
        for control, key, shown in (("input", "End", '"<a><a><a>"'), ("select", "ArrowDown", '"bbb"')):
            self.browser.ask("evaluate", code=f"document.querySelector('.m31-control {control}').focus()")
            self.browser.press(key)
            self.browser.ask("wait_true", code=f"document.querySelector('.output').innerText.includes('{shown}')")

    def test_restart_forgets(self):
        self.browser.run(0, "forgotten = 1")
        self.browser.restart()
        cell = self.browser.run(0, "forgotten")
        self.assertEqual(cell["kinds"], ["error"])
        self.assertEqual(cell["prompt"], 1)

    def test_cells_are_coloured_and_indented(self):
        self.browser.ask("wait_true", code="Jupyter.notebook.get_cell(0).code_mirror.getMode().lineComment === '#'")
        self.browser.edit(0, 'fn area(r: Float): r * 2.5  # half\n"a \\(area(1)) b"')
        colours = {text.strip(): style for text, style in self.browser.colours(0)}
        for text, style in (("fn", "keyword"), ("area", "variable"), ("Float", "variable-3"), ("2.5", "number"), ("# half", "comment"), ('"a', "string")):
            self.assertIn(style, colours[text], text)
        self.browser.edit(0, "fn area(r: Float):")
        self.browser.press("Enter")
        self.browser.type("r")
        self.assertEqual(self.browser.text_of(0), "fn area(r: Float):\n  r")


if __name__ == "__main__":
    unittest.main()
