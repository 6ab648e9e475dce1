#!/usr/bin/python3
"""Where the kernel really refuses a jail, the error names the cause. The
obstacles are built as containers build them, in namespaces of the test."""
import os
import shutil
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

JAIL = os.path.join(shell.BUILD_DIR, "m31-jail")
# Root without capabilities may not map user 0, so this is another user.
AS_USER = "unshare --map-user=7 --map-group=7"


@unittest.skipUnless(shutil.which("unshare"), "needs util-linux")
@unittest.skipUnless(shell.RELEASE and not shell.ATTACHED,
                     "only the release build runs without a whole /proc")
class Refusals(shell.ShellTest):
    def setUp(self):
        super().setUp()
        if not jail.is_here(shell.SHELL):
            self.skipTest("this machine refuses the jail by itself")

    def refusal_after(self, script):
        done = subprocess.run(
            ["unshare", "-Urm", "sh", "-ec", f'{script} "$@"', "sh",
             shell.SHELL, "-c", 'sh("true")'], env=self.environment, text=True,
            cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True,
            timeout=60 * shell.PATIENCE)
        self.assertIn(jail.REFUSAL, done.stderr)
        self.assertIn(jail.WITHOUT, done.stderr)
        return done.stderr

    def test_a_masked_file_in_proc(self):
        self.assertRegex(
            self.refusal_after(f"mount -B /dev/null /proc/uptime; {AS_USER}"),
            r"cannot mount /proc: .*\(parts of /proc are masked")

    def test_a_chroot(self):
        self.assertIn("(m31 runs in a chroot", self.refusal_after("""
            mkdir new
            for each in /*; do
              if [ -L "$each" ]; then cp -P "$each" new
              elif [ -d "$each" ]; then
                mkdir "new$each"; mount -R "$each" "new$each" || :
              fi
            done
            /usr/sbin/chroot new"""))

    def test_a_seccomp_filter_that_forbids_namespaces(self):
        # A jail has such a filter itself.
        done = self.run_shell(
            "-c", f"""sh("{shell.SHELL} -c 'sh(\\"true\\")'")""")
        self.assertIn("(a seccomp filter forbids", done.complaint)


class Profile(unittest.TestCase):
    def profile(self, *path):
        return subprocess.check_output([JAIL, "--apparmor-profile", *path],
                                       text=True)

    def test_it_is_for_the_program_that_prints_it(self):
        self.assertEqual(self.profile(), self.profile(os.path.realpath(JAIL)))
        self.assertIn("\n  userns,\n", self.profile())

    def test_a_path_cannot_become_a_pattern_or_a_rule(self):
        self.assertIn(r'm31-jail "/a\x2a\x20\x22\x0a\x40\x7bb/c" flags',
                      self.profile('/a* "\n@{b/c'))


if __name__ == "__main__":
    unittest.main()
