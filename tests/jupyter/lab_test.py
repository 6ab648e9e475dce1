#!/usr/bin/python3
"""JupyterLab 4 and Notebook 7 in a browser, with the M31 extension."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "notebook"),
                os.path.join(os.path.dirname(HERE), "support")]
import lab  # noqa: E402
import notebook  # noqa: E402
import shell  # noqa: E402

KERNEL = os.path.join(os.path.abspath(shell.BUILD_DIR), "m31-kernel")
FUNCTION = "fn f(x):\n  x + 1\n"


def notebook_text(kernel, kinds):
    cells = [{"cell_type": kind, "id": f"cell-{i}", "metadata": {},
              "source": ""} for i, kind in enumerate(kinds)]
    for cell in cells:
        if cell["cell_type"] == "code":
            cell.update(execution_count=None, outputs=[])
    spec = {"display_name": kernel, "name": kernel}
    return json.dumps({"cells": cells, "metadata": {"kernelspec": spec},
                       "nbformat": 4, "nbformat_minor": 5})


class FrontEnd:
    """The tests that both front ends have to pass."""

    @classmethod
    def setUpClass(cls):
        if shell.SANITIZED or shell.TORMENT:
            raise unittest.SkipTest("the kernel is too slow for a browser")
        if reason := lab.missing():
            raise unittest.SkipTest(reason)
        folder = tempfile.mkdtemp(prefix="m31-lab-")
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)
        environment = notebook.environment_in(folder)
        subprocess.run([KERNEL, "--install"], env=environment, check=True,
                       stdout=subprocess.DEVNULL)
        lab.configure(environment)
        documents = os.path.join(folder, "documents")
        os.mkdir(documents)
        for name, text in {
                "m31.ipynb": notebook_text("m31", 5 * ["code"] + ["markdown"]),
                "python.ipynb": notebook_text("python3", ["code"]),
                "program.m31": FUNCTION}.items():
            with open(os.path.join(documents, name), "w",
                      encoding="utf-8") as file:
                file.write(text)
        cls.server = lab.Server(folder, documents, environment)
        cls.addClassCleanup(cls.server.close)
        packages = notebook.install_packages(
            os.path.join(shell.SOURCE_DIR, "build"))
        cls.browser = notebook.Browser(folder, packages, environment)
        cls.addClassCleanup(cls.browser.close)
        cls.page = lab.Page(cls.browser)
        cls.page.visit(cls.server.url + cls.route + "m31.ipynb", "m31.ipynb")

    def tearDown(self):
        # The front ends throw errors of their own, as in their debugger.
        self.assertEqual([stack for stack in self.browser.complaints()
                          if "jupyterlab-m31" in stack], [])

    def typed(self, keys):
        """Returns the first cell after typing; `<` stands for Backspace."""
        self.page.edit(0)
        for i, part in enumerate(keys.split("<")):
            if i > 0:
                self.browser.press("Backspace")
            self.browser.type(part)
        return self.page.source(0)

    def test_cells_are_coloured(self):
        self.typed('fn f(x: Int): spawn g("a\\(x)", 5ms) # why')
        for text, role in [("fn", "keyword"), ("f", "def"), ("Int", "builtin"),
                           ("spawn", "keyword"), ("\\(", "string-2"),
                           ("5ms", "number"), ("# why", "comment")]:
            self.page.wait_for_colour(self.page.cell(0) + ".node", text, role)

    def test_cells_are_indented(self):
        for keys, source in [
                ("fn f(x):\nx", "fn f(x):\n  x"),
                ("match x:\n1 =>\ny", "match x:\n  1 =>\n    y"),
                ("if a:\nreturn\nb", "if a:\n  return\nb"),
                ("y = if a:\nb\nelse:\nc", "y = if a:\n  b\nelse:\n  c"),
                ("if a:\nif b: c\nelse: d", "if a:\n  if b: c\n  else: d"),
                ("if a:\nif b:\nc\n<<else:", "if a:\n  if b:\n    c\nelse:"),
                ("try:\nif a:\nb\ncatch e", "try:\n  if a:\n    b\ncatch e"),
                ("if a:\nb\n<\nc", "if a:\n  b\n\nc"),
                ("xs = [\n1,\n2\n]", "xs = [\n  1,\n  2\n]"),
                ("x = 1 # a:\ny", "x = 1 # a:\ny")]:
            self.assertEqual(self.typed(keys), source)

    def test_a_comment_is_toggled(self):
        self.typed("x = 1")
        self.browser.press("Control+/")
        self.assertEqual(self.page.source(0), "# x = 1")

    def test_code_in_markdown_is_coloured(self):
        self.page.run(5, f"```m31\n{FUNCTION}```")
        self.page.wait_for_colour(self.page.cell(5) + ".renderer.node", "fn",
                                  "keyword")

    def test_a_failure_is_examined(self):
        self.page.run(1, "fn g(xs, i): xs[i]\nys = !echo a\ng(ys, 7)")
        self.page.wait_for_output(1, "IndexError")
        self.page.run(1, ":debug g(ys, 6 + 2)")
        self.page.wait_for_output(1, 'xs = ["a"]')
        self.page.run(1, "i * 111")
        self.page.wait_for_output(1, "in the call of g")
        self.page.wait_for_output(1, "888")
        self.page.run(1, ":leave")
        self.page.wait_for_output(1, "left the call of g")

    def move_slider(self, n):
        self.page.ask("drag", handle=".noUi-handle", track=".noUi-base",
                      fraction=(n - 1) / 8)
        self.page.wait_for_output(0, f"is {n * n}")

    def test_a_slider_moves_after_a_reload(self):
        self.page.run(0, 'live(n => (print("at \\(n)"); "is \\(n * n)"), '
                         'slider(1..=9, "n"))')
        self.move_slider(2)
        self.page.wait_until(
            "(caption => caption?.textContent === 'n 2' && !caption."
            "checkVisibility())(document.querySelector('.m31-chosen'))")
        # The file has an older output than the kernel.
        self.page.save_and_reload(lambda: self.move_slider(3))
        self.page.wait_for_output(0, "is 9")
        self.page.wait_until("document.querySelector('.widget-readout')"
                             "?.textContent === '3'")
        self.move_slider(4)
        self.page.wait_for_output(0, "at 4")

    def test_dollar_signs_in_data_are_not_typeset(self):
        self.page.run(4, 'view([["$a$": "$5 to $10"]]); html("$x^2$")')
        outputs = self.page.cell(4) + ".outputArea.node"
        self.page.wait_until(f"{outputs}.querySelector("
                             "'.jp-OutputArea-executeResult mjx-container')")
        self.assertEqual(self.page.evaluate(
            f"[...{outputs}.querySelectorAll('th, td')]"
            ".map(each => each.textContent)"), ["$a$", "$5 to $10"])

    def test_completion_and_late_output_while_a_cell_runs(self):
        page = self.page
        page.run(1, 'starter, started = chan(Int)\n'
                    'spawn (() => print("late", started.recv()))()')
        page.start(2, "starter.send(7)\nwhile True: None")
        page.wait_for_output(1, "late 7")
        self.typed("starte")
        self.browser.press("Tab")
        page.wait_until("document.querySelector('.jp-Completer-item"
                        "[data-value=starter]')")
        self.photograph("busy")
        self.browser.press("Escape")
        page.command("notebook:interrupt-kernel")
        page.wait_for_output(2, "interrupted")
        self.photograph("interrupted")

    def photograph(self, title):
        if folder := os.environ.get("M31_SCREENSHOTS"):
            name = f"{type(self).__name__}-{title}.png".lower()
            self.page.ask("photograph", path=os.path.join(folder, name))

    def test_outputs_are_readable_in_both_themes(self):
        page = self.page
        page.run(1, "size = 4\nprint(sized + 1)")
        page.run(2, 'fn g(xs): (sort(xs); xs)\nview(g([1]))\n'
                    '[["column\\(i)": "a b" for i in 0..40]]')
        page.run(3, '[{city: "Oslo", rain: 763}, {city: "Rome", rain: 586}]'
                    ' | bar(.city, .rain) | errorBars([90, 40])')
        page.wait_for_output(1, "^^^^^")
        page.wait_for_output(2, "warning:")
        page.wait_for_output(2, "column39")
        page.wait_for_output(3, "Oslo: 763")
        for theme in ("Dark", "Light"):
            page.set_theme("JupyterLab " + theme)
            self.photograph(theme)
            for text in (".jp-RenderedText pre, .jp-RenderedText pre *",
                         "table.m31 td", ".m31-plot text"):
                self.assertGreater(page.lowest_contrast(text), 4.5,
                                   (theme, text))


class JupyterLab(FrontEnd, unittest.TestCase):
    route = "/lab/tree/"

    def open_beside(self, path):
        self.page.command("docmanager:open", path=path)
        self.addCleanup(self.page.wait_for_document, "m31.ipynb")
        self.addCleanup(self.page.command, "docmanager:open", path="m31.ipynb")
        self.page.wait_for_document(path)
        self.addCleanup(self.page.evaluate, f"{lab.DOCUMENT}.dispose()")

    def test_a_file_is_coloured(self):
        self.open_beside("program.m31")
        self.page.wait_for_colour(lab.DOCUMENT + ".node", "fn", "keyword")

    def test_python_keeps_its_colours_and_indentation(self):
        self.open_beside("python.ipynb")
        self.typed("def")
        self.page.wait_for_colour(self.page.cell(0) + ".node", "def",
                                  "keyword")
        self.assertEqual(self.typed("def f(x):\nx"), "def f(x):\n    x")


class Notebook7(FrontEnd, unittest.TestCase):
    route = "/notebooks/"


if __name__ == "__main__":
    unittest.main()
