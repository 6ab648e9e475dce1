#!/usr/bin/python3
"""Tests get their seeds and their waits from tests/support alone."""
import os
import re
import sys
import unittest
from unittest import mock

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import share  # noqa: E402
import tree  # noqa: E402

CPP = r"random_device|rngSeed|sleep_for\(|\busleep\("
PYTHON = (r"SystemRandom|os\.urandom|random\.Random\(\)|^ +time\.sleep\([^{]|"
          r"(?<![\w.])random\.(random|rand\w+|uniform|choices?|shuffle|sample|"
          r"getrandbits)\(")
RULES = {".cc": CPP, ".h": CPP, ".py": PYTHON}
# The last ones are slow servers, a progress display and a watchdog.
EXEMPT = ("tests/support/", "tests/bench/", "tests/architecture/",
          "tests/demo/mirror.py", "tests/runtime/drivers/http/fault_server.py",
          "tests/demo/demo.py", "tests/fuzz/programs_fuzz.cc")


def breaks_a_rule(path, line):
    rule = RULES.get(os.path.splitext(path)[1])
    return bool(rule and re.search(rule, line))


class Determinism(unittest.TestCase):
    def test_no_test_draws_a_seed_or_sleeps_by_itself(self):
        wrong = [f"{path}:{number}: {line.strip()}"
                 for path, text in tree.text_files()
                 if path.startswith("tests/") and not path.startswith(EXEMPT)
                 for number, line in enumerate(text.splitlines(), 1)
                 if breaks_a_rule(path, line)]
        self.assertFalse(wrong, "tests/README.md shows what to use instead")

    @mock.patch.dict(os.environ, clear=True)
    def test_a_new_program_does_not_change_the_rest_of_a_share(self):
        programs = [(f"program {number}", "") for number in range(2000)]
        before = share.share_of(programs[1:], 4, "programs")
        after = share.share_of(programs, 4, "programs")
        self.assertIn(after, (before, programs[:1] + before))
        self.assertAlmostEqual(len(before), 500, delta=125)

    @mock.patch.dict(os.environ, clear=True)
    def test_paths_are_sampled_by_their_whole_name(self):
        paths = [f"tests/{number}.m31" for number in range(2000)]
        self.assertAlmostEqual(len(share.share_of(paths, 4, "files")), 500,
                               delta=125)

    def test_the_rules_can_fail(self):
        for path, line in [("a.cc", "auto seed = std::random_device{}();"),
                           ("a.cc", "std::this_thread::sleep_for(20ms);"),
                           ("a.py", "seed = random.randrange(1 << 32)"),
                           ("a.py", "    time.sleep(0.2)")]:
            self.assertTrue(breaks_a_rule(path, line), line)
        self.assertFalse(breaks_a_rule("a.py", "random.Random(1).random()"))


if __name__ == "__main__":
    unittest.main()
