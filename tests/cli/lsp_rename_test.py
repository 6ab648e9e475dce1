#!/usr/bin/python3
"""m31sh lsp: what a name means across files, and renaming it."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import lsp_client  # noqa: E402
import shell  # noqa: E402
from lsp_test import covered, place  # noqa: E402

GEO = """## A place.
type Point = {x: Float, y: Float}
type Shape = Circle(r: Float) | Dot()
UNIT: Float = 1
fn area(r: Float, scale = UNIT) -> Float: r * r * scale
fn far(p: Point, scale: Float): p.x * scale + area(p.y, scale: scale)
"""
USER = """import geo
area = "mine"
p = geo.Point(x: 1.0, y: 2.0)
print(geo.area(2.0, scale: 3.0), 2.0 | geo.area, area, geo.far(p, 2.0), geo.UNIT)
"""


class Rename(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.client = lsp_client.Client(self.folder, self.environment)
        self.addCleanup(self.client.close)
        self.client.initialize()

    def uri(self, name):
        return "file://" + self.path(name)

    def open(self, text, name="text.m31"):
        self.write(name, text)
        return self.client.open(self.uri(name), text)

    def ask(self, text, what, new, after=0, name="text.m31"):
        return self.client.ask("textDocument/rename", textDocument={"uri": self.uri(name)}, position=place(text, what, after), newName=new)

    def renamed(self, text, what, new, after=0, name="text.m31"):
        """The texts after a renaming, by file name."""
        answer = self.ask(text, what, new, after, name)
        self.assertIn("result", answer, answer.get("error"))
        made = {}
        for uri, edits in answer["result"]["changes"].items():
            file = uri[len("file://" + self.folder) + 1:]
            with open(self.path(file), encoding="utf-8", newline="") as before:
                lines = before.read().split("\n")
            for edit in sorted(edits, key=lambda each: (each["range"]["start"]["line"], each["range"]["start"]["character"]), reverse=True):
                begin, end = edit["range"]["start"], edit["range"]["end"]
                line = lines[begin["line"]].encode("utf-16-le")
                lines[begin["line"]] = (line[:2 * begin["character"]] + edit["newText"].encode("utf-16-le") + line[2 * end["character"]:]).decode("utf-16-le")
            made[file] = "\n".join(lines)
        return made

    def refused(self, text, what, new, *said, after=0):
        answer = self.ask(text, what, new, after)
        self.assertIn("error", answer, answer.get("result"))
        for each in said:
            self.assertIn(each, answer["error"]["message"])

    def test_locals_keep_to_their_scope_and_the_fingerprint(self):
        text = ("fn f(n: Int):\n  x = n + 1; y = \"😀\"\n  xs = [x for x in [1, n]]\n  g = x => x * 2\n  for i in xs: x += i\n"
                "  match xs:\n    [x, ...rest] => print(x, rest)\n    _ => print(\"\\(x) \\(y)\", {x}, g(x))\n  x\nx = 5\nprint(f(x))\n")
        self.assertEqual(self.open(text), [])
        made = self.renamed(text, "x = n", "sum")["text.m31"]
        self.assertEqual(made, "fn f(n: Int):\n  sum = n + 1; y = \"😀\"\n  xs = [x for x in [1, n]]\n  g = x => x * 2\n  for i in xs: sum += i\n"
                         "  match xs:\n    [x, ...rest] => print(x, rest)\n    _ => print(\"\\(sum) \\(y)\", {x: sum}, g(sum))\n  sum\nx = 5\nprint(f(x))\n")
        say = "\nprint(reflect(f).fingerprint)"
        self.assertEqual(self.code(text + say).text, self.code(made + say).text)
        self.assertIn("[value for value in [1, n]]", self.renamed(text, "x for x", "value")["text.m31"])
        self.assertIn("g = it => it * 2", self.renamed(text, "x => x", "it", 5)["text.m31"])
        self.assertIn("\nall = 5\nprint(f(all))", self.renamed(text, "x = 5", "all")["text.m31"])
        self.refused(text, "x = n", "y", "`y` is already in use", "line")
        self.refused(text, "x = n", "i", "`i` is already in use")
        self.refused(text, "x = n", "print", "`print` is already in use")
        for wrong in ("1x", "", "a b", "match", "a.b", "_"):
            self.refused(text, "x = n", wrong, "is not a valid name")

    def test_parameters_are_named_in_calls(self):
        text = "fn f(a: Int, b = 2): a + b\nfn f(a: String): a\nprint(f(b: 1, a: 2), 3.f(b: 4), 5 | f(b: 6), f(a: \"x\"))\n"
        self.assertEqual(self.open(text), [])
        self.assertEqual(self.renamed(text, "b = 2", "more")["text.m31"],
                         "fn f(a: Int, more = 2): a + more\nfn f(a: String): a\nprint(f(more: 1, a: 2), 3.f(more: 4), 5 | f(more: 6), f(a: \"x\"))\n")
        self.assertEqual(self.renamed(text, "f(b: 4)", "g")["text.m31"], text.replace("f(", "g("))
        self.refused(text, "b = 2", "a", "`a` is already in use")

    def test_a_value_hides_no_function(self):
        text = 'fn count(words: String): words | words | freq\nprint(count("a b"))\n'
        self.assertEqual(self.open(text), [])
        self.assertEqual(self.renamed(text, "words: S", "text")["text.m31"], text.replace("words: String): words |", "text: String): text |"))

    def test_fields_of_declared_types(self):
        text = ("type P = {x: Int, y: Int}\ntype C = Ring(r: Int) | Disc(r: Int)\np = P(x: 1, y: 2)\np.x = 3\nprint([p] | map(.x), p.x)\n"
                "match Ring(r: 1):\n  Ring(r) => print(r)\n  Disc(r: n) => print(n)\n")
        self.assertEqual(self.open(text), [])
        self.assertEqual(self.renamed(text, "x: Int", "left")["text.m31"],
                         text.replace("x: Int", "left: Int").replace("x: 1", "left: 1").replace(".x", ".left"))
        self.assertEqual(self.renamed(text, "p.x)", "left", 2), self.renamed(text, "x: Int", "left"))
        self.refused(text, "x: Int", "y", "`y` is already in use")
        self.refused(text, "r: Int", "radius", "more than one type here has a field `r`")
        dynamic = "type P = {x: Int}\nq = data(\"{x: 1}\")\nprint(q.x, P(1).x)\n"
        self.client.change(self.uri("text.m31"), dynamic)
        self.refused(dynamic, "x: Int", "left", "this field is also read from a value of type Any")
        loose = "type P = {x: Int}\nq = {x: 1}\nprint(q.x, P(1).x)\n"
        self.client.change(self.uri("text.m31"), loose)
        self.refused(loose, "x: Int", "left", "more than one type here has a field `x`")

    def test_across_files(self):
        os.mkdir(self.path("deep"))
        self.write("geo.m31", GEO)
        self.write("deep/geo.m31", "fn area(r: Float): r\n")          # another module of that name
        self.write("deep/other.m31", "import geo\nprint(geo.area(1.0))\n")
        self.assertEqual(self.open(USER, "user.m31"), [])
        wanted = {"geo.m31": GEO.replace("area", "surface"), "user.m31": USER.replace("geo.area", "geo.surface")}
        self.assertEqual(self.renamed(USER, "geo.area", "surface", 5, "user.m31"), wanted)
        self.client.open(self.uri("geo.m31"), GEO)
        self.assertEqual(self.renamed(GEO, "area(r", "surface", 0, "geo.m31"), wanted)
        made = self.renamed(GEO, "scale = UNIT", "by", 0, "geo.m31")
        self.assertIn("geo.area(2.0, by: 3.0)", made["user.m31"])
        self.assertIn("fn area(r: Float, by = UNIT) -> Float: r * r * by\nfn far(p: Point, scale: Float): p.x * scale + area(p.y, by: scale)", made["geo.m31"])
        self.assertIn("geo.ONE", self.renamed(GEO, "UNIT", "ONE", 0, "geo.m31")["user.m31"])
        self.assertIn("geo.Place(x:", self.renamed(GEO, "Point", "Place", 0, "geo.m31")["user.m31"])
        found = self.client.result("textDocument/references", textDocument={"uri": self.uri("geo.m31")}, position=place(GEO, "area(r"),
                                   context={"includeDeclaration": False})
        self.assertEqual([(os.path.basename(each["uri"]), each["range"]["start"]["line"]) for each in found], [("geo.m31", 5), ("user.m31", 3), ("user.m31", 3)])

    def test_what_cannot_be_renamed_is_said_before(self):
        text = "xs = [1, 2] | sort\nprint(xs, 3)\n"
        self.open(text)

        def prepare(what, after=0):
            return self.client.ask("textDocument/prepareRename", textDocument={"uri": self.uri("text.m31")}, position=place(text, what, after))
        self.assertEqual(covered(text, prepare("xs, 3", 1)["result"]), "xs")
        self.assertIn("`sort` belongs to the standard library", prepare("sort")["error"]["message"])
        self.assertIn("there is no name at this position", prepare("3)")["error"]["message"])
        self.assertIn("`print` belongs to the standard library", prepare("print")["error"]["message"])

    def test_highlights(self):
        text = "fn f(x: Int): x + 1\nx = f(2)\n"
        self.open(text)
        found = self.client.result("textDocument/documentHighlight", textDocument={"uri": self.uri("text.m31")}, position=place(text, "x + 1"))
        self.assertEqual([(each["range"]["start"]["character"], each["kind"]) for each in found], [(5, 3), (14, 2)])


if __name__ == "__main__":
    unittest.main()
