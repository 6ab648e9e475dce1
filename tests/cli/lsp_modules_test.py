#!/usr/bin/python3
"""Where the language server reports the errors of imported modules."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import lsp_client  # noqa: E402
import shell  # noqa: E402
from lsp_test import covered  # noqa: E402

MODULES = {
    "fine": "fn one(): 1\n",
    "typo": "\n\nfn f(s: String): s | wrods\n",
    "syntax": "X = = 1\n",
    "generic": "fn g(x): x.a\n",
    "via": "import fine\nimport typo\n",
    "lacking": "import missing\n",
    "lib/inner": "fn f(): wrods\n",
    "ping": "import pong\n",
    "pong": "import ping\n"}


class Modules(shell.ShellTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("lib"))
        for name, text in MODULES.items():
            self.write(name + ".m31", text)
        self.client = lsp_client.Client(self.folder, self.environment)
        self.addCleanup(self.client.close)
        self.client.initialize()
        self.uri = "file://" + self.path("main.m31")

    def test_the_call_or_the_import_is_underlined(self):
        for code, underlined, module, line, cause in [
                ("import typo", "typo", "typo", 3, "wrods"),
                ("import syntax", "syntax", "syntax", 1, "="),
                ("import via", "via", "typo", 3, "wrods"),
                ("import lacking", "lacking", "lacking", 1, "missing"),
                ("import ping", "ping", "pong", 1, "ping"),
                ("import lib.inner as i", "lib.inner as i", "lib/inner", 1,
                 "wrods"),
                ("import generic\ngeneric.g(1)", "g", "generic", 1, "a")]:
            with self.subTest(code):
                text = f"import fine\n{code}\n"
                [error] = self.client.open(self.uri, text)
                self.assertEqual(covered(text, error["range"]), underlined)
                self.assertRegex(error["message"],
                                 f"^{os.path.basename(module)}.m31:{line}: ")
                link = error["relatedInformation"][0]["location"]
                self.assertEqual(link["uri"],
                                 "file://" + self.path(module + ".m31"))
                self.assertEqual(covered(MODULES[module], link["range"]),
                                 cause)

    def test_the_quick_fix_of_a_module_does_not_edit_its_importer(self):
        [error] = self.client.open(self.uri, "import typo\n")
        self.assertIn("did you mean `words`?", error["message"])
        self.assertEqual(self.client.result(
            "textDocument/codeAction", textDocument={"uri": self.uri},
            range=error["range"], context={"diagnostics": [error]}), [])


if __name__ == "__main__":
    unittest.main()
