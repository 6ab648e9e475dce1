#!/usr/bin/python3
"""The manual stays short, each page can be found, and no example escapes the
tests. examples_test.py runs the blocks that are marked `m31`."""
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import shell  # noqa: E402

DOCS = pathlib.Path(shell.SOURCE_DIR, "docs")
BLOCK = re.compile(r"^( *)```([^\n]*)\n(.*?)^\1```$", re.M | re.S)


def words_in(*folders):
    return sum(len(page.read_text().split()) for folder in folders
               for page in DOCS.glob(f"{folder}/*.md"))


def blocks():
    """Yields the page, the mark and the text of each block. The library has
    tests of its own."""
    for page in sorted(DOCS.glob("*/*.md")) + [DOCS.parent / "README.md"]:
        if page.name != "library.md":
            for _, mark, text in BLOCK.findall(page.read_text()):
                yield page.name, mark, text


class Manual(unittest.TestCase):
    def test_the_pages_that_are_read_through_stay_short(self):
        self.assertIn(words_in("learning"), range(1, 5001))
        self.assertLessEqual(words_in("learning", "guides", "operating"),
                             47000)

    def test_the_index_lists_every_page(self):
        listed = re.findall(r"\]\((\w+/[\w-]+\.md)\)",
                            (DOCS / "README.md").read_text())
        self.assertEqual(sorted(listed), sorted(
            str(page.relative_to(DOCS)) for page in DOCS.glob("*/*.md")))

    def test_each_page_has_a_topic_of_its_own_in_help(self):
        names = [page.name for page in DOCS.glob("*/*.md")]
        self.assertEqual(len(names), len(set(names)))

    def test_every_block_names_its_language(self):
        self.assertEqual([(page, text) for page, mark, text in blocks()
                          if not mark], [])

    def test_examples_that_cannot_run_here_pass_the_type_checker(self):
        examples = [(page, text) for page, mark, text in blocks()
                    if mark == "m31 check"]
        self.assertGreater(len(examples), 5)
        for page, text in examples:
            with self.subTest(page):
                done = subprocess.run(
                    [shell.SHELL, "check", "-"], input=text, text=True,
                    capture_output=True, timeout=60 * shell.PATIENCE,
                    check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
