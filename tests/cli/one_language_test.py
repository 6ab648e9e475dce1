#!/usr/bin/python3
"""One language everywhere: what stands at a prompt, after -c, in a script, on standard input and in a module is the same language."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


def said_by(done):
    """Without the prompts."""
    return re.sub(r"(m31|\.\.\.)> ", "", done.text)


class OneLanguage(shell.ShellTest):
    def everywhere(self, text):
        """What it prints after -c, as a script, on standard input, and at a prompt that takes lines."""
        return [self.code(text), self.run_shell(self.write("script.m31", text)), self.run_shell(stdin=text.encode()),
                self.run_shell("-i", stdin=text.encode())]

    def test_commands_are_calls(self):
        text = "fn f(x: Int): print(x)\n:effects f\nx = [1]\n:type x\nshell.type(x)\nif True:\n  :type 2.5\n\n"
        for done in self.everywhere(text):
            self.assert_ok(done)
            self.assertEqual(said_by(done), "f(x: Int) uses {print}\nList[Int]\nList[Int]\nFloat\n")

    def test_a_command_that_is_none(self):
        for text in (":nosuch 3", "if True:\n  :nosuch\n"):
            self.assert_refused(self.code(text), "the command `nosuch` is not known", "`:help` lists the commands")
        self.assert_refused(self.code(":typ 3"), "did you mean `type`?")

    def test_the_same_refusal(self):
        text = "n: Int = \"x\"\nprint(n)\n"
        said = [done.complaint.replace("script.m31", "FILE").replace("-c:", "FILE:").replace("<stdin>:", "FILE:") for done in self.everywhere(text)[:3]]
        self.assertIn("expected Int, found String", said[0])
        self.assertEqual({line.split("FILE")[-1] for line in said[0].splitlines()[1:]}, {line.split("FILE")[-1] for line in said[1].splitlines()[1:]})
        for done in self.everywhere(text)[:3]:
            self.assertEqual((done.status, done.out), (2, b""))

    def test_a_module(self):
        self.write("calc.m31", "## Twice.\nfn double(x): x + x\nTWO = 2\n")
        for done in self.everywhere("import calc\nprint(calc.double(4), calc.TWO, calc.double(\"ab\"))\n"):
            self.assertEqual(said_by(done), "8 2 abab\n")

    def test_a_question_mark_says_what_to_write_where_it_is_no_prompt(self):
        self.assert_refused(self.code("x = 1\nx?"), "`help(x)` shows its documentation")


if __name__ == "__main__":
    unittest.main()
