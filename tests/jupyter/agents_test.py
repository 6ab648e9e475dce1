#!/usr/bin/python3
"""A kernel starts an agent through ssh, and its flows run there."""
import os
import pathlib
import unittest

import kernel_client


class ThroughSsh(kernel_client.KernelCase):
    def setUp(self):
        folder = pathlib.Path(self.home.path)
        agent = os.path.join(os.path.dirname(kernel_client.KERNEL), "m31d")
        (folder / "ssh").write_text(f"echo m31:ready; exec '{agent}' --stdio")
        (folder / "a.csv").write_text(
            "n\n" + "".join(f"{n}\n" for n in range(100_000)))
        self.kernel = self.fresh(
            M31_SSH=f"/bin/sh {folder}/ssh", XDG_RUNTIME_DIR=str(folder),
            M31_PLACE="agents", M31_SPLIT_BYTES="20000")

    def test_a_flow_runs_on_the_agent(self):
        _, outputs = self.kernel.run(":connect ssh:far")
        self.assertEqual([each["content"] for each in outputs],
                         [{"name": "stdout", "text": "[connected to far]\n"}])
        flow = 'files("a.csv") | csv | map(.n) | sum'
        self.assertEqual(self.kernel.text_of(flow), "4999950000\n")
        self.assertRegex(self.kernel.text_of(f"explain({flow}, run: True)"),
                         r"[1-9]\d* splits on far")


if __name__ == "__main__":
    unittest.main()
