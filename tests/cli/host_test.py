#!/usr/bin/python3
"""Files of this machine by pattern."""
import os
import shutil
import stat
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402


class Host(shell.ShellTest):
    def make(self, *paths):
        for path in paths:
            whole = os.path.join(self.folder, "tree", path)
            os.makedirs(os.path.dirname(whole), exist_ok=True)
            with open(whole, "w", encoding="utf-8") as file:
                file.write(path)

    def found(self, pattern):
        done = self.assert_ok(self.code(f'host.list("tree/{pattern}")'))
        return [line.removeprefix("tree/") for line in done.text.split()]

    def test_any_number_of_folders(self):
        self.make("a.txt", "b.md", "x/a.txt", "x/y/z/a.txt", "x/y/b.txt", ".hidden/a.txt", "odd[1]/a.txt")
        os.symlink("..", os.path.join(self.folder, "tree", "x", "loop"))
        self.assertEqual(self.found("**/a.txt"), ["a.txt", "odd[1]/a.txt", "x/a.txt", "x/y/z/a.txt"])
        self.assertEqual(self.found("x/**/*.txt"), ["x/a.txt", "x/y/b.txt", "x/y/z/a.txt"])
        self.assertEqual(self.found("x/**"), ["x/a.txt", "x/y/b.txt", "x/y/z/a.txt"])
        self.assertEqual(self.found("**/y/**/a.*"), ["x/y/z/a.txt"])
        self.assertEqual(self.found("**/none"), [])
        self.assertEqual(self.found("*.{txt,md}"), ["a.txt", "b.md"])


class Writes(shell.ShellTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("out"))

    def write_out(self, text, name="out/a", **options):
        self.assert_ok(self.code(f'host.write("{name}", "{text}")', **options))

    def read_out(self, name="out/a"):
        with open(self.path(name), "rb") as file:
            return file.read()

    def test_one_that_is_killed_leaves_the_old_file_and_no_part_of_the_new(self):
        copies, chance = 0, seeds.generator()
        size = 1_000_000 if shell.TORMENT else 40_000_000
        for old in None, b"old":
            for _ in range(4):
                shutil.rmtree(self.path("out"))
                os.mkdir(self.path("out"))
                if old:
                    self.write("out/a", old)
                process = self.start("-c", f'text = "x" | repeat({size})\nprint("now")\nwhile True: host.write("out/a", text)')
                self.assertEqual(process.stdout.readline(), b"now\n")
                shell.let_time_pass(chance.uniform(0, 0.05) * shell.SLOW)
                process.kill()
                process.wait()
                self.await_end_of_sessions()
                left = os.listdir(self.path("out"))
                # No system call replaces a file by a nameless one: between link and rename, the whole new file has another name.
                for aside in set(left) - {"a"}:
                    self.assertEqual(len(self.read_out("out/" + aside)), size)
                    left.remove(aside)
                    copies += 1
                self.assertLessEqual(copies, 3)
                self.assertIn(left, [["a"]] if old else [[], ["a"]])
                if left:
                    self.assertIn(len(self.read_out()), [size, len(old or b"x" * size)])

    def test_what_a_file_is_stays(self):
        self.write("out/a", "old")
        os.chmod(self.path("out/a"), 0o751)
        if os.geteuid() == 0:
            os.chown(self.path("out/a"), 65534, 65534)
        before = os.stat(self.path("out/a"))
        os.symlink("a", self.path("out/link"))
        os.symlink("new", self.path("out/dangling"))
        self.write_out("one")
        self.assertEqual(self.read_out(), b"one")
        self.write_out("two", "out/link")
        self.write_out("three", "out/dangling")
        self.assertEqual([self.read_out(), self.read_out("out/new")], [b"two", b"three"])
        self.assertTrue(os.path.islink(self.path("out/link")) and os.path.islink(self.path("out/dangling")))
        after = os.stat(self.path("out/a"))
        self.assertEqual([after.st_mode, after.st_uid, after.st_gid], [before.st_mode, before.st_uid, before.st_gid])
        self.assertEqual(sorted(os.listdir(self.path("out"))), ["a", "dangling", "link", "new"])

    def test_a_new_file_has_the_rights_that_the_umask_leaves(self):
        before = os.umask(0o027)
        self.addCleanup(os.umask, before)
        self.write_out("x")
        self.assertEqual(stat.S_IMODE(os.stat(self.path("out/a")).st_mode), 0o640)

    def test_standard_output_goes_on_behind_it(self):
        with open(self.path("out/a"), "wb") as out:
            process = self.start("-c", 'host.write("/dev/stdout", "first\\n"); print("second")', stdout=out)
            self.assertEqual(process.wait(timeout=60 * shell.PATIENCE), 0)
        self.assertIn(b"second", self.read_out())

    @unittest.skipIf(shell.SANITIZED, "sanitizers read /proc")
    @unittest.skipUnless(shutil.which("unshare"), "needs util-linux")
    @unittest.skipIf(shell.ATTACHED, "an agent needs /proc")
    def test_where_every_file_has_a_name(self):
        """Without /proc a file without a name cannot get one."""
        hidden = ["unshare", "-m"] + ([] if os.geteuid() == 0 else ["-Ur"]) + ["sh", "-c", 'mount -t tmpfs none /proc && exec "$0" "$@"']
        if subprocess.run([*hidden, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            self.skipTest("needs namespaces")
        self.write("out/a.m31-unfinished", "left by one that was killed")
        for text in "new", "replaced":
            subprocess.run([*hidden, shell.SHELL, "-c", f'host.write("out/a", "{text}")'], cwd=self.folder, env=self.environment, check=True,
                           timeout=60 * shell.PATIENCE)
            self.assertEqual(self.read_out(), text.encode())
            self.assertEqual(os.listdir(self.path("out")), ["a"])
        self.assertEqual(stat.S_IMODE(os.stat(self.path("out/a")).st_mode) & 0o600, 0o600)


if __name__ == "__main__":
    unittest.main()
