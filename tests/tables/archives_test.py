#!/usr/bin/python3
"""Single members of zip and tar archives that Python has written."""
import io
import json
import os
import sys
import tarfile
import unittest
import zipfile

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

FILES = {"a.csv": "n\n1\n", "d/größe.txt": "x" * 200_000, "empty": "",
         "long/" * 40 + "name": "deep"}
READ_ALL = '''a = host.readBytes("a")
toJson([(m.path, m.size, m.modified, jam.read(a, m.path))
        for m in jam.members(a)])'''


def add(tar, name, text="", **properties):
    member = tarfile.TarInfo(name)
    member.size, member.mtime = len(text), 1_700_000_000
    for key, value in properties.items():
        setattr(member, key, value)
    tar.addfile(member, io.BytesIO(text.encode()))


class ArchivesTest(shell.ShellTest):
    def check_archive(self):
        self.assertEqual(
            json.loads(self.assert_ok(self.code(READ_ALL)).text),
            [[name, len(text), "2023-11-14T22:13:20Z", text]
             for name, text in FILES.items()])
        self.assert_fails(self.code('jam.read(host.readBytes("a"), "d")'),
                          "NotFound", "jam.members")
        os.truncate(self.path("a"), os.path.getsize(self.path("a")) // 2)
        self.assert_fails(self.code(READ_ALL), "BadData")

    def test_zip(self):
        with zipfile.ZipFile(self.path("a"), "w") as archive:
            archive.mkdir("d")
            for name, text in FILES.items():
                member = zipfile.ZipInfo(name, (2023, 11, 14, 22, 13, 20))
                archive.writestr(member, text, zipfile.ZIP_DEFLATED)
        self.check_archive()

    def test_a_zip_archive_may_have_a_prefix_or_be_in_a_tar_archive(self):
        self.write("a", "#!/bin/sh\n")
        with zipfile.ZipFile(self.path("a"), "a") as archive:
            archive.writestr("x", "1")
        with tarfile.open(self.path("b"), "w") as tar:
            tar.add(self.path("a"), "inner")
        self.assert_prints('[jam.members(host.readBytes(name))[0].path '
                           'for name in ["a", "b"]]', "x\ninner")

    def test_tar(self):
        pax, gnu = tarfile.PAX_FORMAT, tarfile.GNU_FORMAT
        for mode, form in ("", pax), ("gz", gnu), ("xz", pax), ("bz2", gnu):
            with tarfile.open(self.path("a"), f"w:{mode}", format=form) as tar:
                add(tar, "d", type=tarfile.DIRTYPE)
                add(tar, "link", type=tarfile.SYMTYPE, linkname="a.csv")
                for name, text in FILES.items():
                    add(tar, name, text)
            self.check_archive()

    def test_hard_links_and_appended_versions(self):
        with tarfile.open(self.path("a"), "w") as tar:
            add(tar, "./x", "old")
            add(tar, "./y", type=tarfile.LNKTYPE, linkname="./x")
            add(tar, "./x", "newer")
            add(tar, "loop", type=tarfile.LNKTYPE, linkname="loop")
        done = self.code('for name in ["x", "./y", "loop"]: '
                         'print(jam.read(host.readBytes("a"), name))')
        self.assertEqual(done.text, "newer\nold\n")
        self.assert_fails(done, "NotFound")


if __name__ == "__main__":
    unittest.main()
