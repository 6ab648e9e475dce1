#!/usr/bin/python3
"""How DuckDB is fetched, with a script in the place of npm."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Fetching(unittest.TestCase):
    def assert_not_fetched(self, npm, reason, machine="x86_64"):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        if npm:
            (folder / "npm").write_text("#!/bin/sh\n" + npm)
            (folder / "npm").chmod(0o755)
        done = subprocess.run(
            [sys.executable, ROOT / "packaging/fetch_duckdb.py", machine,
             folder / "out"], env={**os.environ, "PATH": str(folder)},
            text=True, capture_output=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr,
                         f"^m31: DuckDB was not fetched: .*{reason}.*\n$")
        self.assertFalse((folder / "out").exists())

    def test_a_package_with_another_hash_is_not_unpacked(self):
        self.assert_not_fetched("echo other >a.tgz", "SHA-256 hash")

    def test_without_a_network(self):
        self.assert_not_fetched("echo ENOTFOUND >&2; exit 1", "ENOTFOUND")

    def test_without_npm(self):
        self.assert_not_fetched(None, "npm is not installed")

    def test_on_another_architecture(self):
        self.assert_not_fetched(None, "riscv64", machine="riscv64")


if __name__ == "__main__":
    unittest.main()
