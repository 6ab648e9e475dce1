#!/usr/bin/python3
"""Live streams and external programs in a notebook."""
import pathlib
import unittest

from kernel_client import TIMEOUT_S, KernelCase, shell

import live_example


class Live(KernelCase):
    def test_the_example_of_the_cookbook_shows_tables(self):
        log = pathlib.Path(self.home.path, "app.log")
        cell = self.kernel.client.execute(live_example.code(log))
        for status in 200, 404:
            live_example.add_request(log, status)
            shown = {}
            while str(status) not in shown.get("text/plain", ""):
                message = self.kernel.client.get_iopub_msg(timeout=TIMEOUT_S)
                shown = message["content"].get("data", {})
            self.assertIn("<table", shown["text/html"])
        self.kernel.interrupt()
        self.assertEqual(
            self.kernel.reply_to(cell)["content"]["ename"], "Interrupted"
        )
        self.assertEqual(self.kernel.text_of("len(fibrils())"), "1\n")

    def test_a_slow_flow_shows_its_line(self):
        self.kernel.run(
            'host.write("slow.csv", "n\\n" + repeat("1\\n", 9999))')
        kernel = self.fresh()
        kernel.begin('files("slow.csv") | csv | each(_ => sys.sleep(10ms))')
        shown = ""
        while "line " not in shown:
            shown = str(kernel.client.get_iopub_msg(timeout=TIMEOUT_S))
        self.assertRegex(shown, r"line [1-9]\d+, \d+ s")

    def test_an_interrupt_lets_a_program_clean_up(self):
        target = pathlib.Path(self.home.path, "target")
        command = (
            f"trap 'sleep 0.2; rm {target}; exit' INT; : > {target}; while :;"
            " do sleep 0.01; done"
        )
        cell = self.kernel.client.execute(f'sh("{command}", jail: False)')
        shell.eventually(target.exists, "the program starts")
        self.kernel.interrupt()
        self.kernel.reply_to(cell)
        self.assertFalse(target.exists())


if __name__ == "__main__":
    unittest.main()
