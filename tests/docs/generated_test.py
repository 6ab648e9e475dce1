#!/usr/bin/python3
"""The man pages and the completions match the options of m31sh, m31d and
m31-kernel, and the grammars for editors match the lexer."""
import pathlib
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "packaging"), str(ROOT / "tests/support")]
import generate  # noqa: E402
import grammars  # noqa: E402
import shell  # noqa: E402


class Generated(unittest.TestCase):
    def test_generated_files_are_current(self):
        files = grammars.generated() | generate.generated(shell.BUILD_DIR)
        for path, text in files.items():
            self.assertEqual(path.read_text(), text,
                             f"{path.name} is outdated: run ./m31 generate")


if __name__ == "__main__":
    unittest.main()
