#!/usr/bin/python3
"""The header of a table that is written: it is there without rows, and first
where the rows come slowly; the rows of long tables are not kept."""
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PLANTS = b"name,height\nfern,40\noak,2100\n"


class WithoutRows(shell.ShellTest):
    def written(self, code, stdin=PLANTS):
        done = self.run_shell("--csv", "-c", code, stdin=stdin)
        return self.assert_ok(done).text

    def test_where_the_file_says_the_columns(self):
        for words in ("filter(r => r.height > 5000)", "take(0)", "drop(2)",
                      "filter(r => False) | sortBy(.name)",
                      "filter(r => False) | list | reverse | take(3)"):
            for source in ("stdin | csv", 'stdin | join("\\n") | csv'):
                with self.subTest(source=source, words=words):
                    code = f"{source} | {words}"
                    self.assertEqual(self.written(code), "name,height\n")
                    done = self.code(f"toCsv({code})", stdin=PLANTS)
                    self.assertEqual(self.assert_ok(done).text,
                                     "name,height\n")
        self.assertEqual(self.written("stdin | csv", b"a,b\n"), "a,b\n")
        self.assertEqual(self.written("stdin | tsv", b"a\tb\n"), "a,b\n")
        done = self.code("toTsv(stdin | csv | take(0))", stdin=PLANTS)
        self.assertEqual(self.assert_ok(done).text, "name\theight\n")

    def test_where_the_types_say_them(self):
        row = "{height: Int}"
        for code in (f"stdin | csv({row}) | filter(r => r.height < 0)",
                     f"stdin | csv({row}) | take(0) | list",
                     "stdin | csv | take(0) | map(r => {height: r.height})",
                     "stdin | csv | filter(r => False) | map(r => {height: 1})"
                     " | list"):
            with self.subTest(code=code):
                self.assertEqual(self.written(code), "height\n")

    def test_other_rows_have_none(self):
        for code in ("stdin | csv | take(0) | map(.name)",
                     "stdin | csv | take(0) | map(r => [r.name])",
                     'stdin | csv | take(0) | map(r => [r.name: r.height])',
                     "x: List[Any] = []\nx"):
            with self.subTest(code=code):
                self.assertEqual(self.written(code), "")
        self.assertEqual(self.written("stdin | csv", b""), "")
        self.assertEqual(self.written("stdin | json | take(0)", b"{}\n"), "")

    def test_a_program_goes_on_as_it_did(self):
        code = "rows = stdin | csv | list\nn = count(rows)\nrows | take(n - 1)"
        self.assertEqual(self.written(code), "name,height\nfern,40\n")
        code = 'stdin | csv | filter(r => r.height > len(csv("a\\n1\\n")))'
        self.assertEqual(self.written(code), PLANTS.decode())


class Streams(shell.ShellTest):
    def test_rows_come_at_once(self):
        for code in ("stdin | csv", "stdin | csv | filter(r => r.n > 0)",
                     "stdin | csv({n: Int})", "stdin | json({n: Int})",
                     "stdin | csv | map(r => {n: r.n})"):
            with self.subTest(code=code):
                process = self.start("--csv", "-c", code,
                                     stdin=subprocess.PIPE)
                is_json = "json" in code
                for n in (1, 2):
                    if not is_json:
                        row = b"%s%d\n" % (b"n\n" if n == 1 else b"", n)
                    else:
                        row = b'{"n": %d}\n' % n
                    process.stdin.write(row)
                    process.stdin.flush()
                    if n == 1:
                        self.assertEqual(process.stdout.readline(), b"n\n")
                    self.assertEqual(process.stdout.readline(), b"%d\n" % n)
                process.communicate(timeout=10 * shell.PATIENCE)
                self.assertEqual(process.returncode, 0)

    @unittest.skipUnless(shell.RELEASE, "sanitizers keep what was freed")
    def test_rows_are_not_kept(self):
        rows = b"".join(b"%d,%d\n" % (i, -i) for i in range(300_000))
        code = ("fn tell(r):\n"
                "  if r.a == 299_999:\n"
                '    for line in host.read("/proc/self/status") | lines:\n'
                '      if line.startsWith("VmHWM:"): print(line.split()[1])\n'
                "  True\n"
                "stdin | csv | filter(tell)")
        done = self.assert_ok(self.run_shell("--csv", "-c", code,
                                             stdin=b"a,b\n" + rows))
        told, last = done.text.splitlines()[-2:]
        self.assertEqual(last, "299999,-299999")
        self.assertLess(int(told), 40 << 10)


if __name__ == "__main__":
    unittest.main()
