#!/usr/bin/python3
"""A sandbox without `print` cannot choose text that the user is shown."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

WARNS = 'fn guest(): csv("chosen words\\n\\na;b\\n1;2\\n") | count\n'
BLOCKS = """fn chosen():
  chosenSender, rx = chan(Int)
  chosenSender.send(rx.recv())
"""
SETTLES = "\nwhile len(fibrils()) > 1: sys.sleep(1ms)"


class SandboxOutput(shell.ShellTest):
    def assert_shown_only_with_print(self, code, instead, *options):
        """GRANTS in the code stands for further capabilities."""
        def run(grants):
            return self.run_shell(*options, "-c",
                                  code.replace("GRANTS", grants))
        allowed, muted = run("sys, print"), run("sys")
        self.assertIn("chosen", allowed.complaint)
        self.assertNotIn("chosen", muted.complaint)
        self.assertIn(instead, muted.complaint)
        self.assertEqual((muted.status, muted.out),
                         (allowed.status, allowed.out))

    def test_a_warning(self):
        self.assert_shown_only_with_print(
            WARNS + "sandbox({GRANTS}).run(guest)", "caused a warning")

    def test_a_warning_in_a_nested_sandbox(self):
        self.assert_shown_only_with_print(
            WARNS + "fn outer(): sandbox({GRANTS}).run(guest)\n"
            "sandbox({GRANTS}).run(outer)",
            "caused a warning")

    def test_a_warning_does_not_bypass_an_override_of_print(self):
        done = self.assert_ok(self.code(WARNS + """box = sandbox({print})
box.on("print", text => None)
box.run(guest)"""))
        self.assertIn("caused a warning", done.complaint)
        self.assertNotIn("chosen", done.complaint)

    def test_an_error_that_nobody_receives(self):
        self.assert_shown_only_with_print(
            'fn guest() -> Int: raise ValueError("chosen")\n'
            "_ = sandbox({GRANTS}).spawn(guest, [])" + SETTLES,
            "never received")

    def test_the_report_of_a_deadlock(self):
        self.assert_shown_only_with_print(
            BLOCKS + "fn guest(): sys.gather([spawn chosen()])\n"
            "sandbox({GRANTS}).run(guest)", "a fibril in a sandbox")

    def test_the_warning_about_a_terminated_fibril(self):
        self.assert_shown_only_with_print(
            BLOCKS + "_ = sandbox({GRANTS}).spawn(chosen, [])" + SETTLES,
            "it was terminated")

    def test_the_limit_of_fibrils(self):
        self.assert_shown_only_with_print(
            "fn chosen():\n  while True: spawn sys.sleep(1h)\n"
            "guest = sandbox({GRANTS}).spawn(chosen, [])\nsys.sleep(1h)",
            "a fibril in a sandbox", "--fibrils", "10")


if __name__ == "__main__":
    unittest.main()
