#!/usr/bin/python3
"""sys.options, and the example scripts, started by their first lines."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

SCRIPTS = os.path.join(shell.SOURCE_DIR, "share", "examples", "scripts")
PROGRAM = """limit: Int? = None
o = sys.options({n: 10, verbose: False, dryRun: False, color: True, tag: ["a"],
                 limit: limit, wait: 1s, day: time.date(2026, 1, 1), x: 0.5},
                args: "[FROM] [TO]", help: {n: "how many"},
                choices: {tag: ["a", "b", "-c"]})
"""


class Options(shell.ShellTest):
    def run_with(self, line, shown="o"):
        self.write("tool", f"{PROGRAM}print({shown})")
        return self.run_shell("tool", *line.split())

    def test_forms(self):
        for line, shown, expected in [
                ("", "o.n + 1, o.verbose, o.tag, o.limit",
                 '11 False ["a"] None'),
                ("-n 3 -n4 --limit=-7", "o.n, o.limit", "4 -7"),
                ("-vdn5", "o.verbose, o.dryRun, o.n", "True True 5"),
                ("--dry-run --no-color", "o.dryRun, o.color", "True False"),
                ("-t b --tag -c", "o.tag", '["b", "-c"]'),
                ("--wait 2min --day 2026-03-04 -x 2", "o.wait, o.day, o.x",
                 "2min 2026-03-04 2.0"),
                ("- -v -5", "o.args, o.verbose", '["-", "-5"] True'),
                ("-- --help --", "o.args", '["--help", "--"]')]:
            with self.subTest(line):
                done = self.assert_ok(self.run_with(line, shown))
                self.assertEqual(done.text, expected + "\n")

    def test_mistakes(self):
        for line, message in [
                ("--verbos", "unknown option --verbos; did you mean "
                 "--verbose?"),
                ("-vq", "unknown option -q"),
                ("-n", "-n needs a value: a whole number"),
                ("-n 1.5", '-n takes a whole number, not "1.5"'),
                ("--limit=", '--limit takes a whole number, not ""'),
                ("--verbose=no", "--verbose takes no value"),
                ("-t z", '-t takes one of a, b, -c, not "z"'),
                ("a b c", 'unexpected argument "c"')]:
            with self.subTest(line):
                done = self.run_with(line)
                self.assertEqual(
                    (done.status, done.text, done.complaint),
                    (2, "", f"tool: {message}\ntry: tool --help\n"))

    def test_help(self):
        text = self.assert_ok(self.run_with("--help")).text
        self.assertRegex(text, r"^usage: tool \[OPTION...\] \[FROM\] \[TO\]")
        self.assertRegex(text, r"-n N +how many \(default: 10\)")
        self.assertIn("--[no-]color", text)

    def test_mistakes_of_the_script(self):
        self.assert_refused(self.run_with("", "o.verbos"), "verbose")
        self.assert_fails(self.code("sys.options({p: (1, 2)})"), "`p` is")
        self.assert_fails(self.code('sys.options({n: 1}, help: {m: ""})'),
                          "`m` is not one of the options n")


class Examples(shell.ShellTest):
    def script(self, name, *words, stdin=""):
        path = shell.BUILD_DIR + os.pathsep + os.environ["PATH"]
        done = subprocess.run(
            [os.path.join(SCRIPTS, name), *words], input=stdin, text=True,
            capture_output=True, cwd=self.folder, check=False,
            env={**self.environment, "PATH": path})
        self.complaint = done.stderr
        return done.returncode, done.stdout

    def test_help_and_a_wrong_option(self):
        for name in os.listdir(SCRIPTS):
            with self.subTest(name):
                status, text = self.script(name, "--help")
                self.assertEqual((status, self.complaint), (0, ""))
                self.assertTrue(text.startswith(f"usage: {name} "))
                self.assertEqual(self.script(name, "--json"), (2, ""))
                self.assertIn("unknown option --json", self.complaint)

    def test_topwords(self):
        self.write("a", "The cat the DOG a dog the a")
        self.assertEqual(self.script("topwords.m31", "-pn1", "-m2", "a",
                                     "--skip=the"), (0, "dog\t25.0%\n"))
        self.assertEqual(self.script("topwords.m31", stdin="12"), (1, ""))

    def test_grep(self):
        self.assertEqual(self.script("grep.m31", "-in", "b", stdin="a\nB\n"),
                         (0, "2:B\n"))
        self.assertEqual(self.script("grep.m31", "b", stdin="a\n"), (1, ""))
        self.assertEqual(self.script("grep.m31", "b", "none"), (2, ""))
        self.assertEqual(self.script("grep.m31"), (2, ""))
        self.assertIn("PATTERN is missing", self.complaint)

    def test_totals(self):
        rows = "k,n\na,1\nb,2\nb,3\n"
        self.assertEqual(self.script("totals.m31", "-fcsv", "k", "n",
                                     stdin=rows), (0, "k,n\nb,5\na,1\n"))
        self.assertEqual(self.script("totals.m31", "k", "m", stdin=rows),
                         (1, ""))

    def test_duplicates(self):
        os.makedirs(self.path("d/e"))
        for name, text in [("d/a", "x"), ("d/b", "y"), ("d/e/c", "x")]:
            self.write(name, text)
        self.assertEqual(self.script("duplicates.m31", "d"),
                         (1, "d/a\td/e/c\n"))
        self.assertEqual(self.script("duplicates.m31", "d/e"), (0, ""))

    def test_retry(self):
        self.assertEqual(self.script(
            "retry.m31", "-w1ms", "--", "sh", "-c",
            "echo x >>log; cat log; exit 7"), (7, "x\nx\nx\n"))


if __name__ == "__main__":
    unittest.main()
