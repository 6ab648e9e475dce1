#!/usr/bin/python3
"""Secrets from variables, files and questions, and how a reveal ends."""
import os
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402


class Sources(shell.ShellTest):
    def test_a_variable_is_hidden_once_it_has_been_read(self):
        self.environment.update(API_KEY="a=geheim", OTHER="plain")
        self.assert_prints("""
fn seen(): [host.env("API_KEY"), host.env("API_KEY=a"),
            trim(sh("echo $API_KEY$OTHER", jail: False))]
print(seen()[0])
key = sys.secretEnv("API_KEY")
print(key, seen(), sys.secretEnv("API_KEY", label: "again"))
print(key.reveal("a test"), reflect(key).provenance["origin"])""", """\
a=geheim
<secret API_KEY> ["", "", "plain"] <secret again>
a=geheim variable API_KEY""")

    def test_a_source_that_is_missing_is_named(self):
        self.assert_fails(self.code('sys.secretEnv("NO_KEY")'),
                          "NotFound", "`NO_KEY` is not set")
        self.assert_fails(self.code('sys.secretFile("no.csv")'),
                          "NotFound", "no.csv")
        self.assert_fails(self.code('sys.secretAsk()'), "Ended")

    def test_a_table_as_a_spreadsheet_saves_it_gives_no_warning(self):
        self.write("p.csv",
                   "\ufeffAges\r\n\r\nname;age\r\nAda;36\r\nBo;50\r\n")
        self.assertIn("warning", self.code('csv(host.read("p.csv"))')
                      .complaint)
        done = self.assert_ok(self.code("""
rows = sys.secretFile("./p.csv").map(text => csv(text))
print(rows, rows.map(all => all | map(.age) | sum).reveal("a total"))"""))
        self.assertEqual((done.text, done.complaint),
                         ("<secret p.csv> 86\n", ""))

    def test_an_answer_is_sealed(self):
        done = self.code('s = sys.secretAsk("word? ", label: "word")\n'
                         'print(s, s.map(len).reveal("a test"), ask())',
                         stdin=b"geheim\nnext\n")
        self.assertEqual((done.text, done.complaint),
                         ("<secret word> 6 next\n", "word? "))

    def test_a_literal_gets_a_warning(self):
        done = self.assert_ok(self.code('print(sys.secret("geheim"))'))
        self.assertIn("this secret is part of the source code", done.complaint)

    def test_the_log_and_the_provenance_name_their_lines(self):
        self.write("p.txt", "x")
        self.write("a.m31", """fn size(text: String): len(text)
s = sys.secretFile("p.txt").map(upper)
n = s.map(size)
_ = n.reveal("the size")
for key, told in reflect(n).provenance: print(key, told)
print(reflect(size).fingerprint, sys.reveals() | map(r => (r.why, r.line)))
""")
        text = self.assert_ok(self.run_shell("a.m31")).text
        self.assertTrue(re.fullmatch(r"""origin file p.txt
sealed \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ
step 1 map upper at a.m31:2, fingerprint \w{32}
step 2 map size at a.m31:1, fingerprint (\w{32})
\1 \[\("the size", "a.m31:4"\)\]
""", text), text)

    def test_ctrl_c_ends_a_reveal(self):
        for endless in ("spin(t)", 'matches(repeat("ab", 200_000_000), t)'):
            process = self.start("-c", f"""
fn spin(text: String) -> Bool:
  while text != "": None
  True
s = sys.secret("a.{{300}}" + "c").map(t => {endless})
print("begun")
s.reveal("for ever")""", stdout=subprocess.PIPE)
            self.assertEqual(process.stdout.readline(), b"begun\n")
            shell.interrupt(process)
            self.assertIn(process.returncode, (130, -2))


if __name__ == "__main__":
    unittest.main()
