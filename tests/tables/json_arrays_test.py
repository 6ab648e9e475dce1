#!/usr/bin/python3
"""`json | flatten` reads the items of an array one by one, however the array
is divided into lines. Python's reader is the reference."""
import json
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

ITEMS = 'files("a.json") | json | flatten'
WAYS = [{}, {"M31_SPLIT_BYTES": "3000"}]
LAYOUTS = {
    "one line": lambda items: json.dumps(items, separators=(",", ":")),
    "blanks": json.dumps,
    "indented": lambda items: json.dumps(items, indent=2),
    "a line each": lambda items: "[\n%s\n]\n" % ",\n".join(
        map(json.dumps, items)),
    "commas first": lambda items: "[%s]" % "\r\n,".join(
        map(json.dumps, items))}


class JsonArrays(shell.ShellTest):
    def printed(self, code, *options, **way):
        done = self.run_shell(*options, "-c", code, **way)
        self.assert_ok(done)
        return done.text

    def test_any_items_in_any_layout(self):
        rng = seeds.generator("items")

        def value(depth):
            text = "".join(rng.choices('a,"\\[]{} ', k=rng.randrange(30)))
            choices = [None, True, rng.randrange(-9, 9), 1.5, text]
            if depth < 2:
                choices += [[value(depth + 1) for _ in range(3)],
                            {"a": value(depth + 1), text: [], "z": {}}]
            return rng.choice(choices)
        items = [value(0) for _ in range(20_000 // shell.SLOW)]
        items[7] = {"long": '",' * 150_000, "many": list(range(40_000))}
        for name, layout in LAYOUTS.items():
            self.write("a.json", layout(items))
            for way in WAYS:
                with self.subTest(name, way=way):
                    self.assertEqual(
                        json.loads(self.printed(ITEMS, "--json", **way)),
                        items)

    def test_it_is_still_a_list(self):
        self.write("a.json", '[{"a": 1}, {"a": 2, "b": 3}] []\n[{"a": 4}]')
        self.assertEqual(
            self.printed(f"t = {ITEMS}; (len(t), t[-1].a, t | sumBy(.a))"),
            "3\t4\t7\n")
        self.assertEqual(self.printed(ITEMS, "--csv"), "a,b\n1,\n2,3\n4,\n")

    def test_faults_name_their_line(self):
        for text, cause in {
                '[1,\n2\n3]': "line 3, expected `,` or `]`",
                '[{},\n,{}]': "line 2, expected an item",
                '[{},\n]': "line 2, expected an item",
                '[1,\n{"a": 1}': "line 2",
                '[1,\n"a]': "line 2",
                '[]\n{"a": 1}': "line 2, the value is not an array",
                "[" + "1," * 400_000 + "x]": "line 1, "}.items():
            self.write("a.json", text)
            done = self.run_shell("-c", ITEMS + " | count")
            self.assertEqual(done.status, 1, text[:20])
            self.assertIn(cause, done.complaint)

    @unittest.skipUnless(shell.RELEASE, "it reads 70 MB")
    def test_a_line_that_is_longer_than_a_value_may_be(self):
        item = '{"k":%d,"note":"' + "x" * 330 + '"}'
        self.write("a.json", "[%s]" % ",".join(
            item % (i % 2) for i in range(200_000)))
        for code, expected in [
                (ITEMS + " | filter(r => r.k == 1) | sumBy(.k)", "100000\n"),
                (ITEMS + " | summarizeBy(.k, g => {n: len(g)})",
                 "0\t100000\n1\t100000\n"),
                ('files("a.json") | json({k: Int}) | count', "200000\n")]:
            self.assertEqual(self.printed(code, "--memory", "30MB"), expected)
        done = self.run_shell("-c", 'files("a.json") | json | count')
        self.assertIn("`json | flatten` reads its items", done.complaint)


if __name__ == "__main__":
    unittest.main()
