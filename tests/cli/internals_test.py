#!/usr/bin/python3
"""Private functions of the library and generated code are never shown."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

INTERNAL = r"\b_[a-zA-Z]|<closure>|<spawn>|in an Any>"


class PrivateFunctions(shell.ShellTest):
    def test_programs_cannot_use_them(self):
        for code in [
                "_floats([1])", "[1] | _floats", "[1]._floats()",
                "f = _floats", 'any._walked("a")', "f = any._walked",
                '"a" | any._walked', "spawn _floats([1])",
                "spawn [1]._floats()", 'spawn any._walked("a")',
                "help(_floats)", "reflect(any._walked)",
                "Set([1])._members()"]:
            with self.subTest(code):
                self.assert_refused(self.code(code))

    def test_a_program_can_use_their_names(self):
        self.assert_prints("fn _floats(x): 7\n_on = 1\n"
                           "print(_floats([1]), [1]._floats(), _on)", "7 7 1")
        self.assert_prints('fn _unpack(a: Int, b: Int): print("mine")\n'
                           "a, b = [1, 2]\nprint(b)", "2")
        self.write("mine.m31", "fn _twice(n: Int): 2 * n\n")
        main = self.write("main.m31", "import mine\nprint(mine._twice(2))\n")
        self.assertEqual(self.assert_ok(self.run_shell(main)).text, "4\n")

    def test_messages_do_not_show_them(self):
        for code, public in {
            "flaots([1])": "flaots",
            "sys.answer()": "sys",
            "any.walked": "any",
            'sh("true", on: "here", timeout: 5)': "timeout: 5s",
            "[{a: 1}] | joinBy([{b: 1}], .a, .c)": "no field `c`",
            '[{a: 1}] | dropColumns(["z"])': "in dropColumns",
            "[0] | parallel(x => 1 // x)": "in parallel",
            "a, b = [1, 2, 3]": "in <cell>",
            "f: Any = x => 1 // x\nf(0)": "lambda",
            "fn f(x: Float): 1 // int(x)\nn = 0\nsys.gather([spawn f(n)])":
                "in f ",
        }.items():
            with self.subTest(code):
                done = self.code(code)
                self.assertIn(public, done.complaint)
                self.assertNotRegex(done.complaint, INTERNAL)
                self.assertEqual(done.complaint.count("error: "), 1,
                                 done.complaint)


class Documentation(shell.ShellTest):
    def doc(self, *names):
        return self.assert_ok(self.run_shell("doc", *names)).text

    def test_private_functions_are_left_out(self):
        self.assertNotRegex(self.doc(), INTERNAL + "|Internal support")
        for name in ["_floats", "any._walked", "rows._Sum"]:
            self.assertEqual(self.run_shell("doc", name).status, 1)

    def test_built_in_names(self):
        self.assertIn("tryParse", self.doc("Int"))
        self.assertIn("toMap", self.doc("Map"))
        self.assertIn("Starts a fibril", self.doc("sys.spawn"))
        self.assertIn("Starts a fibril", self.code("help(sys.spawn)").text)

    def test_a_function_and_a_module_of_the_same_name(self):
        text = self.doc("text")
        self.assertIn("text(b: Bytes)", text)
        self.assertIn("padLeft", text)


if __name__ == "__main__":
    unittest.main()
