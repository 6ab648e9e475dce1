#!/usr/bin/python3
"""Links between the pages of this repository lead somewhere."""
import functools
import os
import re
import sys
import unittest

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(TESTS, "architecture"))
import tree  # noqa: E402

FENCED = re.compile(r"^ *```.*?^ *```", re.DOTALL | re.MULTILINE)
INLINE = re.compile(r"`[^`\n]*`")
LOCAL_LINK = re.compile(r"\]\((?![a-z]+:)([^)\s]+)\)")


@functools.cache
def anchors(text):
    headings = re.findall(r"^#+ (.*)", FENCED.sub("", text), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", each).lower().replace(" ", "-")
            for each in headings}


def broken_links(path, text):
    for link in LOCAL_LINK.findall(INLINE.sub("", FENCED.sub("", text))):
        name, _, anchor = link.partition("#")
        target = os.path.join(tree.ROOT, os.path.dirname(path), name)
        if not os.path.exists(target):
            yield link
        elif anchor:
            page = tree.read(target).decode() if name else text
            if anchor not in anchors(page):
                yield link


class Links(unittest.TestCase):
    def test_every_link_leads_somewhere(self):
        broken = [f"{path}: {link}" for path, text in tree.text_files()
                  if path.endswith(".md") for link in broken_links(path, text)]
        self.assertEqual(broken, [])

    def test_the_rule_can_fail(self):
        text = ("# A `b`\n[`x`](gone.h) [x](tour.md#gone) [x](#gone)\n"
                "[x](tour.md) [x](#a-b) [x](https://a.example) `f[T](x)`")
        self.assertEqual(list(broken_links("docs/learning/a.md", text)),
                         ["gone.h", "tour.md#gone", "#gone"])


if __name__ == "__main__":
    unittest.main()
