#!/usr/bin/python3
"""The language server works in Neovim, configured as the manual shows."""
import unittest

from editor_case import EXAMPLES, EditorCase, needs_neovim

ERROR = 1
PROGRAM = """\
## Returns twice its argument.
fn doubled(n: Int) -> Int: 2 * n
print("😀", doubled(4))
"""


@needs_neovim
class Neovim(EditorCase):
    def at_the_call(self, lua):
        """Runs the code with the cursor on the call in PROGRAM."""
        return self.in_neovim(
            'next_diagnostics() vim.fn.search("doubled(4")' + lua,
            self.write("a.m31", PROGRAM))[0]

    def test_files_are_recognised_by_extension_or_first_line(self):
        *ours, other = self.in_neovim(
            "return {vim.bo.filetype, vim.bo.sw, vim.bo.commentstring}",
            "new.m31", self.write("script", "#!/usr/bin/env m31sh\n"),
            self.write("other", "#!/bin/sh\n"))
        self.assertEqual(ours, [["m31", 2, "# %s"]] * 2)
        self.assertEqual(other[0], "sh")

    def test_the_examples_have_no_errors(self):
        found = self.in_neovim("return next_diagnostics()", *EXAMPLES)
        self.assertEqual(
            [(path, each["message"])
             for path, diagnostics in zip(EXAMPLES, found, strict=True)
             for each in diagnostics if each["severity"] == ERROR], [])

    def test_an_error_appears_and_disappears_with_edits(self):
        (error,), after = self.at_the_call("""
            vim.cmd("normal rt")
            local before = next_diagnostics()
            vim.cmd("normal rd")
            return {before, next_diagnostics()}""")
        self.assertIn("toubled", error["message"])
        self.assertEqual((error["severity"], error["lnum"], error["col"]),
                         (ERROR, 2, len('print("😀", '.encode())))
        self.assertEqual(after, [])

    def test_hover(self):
        shown = "\n".join(self.at_the_call("""
            vim.cmd("normal K")
            local function popup() return vim.api.nvim_list_wins()[2] end
            eventually(popup, "the hover window")
            return lines(vim.fn.winbufnr(popup()))"""))
        self.assertIn("doubled(n: Int) -> Int", shown)
        self.assertIn("Returns twice its argument.", shown)

    def test_definition(self):
        self.assertEqual(self.at_the_call("""
            vim.lsp.buf.definition()
            eventually(function() return vim.fn.line(".") ~= 3 end, "a jump")
            return vim.api.nvim_win_get_cursor(0)"""), [2, 3])

    def test_completion(self):
        items = self.at_the_call("""
            vim.cmd("normal 4lD")
            return vim.lsp.get_clients()[1]:request_sync(
              "textDocument/completion",
              vim.lsp.util.make_position_params(0, "utf-16"),
              timeout_ms, 0).result""")
        self.assertIn("doubled", [each["label"] for each in items])

    def test_formatting(self):
        lines, = self.in_neovim("""
            next_diagnostics()
            vim.lsp.buf.format({timeout_ms = timeout_ms})
            return lines()""", self.write("a.m31", 'if 1<2:\n    f( "é" )\n'))
        self.assertEqual(lines, ["if 1 < 2:", '  f("é")'])


if __name__ == "__main__":
    unittest.main()
