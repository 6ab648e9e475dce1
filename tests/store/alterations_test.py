#!/usr/bin/python3
"""Scripts that are run again after their space was altered lose no data."""
import subprocess
import unittest

from verify import shell, verify

OLD = ('fs.addSpace({key: "item", value: {price: Int, sold: Int},'
       ' opts: {versioning: True}})\n')
ADD = 'fs.alterSpace("item", {add: {cost: Float, note: String}})\n'
DROP = 'fs.alterSpace("item", {drop: ["price"]})\n'
ROWS = 'rows = fs.space("item") | list\n'
LOG = 'fs.addSpace({key: "log", value: {n: Int}})\n'
COPY = "for r in rows: fs.invoke({item: r.item, cost: r.price * 1.0})"
REFUSAL = "have the attribute price, which was dropped"
READS = [
    ROWS, 'fs.get({item: "tea"})', "fs.search({sold: 0})",
    'fs.space("item") | map(.price)', 'fs.history({item: "tea"})',
    'fs.atomic(() => fs.get({item: "tea"})?.price)',
    'sandbox({fs}).run(() => fs.get({item: "tea"})?.price ?? 0)']


class Alterations(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.assert_ok(self.code(
            OLD + LOG + 'fs.put({item: "tea", price: 5})\nfs.tag("before")'))

    def migrate(self):
        return self.code(OLD + ADD + ROWS + COPY + "\n" + DROP)

    def export(self):
        return self.assert_ok(self.run_shell("store", "export")).text

    def test_a_dropped_attribute_cannot_be_read(self):
        self.assert_ok(self.migrate())
        self.assert_ok(self.code('fs.invoke({item: "tea", note: "a"})'))
        before = self.export()
        self.assertIn('"cost":5', before)
        self.assert_fails(self.migrate(), "StoreError", REFUSAL)
        for code in READS:
            with self.subTest(code):
                self.assert_fails(self.code(OLD + ADD + code), REFUSAL)
        self.assertEqual(self.export(), before)

    def test_an_older_put_keeps_newer_attributes(self):
        fill = ('fs.put({item: "tea", price: 5, sold: 3, note: "green"})')
        get = 'print(fs.get({item: "tea"}))'
        put = 'fs.put({item: "tea", price: 6}%s)'
        version = ', version: fs.version({item: "tea"})'
        for code, note in [
                (OLD + put % "", "green"), (OLD + "_ = " + put % "", "green"),
                (OLD + put % version, "green"),
                (OLD + f"fs.atomic(() => {put % ''})", "green"),
                (OLD + 'fs.invoke({item: "tea", sold: 9}); ' + put % "",
                 "green"),
                (OLD + 'fs.delete({item: "tea"}); ' + put % "", ""),
                (OLD + ADD + put % "", ""), (put % "", ""),
                ('r: Any = {item: "tea", price: 6}; fs.put(r); fs.put(r)',
                 "")]:
            with self.subTest(code):
                self.assert_ok(self.code(OLD + ADD + fill))
                self.assert_ok(self.code(code + "\nNone"))
                self.assert_prints(get, '{item: "tea", price: 6, sold: 0, '
                                   f'cost: 0.0, note: "{note}"}}')

    def test_a_running_program_keeps_an_attribute_that_is_added(self):
        running = self.start("-c", OLD + """
for line in stdin: print(fs.put({item: "tea", price: 7}).price)""",
                             stdin=subprocess.PIPE)
        running.stdin.write(b"once\n")
        running.stdin.flush()
        self.assertEqual(running.stdout.readline(), b"7\n")
        self.assert_ok(self.code(ADD + 'fs.invoke({item: "tea", note: "a"})'))
        self.assertEqual(running.communicate(b"again\n")[0], b"7\n")
        self.assert_prints('fs.get({item: "tea"})?.note', "a")

    def test_an_older_put_may_leave_out_a_dropped_attribute(self):
        self.assert_ok(self.code(DROP))
        self.assert_ok(self.code(OLD + 'fs.put({item: "tea", sold: 1}); None'))
        self.assert_fails(
            self.code(OLD + 'print(fs.put({item: "b", sold: 2}))'), REFUSAL,
            "the write itself has been made")
        self.assert_prints('fs.space("item") | sumBy(.sold)', "3")

    def test_a_running_program_stops_writing_after_the_drop(self):
        running = self.start("-c", OLD + """
for line in stdin:
  print(fs.put({log: "copy", n: fs.get({item: "tea"})?.price ?? -1}).n)""",
                             stdin=subprocess.PIPE)
        running.stdin.write(b"once\n")
        running.stdin.flush()
        self.assertEqual(running.stdout.readline(), b"5\n")
        self.assert_ok(self.code(DROP))
        self.assertIn(REFUSAL.encode(), running.communicate(b"again\n")[1])
        self.assert_prints('fs.get({log: "copy"})?.n', "5")

    def test_tags_and_history_keep_the_values(self):
        self.assert_ok(self.code(OLD + """
fs.alterSpace("item", {add: {size: Int?}, defaults: {size: 7}})
_ = fs.invoke({item: "tea", price: 6, size: 8})
sandbox({fs: fs.branch("b")}).run(() => fs.invoke({item: "tea", price: 9}))
fs.alterSpace("item", {rename: {price: "cents"}})
fs.alterSpace("item", {drop: ["cents", "size"]})
fs.invoke({item: "tea", sold: 1})"""))
        self.assert_prints(OLD + """
fs.alterSpace("item", {add: {size: Int?}, defaults: {size: 7}})
fn versions():
  all = fs.history({item: "tea"}) | list
  all | map(h => (h.record?.price, h.record?.size))
print(sandbox({fs: fs.branch("b")}).run(versions))
print(sandbox({fs: fs.at("before")}).run(() =>
  (fs.get({item: "tea"})?.price, fs.search({sold: 0}) | map(.price),
   fs.space("item") | map(.price) | list)))""",
                           "[(9, 8), (6, 8), (5, 7)]\n(5, [5], [5])")
        # The values of a tag are real, so they may be written.
        self.assert_ok(self.code(OLD + ADD + """
old = sandbox({fs: fs.at("before")}).run(() => fs.space("item") | list)
for r in old: fs.invoke({item: r.item, cost: r.price * 1.0})"""))
        self.assert_prints('fs.get({item: "tea"})?.cost', "5.0")
        verify(self)

    def test_alterations_can_stay_in_a_script(self):
        script = OLD + """
fs.alterSpace("item", {add: {tmp: Int}, defaults: {tmp: 1}})
fs.alterSpace("item", {defaults: {tmp: 2}, opts: {merge: {tmp: "add"}}})
fs.alterSpace("item", {rename: {tmp: "later"}})
fs.alterSpace("item", {drop: ["later"]})
fs.schema("item").attributes | map(.name) | join(" ")"""
        for _ in range(3):
            self.assert_prints(script, "price sold")
        for change in ("add: {tmp: String}", "add: {later: Int}"):
            self.assert_fails(
                self.code('fs.alterSpace("item", {%s})' % change),
                "belonged to a dropped attribute")
        self.assert_ok(self.code(ADD))
        self.assert_fails(
            self.code('fs.alterSpace("item",'
                      ' {drop: ["cost"], add: {cost: Float}})'),
            "belonged to a dropped attribute")


if __name__ == "__main__":
    unittest.main()
