#!/usr/bin/python3
"""Backups, restores and repairs of a shared store that has large files. The
tests run at the same time. With the name of a test, only that one runs."""
import sys
import unittest

import machines
import shared_store
import shell
from block_holders import LONG_GRACE_S, HolderTest, flip_a_byte, shared, store

MB = 1_000_000
SMALL_DISKS = dict.fromkeys("abc", "--disk 30MB")


@shared_store.needs_release
class Backups(HolderTest):
    def fill(self, member, count, folder="corpus"):
        for number in range(count):
            member.make_file(f"{folder}/{number:02}", MB)
        member.store_files(f"{folder}/*")

    def fill_evenly(self, member, count, folder):
        """An import chooses holders at random, and may fill two small disks
        before the third. A restore plans ahead."""
        for number in range(count):
            member.make_file(f"{folder}/{number:02}", MB)
        local = ("--store", f"./{folder}-store")
        member.output("m31sh", *local, "-c", f'fs.import(files("{folder}/*"))')
        member.output("m31sh", "store", "backup", *local, f"{folder}.mdb")
        member.output(*store("restore", "--replace", f"{folder}.mdb"))

    def copies(self):
        return [path for each in self.members.values()
                for path in each.block_files()]

    @shell.long_case
    def test_a_store_that_is_larger_than_each_member_is_restored(self):
        a, *_ = self.create(LONG_GRACE_S, **SMALL_DISKS)
        self.fill_evenly(a, 33, "corpus")
        a.output(*store("backup", "all.mdb"))
        self.fill_evenly(a, 33, "other")
        status, _, err = a.run(*store("restore", "--replace", "all.mdb"))
        self.assertEqual(status, 0, err)
        self.assertIn("no room for the files of both stores", err)
        a.assert_reads_corpus()
        a.await_health()
        shared_store.await_replicas(
            lambda: a.output("m31d", "store", "status"), 3)
        self.assertEqual([len(nodes) for nodes in a.holders()], [2] * 33)

    def test_a_backup_is_restored_to_members_that_have_no_store_yet(self):
        self.grace_s, self.members = LONG_GRACE_S, {}
        a, *_ = [self.add(name) for name in "abc"]
        a.make_file("corpus/large", MB)
        a.output("m31sh", "-c", 'fs.import(files("corpus/*"))')
        a.output("m31sh", "store", "backup", "local.mdb")
        a.output(*store("restore", "local.mdb"))
        a.assert_reads_corpus()

    def test_a_backup_that_cannot_fit_replaces_nothing(self):
        a, *_ = self.create(LONG_GRACE_S, **dict.fromkeys("abc", "--disk 6MB"))
        self.fill(a, 2)
        a.make_file("large", 25 * MB)
        a.output("m31sh", "-c", 'fs.import(files("large"))')
        a.output("m31sh", "store", "backup", "local.mdb")
        self.assertIn("nothing was restored", a.complaint(
            *store("restore", "--replace", "local.mdb")))
        a.assert_reads_corpus()

    def test_a_rule_holds_during_a_restore(self):
        a, b, _ = self.create(LONG_GRACE_S, a="", b="--label vault",
                              c="--label vault")
        sample = b.make_file("corpus/pay", MB).read_bytes()[5000:5040]
        b.output(*shared('fs.place("/corpus/**", {on: "vault"})'))
        b.store_files()
        b.output(*store("backup", "all.mdb"))
        for path in self.copies():
            path.unlink()
        b.output(*store("restore", "--replace", "all.mdb"))
        b.assert_reads_corpus()
        b.await_health()
        self.assertEqual([path for path in a.home.rglob("*") if path.is_file()
                          and sample in path.read_bytes()], [])

    def test_a_rule_that_no_member_fits_stops_a_restore(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        self.fill(a, 1)
        a.output(*shared('fs.place("/corpus/**", {on: "vault"})'))
        a.output(*store("backup", "all.mdb"))
        self.assertRegex(
            a.complaint(*store("restore", "--replace", "all.mdb")),
            "(?s)nothing was restored.*/corpus/00.*--anywhere")
        a.output(*store("restore", "--replace", "--anywhere", "all.mdb"))
        a.assert_reads_corpus()

    def test_a_backup_continues_past_a_lost_file(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        self.fill(a, 1, "a-lost")
        lost = self.copies()
        self.fill(a, 2)
        a.output(*store("backup", "all.mdb"))
        complete = (a.home / "all.mdb").read_bytes()
        for path in lost:
            path.unlink()
        self.assertRegex(
            a.complaint(*store("backup", "--replace", "all.mdb")),
            r"is incomplete.*\n  /a-lost/00\ntry")
        self.assertTrue((a.home / "all.mdb").read_bytes() == complete)
        status, out, err = a.run(
            *store("restore", "--replace", "all.mdb.incomplete"))
        self.assertEqual(status, 0, err)
        self.assertNotIn("sound", out)
        self.assertIn("will be unreadable:\n  /a-lost/00\n", err)
        a.assert_reads_corpus()

    def test_a_backup_without_files_does_not_destroy_a_local_store(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        self.fill(a, 1)
        a.output(*store("backup", "--no-files", "rows.mdb"))
        a.output("m31sh", "-c", 'fs.import(files("corpus/*"))')
        _, out, err = a.run(
            "m31sh", "store", "restore", "--replace", "rows.mdb")
        self.assertIn("lacks the bytes of 1 of its files", out)
        self.assertIn("will be unreadable:\n  /corpus/00\n", err)
        self.assertIn("/corpus/00", a.complaint("m31sh", "store", "check"))
        a.output("m31sh", "store", "restore", "--replace", err.split()[-1])
        self.assertIn("is sound", a.output("m31sh", "store", "check"))

    def test_importing_the_originals_repairs_files(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        for name, spoil in (("damaged", flip_a_byte),
                            ("lost", lambda path: path.unlink()),
                            ("whole", lambda path: None)):
            before = set(self.copies())
            a.make_file(f"corpus/{name}", MB)
            a.store_files(f"corpus/{name}")
            for path in set(self.copies()) - before:
                spoil(path)
        a.complaint(*store("check"))
        changes = a.output(
            *shared('fs.import(files("corpus/*")) | map(.change)')).split()
        self.assertEqual([each == "unchanged" for each in changes],
                         [False, False, True])
        a.assert_reads_corpus()
        self.assertIn("is sound", a.output(*store("check")))


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
