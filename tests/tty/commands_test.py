#!/usr/bin/python3
"""Help, source, names, numbered results and the errors of commands.

commands.transcript has the exact output, also for notebooks.
"""
import json
import os
import re
import subprocess
import sys
import unittest

from screens import ScreenTest
from terminal import BUILD, SLOW

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "jupyter"))
import kernel_client  # noqa: E402


class CommandTest(ScreenTest):
    def shown_by(self, line):
        return "\n".join(self.terminal.run(line)[1])


class Help(CommandTest):
    size = (50, 40)

    def test_it_is_wrapped_at_words(self):
        for line in ("help", "help modules", "top?", "help(time)", ":keys"):
            lines = self.terminal.run(line)[1]
            self.assertLessEqual(max(map(len, lines)), 50, line)
        self.assertRegex(self.text(), r"\n  channels     Channels, which .*"
                                      r"\n {15}\w")

    def test_a_paragraph_is_refilled(self):
        words = "one two three four five six seven eight nine ten " * 2
        self.paste(f"## {words}\n## eleven.\nfn f(): 1")
        self.gives("<Enter>", "fn f(): 1\nm31>")
        self.assertEqual(self.shown_by("f?").split("\n")[2:], [
            "  one two three four five six seven eight nine ten",
            "  one two three four five six seven eight nine ten",
            "  eleven."])
        self.type("f<F1>")
        self.ends("\none two three four five six seven eight nine ten\n"
                  "one two three four five six seven eight nine ten\neleven.")

    def test_source_is_not_wrapped(self):
        definition = "fn f(x): " + " + ".join(["x"] * 20)
        self.cell(definition)
        self.assertIn("\n# [1]:1\n" + definition, self.shown_by("f??"))

    def test_the_source_of_the_library(self):
        for line in ("time.date??", "??time.date"):
            self.assertRegex(self.shown_by(line),
                             r"(?s)Returns the Date.*\nfn date\(year")
        for line in ("_timed??", "shell._cd??"):
            self.assertNotRegex(self.shown_by(line), r"fn _|in module")
        self.assertIn("Iterates", self.shown_by("for??"))

    def test_the_answer_follows_a_redefinition(self):
        for body in ("n + 1", "n + 2"):
            self.cell(f"fn f(n): {body}")
            self.cell(f"g = n => {body}")
            self.assertIn(body, self.shown_by("f??"))
            self.assertIn(body, self.shown_by("g??"))
            self.assertIn(body, self.shown_by("reflect(f).source"))

    def test_the_operator_still_continues_a_line(self):
        self.cell("x: Int? = None")
        self.gives("x ??<Enter>", "...>")
        self.gives("42<C-o>", "\n42\nm31>")


class Results(CommandTest):
    def test_they_are_saved(self):
        self.cell("6", "6")
        self.assertIn("error", self.shown_by("1 // 0"))
        self.cell("[7] | spread", "[7]")
        self.cell("_9 = 100")
        self.cell("_1 * _3[0] + _9", "142")
        self.cell(":save a.m31", "saved a.m31")
        self.assertEqual(subprocess.check_output(
            [BUILD + "/m31sh", self.home / "a.m31"]), b"6\n7\n142\n")
        self.cell(":save a.ipynb", "saved a.ipynb")
        cells = json.loads((self.home / "a.ipynb").read_text())["cells"]
        self.assertEqual(cells[-1]["source"], "_1 * _2[0] + _9")

    def test_cells_from_a_pipe_are_saved(self):
        subprocess.run([BUILD + "/m31sh", "-i"], cwd=self.home, check=True,
                       input=b"x = 1\nx + 1\n:save a.m31\n",
                       env={"HOME": str(self.home), "TERM": "dumb"},
                       capture_output=True)
        self.assertEqual((self.home / "a.m31").read_text(),
                         "#!/usr/bin/env m31sh\nx = 1\nview(x + 1)\n")

    def test_the_statements_before_an_error_are_saved(self):
        subprocess.run([BUILD + "/m31sh", "-i"], cwd=self.home, check=False,
                       input=b"fn bad(n): n // 0\nx = 1; y = bad(x); z = 3\n"
                             b"x + 1\n:save a.m31\n",
                       env={"HOME": str(self.home), "TERM": "dumb"},
                       capture_output=True)
        self.assertTrue((self.home / "a.m31").read_text().endswith(
            "n // 0\nx = 1\nview(x + 1)\n"))

    def test_saving_says_which_result_is_missing(self):
        self.cell(":sandboxes", "[]")
        self.cell("len(_1)", "0")
        self.assertRegex(self.shown_by(":save a.m31"),
                         r"(?s)may need changes.*`_1`")

    @unittest.skipIf(SLOW > 1, "the sanitizers take long for large values")
    def test_memory_is_bounded(self):
        self.cell("42", "42")
        for megabytes in (40, 30, 70):
            self.terminal.run(f"list(0..{megabytes * 125_000})")
        self.assertEqual(re.findall(r"(?m)^_\d", self.shown_by(":results")),
                         ["_1", "_3"])
        self.cell("len(_) + len(_3) + _1", "12500042")
        self.assertIn("`_2` was not kept", self.shown_by("len(_2)"))

    def test_old_ones_are_dropped(self):
        self.terminal.tmux("set-buffer", "7\n" * 101)
        self.terminal.tmux("paste-buffer")
        self.until(lambda: self.text().count("\n7\nm31>") == 101)
        self.assertIn("there is no result `_1`", self.shown_by("_1"))
        self.cell("_2 + _101", "14")


class Attached(CommandTest):
    def test_the_commands_work_at_an_agent(self):
        ssh = self.home / "ssh"
        ssh.write_text(f"echo m31:ready; exec '{BUILD}/m31d' --stdio")
        self.environment = (f"M31_SSH='/bin/sh {ssh}' VISUAL='sed -i s/1/2/' "
                            f"XDG_RUNTIME_DIR={self.home}")
        self.open("--attach --connect ssh:far")

        def answers(keys, expected):
            self.type(keys + "<Enter>")
            self.until(lambda: re.search(
                expected + r"\nm31[^>]*>$", self.text(), re.S), expected)
        answers("20 + 1", r"\n21")
        answers("fn f(): _1 * 2", r"\* 2")
        answers("f()", r"\n42")
        answers(":results", r"_3 +f\(\) +42")
        answers(":names", r"f +function +\(\)")
        answers("f??", r"\nfn f\(\): _1 \* 2")
        answers("cd nowhere", r"1 \| cd nowhere\n +\| \^+")
        self.gives("11<M-e>", "> 21")


class Notebook(kernel_client.KernelCase):
    def test_source(self):
        self.kernel.run("fn f(): 6 * 7")
        reply, _ = self.kernel.run("f??")
        self.assertIn("\nfn f(): 6 * 7",
                      reply["payload"][0]["data"]["text/plain"])

    def test_completion_inside_a_file_name(self):
        open(os.path.join(self.home.path, "sales.csv"), "w").close()
        request = self.kernel.client.complete('f("sal.csv")', 6)
        reply = self.kernel.reply_to(request)["content"]
        self.assertEqual(
            (reply["matches"], reply["cursor_start"], reply["cursor_end"]),
            (["sales.csv"], 3, 10))


if __name__ == "__main__":
    unittest.main()
