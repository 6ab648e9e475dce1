#!/usr/bin/python3
"""The stores that releases have written open whole, also after an upgrade."""
import json
import os
import shutil
import subprocess
import tarfile
import unittest

from verify import shell, verify

GOLDEN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "golden")
RELEASES = ("58469f0", "f24a63a")


class Golden(shell.ShellTest):
    def unpack(self, name):
        self.golden = os.path.join(GOLDEN, name)
        store = self.path("data/m31/store")
        shutil.rmtree(store, ignore_errors=True)
        os.makedirs(store)
        with tarfile.open(self.golden + "/store.tar.xz") as archive:
            archive.extractall(store)
        with open(self.golden + "/expected.txt", encoding="utf-8") as file:
            self.expected = file.read()

    def tool(self, *arguments):
        return self.assert_ok(self.run_shell("store", *arguments)).text

    def look(self):
        return self.assert_ok(self.run_shell(self.golden + "/look.m31")).text

    def format(self):
        self.assertIn("is sound", self.tool("check"))
        return int(self.tool("stats").split("format ")[1][0])

    def assert_whole(self):
        self.assertEqual(self.look(), self.expected)
        self.assertEqual(self.format(), 2)

    def test_each_opens_whole_and_gets_the_present_format(self):
        for name, before in (*((each, 1) for each in RELEASES),
                             ("format2", 2)):
            with self.subTest(name):
                self.unpack(name)
                exported = self.tool("export")
                self.tool("backup", "--replace", "b")
                self.assertEqual(self.format(), before)
                self.assert_whole()
                self.assertEqual(self.tool("export"), exported)

    def test_format_1_can_be_written_to(self):
        self.unpack("58469f0")
        self.assert_ok(self.code(
            'fs.put({id: 1500, v: 1.0, ok: True, tags: ["new"], more: 0,'
            ' took: 1s})\n'
            'fs.write("/notes/a.txt", "third"); fs.remove("/notes/big")\n'
            'fs.write("/notes/a.txt", "second")'))
        self.expected = self.expected.replace("id 1500", "id 1501").replace(
            '("/notes/a.txt", 6, 2), ("/notes/big", 600000, 1)',
            '("/notes/a.txt", 6, 4)')
        self.assert_whole()
        verify(self)

    def test_format_1_is_backed_up_emptied_and_restored(self):
        self.unpack("58469f0")
        self.tool("backup", "b")
        self.assert_prints(
            'for r in fs.space("id"): fs.delete(r)\nfs.count("id")', "0")
        verify(self)
        self.tool("restore", "--replace", "b")
        self.assert_whole()

    def hold_open(self, code='fs.spaces()'):
        other = self.start("-c", f'x = {code}; print("open"); stdin | count',
                           stdin=subprocess.PIPE)
        self.assertEqual(other.stdout.readline(), b"open\n")
        return other

    def test_format_1_takes_new_features_while_others_have_it_open(self):
        self.unpack("f24a63a")
        other = self.hold_open()
        self.assert_prints(
            'fs.tag("t"); fs.label({task: "t1"}, {urgent: True})\n'
            'print(fs.history({task: "t45"}) | map(.version))\n'
            'sandbox({fs: fs.at("t")}).run(() => fs.count("task"))',
            "[3, 2, 1]\n41")
        other.communicate(b"")
        self.assert_whole()

    def test_a_kill_during_the_upgrade_leaves_one_format_or_the_other(self):
        formats = set()
        # The first commit adds the empty databases, and the second raises.
        for call in ("fdatasync", "pwrite64", "exit_group"):
            for count in range(1, 10):
                self.unpack("f24a63a")
                killed = subprocess.run(
                    ["strace", "-f", "-o", os.devnull, "-e",
                     f"inject={call}:signal=KILL:when={count}", shell.SHELL,
                     "-c", "fs.spaces()"], env=self.environment,
                    capture_output=True, check=False)
                if killed.returncode >= 0:
                    break
                formats.add(self.format())
                self.assert_whole()
        if not formats:
            self.skipTest("strace cannot trace here")
        self.assertEqual(formats, {1, 2})

    def test_backup_and_export_cover_history_branches_and_labels(self):
        self.unpack("format2")
        exported = self.tool("export")
        rows = list(map(json.loads, exported.splitlines()))
        self.assertIn({"space": "word",
                       "record": {"word": "pi", "times": 2, "seen": False},
                       "labels": {"digits": 3.14, "greek": True}}, rows)
        self.assertEqual(
            sorted(r["version"] for r in rows if "history" in r), [1, 1, 2])
        self.assertEqual([r["deleted"] for r in rows
                          if "of" in r and "deleted" in r], [{"word": "tau"}])
        self.assertEqual([r["labels"]["topic"] for r in rows if "size" in r],
                         ["being"])
        self.tool("backup", "b")
        for is_in_use in (False, True):
            self.assert_ok(self.code(
                'fs.untag("first"); fs.merge("trial"); fs.dropBranch("trial")'
                '; fs.remove("/**"); fs.alterSpace("word", {add: {n: Int}})'
                '; fs.setDefaults({versioning: False})'))
            if is_in_use:
                watcher = self.start("-c", 'changes = fs.watch("word")\n'
                                     'print("open"); changes.recv()')
                self.assertEqual(watcher.stdout.readline(), b"open\n")
            self.tool("restore", "--replace", "b")
            self.assert_whole()
            self.assertEqual(self.tool("export"), exported)
        self.assertIn(b"Stale", watcher.communicate()[1])


if __name__ == "__main__":
    unittest.main()
