#!/usr/bin/python3
"""Tab and Shift-Tab know the values of a session's variables."""
import unittest

import kernel_client


class Columns(kernel_client.KernelCase):
    def setUp(self):
        super().setUp()
        self.kernel.run('t = csv("kind,mass\\nwren,9\\ngull,") | typed\n'
                        "fn heaviest(rows, f): rows | maxBy(f)\n"
                        "fn ofLength(rows, f): f(len(rows))")

    def answer(self, request):
        return self.kernel.reply_to(request)["content"]

    def matches(self, code):
        return self.answer(self.kernel.client.complete(code))["matches"]

    def tooltip(self, code):
        reply = self.answer(self.kernel.client.inspect(code))
        return reply["data"]["text/plain"]

    def test_columns_are_completed_in_any_function_of_a_row(self):
        for call in ("meanBy(.", "meanBy(.kind, .", "summarizeBy(.",
                     "heaviest(r => r.", "correlation(.mass, .",
                     "summarizeBy(.kind, g => g.meanBy(.",
                     "groupBy(.kind) | mapValues(g => g | sumBy(.",
                     "fold(0, (total, r) => total + r."):
            with self.subTest(call):
                self.assertEqual(self.matches("t | " + call), ["kind", "mass"])

    def test_a_parameter_of_another_type_has_no_columns(self):
        for call in "ofLength(n => n.", "summarizeBy(.kind, g => g.":
            with self.subTest(call):
                self.assertNotIn("mass", self.matches("t | " + call))

    def test_a_tooltip_describes_the_value(self):
        self.assertRegex(self.tooltip("t"), r"(?s)2 rows.*mass +Int +1 +9")
        self.kernel.run('host.write("a.txt", "x")\ns = files("a.txt") | lines'
                        "\nbox = sandbox({clock})")
        self.assertRegex(self.tooltip("s"), r"source: .*a\.txt")
        self.assertIn("grants: clock", self.tooltip("box"))


if __name__ == "__main__":
    unittest.main()
