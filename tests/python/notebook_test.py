#!/usr/bin/python3
"""`%%m31` in a real IPython kernel."""
import os
import unittest

from jupyter_client.manager import start_new_kernel

from python_case import ROOT, PythonTest, shell


class Notebook(PythonTest):
    def setUp(self):
        super().setUp()
        os.environ["PYTHONPATH"] = str(ROOT / "python")
        self.kernel, self.client = start_new_kernel(kernel_name="python3")
        self.addCleanup(self.kernel.shutdown_kernel, now=True)
        self.addCleanup(self.client.stop_channels)
        self.cell("%load_ext m31\nimport m31, pandas")

    def cell(self, code, on_output=lambda content: None):
        """Returns the last content of each type of message."""
        contents = {}

        def keep(message):
            contents[message["msg_type"]] = message["content"]
            on_output(message["content"])
        self.client.execute_interactive(
            code, output_hook=keep, stop_on_error=False,
            timeout=60 * shell.PATIENCE)
        return contents

    def result(self, code, mime="text/plain"):
        return self.cell(code)["execute_result"]["data"][mime]

    def test_cells_share_a_session_and_exchange_tables(self):
        self.cell("df = pandas.DataFrame({'n': [1, 2, 3]}); least = 2")
        self.cell("%%m31 -i df,least\nfn big(r): r.n >= least")
        self.cell("%%m31 -o top\ntop = df | filter(big)")
        self.assertEqual(self.result("list(top.n)"), "[2, 3]")
        self.assertIn("<table", self.result("%%m31\ntop", "text/html"))
        self.assertIn("<svg",
                      self.result("%%m31\nplot([1, 2])", "image/svg+xml"))
        self.cell("other = m31.connect(); other.run('least = 7')")
        self.assertEqual(self.result("%%m31 -s other\nleast"), "7")

    def test_errors(self):
        lines = self.cell("%%m31\n[1][2]")["error"]["traceback"]
        self.assertRegex(lines[0], r"^<run 1>:2:1: error: IndexError")
        self.assertIn("Python has no variable `absent`",
                      self.cell("%%m31 -i absent\n1")["stream"]["text"])

    def test_a_long_cell_shows_progress_and_can_be_interrupted(self):
        seen = []

        def interrupt_at_progress(content):
            if "1 of 2" in str(content.get("data")) and not seen:
                seen.append(content)
                self.kernel.interrupt_kernel()
        self.cell("%%m31\nkept = 31")
        contents = self.cell(
            '%%m31\n[0, 999] | parallel(python.function("time", "sleep"),'
            " jobs: 1)", interrupt_at_progress)
        self.assertEqual(contents["error"]["ename"], "KeyboardInterrupt")
        self.assertEqual(contents["update_display_data"]["data"],
                         {"text/plain": ""})
        self.await_no()
        self.assertEqual(self.result("%%m31\nkept"), "31")


if __name__ == "__main__":
    unittest.main()
