#!/usr/bin/python3
"""The summary of `./m31 test` counts what ctest and unittest really print."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402
import summary  # noqa: E402

CASES = """
import unittest
class Some(unittest.TestCase):
    def test_passes(self): pass
    def test_passes_too(self): pass
    @unittest.skip("needs duckdb")
    def test_is_skipped(self): "It has a description."
unittest.main(argv=["cases", "-v"])
"""


class Summary(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.folder = pathlib.Path(folder)

    def summarise(self, *programs, provided=""):
        """Runs Python programs as tests. Returns the status and the lines."""
        (self.folder / "provided").write_text(provided)
        (self.folder / "CTestTestfile.cmake").write_text("".join(
            f"add_test(t{number} {sys.executable} -c [=[{program}]=])\n"
            for number, program in enumerate(programs)))
        subprocess.run(["ctest", "--output-junit", "release.xml"],
                       cwd=self.folder, capture_output=True, check=False)
        done = subprocess.run([summary.__file__, self.folder], text=True,
                              stdout=subprocess.PIPE, check=False)
        return done.returncode, done.stdout.splitlines()

    def test_cases_and_skips_are_counted(self):
        status, lines = self.summarise(CASES, "print('5 passed, 0 failed')",
                                       "pass", provided="tmux")
        self.assertEqual(status, 0)
        self.assertEqual(lines[-2:], ["    1  t0 (release): needs duckdb",
                                      "8 passed, 0 failed, 1 skipped"])

    def test_a_skip_of_what_the_tier_provides_is_a_failure(self):
        status, lines = self.summarise(CASES, provided="tmux duckdb")
        self.assertEqual(status, 1)
        self.assertEqual(lines[-1], "2 passed, 1 failed, 0 skipped")
        self.assertIn("t0 (release): it needs duckdb", lines[-2])

    def test_failed_cases_are_counted(self):
        status, lines = self.summarise(CASES.replace(": pass", ": 1 / 0"))
        self.assertEqual(status, 1)
        self.assertEqual(lines[-1], "0 passed, 2 failed, 1 skipped")
        self.assertIn("  ./m31 test release t0", lines)

    def test_a_crash_after_the_counts_is_a_failure(self):
        status, lines = self.summarise(
            "import os; print('5 passed, 0 failed', flush=True); os._exit(3)")
        self.assertEqual(status, 1)
        self.assertEqual(lines[-1], "4 passed, 1 failed, 0 skipped")

    def test_a_build_that_failed_is_a_failure(self):
        (self.folder / "torment.xml").touch()
        status, lines = self.summarise("pass")
        self.assertEqual(status, 1)
        self.assertEqual(lines[-1], "1 passed, 1 failed, 0 skipped")

    def test_the_ten_slowest_tests_are_listed(self):
        _, lines = self.summarise(*["pass"] * 12)
        times = [float(line.split()[0]) for line in lines[1:-1]]
        self.assertEqual(len(times), 10)
        self.assertEqual(times, sorted(times, reverse=True))

    def test_the_cases_of_catch_are_counted(self):
        program = os.path.join(shell.BUILD_DIR, "m31_tests_kernel")
        tests = [program, "-#", "[#arena_test]"]
        report = subprocess.check_output([*tests, "-r", "xml"], text=True)
        cases = report.count("<TestCase ")
        output = subprocess.check_output(tests, text=True)
        self.assertGreater(cases, 1)
        self.assertEqual(summary.count_cases(output), (cases, 0))


if __name__ == "__main__":
    unittest.main()
