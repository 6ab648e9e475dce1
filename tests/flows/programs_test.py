#!/usr/bin/python3
"""`sh.map` on the cores of one machine."""
import gzip
import os
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

LINES = [f"line {n} " + "x" * (n * n % 23) for n in range(1, 401)]
TEXT = "".join(line + "\n" for line in LINES)


def is_running(marker):
    return subprocess.run(["pgrep", "-f", "^sleep " + marker],
                          stdout=subprocess.DEVNULL).returncode == 0


class MappedProgramsTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("t", TEXT)

    def printed(self, code, **options):
        done = self.run_shell("--processors", "2", "-c", code, **options)
        self.assert_ok(done)
        return done.text

    def test_every_kind_of_input_comes_back_in_order(self):
        self.write("t.gz", gzip.compress(TEXT.encode()))
        self.write("t.dos", "\ufeff" + "\r\n".join(LINES))
        for source in ['files("t")', 'files("t.gz")', 'files("t.dos")',
                       "stdin", 'host.read("t")', 'files("t") | list',
                       'files("t") | map(l => l)', 'files("t") | lower',
                       'sh.lines("cat t")', 'files("t") | sh.map("cat")']:
            with self.subTest(source):
                self.assertEqual(
                    self.printed(source + '| sh.map("tr a-z A-Z", block: 999)',
                                 stdin=TEXT.encode()), TEXT.upper())
        self.assertEqual(self.printed('stdin | sh.map("echo ran")'), "")

    def test_blocks_end_at_fixed_offsets_of_each_file(self):
        ends = [TEXT.index("\n", at) + 1 for at in range(900, len(TEXT), 900)]
        sizes = [b - a for a, b in zip([0] + ends, ends + [len(TEXT)])]
        self.assertEqual(
            self.printed('files(["t", "t"]) | sh.map("wc -c", block: 900)'),
            "".join(f"{size}\n" for size in sizes * 2))

    def test_records_of_several_lines_stay_together(self):
        self.assertEqual(
            self.printed('files("t") | sh.map("paste - - - -", lines: 4, '
                         "block: 500)"),
            self.printed('files("t") | sh("paste - - - -")'))

    def test_each_block_gets_the_header_of_its_file(self):
        self.write("a.csv", "k,n\n" + "a,1\n" * 50)
        self.write("b.csv", "n,k\n" + "2,b\n" * 50)
        self.write("n.awk", 'NR == 1 {c = $1 == "n" ? 1 : 2} {print $c}')
        self.assert_prints(
            'files("*.csv") | sh.map("awk -F, -f n.awk", header: True, '
            "block: 50) | csv | sumBy(.n)", "150")

    def test_only_a_repeated_header_is_dropped(self):
        self.write("r", "id,one,kind\n" + "".join(
            f"r{n},1,{'ab'[n // 150]}\n" for n in range(300)))
        for program in ["NR > 1 {print $1}", "NR > 1 {print $2}",
                        "NR > 1 {print $3}", "{print $3}", "1",
                        "NR == 1 || /r299/ {print $3, $1}",
                        'NR == 1 {print "new"} NR > 1 {print $1}']:
            with self.subTest(program):
                self.write("p.awk", program)
                self.assertEqual(
                    self.printed('files("r") | sh.map("awk -F, -f p.awk", '
                                 "header: True, block: 400)"),
                    self.printed('sh("awk -F, -f p.awk r")'))

    def test_a_doubt_about_a_header_is_reported(self):
        self.write("r", "k\n" + "".join(
            f"{kind}\nr{n}\n" for n, kind in enumerate("aab")))
        blocks = ('files("r") | sh.map("%s", header: True, lines: 2, block: 3)'
                  " | count")
        self.assert_fails(self.code(blocks % "sed 1d"), "dropped as a header")
        done = self.code(blocks % "echo seen")
        self.assertEqual(done.text, "3\n")
        self.assertIn("may be a header", done.complaint)
        self.write("s", "other\nx\n")
        for program in "cat", "tr a-z A-Z":
            self.assert_fails(self.code(
                f'files(["r", "s"]) | sh.map("{program}", header: True)'),
                "but the first one was")

    def test_a_record_may_begin_with_a_marker(self):
        self.write("f", "".join(f">>s{n}\n" + "AC\n>\n\n" * (n % 4)
                                for n in range(20)) + ">")
        self.write("p.awk", "/^>>/ {name = $0} {print name, $0}")
        for block in 1, 37:
            self.assertEqual(
                self.printed('files("f") | sh.map("awk -f p.awk", '
                             f'marker: ">>", block: {block})'),
                self.printed('sh("awk -f p.awk f")'))
        self.assert_prints(
            'files("f") | sh.map("echo", marker: ">>", block: 1) | len', "20")

    def test_a_header_may_have_several_lines(self):
        self.write("v", "##format\n##source\n#name\n" + "a\nb\n" * 9)
        self.write("p.awk", "/^#/ {n++; print; next} {print n, NR % 2, $0}")
        for header in "3", '"#"':
            self.assertEqual(
                self.printed('files("v") | sh.map("awk -f p.awk", lines: 2, '
                             f"header: {header}, block: 5)"),
                self.printed('sh("awk -f p.awk v")'))

    def test_copies_run_at_the_same_time(self):
        os.mkfifo(self.path("meeting"))
        self.assertEqual(self.printed(
            '["cat meeting", "printf met > meeting; echo second"]'
            '| sh.map("sh", block: 1, jail: False)'), "met\nsecond\n")

    def test_a_failure_names_its_lines_after_the_earlier_output(self):
        self.write("s", "echo a\necho b\necho why >&2; exit 3\necho d\n")
        done = self.code('files("s") | sh.map("sh", block: 1)')
        self.assert_fails(done, "ShellError", "lines 3 to 3 of s",
                          "status 3: why")
        self.assertEqual(done.text, "a\nb\n")
        done = self.code('files("s") | sh.map("sh", block: 1, ok: [0, 3])')
        self.assertEqual((done.text, done.complaint), ("a\nb\nd\n", "why\n"))
        self.assertIn("could not be checked", self.code(
            '["cat gone | wc -l"] | sh.map("sh")').complaint)

    def test_a_slow_block_holds_back_an_endless_input(self):
        marker = f"9{os.getpid()}"
        self.write("s", f"sleep {marker}\n" + "echo >> ran\n" * 500)
        run = self.start("-c", 'files("s") | sh.map("sh", block: 1, jobs: 2, '
                         "jail: False)")
        shell.eventually(lambda: os.path.exists(self.path("ran"))
                         and os.path.getsize(self.path("ran")) >= 15)
        shell.let_time_pass(0.2)
        shell.interrupt(run)
        self.assertEqual(os.path.getsize(self.path("ran")), 15)
        shell.eventually(lambda: not is_running(marker))

    def test_a_script_does_not_wait_for_the_blocks_after_take(self):
        marker = f"8{os.getpid()}"
        self.write("s", "echo a\n" + f"sleep {marker}\n" * 9)
        self.assertEqual(self.printed(
            'files("s") | sh.map("sh", block: 1) | take(1)'), "a\n")
        shell.eventually(lambda: not is_running(marker))

    def test_in_functions_and_sandboxes(self):
        self.assert_prints(
            'fn tag(s): s | sh.map("cut -c$N", env: {N: 6}, block: 2000)\n'
            'x = files("t") | tag | filter(d => d != "1")\n'
            "print(x | freq | top(1), sandbox({sh, host}, limits: "
            '{memory: 200mb}).run(() => files("t") | tag | count))',
            '[("2", 111)] 400')
        self.assert_fails(self.code(
            'sandbox({sh}).run(() => "a" | sh.map("cat", jail: False) | len)'),
            "Denied")

    def test_mistakes_are_named(self):
        for arguments, message in {
                '"cat", block: 0': "`block`", '"cat", lines: 0': "`lines`",
                '"cat", header: -1': "`header`",
                '"cat", marker: ">", lines: 2': "`marker`",
                '"cat", jobs: -1': "`jobs`", '"gzip"': "binary output",
                '"cat", reads: ["nope"]': "cannot read nope",
                '"cat", reads: ["../t"]': "inside the working folder",
                '"cat > out"': "it ran in a jail"}.items():
            self.assert_fails(self.code(f'files("t") | sh.map({arguments})'),
                              message)

    def test_explain_says_what_agents_could_run(self):
        self.assertIn("splits   sh.map(..) | freq", self.printed(
            'explain(files("t") | sh.map("cat") | freq)'))
        for stages in ('sh.map("cat", jail: False)', 'lower | sh.map("cat")',
                       'sh.map("cat") | json'):
            self.assertIn("output comes to the shell", self.printed(
                f'explain(files("t") | {stages} | count)'))


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
