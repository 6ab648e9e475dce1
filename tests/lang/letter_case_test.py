#!/usr/bin/python3
"""Case mappings agree with Python's, and streams agree with strings."""
import json
import os
import sys
import unicodedata
import unittest
from collections import Counter

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
from shell import ShellTest  # noqa: E402


class LetterCase(ShellTest):
    def result(self, code, text):
        done = self.code(f"print(toJson({code}))", stdin=text.encode())
        return json.loads(self.assert_ok(done).text)

    def test_every_cased_letter(self):
        letters = [c for c in map(chr, range(0x20000))
                   if unicodedata.category(c) in ("Lu", "Ll", "Lt")]
        found = self.result(
            "[[upper(c), lower(c), title(c), capitalize(c)] for c in stdin]",
            "\n".join(letters))
        self.assertEqual(len(found), len(letters))
        wrong = [(c, got) for c, got in zip(letters, found)
                 if got != [c.upper(), c.lower(), c.title(), c.title()]]
        self.assertEqual(wrong, [])

    def test_streams_agree_with_strings(self):
        rng = seeds.generator()
        pieces = ["Σ", "Σ", "ΣΣ", "Α", "Ε\u0301", "a", "ß", "ﬁ", " ", "-"]
        for rare in ([], ["İ"]):
            text = "".join(rng.choices(pieces + rare, k=40000))
            lower = text.lower()
            whole = "join(list(stdin), \"\")"
            self.assertEqual(
                self.result(f"(s = {whole}; [lower(s), upper(s)])", text),
                [lower, text.upper()])
            self.assertEqual(self.result("stdin | lower | list", text),
                             [lower])
            self.assertEqual(self.result("stdin | upper | list", text),
                             [text.upper()])
            self.assertEqual(
                self.result("stdin | words | lower | freq", text),
                Counter(lower.replace("-", " ").split()))
            self.assertEqual(
                self.result("stdin | lower | split | freq", text),
                Counter(lower.split()))

    def test_a_title_ends_in_a_final_sigma(self):
        self.assert_prints('title("ΟΔΟΣ ΣΑΣ ßa")', "Οδος Σας Ssa")


if __name__ == "__main__":
    unittest.main()
