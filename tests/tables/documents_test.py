#!/usr/bin/python3
"""YAML, TOML and XML are read as Python's readers read them."""
import gzip
import json
import os
import sys
import tomllib
import unittest
import xml.etree.ElementTree

import yaml

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

YAML = """# Services
base: &base {image: "nginx:1.25", replicas: 2, city: Zürich}
more: &more {replicas: 9, debug: false}
web:
  image: own
  <<: [*base, *more]
  ports: [80, 0x1F, -1.5, "443", !!str 7, ~]
  script: |
    echo a
      echo b
  note: >-
    folded
    text
  empty:
"""
TOML = '''zebra = "Zürich"  # comment
apple = [1_000, 0xff, 2.5e3, 1_0.5, true, {b = 1, a = 2}]
text = """
one
two \\
  été"""
[[bin]]
path.unix = 'C:\\x'
[[bin]]
day = 2024-02-29
clock = 07:32:00
at = 1979-05-27T07:32:00-08:00
'''
XML = """<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE shop [<!ENTITY city "Zürich">]>
<shop at="&city;"><!-- comment -->
  <book id="1"><by>A</by><by>B</by><price>9.50</price><id>x</id></book>
  <book id="2"><by><![CDATA[<C>]]></by><note>a <b>b</b> &amp; c</note></book>
</shop>
"""


def tree(element):
    return {"tag": element.tag, "attributes": element.attrib,
            "text": element.text or "", "children": [*map(tree, element)],
            "tail": element.tail or ""}


def saved_forms(text):
    windows = "\ufeff" + text.replace("\n", "\r\n")
    return [text.encode(), text.rstrip().encode(), windows.encode(),
            windows.encode("utf-16-le"), windows.encode("utf-16-be"),
            gzip.compress(text.encode())]


class DocumentsTest(shell.ShellTest):
    def test_agrees_with_python_however_the_file_is_saved(self):
        for reader, text, value in [
                ("yaml", YAML, yaml.safe_load(YAML)),
                ("toml", TOML, tomllib.loads(TOML)),
                ("xml", XML, tree(xml.etree.ElementTree.fromstring(XML)))]:
            calls = [f'print(toJson({reader}({source}("{path}"))))'
                     for i, form in enumerate(saved_forms(text))
                     for path in [self.write(f"{i}.{reader}", form)]
                     for source in ("host.read", "host.readBytes", "files")]
            done = self.assert_ok(self.code("\n".join(calls)))
            self.assertEqual(done.complaint, "")
            self.assertEqual(
                [json.dumps(json.loads(x)) for x in done.text.splitlines()],
                [json.dumps(value, default=lambda x: x.isoformat())] * 18)

    def test_a_column_of_xml_has_one_kind_in_all_files(self):
        self.write("1.xml", "<s><b><by>Al</by><by>Bo</by><v>3.10</v><p>2</p>"
                   "</b><b><v>3.1</v><p xmlns:xsi='x' xsi:nil='true'/></b>"
                   "</s>")
        self.write("2.xml", "<s><b><by>Cy</by><v>3.9.2</v><p>NA</p></b></s>")
        self.assert_prints(
            'files("?.xml") | xml("b") | map(r => [r.by, r.v, r.p]) | toJson',
            '[[["Al","Bo"],"3.10",2],[[],"3.1",null],[["Cy"],"3.9.2",null]]')

    def test_a_file_name_is_not_a_document(self):
        self.assert_fails(self.code('yaml("a.yaml")'), '`files("a.yaml")`')

    def test_codes_and_versions_keep_their_text(self):
        self.assert_prints('''
print(toJson(yaml("[NO, on, 3.10, 0644, 22:22, 99999999999999999999]")))
versions: List[Any] = yaml("[3.1, 3.10]")
print(len(distinct(versions)), versions[1] == "3.10", versions[1] * 2)
print(toml("'é' = 3.10")["é"], toJson(yaml("on: !Ref x")), yaml(""))''',
                           '["NO","on",3.10,"0644","22:22",'
                           '"99999999999999999999"]\n1 True 6.2\n'
                           '3.10 {"on":{"!Ref":"x"}} None')

    def test_xml_rows_have_the_same_columns(self):
        self.write("a.xml", XML)
        done = self.code('files("a.xml") | xml("book") | toJson')
        self.assertEqual(json.loads(self.assert_ok(done).text), [
            {"@id": 1, "by": ["A", "B"], "price": 9.5, "id": "x",
             "note": None},
            {"@id": 2, "by": ["<C>"], "price": None, "id": None,
             "note": {"b": "b", "text": "a b & c"}}])
        self.assertIn("<book>",
                      self.code('files("a.xml") | xml("books")').complaint)

    def test_xml_declares_its_encoding(self):
        for encoding, text in ("ISO-8859-1", "ü"), ("Windows-1252", "ü€"):
            self.write("a", f'<?xml version="1.0" encoding="{encoding}"?>'
                       f'<a b="{text}"/>'.encode(encoding))
            self.assert_prints('xml(host.read("a")).attributes.b', text)

    def test_files_are_not_merged(self):
        self.write("a.conf", "a: 1\n---\na: 2\n---\n")
        self.write("b.conf", "a: 3")
        done = self.code('print(files("*.conf") | yamlDocuments | map(.a))')
        self.assertEqual(done.text, "[1, 2, 3]\n")
        self.assert_fails(self.code('yaml("a: 0\\na: 3")'),
                          "the key `a` is repeated")
        self.write("a.toml", "[a]\n")
        self.write("b.toml", "b = 1\n")
        self.assert_fails(self.code('files("*.toml") | toml'), "has 2 files")

    def test_yaml_has_the_syntax_of_version_1_2(self):
        controls = "a\x85b \u2028 c\x7f\x92"
        for text, expected in [
                (json.dumps([controls], ensure_ascii=False), [controls]),
                (json.dumps(["😀", "\\ud83d\\ude00"]),
                 ["😀", "\\ud83d\\ude00"]),
                ("- \\ud83d\\ude00 Zq", ["\\ud83d\\ude00 Zq"]),
                ("- |\n  \tgo build\n", ["\tgo build\n"]),
                ("- 1\n\t\n- 2", [1, 2]), ("[::1, ?x]", ["::1", "?x"]),
                ("- &db.port:a 1\n- *db.port:a", [1, 1]),
                ("- ls *.txt &a.b,:c\n- '[?x]'", ["ls *.txt &a.b,:c", "[?x]"]),
                ("- &k a\n- {*k: 1}", ["a", {"a": 1}])]:
            self.write("a.yaml", text)
            done = self.code('print(files("a.yaml") | yaml | toJson)')
            self.assertEqual(json.loads(self.assert_ok(done).text), expected)

    def test_bad_input_is_an_error(self):
        secret = self.write("secret", "password")
        aliases = "a0: &a0 [x]\n" + "".join(
            f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(80))
        chain = "a0: &a0 x\n" + "".join(
            f"a{i + 1}: &a{i + 1} [*a{i}]\n" for i in range(300))
        entities = '<!DOCTYPE a [<!ENTITY e0 "' + "x" * 999 + '">' + "".join(
            f'<!ENTITY e{i + 1} "&e{i};&e{i};">' for i in range(40))
        for reader, text, message in [
                ("yaml", "a:\n\tb: 1", "bad: yaml: line 2, column 1"),
                ("yaml", "a: 1\n---\nb: 2", "yamlDocuments"),
                ("yaml", "a: {{ x }}", "template"),
                ("yaml", "a: &a [*a]", "alias *a"),
                ("yaml", b"a: 1\nb: \xfc", "line 2 is not valid UTF-8"),
                ("yaml", aliases, "aliases expand"),
                ("yaml", chain, "200 levels"),
                ("yaml", "[" * 100_000, "200 levels"),
                ("toml", "a = 1\na = 2", "line 2"),
                ("toml", "a = [}", "line 1, column 6"),
                ("toml", 'a = "x', "line 1"),
                ("toml", 'a = """x\\\n \u00a0y"""', "line 2: a continued"),
                ("toml", "a = " + "[" * 100_000, "nested"),
                ("toml", "a." * 300 + "a = 1", "200 levels"),
                ("toml", "a." * 300_000 + "a = 1", "200 levels"),
                ("xml", "", "no element"),
                ("xml", "<a>\n<b></a>", "<b> is not closed"),
                ("xml", "<a>" * 100_000, "200 levels"),
                ("xml", entities + "]><a>&e40;</a>", "amplification"),
                ("xml", f'<!DOCTYPE a SYSTEM "{secret}"><a>&x;</a>', "&x;"),
                ("xml", '<!DOCTYPE a SYSTEM "d"><a b="&x;"/>', "&x;"),
                ("xml", f'<!DOCTYPE a [<!ENTITY x SYSTEM "{secret}">]>'
                 "<a>&x;</a>", "external entities")]:
            with self.subTest(text=text[:40]):
                self.write("bad", text)
                self.assert_fails(self.code(f'files("bad") | {reader}'),
                                  "BadData", message)

    def test_whole_numbers_are_equal_however_they_are_written(self):
        self.assert_prints('x = yaml("[1, 1.0]"); x[0] == x[1]', "True")

    def test_a_file_name_as_the_input_causes_a_warning(self):
        self.assertIn('files("a.yml")', self.code('yaml("a.yml")').complaint)

    def test_needs_no_capability(self):
        self.assert_prints('sandbox({}).run(() => yaml("a: 1").a)', "1")

    def test_own_names_win(self):
        for name in "yaml", "yamlDocuments", "toml", "xml", "parseLines":
            self.assert_prints(
                f'fn {name}(x, y = ""): 1\n{name}("a") + {name}("a", "b")',
                "2")
            self.assert_prints(
                f"r = {{{name}: () => 1}}\na: Any = r\n"
                f"print(r.{name}(), (a.{name})())\n{name} = 2\n{name}",
                "1 1\n2")


if __name__ == "__main__":
    unittest.main()
