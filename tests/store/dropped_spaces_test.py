#!/usr/bin/python3
"""A dropped space leaves no data behind, and its name can be used again."""
import subprocess
import unittest

from verify import shell

FILL = """
fs.addSpace({key: "order", value: {cents: Int}, opts: {versioning: True}})
fs.addSpace({key: "other", value: {n: Int}})
changes = fs.watch("order")
for i in 0..3000: fs.put({order: "gone\\(i)", cents: i})
assert fs.count({cents: 7}) == 1
fs.put({order: "gone1", cents: 0}); fs.put({other: "kept", n: 1})
fs.label({order: "gone1"}, {hot: True}); fs.label({other: "kept"}, {hot: True})
fs.alterSpace("order", {add: {note: String}})
"""
DROP = 'fs.dropSpace("order")'
AGAIN = "fs.addSpace({key: {order: Int}, value: {cents: Int}})\n"


class DroppedSpaces(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.assert_ok(self.code(FILL))

    def tearDown(self):
        self.assertIn("is sound", self.store("check"))

    def store(self, *words):
        return self.assert_ok(self.run_shell("store", *words)).text

    def test_only_that_space_is_removed(self):
        self.assert_prints(
            f'print({DROP}, {DROP}, fs.dropSpace(""), fs.spaces(),'
            " len(fs.status()), fs.labeled({hot: True}) | map(.key))",
            'True False False ["other"] 1 ["kept"]')
        self.assert_prints('fs.invoke({other: "kept", n: Int.incr}).n', "2")
        self.store("backup", "backup.mdb")
        self.store("restore", "--replace", "backup.mdb")
        self.assertNotRegex(self.store("export"), "gone|order|dropped")

    def test_the_name_can_have_other_types(self):
        self.assert_prints(
            f"{DROP}\n{AGAIN}fs.put({{order: 7, cents: 7}})\n"
            "print(fs.search({cents: 7}))", "[{order: 7, cents: 7}]")

    def test_another_space_can_have_the_same_fields(self):
        self.assert_prints(
            DROP + '\nfs.addSpace({name: "new", key: "order",'
            ' value: {cents: Int}})\nfs.put({order: "a", cents: 1}).cents',
            "1")

    def test_code_that_still_uses_the_space_fails(self):
        self.assert_fails(self.code(
            "fn drop(name: String): fs.dropSpace(name)\n"
            'drop("order"); _ = fs.put({order: "a"})'),
            "there is no space order; there are other")

    def test_a_loop_does_not_continue_in_a_successor(self):
        fill = ('fs.addSpace({key: {id: Int}, value: {n: Int}})\n'
                "for id in 0..60000: fs.put({id, n: 1})\n")
        self.assert_ok(self.code(fill))
        reader = self.start("-c", """
for r in fs.space("id"):
  if r.id == 10: (print("began"); _ = stdin | first)""",
                            stdin=subprocess.PIPE)
        self.assertEqual(reader.stdout.readline(), b"began\n")
        self.assert_ok(self.code('_ = fs.dropSpace("id")\n' + fill))
        self.assertRegex(reader.communicate(b"go\n")[1],
                         b"id was dropped while|there is no space id")
        self.assertEqual(reader.returncode, 1)

    def test_a_watcher_gets_an_error(self):
        self.assert_fails(
            self.code(f'changes = fs.watch("order")\n{DROP}\nchanges.recv()'),
            "there is no space order")

    def test_tags_and_branches_protect_a_history(self):
        for add, remove in ("tag", "untag"), ("branch", "dropBranch"):
            self.assert_fails(self.code(f'_ = fs.{add}("x"); {DROP}'),
                              "while there are tags or branches")
            self.assert_prints(f'fs.{remove}("x"); fs.count("order")', "3000")

    def test_an_empty_space_is_only_protected_by_writes_on_a_branch(self):
        add = ('fs.addSpace({key: "new", opts: {versioning: True}})\n'
               'view = sandbox({fs: fs.branch("b")})\n')
        self.assert_prints(add + 'fs.dropSpace("new")', "True")
        self.assert_fails(self.code(
            add + 'view.run(() => fs.put({new: "a"})); fs.dropSpace("new")'),
            "while there are tags or branches")
        self.assert_prints('len(fs.merge("b")) + fs.count("new")', "1")

    def test_a_sandbox_needs_the_right_to_write_the_space(self):
        run = '\nbox.run(() => fs.dropSpace("other"))'
        for box in ("sandbox({fs: fs.readonly()})",
                    'sandbox({fs: fs.only("order")})',
                    'sandbox({fs: fs.branch("b")})',
                    'sandbox({fs}); box.on("fs.delete", asked => False)'):
            self.assert_fails(self.code(f"box = {box}{run}"), "Denied")
        self.assert_prints('box = sandbox({fs: fs.only("other")})' + run,
                           "True")

    def test_a_backup_brings_the_space_back(self):
        self.store("backup", "backup.mdb")
        self.assert_ok(self.code(f"{DROP}\n{AGAIN}"))
        self.store("restore", "--replace", "backup.mdb")
        self.assert_prints('fs.count("order")', "3000")


if __name__ == "__main__":
    unittest.main()
