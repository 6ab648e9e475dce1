#!/usr/bin/python3
"""The JupyterLab extension and the outputs, as far as no browser is needed."""
import json
import pathlib
import re
import unittest

from kernel_client import KernelCase, shell

SOURCE = pathlib.Path(shell.SOURCE_DIR)


class Files(KernelCase):
    def test_the_extension_is_installed_with_the_kernel(self):
        data = pathlib.Path(self.home.kernels).parent
        folder = data / "labextensions" / "jupyterlab-m31"
        package = json.loads((folder / "package.json").read_text())
        entry = package["jupyterlab"]["_build"]["load"].partition("?v=")[0]
        self.assertIn(f"['{package['name']}']", (folder / entry).read_text())
        for script in folder.glob("*.js"):
            for name in re.findall(r"'(\w+\.js)'", script.read_text()):
                self.assertTrue((folder / name).is_file(), name)
        self.assertEqual((folder / "mode.js").read_text(),
                         (data / "kernels" / "m31" / "mode.js").read_text())

    def test_the_keywords_are_those_of_the_lexer(self):
        mode = (SOURCE / "share/jupyter/mode.js").read_text()
        words = {name: set(text.split()) for name, text in
                 re.findall(r"var (\w+) = set\('([^']*)'\)", mode)}
        syntax = SOURCE / "kernel/syntax"
        reserved = re.findall(r'^WORD\(\w+, +"(\w+)"\)',
                              (syntax / "tokens.def").read_text(), re.M)
        self.assertEqual(words["keywords"] | words["atoms"], set(reserved))
        parser = "".join(p.read_text() for p in syntax.glob("parser*.cc"))
        for word in words["contextual"]:
            self.assertTrue(f'see_name("{word}")' in parser, word)


class Outputs(KernelCase):
    def bundle(self, code):
        return self.kernel.run(code)[1][-1]["content"]["data"]

    def test_errors_and_warnings_have_no_colour(self):
        for code in ("size = 4\nprint(sized)", "[1][5]",
                     "fn g(xs): (sort(xs); xs)\ng([1])"):
            content = self.kernel.run(code)[1][0]["content"]
            text = "\n".join(content.get("traceback") or [content["text"]])
            self.assertEqual(set(re.findall(r"\x1b\[(.*?)m", text)),
                             {"0", "1"}, text)

    def test_a_table_keeps_its_columns_and_strings(self):
        bundle = self.bundle('[["c\\(i)": repeat("x", 45) for i in 0..30]]')
        self.assertEqual(bundle["text/html"].count(f">{'x' * 45}<"), 30)
        self.assertNotIn("shown", bundle["text/html"])
        lines = bundle["text/plain"].splitlines()
        self.assertLessEqual(max(map(len, lines)), 120)

    def test_a_huge_table_is_bounded(self):
        html = self.bundle('[["c\\(i)": i for i in 0..2000]]')["text/html"]
        self.assertIn("1 row, 2,000 columns", html)
        self.assertLess(html.count("<td"), 700)


if __name__ == "__main__":
    unittest.main()
