#!/usr/bin/python3
"""What stands around notebooks: nbclient and nbconvert run them, and jupyter-console in a terminal is typed at."""
import base64
import glob
import os
import re
import shutil
import subprocess
import sys
import unittest
from unittest import mock

import nbformat
from nbclient import NotebookClient
from nbclient.exceptions import CellExecutionError

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "tty")]
from kernel_client import TIMEOUT_S, Home  # noqa: E402
import shell  # noqa: E402

os.environ.setdefault("M31_BUILD_DIR", shell.BUILD_DIR)
from terminal import Terminal  # noqa: E402

EXAMPLES = os.path.join(shell.SOURCE_DIR, "share", "examples")
IS_SLOW = shell.TORMENT or shell.SANITIZED
CONSOLE = shutil.which("jupyter-console", path="/usr/bin:/usr/local/bin")


def pictures_in(page):
    return [base64.b64decode(each).decode() for each in re.findall(r'<img [^>]*src="data:image/svg\+xml;base64,([^"]*)"', page)]
TAG = re.compile(r"<[^>]*>")


def body_of(page):
    """A page without the styles before it, which name everything."""
    return page[page.index("<body"):]


def notebook_of(*sources):
    notebook = nbformat.v4.new_notebook(metadata={"kernelspec": {"name": "m31", "display_name": "M31", "language": "m31"}})
    notebook.cells = [nbformat.v4.new_code_cell(source) for source in sources]
    return notebook


class ToolCase(unittest.TestCase):
    def setUp(self):
        self.home = Home()
        self.addCleanup(self.home.remove)

    def nbconvert(self, *arguments):
        """(what it wrote on stderr, whose status was 0)"""
        limits = [f"--ExecutePreprocessor.timeout={60 * shell.PATIENCE}", f"--ExecutePreprocessor.startup_timeout={60 * shell.PATIENCE}"]
        done = subprocess.run([sys.executable, "-m", "nbconvert", *limits, *arguments], cwd=self.home.path, env=self.home.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=300 * shell.PATIENCE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr[-3000:])
        return done.stderr

    def write(self, name, notebook):
        path = os.path.join(self.home.path, name)
        nbformat.write(notebook, path)
        return path

    def read(self, name):
        with open(os.path.join(self.home.path, name), encoding="utf-8") as file:
            return file.read()


class Convert(ToolCase):
    def examples(self):
        folder = os.path.join(self.home.path, "examples")
        shutil.copytree(EXAMPLES, folder)
        os.makedirs(os.path.join(self.home.path, "docs"), exist_ok=True)
        return sorted(glob.glob(os.path.join(folder, "**", "*.ipynb"), recursive=True))

    @unittest.skipIf(IS_SLOW, "every notebook: release and debug builds only")
    def test_every_notebook_of_ours_becomes_a_page(self):
        paths = self.examples()
        self.assertGreaterEqual(len(paths), 4)
        said = self.nbconvert("--execute", "--to", "html", "--output-dir", "out", *paths)
        self.assertNotIn("Warning", said)
        for path in paths:
            name = os.path.basename(path).removesuffix(".ipynb")
            page = body_of(self.read(f"out/{name}.html"))
            for wrong in ("jupyter.error", "jupyter.stderr", "ansi-red"):
                self.assertNotIn(wrong, page, name)
            source = "\n".join(each.source for each in nbformat.read(path, as_version=4).cells if each.cell_type == "code")
            pictures = pictures_in(page)
            self.assertEqual(len(pictures), len(re.findall(r"\| (?:bar|boxPlot|hist|scatter|line)\(", source)) - source.count("beside("), name)
            for each in pictures:
                self.assertRegex(each, "<(rect|path|circle|polyline) ", name)
            self.assertIn("<table", page, name)

    def test_a_notebook_becomes_a_page_without_complaint(self):
        self.write("one.ipynb", notebook_of('[{name: "<Ada>", n: 1}, {name: "b", n: 2}]', 'bar(["a": 2, "b": 4])', "top?", 'markdown("# Title")'))
        said = self.nbconvert("--execute", "--to", "html", "one.ipynb")
        page = body_of(self.read("one.html"))
        self.assertIn("<rect", pictures_in(page)[0])
        for part in ("<table", "&lt;Ada&gt;", "Title"):
            self.assertIn(part, page)
        self.assertNotIn("Warning", said)
        # What was executed and written says how it is to be coloured, and is converted again.
        self.nbconvert("--execute", "--to", "notebook", "--inplace", "one.ipynb")
        info = nbformat.read(os.path.join(self.home.path, "one.ipynb"), as_version=4).metadata.language_info
        self.assertEqual((info.name, info.file_extension, info.mimetype), ("m31", ".m31", "text/x-m31"))
        for to in ("html", "markdown"):
            self.assertNotIn("Warning", self.nbconvert("--to", to, "one.ipynb"))

    def test_released_notebooks_are_coloured_without_a_warning(self):
        self.assertNotIn("Warning", self.nbconvert("--to", "html", "--output-dir", "out", *self.examples()))

    def test_a_script_of_m31(self):
        code = ("fn twice(x):\n  2 * x", "print(twice(21))")
        self.write("some.ipynb", notebook_of(*code))
        self.nbconvert("--execute", "--to", "notebook", "--inplace", "some.ipynb")
        self.nbconvert("--to", "script", "some.ipynb")
        self.assertEqual([each for each in os.listdir(self.home.path) if each.startswith("some.")].count("some.m31"), 1)
        script = self.read("some.m31")
        for each in code:
            self.assertIn(each, script)
        done = subprocess.run([shell.SHELL, "some.m31"], cwd=self.home.path, env=self.home.environment, stdout=subprocess.PIPE, text=True, check=True)
        self.assertEqual(done.stdout, "42\n")

    def test_three_megabytes_of_text(self):
        count = 30_000 if not IS_SLOW else 300
        limit = {} if not IS_SLOW else {"M31_CELL_TEXT_BYTES": "20000"}
        self.home.environment.update(limit)
        self.write("large.ipynb", notebook_of(f'line = repeat("x", 99)\nfor i in 0..{count}: print(line)\nprint("the end of it")', "6 * 7"))
        self.nbconvert("--execute", "--to", "html", "large.ipynb")
        page = TAG.sub("", self.read("large.html"))
        self.assertGreater(page.count("x" * 99), count // 2)
        for part in ("further output is dropped", "the end of it", "42"):
            self.assertIn(part, page)


class Client(ToolCase):
    def setUp(self):
        super().setUp()
        kept = mock.patch.dict(os.environ, self.home.environment, clear=True)
        kept.start()
        self.addCleanup(kept.stop)

    def execute(self, notebook, **options):
        NotebookClient(notebook, kernel_name="m31", timeout=TIMEOUT_S * 3, startup_timeout=60 * shell.PATIENCE,
                       resources={"metadata": {"path": self.home.path}}, **options).execute()
        return notebook

    def test_a_cell_that_fails_ends_it_with_our_diagnostic(self):
        notebook = notebook_of("before = 1", "fn f(xs): xs[5]\nf([before])", 'print("not reached")')
        with self.assertRaises(CellExecutionError) as caught:
            self.execute(notebook)
        self.assertEqual(caught.exception.ename, "IndexError")
        self.assertIn("index 5 in a list of 1 item", caught.exception.evalue)
        self.assertIn("xs[5]", str(caught.exception))
        self.assertIn("in f", str(caught.exception))
        self.assertEqual(notebook.cells[2].outputs, [])

    def test_a_cell_that_does_not_check(self):
        with self.assertRaises(CellExecutionError) as caught:
            self.execute(notebook_of("noSuchName + 1"))
        self.assertEqual(caught.exception.ename, "Refused")
        self.assertIn("noSuchName", caught.exception.evalue)

    def test_it_goes_on_where_errors_are_allowed(self):
        notebook = self.execute(notebook_of("[1][9]", "6 * 7"), allow_errors=True)
        self.assertEqual([each.output_type for each in notebook.cells[0].outputs], ["error"])
        self.assertEqual(notebook.cells[1].outputs[0].data["text/plain"], "42")
        self.assertEqual([each.execution_count for each in notebook.cells], [1, 2])
        nbformat.validate(notebook)

    def test_a_cell_may_be_expected_to_fail(self):
        notebook = notebook_of("[1][9]", "6 * 7")
        notebook.cells[0].metadata["tags"] = ["raises-exception"]
        self.assertEqual(self.execute(notebook).cells[1].outputs[0].data["text/plain"], "42")

    def test_a_cell_that_takes_too_long_is_interrupted(self):
        # NotebookClient asks the kernel's manager to interrupt it, as a person would.
        notebook = self.execute(notebook_of("sys.sleep(1h)", "6 * 7"), interrupt_on_timeout=True, allow_errors=True,
                                timeout_func=lambda cell: 2 if "sleep" in cell.source else TIMEOUT_S)
        self.assertEqual(notebook.cells[0].outputs[0].ename, "Interrupted")
        self.assertEqual(notebook.cells[1].outputs[0].data["text/plain"], "42")

    def test_views_that_replace_each_other_are_one_output(self):
        notebook = self.execute(notebook_of('for i in 1..=20: view(i, at: "n")\nprint("said")', 'print("old")\nclear(wait: True)\nprint("new")'))
        first, second = (each.outputs for each in notebook.cells)
        self.assertEqual([each.output_type for each in first], ["display_data", "stream"])
        self.assertEqual(first[0].data["text/plain"], "20")
        self.assertEqual([each.text for each in second], ["new\n"])

    def test_a_question_that_nobody_answers(self):
        with self.assertRaises(CellExecutionError) as caught:
            self.execute(notebook_of('ask("name: ")'))
        self.assertEqual(caught.exception.ename, "Ended")


class Console(Terminal):
    """jupyter-console in a terminal of tmux."""

    def __init__(self, home):  # pylint: disable=super-init-not-called
        self.socket = os.path.join(home.path, "tmux")
        names = ("HOME", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "JUPYTER_CONFIG_DIR", "XDG_DATA_HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME", "XDG_CACHE_HOME")
        settings = " ".join(f"{name}={home.environment[name]}" for name in names)
        self.tmux("new-session", "-d", "-x", "110", "-y", "40", f'env {settings} TERM=xterm-256color ASAN_OPTIONS=detect_leaks=0 '
                  f'{CONSOLE} --kernel m31 --ZMQTerminalInteractiveShell.kernel_timeout={60 * shell.PATIENCE}; echo "exit=$?"; sleep 60')

    def cell(self, number):
        self.wait(f"In [{number}]:")


@unittest.skipUnless(CONSOLE, "needs jupyter-console")
@unittest.skipUnless(shutil.which("tmux"), "needs tmux")
class InTheConsole(ToolCase):
    def kernels(self):
        found = subprocess.run(["pgrep", "-f", f"m31-kernel -f {self.home.path}"], stdout=subprocess.PIPE, text=True, check=False)
        return found.stdout.split()

    def test_a_session(self):
        console = Console(self.home)
        self.addCleanup(console.close)
        console.cell(1)
        self.assertIn("M31 ", console.screen())
        self.assertNotIn("Warn", console.screen())
        self.assertEqual(len(self.kernels()), 1)
        # A value.
        console.line("1 + 2")
        console.wait("Out[1]: 3")
        console.cell(2)
        # A function: Enter goes on with the indentation, an empty line ends it.
        console.line("fn f(x: Int):")
        console.wait("...:")
        console.line("if x > 1:")
        console.wait("\n   ...:   if x > 1:\n   ...:")
        console.line("x * 7")
        console.wait("\n   ...:     x * 7\n   ...:")
        console.type("BSpace")                   # out of the inner block
        console.type("BSpace")
        console.line("else: 0")
        console.wait("\n   ...:   else: 0\n   ...:")
        console.type("Enter")
        console.cell(3)
        console.line("f(6)")
        console.wait("Out[3]: 42")
        console.cell(4)
        # An error, in bold.
        console.line("[1][9]")
        console.wait("IndexError: index 9 in a list of 1 item")
        console.cell(5)
        self.assertIn("^", console.screen())
        self.assertRegex(console.tmux("capture-pane", "-p", "-e"), "\x1b\\[1m(error:|\\^)")
        # A question.
        console.line('ask("name: ") + "!"')
        console.wait("\nname:")           # not where it was typed
        console.line("Ada")
        console.wait('Out[5]: "Ada!"')
        console.cell(6)
        # Tab.
        console.tmux("send-keys", "-l", '"a" | uppe')
        console.type("Tab")
        console.wait('In [6]: "a" | upper')
        console.type("Enter")
        console.wait('Out[6]: "A"')
        console.cell(7)
        # Help.
        console.line("map?")
        console.wait("to every element")
        console.cell(8)
        # What is printed, and rows.
        console.line('print("said"); [{city: "Oslo", n: 4}]')
        console.wait("said")
        console.wait("Oslo")
        console.cell(9)
        # Ctrl-D leaves, and the kernel is gone.
        console.type("C-d")
        console.wait("exit ([y]/n)?")
        console.line("y")
        console.wait("exit=0")
        shell.eventually(lambda: not self.kernels(), "the kernel ends")


if __name__ == "__main__":
    unittest.main()
