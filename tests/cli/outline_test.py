#!/usr/bin/python3
"""What `x?`, `reflect` and `:names` report about the contents of a value."""
import json
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

LOAD = 't = files("t.csv") | csv | typed\n'


class Outline(shell.ShellTest):
    def session(self, cells):
        done = self.run_shell("-i", stdin=cells.encode())
        return self.assert_ok(done).text.replace("m31> ", "")

    def write_table(self, count):
        chance = random.Random(31)
        rows = [[str(i), chance.choice(["Oslo", "NA", "Lima", "Rome", ""]),
                 chance.choice(["1.5", "2.25", "3.5", "NA", ""])]
                for i in range(count)]
        self.write("t.csv", "id,city,mass\n" + "".join(
            ",".join(row) + "\n" for row in rows))
        return [["id", "Int", 0],
                ["city", "String", sum(row[1] == "" for row in rows)],
                ["mass", "Float", sum(row[2] in ("", "NA") for row in rows)]]

    def test_the_columns_of_a_small_and_of_a_packed_table(self):
        for count in 200, 20_000:
            expected = self.write_table(count)
            found = json.loads(self.assert_ok(self.code(
                LOAD + "print(toJson(reflect(t)))")).text)
            self.assertEqual([[c["name"], c["type"], c["missing"]]
                              for c in found["columns"]], expected)
            self.assertEqual(found["columns"][0]["examples"], ["0", "1", "2"])
            self.assertLess(set(found["columns"][1]["examples"]),
                            {"Oslo", "NA", "Lima", "Rome"})
            self.assertEqual((found["rows"], found["fields"]), (count, []))
            self.assertGreater(found["memory"], 8 * count)
            text = self.session(LOAD + "t?\n:names\n")
            self.assertIn(f"{count:,} rows, 3 columns, ", text)
            self.assertRegex(text, rf"mass +Float +{expected[2][2]:,} ")
            self.assertRegex(text, rf"List\[Any\]\t{count:,} rows, .*B")
            self.assertNotIn("takes:", text)

    def test_the_size_of_a_packed_table_is_that_of_its_rows(self):
        self.write_table(20_000)
        self.assert_prints(
            LOAD + "print(reflect(t).size == reflect([t][0]).size)", "True")

    def test_a_row_and_a_table_without_rows(self):
        self.write_table(9)
        for value in "t[0]", "t | filter(r => r.id < 0)":
            self.assert_prints(
                LOAD + f"print(reflect({value}).columns | map(.name))",
                '["id", "city", "mass"]')

    def test_the_shape_of_json(self):
        self.write("a.json", json.dumps({"users": [
            {"name": "a", "tags": ["x"], "age": None},
            {"name": "b", "tags": [], "age": 3, "home": {"zip": 1.5}}]}))
        text = self.session(
            'j = json(host.read("a.json"))\nreflect(j).shape\nj?\n')
        self.assertIn("{users: [{name: String, tags: [String], age: Int?, "
                      "home: {zip: Float}?}]}", text)
        self.assertRegex(text, r"users\[\]\.home\.zip +Float +0 +1\.5")

    def test_a_deep_or_wide_document_is_cut_and_its_keys_stay_text(self):
        wide = {f"\x1b[31m{i}": i for i in range(3000)}
        deep = json.loads("[" * 200 + "]" * 200)
        self.write("a.json", json.dumps({"deep": deep, **wide}))
        text = self.session('j = json(host.read("a.json"))\nj?\n')
        self.assertIn(".. and at least 900 more", text)
        self.assertNotIn("\x1b", text)

    def test_a_stream_is_not_consumed(self):
        self.write_table(77)
        for stream in ('files("t.csv") | csv | filter(r => r.id >= 0)',
                       'files("t.csv") | lines | matches("^[0-9]")'):
            text = self.session(f"s = {stream}\ns?\n"
                                'reflect(s).details["source"]\ns | count\n')
            self.assertRegex(text, r"source: 1 file .*t\.csv")
            self.assertRegex(text, r"t\.csv.*\n77\n$")

    def test_a_sandbox(self):
        text = self.session(
            'box = sandbox({print, fs: fs.readonly().only("/a/**")}, '
            'limits: {output: 50})\nbox.run(() => print("abc"))\nbox?\n'
            "box.revoke()\nbox?\n")
        self.assertIn("grants: fs (read-only; only /a/**), print", text)
        self.assertIn("output: at most 50 bytes, 4 bytes used", text)
        self.assertIn("grants: nothing, because it was revoked", text)

    def test_a_guest_cannot_use_it_as_a_clock(self):
        self.assert_prints(
            "print(sandbox({}).run(() => "
            "reflect(sandbox({}, limits: {time: 5s})).details))",
            '["grants": "nothing", "time": "at most 5 s"]')


if __name__ == "__main__":
    unittest.main()
