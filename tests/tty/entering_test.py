#!/usr/bin/python3
"""Entering and leaving a sandbox, at a terminal and in a notebook."""
import os
import sys
import unittest

from screens import ScreenTest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "jupyter"))
import kernel_client  # noqa: E402


class Leaving(ScreenTest):
    def shown_by(self, line):
        return " ".join(self.terminal.run(line)[1])

    def test_the_session_outlives_a_failed_enter(self):
        self.shown_by("kept = 41")
        self.assertIn("bxo", self.shown_by(":enter bxo"))
        self.assertIn("not in a sandbox", self.shown_by(":leave"))
        self.assertIn("no sandbox to leave", self.shown_by(":exit"))
        self.assertEqual(self.shown_by("kept + 1"), "42")


class Notebook(kernel_client.KernelCase):
    def outputs(self, code):
        reply, messages = self.kernel.run(code)
        self.assertEqual(reply["status"], "ok", reply)
        return [each["content"]["data"]["text/plain"] for each in messages
                if "data" in each["content"]]

    def assert_hidden(self, code):
        self.assertIn("hidden from the sandbox",
                      self.kernel.run(code)[0].get("evalue", ""), code)

    def test_a_cell_shows_its_sandbox(self):
        self.outputs("box = sandbox({print}); n = 1")
        self.outputs(":enter box")
        self.assertEqual(self.outputs("n += 1; n"),
                         ["[in the sandbox box]", "2"])
        self.assertEqual(self.outputs(":leave"), ["[left the sandbox box]"])
        self.assertEqual(self.outputs("n"), ["2"])

    def test_code_after_enter_is_refused(self):
        self.outputs("box = sandbox({print}); n = 1")
        for code in (":enter box\nn = 2", ":enter box; n = 2",
                     "if n == 1:\n  :enter box\nn = 2"):
            reply = self.kernel.run(code)[0]
            self.assertIn("last statement", reply.get("evalue", ""), code)
            self.assertEqual(self.outputs("n"), ["1"])
        self.outputs("n = 3\n:enter box  # from here on\n# no code\n")
        self.assertEqual(self.outputs("n"), ["[in the sandbox box]", "3"])
        self.outputs(":leave")

    def test_leave_says_where_the_session_is(self):
        self.outputs("box = sandbox({print})")
        self.outputs(":enter box")
        self.outputs(":enter box")
        said = [each["content"].get("text")
                for each in self.kernel.run(":leave")[1]]
        self.assertIn("the session is still in the sandbox box\n", said)
        self.assertEqual(self.outputs("# back\n:leave  # done"),
                         ["[left the sandbox box]"])
        self.assertEqual(self.outputs("1"), ["1"])

    def test_the_badge_survives_clear(self):
        self.outputs(":enter sandbox({print})")
        shown = []
        for each in self.kernel.run("clear()")[1]:
            if "wait" in each["content"]:
                shown = ["cleared"]
            elif "data" in each["content"]:
                shown.append(each["content"]["data"]["text/plain"])
        self.assertEqual(shown,
                         ["cleared", "[in the sandbox sandbox({print})]"])
        self.outputs(":leave")

    def test_hidden_variables(self):
        self.outputs("keys = [7]; get = () => keys; type P = {x: Int}\n"
                     "fn peek(): keys\nbox = sandbox({print, sys})")
        result = f'_{self.kernel.run("keys[0]")[0]["execution_count"]}'
        self.outputs(":enter box, variables: False")
        for code in ("keys", "keys?", "peek()", "get()", "_", result,
                     "keys.append(1)", ":forget keys", "fn peek(): 1",
                     "keys = 1", "type P = {y: Int}", "spawn peek()",
                     "f: fn() -> List[Int] = peek; f()"):
            self.assert_hidden(code)
        self.outputs("own = P(20); own.x")
        self.assertEqual(self.outputs("_ + own.x")[-1], "40")
        self.outputs(":enter sandbox({})")
        self.assert_hidden("keys")
        self.outputs(":leave")
        self.outputs(":leave")
        self.assertEqual(self.outputs("peek()[0] + own.x"), ["27"])


if __name__ == "__main__":
    unittest.main()
