#!/usr/bin/python3
"""The blocks of large files in the shared store, under faults of real
processes. The tests run at the same time. With the name of a test, only that
one runs."""
import re
import shutil
import signal
import sys
import unittest

import agents
import machines
import shared_store
import shell
from block_holders import (BLOCK_BYTES, LONG_GRACE_S, HolderTest, flip_a_byte,
                           poll, shared, store)
from shared_store import crash

MB = 1_000_000


@shared_store.needs_release
class StoredBlocks(HolderTest):
    def copies_on_disks(self):
        return sum(len(each.block_files()) for each in self.members.values())

    def await_copies_on_disks(self, count):
        agents.eventually(
            lambda: self.copies_on_disks() == count,
            lambda: f"{count} copies, not {self.copies_on_disks()}")

    def test_the_copies_of_a_lost_member_are_restored(self):
        a, *_ = self.create(3, a="", b="", c="", d="")
        a.make_file("corpus/large", BLOCK_BYTES + MB)
        a.make_file("corpus/small", MB)
        a.store_files()
        self.assertEqual(
            a.output(*shared('fs.where("/corpus/large") | map(.end)')).split(),
            [str(BLOCK_BYTES), str(BLOCK_BYTES + MB)])
        before = a.holders()
        self.assertEqual([len(nodes) for nodes in before], [2, 2, 2])

        lost = self.members.pop(before[0][-1])
        for each in self.members.values():
            each.throttle()
        crash(lost.agent)
        a.await_status(r"blocks are being copied: \d+ [kM]B left")
        for each in self.members.values():
            each.unthrottle()
        poll(a.holders, lambda blocks: all(
            len(nodes) == 2 and lost.name not in nodes for nodes in blocks),
            "two copies of each block")
        self.await_copies_on_disks(6)
        a.assert_reads_corpus()

        # The member returns with copies that nobody needs any more.
        self.members[lost.name] = lost.start_agent("--listen", "0.0.0.0")
        a.await_health()
        self.await_copies_on_disks(6)

    def restart_all_with_a_wiped_holder(self, absent=None):
        """The new leader has never heard of the disk that is gone. `absent`
        names a further member, which has no blocks and stays down."""
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        a.make_file("corpus/one", MB)
        a.store_files()
        if absent:
            self.add(absent)
            shared_store.await_replicas(a.status, 3, 1)
        wiped = self.members[a.holders()[0][0]]
        for each in self.members.values():
            crash(each.agent)
        shutil.rmtree(wiped.blocks.parent)
        for name, each in self.members.items():
            if name != absent:
                each.start_agent("--listen", "0.0.0.0")
        return wiped

    def assert_both_copies_exist_once_ready(self, member):
        poll(member.readiness, lambda done: done[0] == 0, "a ready member")
        self.assertEqual(self.copies_on_disks(), 2)

    def test_a_wiped_holder_is_only_ready_once_its_blocks_are_replaced(self):
        self.assert_both_copies_exist_once_ready(
            self.restart_all_with_a_wiped_holder())

    def test_a_wiped_holder_is_not_ready_while_its_loss_is_in_doubt(self):
        wiped = self.restart_all_with_a_wiped_holder(absent="d")
        wiped.await_status("1 block has a copy on a silent member")
        status, _, said = poll(
            wiped.readiness, lambda done: done[0] == 0 or " on d" in done[2],
            "a verdict")
        self.assertEqual(status, 1)
        self.assertIn("1 block has a copy that is either lost or on d", said)
        self.members["d"].start_agent("--listen", "0.0.0.0")
        self.assert_both_copies_exist_once_ready(wiped)

    def test_a_wiped_spare_is_not_ready_before_the_leader_knows_it(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="", d="")
        wiped, _ = [self.add(name, "--label", "cold") for name in "ef"]
        a.await_status(r"(?s)( spare .*){2}")
        a.output(*shared('fs.place("/**", {on: "cold"})'))
        a.make_file("corpus/one", MB)
        a.store_files()
        poll(a.holders, lambda blocks: blocks == [["e", "f"]], "two copies")
        crash(wiped.agent)
        shutil.rmtree(wiped.blocks.parent)
        wiped.start_agent("--listen", "0.0.0.0", "--label", "cold")
        self.assert_both_copies_exist_once_ready(wiped)

    def test_the_others_stay_ready_while_a_known_holder_is_silent(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        a.make_file("corpus/one", MB)
        a.store_files()
        # After a restart, every report to the leader includes the block.
        for each in self.members.values():
            crash(each.agent)
        for each in self.members.values():
            each.start_agent("--listen", "0.0.0.0")
        a.await_health()
        leader = shared_store.await_replicas(a.status, 3)
        silent = min(set(a.holders()[0]) - {leader})
        crash(self.members.pop(silent).agent)
        self.members[leader].await_status("a copy on a silent member")
        for each in self.members.values():
            poll(each.readiness, lambda done: done[0] == 0, "a ready member")

    def test_a_wiped_holder_is_not_reported_as_silent(self):
        wiped = self.restart_all_with_a_wiped_holder()
        self.assertNotIn("silent", wiped.await_status(r"(?s)( ready .*){3}"))

    def test_a_damaged_copy_is_replaced(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        a.make_file("corpus/one", MB)
        a.store_files()
        first = self.members[a.holders()[0][0]]
        (copy,) = first.block_files()
        sound = copy.read_bytes()

        def await_repair():
            def are_sound(_):
                copies = [path for each in self.members.values()
                          for path in each.block_files()]
                return [path.read_bytes() for path in copies] == [sound] * 2
            poll(a.await_health, are_sound, "two sound copies")

        self.assertIn("2 copies of blocks were read\n",
                      a.output(*store("check")))
        flip_a_byte(copy)
        self.assertIn(f"{first.name} has 1 damaged block\n",
                      a.output(*store("check")))
        await_repair()

        # A reader tries the copy on its own machine first.
        reader = self.members[a.holders()[0][-1]]
        reader.make_file("corpus/one", MB)
        flip_a_byte(*reader.block_files())
        reader.assert_reads_corpus()
        await_repair()

        for each in self.members.values():
            for path in each.block_files():
                flip_a_byte(path)
        status, out, _ = a.run(*store("check"))
        self.assertEqual(status, 1)
        self.assertIn("/corpus/one has a block without a sound copy", out)
        self.assertIn("cannot read /corpus/one",
                      a.complaint(*shared('fs.read("/corpus/one")')))
        a.await_status("1 block has no sound copy")
        self.assertEqual(self.copies_on_disks(), 2)
        a.output(*shared('fs.remove("/corpus/one")'))
        a.store_files()
        a.assert_reads_corpus()
        a.await_health()

    def test_no_block_lies_outside_its_rule(self):
        a, b, c, d = self.create(2, a="", b="", c="--label ssd",
                                 d="--label ssd")
        a.output(*shared('fs.place({topic: "physics"}, {on: "ssd"})\n'
                         'fs.place("/tape/**", {on: "tape"})'))
        self.assertIn("m31d --label tape",
                      a.complaint(*shared('fs.write("/tape/a", "x")')))
        for number, size in enumerate([10, MB, MB, MB, 2 * MB]):
            a.make_file(f"corpus/{number}", size)
        a.store_files(options=', labels: {topic: "physics"}')
        poll(a.holders, lambda blocks: blocks == [["c", "d"]] * 5,
             "all on c and d")

        crash(d.agent)
        a.await_status("5 blocks have a rule that asks for more members")
        self.assertEqual(a.holders(), [["c"]] * 5)
        self.add("e", "--label", "ssd")
        poll(a.holders, lambda blocks: blocks == [["c", "e"]] * 5,
             "all on c and e")
        # A folder for blocks is made with the first one, and then stays.
        self.assertFalse((a.blocks / "id").exists())
        self.assertFalse((b.blocks / "id").exists())

        a.output(*shared('fs.place("/corpus/**", {failures: 0, on: "b"})'))
        poll(a.holders, lambda blocks: blocks == [["b"]] * 5, "all on b")
        agents.eventually(lambda: not c.block_files(), "c drops its copies")
        a.assert_reads_corpus()

    def start_endless_import(self, machine):
        """Begins to replace /corpus/one, and waits for new blocks."""
        with open(machine.home / "one", "wb") as file:
            file.truncate(100_000 * MB)  # It is a hole.
        before = self.copies_on_disks()
        importing = machine.start(
            *shared('fs.import(files("one"), under: "/corpus")'))
        agents.eventually(lambda: self.copies_on_disks() > before,
                          "the import stores a block")
        return importing

    def test_a_killed_import_and_a_removed_file_leave_no_blocks(self):
        a, *_ = self.create(1, a="", b="", c="")
        a.make_file("corpus/one", MB)
        a.store_files()
        self.start_endless_import(a).kill()
        a.assert_reads_corpus()
        self.await_copies_on_disks(2)
        a.assert_reads_corpus()
        a.output(*shared('fs.remove("/corpus/one")'))
        self.await_copies_on_disks(0)

    def test_ctrl_c_ends_an_import_and_frees_its_blocks(self):
        # An upload that is merely idle would be kept for six times as long.
        a, *_ = self.create(10, a="", b="", c="")
        a.make_file("corpus/one", MB)
        a.store_files()
        importing = self.start_endless_import(a)
        importing.send_signal(signal.SIGINT)
        self.assertEqual(importing.wait(20 * shell.PATIENCE), 130)
        a.assert_reads_corpus()
        self.await_copies_on_disks(2)

    def test_a_full_store_refuses_and_recovers(self):
        a, *_ = self.create(LONG_GRACE_S, a="--disk 8MB", b="--disk 8MB",
                            c="--disk 8MB")
        for number in range(3):
            a.make_file(f"corpus/{number}", 2 * MB)
        a.store_files()
        more = a.make_file("more/large", 6 * MB)
        self.assertRegex(
            a.complaint(*shared('fs.import(files("more/*"))')),
            "StoreError: cannot store /more/large.*the shared store is full"
            ".*larger --disk")
        self.assertEqual(a.output(*shared('fs.list("/more/*") | len')), "0")
        a.assert_reads_corpus()
        a.output(*shared('fs.write("/note", "small files still fit")'))

        # The room is needed long before the grace period is over.
        a.output(*shared('fs.remove("/corpus/*")'))
        a.store_files("more/*")
        self.assertEqual(a.output(*shared('len(fs.readBytes("/more/large"))')),
                         str(more.stat().st_size))
        self.await_copies_on_disks(2)
        a.await_health()

    def test_leave_waits_for_its_blocks(self):
        a, b, c, d = self.create(LONG_GRACE_S, a="", b="", c="", d="")
        a.output(*shared('fs.place("/**", {failures: 0, on: "d"})'))
        a.make_file("corpus/one", BLOCK_BYTES)
        a.store_files()
        self.assertIn("no other place", d.complaint("m31d", "leave"))

        d.throttle()
        a.output(*shared('fs.place("/**", {failures: 0})'))
        leaving = d.start("m31d", "leave")
        self.assertIn("waiting until the shared store can do without d",
                      leaving.stderr.readline())
        self.assertTrue(any("blocks are being copied" in line
                            for line in leaving.stderr))
        d.unthrottle()
        _, err = leaving.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(leaving.returncode, 0, err)
        crash(d.agent)
        self.assertIn(a.holders(), ([["a"]], [["b"]], [["c"]]))
        a.assert_reads_corpus()

    def test_backups_with_and_without_files_are_restored(self):
        a, *_ = self.create(LONG_GRACE_S, a="", b="", c="")
        a.make_file("corpus/large", 3 * MB)
        a.make_file("corpus/small", 100)
        a.output(*shared('fs.place("/corpus/**", {failures: 1})'))
        a.store_files()
        a.output(*store("backup", "whole.mdb"))
        a.output(*store("backup", "--no-files", "rows.mdb"))
        self.assertLess((a.home / "rows.mdb").stat().st_size, MB)
        read = ("m31sh", "-c", 'fs.readBytes("/corpus/large") =='
                ' host.readBytes("corpus/large")')
        a.output("m31sh", "store", "restore", "whole.mdb")
        self.assertEqual(a.output(*read), "True")
        a.output("m31sh", "store", "restore", "--replace", "rows.mdb")
        self.assertIn("--store shared", a.complaint(*read))

        def restore(backup):
            a.output(*shared('fs.remove("/**"); fs.unplace("/corpus/**")'))
            a.output(*store("restore", "--replace", backup))
            a.assert_reads_corpus()
            poll(lambda: a.holders("/corpus/large"),
                 lambda blocks: len(blocks[0]) == 2, "two copies")
            a.await_health()
            a.assert_reads_corpus()
            # Blocks of the former generation stay for days, and are read too.
            self.assertRegex(a.output(*store("check")), re.compile(
                r"^\d copies of blocks were read.*is sound", re.M | re.S))

        # The members still have the blocks of the file that was removed.
        restore("rows.mdb")
        for each in self.members.values():
            for path in each.block_files():
                path.unlink()
        self.assertEqual(a.run(*store("check"))[0], 1)
        restore("whole.mdb")


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
