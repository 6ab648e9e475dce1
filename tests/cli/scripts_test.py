#!/usr/bin/python3
"""What scripts need of their machine: arguments, files, quoting, the zone."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from shell import ShellTest  # noqa: E402


class Scripts(ShellTest):
    def test_arguments(self):
        script = self.write("a.m31", "print(sys.args())")
        self.assertEqual(self.run_shell(script, "-c", "", "ä b").text,
                         '["-c", "", "ä b"]\n')
        self.assertEqual(self.run_shell("-c", "sys.args()", "--", "-x").text,
                         "-x\n")

    def test_files_are_made_measured_and_removed(self):
        os.utime(self.write("old", "ä"), ns=(0, 86_400_500_000_000))
        self.assert_prints("""for i in 0..2: host.mkdir("a/b")
sys.gather([spawn (() => host.append("a/b/log", "line\\n"))() for i in 0..20])
print(host.size("a/b/log"), host.size("old"), host.mtime("old"))""",
                           "100 2 1970-01-02T00:00:00.5Z")
        self.assert_fails(self.code('host.remove("a")'), "not empty")
        self.assert_fails(self.code('host.mkdir("old")'), "old")
        self.assert_fails(self.code('host.append("/dev/full", "x")'), "space")
        self.assert_ok(self.code('["a/b/log", "a/b"] | each(host.remove)'))
        self.assertEqual(os.listdir(self.path("a")), [])

    def test_a_sandbox_holds_for_every_change(self):
        kept = self.write("kept", "x")
        for box in ("sandbox({host: host.readonly()})",
                    'sandbox({host: host.only("/elsewhere/**")})',
                    'sandbox({host}); box.on("host.write", (p, t) => None)'):
            for call in ('append(p, "y")', 'mkdir(p + "2")', "remove(p)"):
                code = f'box = {box}\nbox.run(p => host.{call}, ["{kept}"])'
                self.assert_fails(self.code(code), "Denied")
        box = f'sandbox({{host: host.readonly().only("{kept}")}})'
        self.assert_prints(f'{box}.run(() => host.size("{kept}"))', "1")

    def test_quoted_words_stay_words(self):
        words = ["it's", "$(echo no) `x` *", "", "a\nb\\"]
        done = self.run_shell("-c", "print(sh.quote(sys.args()))", *words)
        said = subprocess.check_output("printf '%s|' " + done.text, shell=True)
        self.assertEqual(said.decode().split("|")[:-1], words)

    def test_a_rule_in_tz(self):
        code = ("print([time.at(2025, m, 20, zone: host.timeZone()).offset() "
                "for m in [1, 3, 7]])")
        for rule, offsets in (("AAA-2BBB,M3.5.0,M10.5.0/3", "[2h, 2h, 3h]"),
                              ("AAA5BBB", "[-5h, -4h, -4h]"),
                              ("UTC+3", "[-3h, -3h, -3h]")):
            self.assert_prints(code, offsets, TZ=rule)


if __name__ == "__main__":
    unittest.main()
