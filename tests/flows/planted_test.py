#!/usr/bin/python3
"""The generated cuts of cuts_test.py find each planted bug, and an exchange
reports one that loses or repeats records."""
import os
import subprocess
import sys
import unittest

from cuts_test import difference, shell
import bugs

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "constellation"))
import exchanges  # noqa: E402

PLANTED = os.path.join(shell.BUILD_DIR, "m31sh_planted")


class Planted(unittest.TestCase):
    @unittest.skipUnless(shell.RELEASE, "only the release build has bugs")
    def test_each_bug_is_found(self):
        for name in bugs.BUGS:
            self.assertTrue(any(difference(number, PLANTED, M31_PLANTED=name)
                                for number in range(3000)), name)


@unittest.skipUnless(shell.RELEASE, "only the release build has bugs")
class PlantedInExchange(exchanges.ExchangeTest):
    def test_each_bug_ends_the_flow_with_an_error(self):
        self.local("a")
        self.local("b")
        trips = exchanges.TRIPS
        for code in (exchanges.SUMMARY + " | count",
                     trips + ' | sortBy(.km) | host.save("o.csv")',
                     f"{trips} | joinBy({trips}, .id) | count"):
            for name in (*bugs.EXCHANGE_BUGS, ""):
                done = subprocess.run(
                    [PLANTED, *self.arguments(code)], cwd=self.folder,
                    env=self.environment | self.small | {"M31_PLANTED": name},
                    capture_output=True, text=True, timeout=60)
                with self.subTest(name, code=code):
                    self.assertEqual(
                        (done.returncode, "entered a stage" in done.stderr),
                        (1, True) if name else (0, False), done.stderr)
                    if name:
                        self.assertEqual(done.stdout, "")


if __name__ == "__main__":
    unittest.main()
