#!/usr/bin/python3
"""Tab and Shift-Tab know the values of a session's variables."""
import json
import pathlib
import re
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

    def test_odd_names_and_types_of_columns(self):
        self.kernel.run(
            'u = csv("Region,region,unit price,day,product\\n'
            'a,b,1.5,2024-01-31,pen") | typed')
        self.assertEqual(self.matches("u | countBy(.region"), ["region"])
        reply = self.answer(self.kernel.client.complete("u | countBy(."))
        self.assertIn(('"unit price"', "Float"),
                      [(each["text"], each["signature"]) for each in
                       reply["metadata"]["_jupyter_types_experimental"]])
        self.assertEqual(self.matches('u | keepColumns(["day", "u'),
                         ["unit price"])
        of_day = self.matches("u | map(.day.")
        self.assertTrue("weekday" in of_day and "abs" not in of_day, of_day)
        self.assertRegex(self.tooltip("u | countBy(.product"),
                         "^product: String\n  a column")

    def test_blanks_at_the_ends_of_a_cell_are_visible(self):
        for code in "counts", "bar(counts)":
            self.assertRegex(self.kernel.text_of(
                'counts = ["East": 1, " East": 2, "East ": 3]; ' + code),
                r"(?s)East .*·East .*East· ")

    def test_long_labels_of_bars_stay_different(self):
        _, outputs = self.kernel.run(
            'bar(["the name of a product with the number \\(n)": n '
            "for n in 0..50])")
        picture = outputs[-1]["content"]["data"]["image/svg+xml"]
        self.assertEqual(len(set(re.findall(r">(the [^<]*)</text>", picture))),
                         50)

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
