#!/usr/bin/python3
"""The exports in tools that are not ours: metrics in promtool, OTLP in its
official schema, and Chrome JSON in the importer of Chromium's DevTools.

`./m31 test all` installs the tools.
"""
import json
import pathlib
import shutil
import subprocess
import sys
import unittest

import exporting
import shell

# Debian's package `notebook` has the same name.
sys.path.insert(0, str(exporting.HERE.parent / "jupyter" / "notebook"))
import notebook  # noqa: E402

TOOLS = pathlib.Path(shell.SOURCE_DIR, "build")
PROMTOOL = TOOLS / "prometheus" / "usr" / "bin" / "promtool"
OTLP_PYTHON = TOOLS / "otlp" / "bin" / "python"
CRAWL = "sys.collect([spawn main(seed)])"


def run(*command, text=""):
    return subprocess.run(command, input=text, capture_output=True, text=True,
                          timeout=120 * shell.PATIENCE, check=False)


class ToolTest(exporting.ExportTest):
    def output_of(self, done):
        self.assertEqual(done.returncode, 0, done.stderr[-2000:])
        return done.stdout

    def definitions_of_figure2(self):
        return self.figure2().partition("s,r = ")[0]

    def export_figure2(self):
        spans = self.export(
            self.definitions_of_figure2()
            + f"spans = sys.spans(() => {CRAWL})", *self.three_agents())
        self.assertGreater(len({span["node"] for span in spans}), 2)
        return spans


@unittest.skipUnless(PROMTOOL.exists(), "needs prometheus")
class Promtool(ToolTest):
    def check(self, text):
        return run(PROMTOOL, "check", "metrics", text=text)

    def test_made_up_rows(self):
        text = self.made_up_metrics(150)
        self.output_of(self.check(text))
        self.assertNotEqual(self.check(text.replace('\\"', '"')).returncode, 0)

    def test_the_route_after_figure2_on_three_agents(self):
        served = self.serve(
            self.definitions_of_figure2()
            + f"_ = {CRAWL}\nnet.serve({{sys}}).wait()", *self.three_agents())
        served.get("/node")
        text = served.get("/metrics").text
        self.assertEqual(text.count("\nm31_node_up{"), 4)
        self.assertIn("\nm31_http_requests_total{", text)
        self.output_of(self.check(text))


@unittest.skipUnless(OTLP_PYTHON.exists(), "needs opentelemetry-proto")
class OtlpSchema(ToolTest):
    def load(self, text):
        return run(OTLP_PYTHON, exporting.HERE / "load_otlp.py", text=text)

    def test_the_golden_file(self):
        text = (exporting.HERE / "golden" / "otlp.jsonl").read_text("utf-8")
        self.assertEqual(len(json.loads(self.output_of(self.load(text)))), 15)
        self.assertIn("linked",
                      self.load(text.replace("links", "linked")).stderr)

    def test_figure2_on_three_agents_is_one_causal_tree(self):
        count = len(self.export_figure2())
        spans = {span["id"]: span for span in json.loads(
            self.output_of(self.load(self.read("otlp.jsonl"))))}
        self.assertEqual(len(spans), count)
        self.assertEqual(len({span["trace"] for span in spans.values()}), 1)
        self.assertTrue(any(span["links"] for span in spans.values()))
        roots = set()
        for span in spans.values():
            for cause in span["links"]:
                self.assertLessEqual(spans[cause]["end"], span["end"])
            while span["parent"]:
                span = spans[span["parent"]]
            roots.add(span["id"])
        self.assertEqual(len(roots), 1)


@unittest.skipUnless(shutil.which("node"), "needs nodejs")
@unittest.skipUnless(shutil.which("npm"), "needs npm")
class DevTools(ToolTest):
    def load(self, path):
        modules = notebook.install_packages(TOOLS) + "/node_modules"
        return json.loads(self.output_of(
            run("node", exporting.HERE / "load_trace.mjs", modules, path)))

    def test_the_golden_file(self):
        self.assertEqual(
            self.load(exporting.HERE / "golden" / "perfetto.json"),
            {"slices": {"here": [2, 4, 7, 12, 13], "big": [9, 14, 15]},
             "arrows": [[7, 12]]})

    def test_figure2_on_three_agents(self):
        spans = self.export_figure2()
        loaded = self.load(self.path("perfetto.json"))
        self.assertCountEqual(
            [each for ids in loaded["slices"].values() for each in ids],
            [span["id"] for span in spans
             if span["kind"] in exporting.ON_THREADS])
        self.assertCountEqual(
            loaded["arrows"],
            [[span["cause"], span["id"]] for span in spans if span["cause"]])


if __name__ == "__main__":
    unittest.main()
