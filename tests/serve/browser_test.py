#!/usr/bin/python3
"""The pages of net.serve in Chromium, and its OpenAPI description in a
validator from npm. M31_SCREENSHOTS names a folder for their pictures."""
import json
import os
import subprocess
import sys
import unittest

import serving
import shell

# Debian's package `notebook` has the same name.
sys.path.insert(0, os.path.join(serving.TESTS, "jupyter", "notebook"))
import notebook  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)></td>"
PROGRAM = """prices = ["pen": 2.5, "ink": 7.0]
type Shape = Circle(r: Float) | Dot
## The price of n items.
fn price(item: String, n: Int = 1) -> Float: n * prices[item]
## Counts down to 1.
fn countdown(from: Int = 3): 0..from | spread | map(n => from - n)
fn draw(shapes: List[Shape], title: String? = None): print(shapes)
stock = [{item: "item \\(n)", count: 7 * n, day: time.date(2014, 1, 1) + n}
         for n in 0..30]
stock[1].item = "%s"
report, alerts = chan({level: String, text: String})
fs.addSpace({key: "log", value: {level: String}})
net.serve({price, countdown, draw, stock, alerts, report,
           fs: fs.only("log"), sys}%%s).wait()""" % MARKUP
RESULTS = """fs.addSpace({key: "note", value: {n: Int}})
fn orders(item: String? = None): item == None
fn note(text: String = "a & b"): (fs.put({note: text, n: 1}); None)
fn notes(): fs.count("note")
fn poem(): "one\\n<two>"
fn prose(): markdown("*bold*")
fn charts(): beside([bar([1]), line([1, 2])])
fn broken() -> Int: raise errors.NotFound("no such order")
net.serve({orders, note, notes, poem, prose, charts, broken}).wait()"""


@unittest.skipIf(notebook.missing("node"), notebook.missing("node"))
class Pages(serving.ServeTest):
    def setUp(self):
        super().setUp()
        self.packages = notebook.install_packages(
            os.path.join(shell.SOURCE_DIR, "build"))

    def open_index(self, program=PROGRAM % ""):
        self.served = self.serve(program)
        self.browser = notebook.Browser(
            self.folder, self.packages, notebook.environment_in(self.folder))
        self.addCleanup(self.browser.close)
        self.browser.ask(
            "visit", url=f"{self.served.url}/?token={self.served.token}")

    def click(self, selector, then):
        self.browser.ask("click", selector=selector)
        self.browser.ask("wait_for", selector=then)

    def texts(self, selector):
        return self.browser.ask("texts", selector=selector)

    def look(self, name):
        self.assertEqual(self.browser.complaints(), [])
        if folder := os.environ.get("M31_SCREENSHOTS"):
            self.browser.ask("photograph",
                             path=os.path.join(folder, name + ".png"))

    def test_the_index_has_a_form_for_each_function(self):
        self.open_index()
        self.assertEqual(
            [each.split()[0] for each in self.texts("h2")],
            ["/price", "/countdown", "/draw", "/stock", "/alerts", "/report",
             "/fs", "sys"])
        self.look("index")
        self.click("[name=item]", "[name=item]:focus")
        self.browser.type("ink")
        self.click("form[action='./price'] button", "pre")
        self.assertEqual(self.texts("pre"), ["7.0"])
        self.click("text=All routes", "form")
        self.click("form[action='./countdown'] button", "text=has ended")
        self.assertEqual(self.texts("li"), ["3", "2", "1"])

    def test_forms_write_and_show_each_kind_of_result(self):
        self.open_index(RESULTS)
        for name, selector, text in [
                ("orders", "pre", "True"), ("note", "p", "Done."),
                ("notes", "pre", "1"), ("poem", "pre", "one\n<two>"),
                ("prose", "em", "bold"), ("charts", "img", ""),
                ("broken", "pre", "no such order")]:
            with self.subTest(name):
                self.click(f"form[action^='./{name}'] button >> nth=0",
                           "text=All routes")
                self.assertEqual(self.texts(selector)[0].strip(), text)
                self.click("text=All routes", "form")

    def test_the_session_fits_a_narrow_window(self):
        self.open_index()
        self.click("text=/top", ".top")
        self.assertEqual(self.browser.ask(
            "evaluate", code="(document.body.style.width = '390px', "
            "document.body.scrollWidth - document.body.clientWidth)"), 0)

    def test_a_table_shows_markup_as_text_and_links_its_next_page(self):
        self.open_index()
        self.click("text=/stock", "table")
        self.assertEqual(self.texts("tr:nth-child(2) td"),
                         [MARKUP, "7", "2014-01-02"])
        self.browser.ask("visit", url=f"{self.served.url}/stock?limit=12"
                         f"&token={self.served.token}")
        self.look("table")
        self.click("text=Next rows", "text=item 12")
        self.assertEqual(len(self.texts("tbody tr")), 12)

    def test_events_appear_as_they_are_sent(self):
        self.open_index()
        self.click("text=/alerts", "text=Listening")
        alerts = [{"level": "error", "text": each}
                  for each in ("disk full", MARKUP)]
        for count, alert in enumerate(alerts, 1):
            self.served.post("/report", alert)
            self.browser.ask("wait_for", selector=f"li:nth-child({count})")
        self.assertEqual(list(map(json.loads, self.texts("li"))), alerts)
        self.look("events")
        self.served.process.kill()
        self.browser.ask("wait_for", selector="text=The connection has ended")

    def test_the_description_is_valid_openapi(self):
        def verdict_on(document):
            self.write("openapi.json", json.dumps(document))
            return subprocess.run(
                [self.packages + "/node_modules/.bin/validate-api",
                 "openapi.json"], cwd=self.folder, capture_output=True,
                text=True, check=False).stdout

        for options in ("", ", public: True"):
            document = self.serve(PROGRAM % options).get("/openapi.json").json
            self.assertRegex(verdict_on(document), r'"valid": true')
        del document["paths"]["/price"]["get"]["parameters"][0]["in"]
        self.assertRegex(verdict_on(document), r'"valid": false')


if __name__ == "__main__":
    unittest.main()
