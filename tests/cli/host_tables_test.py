#!/usr/bin/python3
"""`host.ls`, `host.processes`, `host.rename`, and `ps` in a jail."""
import json
import os
import pwd
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

USER = pwd.getpwuid(os.geteuid()).pw_name


class HostTablesTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        os.makedirs(self.path("d/sub [1]"))
        os.utime(self.write("d/a", "12345"), (0, 1_700_000_000))
        os.chmod(self.path("d/a"), 0o640)
        os.symlink("nowhere", self.path("d/link"))
        self.write("d/.hidden", "")
        self.write("d/sub [1]/b", "b")

    def value(self, code):
        return json.loads(self.assert_ok(self.code(f"toJson({code})")).text)

    def test_files(self):
        rows = self.value('host.ls("d")')
        self.assertEqual(rows[0], {
            "path": "d/a", "kind": "file", "size": 5, "user": USER,
            "modified": "2023-11-14T22:13:20Z", "mode": "640"})
        self.assertEqual([r["kind"] for r in rows], ["file", "link", "folder"])
        for pattern, paths in {
                "d/s*": ["d/sub [1]"], "d/sub [1]": ["d/sub [1]/b"],
                "d/**/b": ["d/sub [1]/b"], "d/.*": ["d/.hidden"],
                "d/x*": []}.items():
            self.assertEqual(self.value(f'host.ls("{pattern}") | map(.path)'),
                             paths)
        self.assert_fails(self.code('host.ls("x")'), "NotFound")

    def test_processes(self):
        os.symlink("/bin/cat", self.path("a) (b"))
        child = subprocess.Popen([self.path("a) (b"), "-u"],
                                 stdin=subprocess.PIPE)
        self.addCleanup(shell.end, child)
        rows = {row["pid"]: row for row in self.value("host.processes()")}
        expected = {"parent": os.getpid(), "user": USER, "name": "a) (b",
                    "threads": 1, "command": self.path("a) (b -u")}
        self.assertEqual({key: rows[child.pid][key] for key in expected},
                         expected)
        self.assertGreater(rows[os.getpid()]["memory"], 1 << 20)

    def test_rename(self):
        self.write("old", "")
        self.assert_fails(self.code('host.rename("d/a", "old")'),
                          "replace: True")
        self.assert_fails(self.code('host.rename("old", "d")'), "add its name")
        self.assert_prints('''host.rename("d", "e")
host.rename("e/a", "old", replace: True)
print(host.read("old"), host.exists("e/a"))''', "12345 False")

    def test_sandboxes(self):
        d, outside = self.path("d"), self.write("outside", "")
        only = f'host: host.only("{d}/**")'
        for grant, call in [
                (only, "processes()"), (only, f'ls("{self.folder}")'),
                (only, f'rename("{d}/a", "{outside}2")'),
                (only, f'rename("{outside}", "{d}/b")'),
                (only, f'rename("{d}/link", "{d}/b")'),
                ("host: host.readonly()", 'rename("d/a", "d/b")')]:
            self.assert_fails(
                self.code(f"sandbox({{{grant}}}).run(() => host.{call})"),
                "Denied")
        self.assert_prints(
            f'sandbox({{{only}}}).run(() => (host.rename("{d}/a", "{d}/b"); '
            f'host.ls("{d}/b*")[0].size))', "5")

    def test_renaming_cannot_evade_a_hook(self):
        self.assert_fails(self.code('''box = sandbox({host})
box.on("host.read", path => "")
box.run(() => host.rename("d/a", "d/b"))'''), "Denied")

    def test_ps_in_a_jail_causes_a_warning(self):
        for code, warns in {
                'sh("ps aux | cat")': True, 'sh.run("/bin/pgrep x")': True,
                'sh.lines("LC_ALL=C ps") | count': True,
                '"ps" | sh("grep ps")': False,
                'sh.run("ps", jail: False)': False}.items():
            self.assertEqual("host.processes()" in self.code(code).complaint,
                             warns, code)


if __name__ == "__main__":
    unittest.main()
