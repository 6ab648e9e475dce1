#!/usr/bin/python3
"""m31sh store check, stats, backup, restore and export."""
import base64
import json
import os
import pathlib
import random
import subprocess
import unittest

from verify import shell

NOTES = """
fs.addSpace({key: {id: Int}, value: {text: String}, opts: {versioning: True}})
_ = fs.put({id: 7, text: "a first draft"})
for id in 0..1500: fs.put({id, text: "note \\(id)."})
fs.write("/book", repeat("chapter ", 100))
fs.count({text: ""})
_ = fs.put({id: 9, text: "not indexed"})
"""
TICKETS = """
fs.addSpace({key: "ticket", value: {}})
fs.addSpace({key: "total", value: {sold: Int}})
for i in 0..1000000:
  fs.put({ticket: "%d \\(i)"})
  fs.invoke({total: "", sold: Int.incr})
  if fs.count("ticket") > 0 and i %% 20 == 0: print(i)
"""


class Tools(shell.ShellTest):
    def store(self, *arguments):
        return self.run_shell("store", *arguments)

    def export(self, *arguments):
        done = self.assert_ok(self.store("export", *arguments))
        return [json.loads(line) for line in done.out.splitlines()]

    def backup(self):
        self.assert_ok(self.code(NOTES))
        self.assert_ok(self.store("backup", "notes"))
        return pathlib.Path(self.path("notes")).read_bytes()

    def flipped(self, data, at):
        return self.write("flipped",
                          data[:at] + bytes([data[at] ^ 0x10]) + data[at + 1:])

    def test_a_backup_while_three_shells_write_is_one_moment(self):
        writers = [self.start("-c", TICKETS % who) for who in range(3)]
        for _ in range(3):
            told = [int(each.stdout.readline()) for each in writers]
            self.assert_ok(self.store("backup", "--replace", "b"))
            self.assert_ok(self.store("restore", "b", "--store=to",
                                      "--replace"))
            tickets = [tuple(map(int, row["ticket"].split()))
                       for row in self.export("ticket", "--store=to")]
            self.assertEqual(self.export("total", "--store=to")[0]["sold"],
                             len(tickets))
            for who, least in enumerate(told):
                own = sorted(i for each, i in tickets if each == who)
                self.assertEqual(own, list(range(max(own[-1], least) + 1)))
            self.assert_ok(self.store("check"))
        self.assertEqual([each.poll() for each in writers], [None] * 3)

    def user(self, first, then):
        process = self.start(
            "-c", f"{first}\nprint(1)\n_ = stdin | count\n{then}",
            stdin=subprocess.PIPE)
        self.assertEqual(process.stdout.readline(), b"1\n")
        return process

    def test_a_folder_with_a_log_of_its_own_takes_a_restore(self):
        self.backup()
        pathlib.Path(self.path("other/log")).mkdir(parents=True)
        self.assert_ok(self.store("restore", "notes", "--store", "other"))

    def test_a_store_in_use_is_restored(self):
        self.backup()
        user = self.user(
            'fs.addSpace({key: "later", value: {}}); fs.put({later: "a"})\n'
            'for r in fs.space("id"): fs.delete(r)\nfs.remove("/book")',
            'fs.put({later: "b"})\nprint(fs.search({text: "note 5."})[0].id,'
            ' fs.count("id"), fs.count("later"), len(fs.read("/book")))')
        self.assert_fails(self.store("restore", "notes"), "--replace")
        self.assert_ok(self.store("restore", "notes", "--replace"))
        self.assertEqual(user.communicate()[0], b"5 1500 1 800\n")
        self.assert_ok(self.store("check"))

    def test_another_store_is_replaced_only_when_nobody_uses_it(self):
        self.backup()
        self.environment["XDG_DATA_HOME"] = self.path("other")
        user = self.user('fs.addSpace({key: "id", value: {}})', "")
        self.assert_fails(self.store("restore", "notes", "--replace"),
                          "spaces differ")
        user.communicate()
        self.write("other/m31/store/data.mdb", b"damaged" * 5000)
        self.assert_ok(self.store("restore", "notes", "--replace"))
        self.assertEqual(self.export(), self.export("--store", "notes"))
        self.assert_prints('fs.put({id: -1}); fs.count("id")', "1501")

    def test_a_flipped_byte_is_named(self):
        data = self.backup()
        for where, said in (
                (b"not indexed", "checksum does not match at key 9"),
                (b"note 77.\0\1", "index of text lacks a record at key 77"),
                (b"first draft", "earlier version is damaged at key 7"),
                (b"chapter", "file /book: chunk 0 is damaged")):
            path = self.flipped(data, data.index(where))
            done = self.store("check", "--store", path)
            self.assert_fails(done, "is damaged")
            self.assertIn(said, done.text)
            self.assert_fails(self.store("restore", "--replace", path))
        self.assert_ok(self.store("check"))

    @unittest.skipUnless(shell.RELEASE, "LMDB reads outside damaged pages")
    def test_a_flipped_byte_is_found_or_harmless(self):
        data, chance = self.backup(), random.Random(1)
        whole = self.store("export").out
        for i in range(300):
            page = chance.randrange(0, len(data), 4096)
            at = page + chance.randrange(4096 if i % 2 else 40)
            done = self.store("check", "--store", self.flipped(data, at))
            self.assertIn(done.status, (0, 1), at)
            if done.status == 0:
                again = self.store("export", "--store", "flipped").out
                self.assertTrue(again == whole, at)

    def test_export_and_stats(self):
        self.assert_ok(self.code(
            'fs.addSpace({key: "k", value: {x: Float}})\n'
            'fs.put({k: "a\\n\\"", x: Float.parse("nan")})\n'
            'fs.write("/f", repeat("abc", 100000))'))
        kind, record, file, *chunks = self.export()
        self.assertEqual(kind, {"space": "k", "type": "{k: String, x: Float}"})
        self.assertEqual(record["record"]["k"], 'a\n"')
        self.assertIn("nan", record["record"]["x"].lower())
        self.assertEqual(file, {"file": "/f", "size": 300000})
        self.assertEqual(b"".join(base64.b64decode(each["base64"])
                                  for each in chunks), b"abc" * 100000)
        self.assertRegex(self.store("stats").text,
                         r"(?s)\nk +1 +1\n.*\nchunks +2 +3\d{5}\n")

    def test_mistakes(self):
        self.assert_fails(self.store("check"), "there is no store")
        self.assertFalse(os.path.exists(self.path("data")))
        data = self.backup()
        self.assertEqual(len(self.store("backup", "-").out), len(data))
        self.assert_fails(self.store("backup", "notes"), "already exists")
        self.assert_fails(self.store("backup", "no/where"), "No such file")
        self.assert_fails(self.store("export", "other"), "space named other")
        for verb in ("backup", "restore"):
            self.assert_fails(self.store(verb, "data/m31/store/data.mdb",
                                         "--replace"), "name a")
        for content, said in ((data[:len(data) // 2], "cut off"),
                              (b"", "not a backup"),
                              (b"x" * 9999, "not a backup")):
            self.assert_fails(self.store("restore", "--replace",
                                         self.write("bad", content)), said)
        for wrong in ([], ["repair"], ["backup"], ["check", "x"], ["--all"]):
            self.assertEqual(self.store(*wrong).status, 2)
        self.write("store", "print(1)")
        self.assertEqual(self.store().status, 2)
        self.assertEqual(self.run_shell("./store").text, "1\n")


if __name__ == "__main__":
    unittest.main()
