#!/usr/bin/python3
"""The stages on lines, compared with cut, awk, comm, sort, uniq and grep."""
import gzip
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

COUNT = 6_000 // shell.SLOW
WAYS = [{}, {"M31_SPLIT_BYTES": "700"}]


class TextToolsTest(shell.ShellTest):
    def write_lines(self, name, alphabet, longest, order=list):
        chance = seeds.generator(name)
        lines = ["".join(chance.choices(alphabet, k=chance.randrange(longest)))
                 for _ in range(COUNT)]
        self.write(name, "".join(line + "\n" for line in order(lines)))

    def printed(self, code, **variables):
        done = self.run_shell("--processors", "2", "-c", code, **variables)
        self.assert_ok(done)
        return done.out

    def assert_like(self, command, *programs):
        expected = subprocess.check_output(
            command, shell=True, cwd=self.folder,
            env={**os.environ, "LC_ALL": "C"})
        for code in programs:
            for way in WAYS:
                with self.subTest(code=code, way=way):
                    self.assertEqual(self.printed(code, **way), expected)

    def test_searches_through_many_lines_at_once(self):
        self.write_lines("t", "aAbc1 .", 40)
        self.write("crlf", open(self.path("t"), "rb").read().replace(
            b"\n", b"\r\n"))
        for pattern in ["(?i)aab1c", r"ab1\s*c", "c[^a]{9}1$", "bcb1|^$",
                        r"\Aab1", r"bc1\z", r"\bab1\b", "(?s)1c1.a", "[ab]c",
                        "1ab1|^ccc", "(?i)a", "(?i)1Ba c", "ca 1",
                        "^a.*b1c|Ab1c$", "(aA|1 )bc1[ab]?", "(abc)*1.cc",
                        "A(b1c)?a 1|c1c", "[ab]{2}1.a$",
                        "(?-m)cab$"]:
            self.assert_like(
                f"grep -P '{pattern}' t || test $? = 1",
                *(f'files("{name}") | matches(r"{pattern}")'
                  for name in ("t", "crlf")))
        self.write("cases", "\u212aelvin 1\nKELVIN 2\nmi\u017fs 3\nother\n")
        for pattern, count in [("(?i)kelvin", 2), (r"(?i)kelvin \d", 2),
                               ("(?i)miss.3", 1), (r"\x{212a}elvin", 1)]:
            self.assertEqual(
                self.printed(f'files("cases") | matches(r"{pattern}") | len'),
                b"%d\n" % count)
        self.assert_like("grep -F 'a.1 ' t || test $? = 1",
                         'files("t") | filter(line => "a.1 " in line)')

    def test_last_lines(self):
        lines = [f"{i} " + "é" * (i % 40) for i in range(20_000)]
        lines[-9] = "x" * 200_000
        text = "\n".join(lines)
        for name, data in {
                "open": text.encode(), "ended": text.encode() + b"\n\n",
                "crlf": text.replace("\n", "\r\n").encode(),
                "wide": text.encode("utf-16"),
                "packed": gzip.compress(text.encode(), 0),
                "short": b"a\nb", "empty": b""}.items():
            self.write(name, data)
        for paths in ['"open"', '"ended"', '"crlf"', '"wide"', '"packed"',
                      '["open", "short", "empty"]', '["short", "packed"]']:
            self.assertEqual(self.printed(f"""all = list(files({paths}))
print(last(files({paths})) == last(all))
for n in [0, 1, 8, 9, 3000, 20000, 20001, 30000]:
  print(last(files({paths}), n) == last(all, n))"""), b"True\n" * 9, paths)

    @unittest.skipUnless(shell.RELEASE, "sanitizers need more memory")
    def test_very_long_last_lines(self):
        # The limit is only checked after each 64 MiB of allocations.
        self.write("t", b"a\n" + b"x" * 140_000_000)
        self.write("u", b"b")
        code = 'files(["t", "u"]) | last(3) | map(len)'
        self.assertEqual(self.printed(code), b"1\n140000000\n1\n")
        done = self.run_shell("--memory", "30MB", "-c", code)
        self.assertIn("LimitExceeded", done.complaint)

    def test_column(self):
        self.write_lines("t", "abé,,:: \t", 70)
        for arguments, awk in {
                "7": "'{print $8}'",
                "[3, 0, 3]": "'{print $4, $1, $4}'",
                '2, separator: ","': "-F, '{print $3}'",
                '[0, 9], separator: ","': "-F, -vOFS=, '{print $1, $10}'",
                '[1, 0], "::"': "-F:: -vOFS=:: '{print $2, $1}'"}.items():
            stage = f"column({arguments})"
            self.assert_like(
                f"awk {awk} t", f'files("t") | {stage}',
                f'host.read("t") | {stage}', f'files("t") | lower | {stage}',
                f'files("t") | map(l => l) | {stage}',
                f'fn cut(s): s | {stage}\nx = cut(files("t"))\n'
                "x | map(l => l)")

    def test_column_of_windows_lines(self):
        self.write("t", "\ufeffa,b\r\nc,d")
        self.assertEqual(self.printed('files("t") | column([1, 0], ",")'),
                         b"b,a\nd,c\n")

    def test_sorted_streams(self):
        self.write_lines("a", "abé", 10, sorted)
        self.write_lines("b", "abé", 9, sorted)
        self.write("empty", "")
        for left, right in "ab", "ba", ("a", "empty"), ("empty", "a"):
            xs, ys = f'files("{left}")', f'files("{right}")'
            for name, tool in {"minus": "comm -23", "intersect": "comm -12",
                               "merge": "sort -m"}.items():
                self.assert_like(f"{tool} {left} {right}",
                                 f"{xs} | {name}Sorted({ys})",
                                 f"{xs} | sort | {name}Sorted({ys})")
            self.assert_like(
                f"comm {left} {right}",
                r'tabs = ["left": "", "right": "\t", "both": "\t\t"]; '
                f"{xs} | compareSorted({ys}) | map((s, l) => tabs[s] + l)")

    def test_mistakes_are_named(self):
        self.write("a", "a\nc\nb\n")
        self.write("z", "z\n")
        self.write("0", "0\n")
        for code, message in {
                'files("a") | mergeSorted(files("z"))': "first input is not",
                'files("z") | minusSorted(files("a"))': "its item 3 is",
                '["z"] | minusSorted(files("a"))': "its item 3 is",
                '["0"] | minusSorted(files("a"))': "its item 3 is",
                'files("0") | minusSorted(files("a"))': "its item 3 is",
                'files("0") | intersectSorted(files("a"))': "its item 3 is",
                'x = [files("a")]; x[0] | minusSorted(x[0])': "only once",
                'files("a") | column([0, -1])': "counted from 0",
                'files("a") | column(take([0], 0))': "is empty",
                'files("a") | column(0, "")': "separator is empty",
                'files("a") | map(upper) | withFile': "straight"}.items():
            done = self.run_shell("-c", code)
            self.assertEqual(done.status, 1, code)
            self.assertIn(message, done.complaint)

    def test_runs(self):
        self.write_lines("t", "aab", 2)
        self.assert_like("""uniq -c t | awk '{print $2 "\\t" $1}'""",
                         'files("t") | countRuns',
                         'files("t") | list | countRuns')

    def test_rows_with_special_characters_are_escaped(self):
        rows = r'[("a\tb", 1), ("\\", -2), ("", 3), ("é", 4)]'
        self.assertEqual(self.printed(rows + " | spread"), self.printed(rows))

    def test_lines_with_their_files(self):
        for name in "a.log", "c.log":
            self.write_lines(name, "xyz.", 9)
        self.write("b.log", "x.y")
        shown = r' | withFile | map(r => "\(r.file):\(r.line)")'
        self.assert_like(
            r"grep -H 'x\.' *.log",
            r'files("*.log") | matches(r"x\.")' + shown,
            'files("*.log") | filter(l => "x." in l)' + shown)
        self.assert_like("grep -oH '[xyz]*x[xyz]*' *.log",
                         'files("*.log") | words | matches("x")' + shown)
        self.assert_like(r"grep -c '' *.log | tr : '\t'",
                         'files("*.log") | withFile | countBy(.file)')

    def test_a_summary_counts_and_sums_by_key(self):
        self.write("t.csv", "k,n,x\n" + "".join(
            f"k{i * i % 101},{i},{i / 7 if i % 5 else ''}\n"
            for i in range(COUNT)))
        for body in ["(g.countBy(.k), g.map(.x).freq(), g.sumBy(.k, .x))",
                     "g.filter(r => r.n < 0).countBy(.k)",
                     "g.sumBy(.k, r => int(r.n))",
                     "g.sumBy(.k, r => (r.n, 1))",
                     "g.sumBy(.k, r => Int.MAX - int(r.n))",
                     "g.countBy(r => 1 // (r.n - 99))"]:
            flow = 'files("t.csv") | csv {} | summarize(g => ' + body + ")"
            tried = f"try: print({flow}) catch e: print(e)"
            with self.subTest(body):
                self.assertIn(b"by key",
                              self.printed(f"explain({flow.format('')})"))
                for way in WAYS:
                    self.assertEqual(self.printed(tried.format(""), **way),
                                     self.printed(tried.format("| list")))


if __name__ == "__main__":
    unittest.main()
