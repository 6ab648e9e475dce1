#!/usr/bin/python3
"""Random notebooks agree with their model, at the prompt and in Jupyter.

  M31_BUILD_DIR=DIR [M31_SEED=N] [M31_TEST_ROUNDS=N] notebooks_test.py

constellation/durable_names_test.py runs one in a session that is killed."""
import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "jupyter"))
import kernel_client  # noqa: E402
import notebooks  # noqa: E402
import prompts  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 400 // shell.SLOW)
CELLS = 25


class Notebooks(shell.ShellTest):
    def compare(self, number, run):
        typed = []
        notebook = notebooks.Notebook(seeds.generator("notebook", number))
        for cell in notebook.cells(CELLS):
            typed.append(cell.code)
            output = run(cell)
            report = "\n\n".join([f"notebook {number}", *typed, output])
            self.assertEqual(notebooks.values_in(output), cell.printed, report)
            self.assertNotRegex(output, r"error: (?!DivideByZero|Interrupt)",
                                report)

    def test_at_the_prompt(self):
        for number in range(ROUNDS):
            process = self.start("--no-config", "-i", stdin=subprocess.PIPE,
                                 stderr=subprocess.STDOUT)
            prompt = prompts.Prompt(process)

            def run(cell):
                ending = b"\n\n" if "\n" in cell.code else b"\n"
                process.stdin.write(cell.code.encode() + ending)
                process.stdin.flush()
                before = ""
                if cell.is_interrupted:
                    before = prompt.read_until(rb"spinning\n")
                    process.send_signal(signal.SIGINT)
                output = before + prompt.read_until(prompts.PROMPT)
                return output.replace("...> ", "")
            self.compare(number, run)
            process.communicate()

    def test_in_jupyter(self):
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        kernel = kernel_client.Kernel(home)
        self.addCleanup(kernel.stop)

        def run(cell):
            if not cell.is_interrupted:
                return kernel.text_of(cell.code)
            request, text = kernel.client.execute(cell.code), ""
            while "spinning" not in text:
                text += kernel_client.text_in([kernel.client.get_iopub_msg(
                    timeout=kernel_client.TIMEOUT_S)])
            kernel.interrupt()
            kernel.outputs_of(request)
            kernel.reply_to(request)
            return text
        for number in range(max(1, ROUNDS // 10)):
            self.compare(ROUNDS + number, run)


if __name__ == "__main__":
    unittest.main()
