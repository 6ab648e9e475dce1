"""The demo runs on agents, survives the loss of one, and checks its work."""
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


@unittest.skipUnless(shell.RELEASE, "its input is large")
class Demo(unittest.TestCase):
    def test_the_demo_succeeds(self):
        done = subprocess.run(
            [sys.executable, "-B",
             os.path.join(os.path.dirname(__file__), "demo.py"), "--build",
             shell.BUILD_DIR], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("\nCHECKED: "), 4)
        self.assertRegex(done.stdout, r"killed the agent \w+ with SIGKILL")
        self.assertRegex(done.stdout, r"has 3 copies, .*`failures: 2` as ok")
        words = re.search(r"CHECKED: all (\S+) words", done.stdout)[1]
        spread = re.search(r"spread over the agents: (.*)\.", done.stdout)[1]
        records = [int(each.split()[1].replace(",", ""))
                   for each in spread.split(", ")]
        self.assertEqual(sum(records), 3 * int(words.replace(",", "")))
        self.assertLess(max(records), sum(records) / 3)
        self.assertRegex(done.stdout, r"\w+ read \S+ MB itself")
        self.assertRegex(done.stdout, r"whole store:\n +[\d,]+  the\n")
        corpus_mb, disk_mib = re.search(
            r"takes (\S+) MB of text, .* --disk (\d+)MB", done.stdout).groups()
        self.assertGreater(float(corpus_mb) * 1e6, int(disk_mib) << 20)
        shares = re.search(r"two copies: (.*)", done.stdout)[1]
        held_mb = [float(each) for each in re.findall(r"(\S+) MB", shares)]
        self.assertLess(max(held_mb) * 1e6, int(disk_mib) << 20)
        self.assertGreater(sum(held_mb), 2 * float(corpus_mb) - 1)
        stored = done.stdout.split("\nCHECKED: ")[2]
        self.assertIn(
            "--store shared -c 'fs.files(\"/corpus/*.txt\") | words | lower"
            " | freq | top(10)'", stored)
        self.assertGreater(stored.count(" MB itself"), 1, stored)


if __name__ == "__main__":
    unittest.main()
