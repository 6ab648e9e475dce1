#!/usr/bin/python3
"""Tab and Shift-Tab know the values of a session's variables."""
import json
import pathlib
import unittest

import kernel_client

NOTEBOOKS = pathlib.Path(__file__).parents[2] / "share/examples/notebooks"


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


class Example(kernel_client.KernelCase):
    def test_the_notebook_that_explores_a_table(self):
        self.kernel.run(f"shell.cd({json.dumps(str(NOTEBOOKS))})")
        cells = json.loads((NOTEBOOKS / "exploring.ipynb").read_text())
        shown = []
        for cell in cells["cells"]:
            if cell["cell_type"] == "code":
                reply, outputs = self.kernel.run("".join(cell["source"]))
                self.assertEqual(reply["status"], "ok", reply)
                shown += [each["data"] for each in reply["payload"]]
                shown += [each["content"]["data"] for each in outputs]
        self.assertEqual(sum("image/svg+xml" in each for each in shown), 2)
        text = "\n".join(each["text/plain"] for each in shown)
        for part in ("110 rows, 6 columns", "Pleiades", "[in the sandbox box]",
                     "slope", "at most 64 MB"):
            self.assertIn(part, text)


if __name__ == "__main__":
    unittest.main()
