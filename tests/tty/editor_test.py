#!/usr/bin/python3
"""Every feature of the prompt, on terminals of several kinds."""
import json
import re
import subprocess
import unittest

from screens import ScreenTest
from terminal import BUILD, SLOW


class AnyTerminal:
    def test_greeting_comes_once_and_its_lines_work(self):
        lines = re.findall(r"(?m)^  (\S.*)", self.text())
        self.assertEqual(len(lines), 3)
        for line, shown in zip(lines, ["█ 2", "└┬", ":undo"]):
            self.terminal.line(line)
            self.shows(shown)
        self.open()
        self.assertEqual(self.text(), "m31>")

    def test_configuration(self):
        config = self.home / "m31/config.m31"
        config.write_text("mine = 7\nmine")
        self.open()
        self.assertEqual(self.text(), "m31>")
        self.cell("mine", "7")
        config.write_text('n: Int = "a"')
        self.open()
        self.shows("config.m31:1:10: error")
        self.cell("1 + 1", "2")
        self.open("--no-config")
        self.assertEqual(self.text(), "m31>")

    def test_values(self):
        self.cell("3", "\n3")
        self.cell("[_]", "[3]")
        self.cell(r'"a\nb"', "\na\nb")
        self.cell("sys.sleep(1100ms)")
        self.styled(r"took \d+\.\ds")
        self.terminal.line(":bench sum(0..9)")
        self.shows("s (7 runs of")

    def test_a_table_fits_and_is_paged(self):
        self.cell('t = 0..2000 | map(r => ["c\\(c)": r + 0.25 '
                  'for c in 0..30])')
        self.terminal.line("t")
        self.shows("2,000 rows")
        self.ends("\nm31>")
        lines = self.text().split("m31> t\n")[1].split("\n")
        self.assertEqual(len(lines), max(self.size[1], 6))
        self.assertLessEqual(max(map(len, lines)), self.size[0])
        self.assertEqual(set(lines[-3].split()), {"1999.25", "…"})
        self.environment += " PAGER='wc -l'"
        self.open()
        self.cell("[7, 8, 9]", "\n[7, 8, 9]")
        self.cell(":page", "3")

    def test_a_slow_stream_is_shown_as_it_comes(self):
        self.terminal.line("0..9 | spread | map(n => (sys.sleep(1h * (n // 2))"
                           "; {n: n, m: 7}))")
        self.shows("n m 0 7 1 7")
        self.gives("<C-c>", "variables keep their last values\nm31>")

    def test_a_program_has_the_terminal_but_not_in_a_sandbox(self):
        self.terminal.line("!echo $((6*7)); read x; test -t 1 && echo $x$x")
        self.shows("42")
        self.cell("ab", "abab")
        self.cell("b = sandbox({sh, print})")
        self.gives(":enter b<Enter>", "m31 b>")
        self.terminal.line("!touch made")
        self.shows("Denied")
        self.assertFalse((self.home / "made").exists())

    def test_save(self):
        self.cell("x = 2")
        self.cell('x = "a"')
        self.cell(":undo", "undid [2]: x")
        self.cell("[x] | spread", "[2]")
        self.cell("(len(_) + _[0])  # sum", "3")
        self.cell(":save a.m31", "saved a.m31")
        self.cell(":save a.ipynb", "saved a.ipynb")
        self.cell(":save sales.csv", "choose another name")
        self.assertEqual(subprocess.check_output(
            [BUILD + "/m31sh", self.home / "a.m31"]), b"2\n3\n")
        cells = json.loads((self.home / "a.ipynb").read_text())["cells"]
        self.assertEqual([each["source"][:3] for each in cells],
                         ["x =", "[x]", "(le"])

    def test_history_is_shared_and_has_no_secrets(self):
        first = self.terminal
        self.open()
        self.cell("6 * 7", "42")
        self.cell(" 8 * 9", "72")
        self.terminal = first
        self.cell("history", "6 * 7")
        self.assertRegex(self.text(), r"\d\d:\d\d +\S+s ok +6 \* 7")
        self.assertNotIn("8 * 9", (self.home / "m31/history").read_text())

    def test_output_while_one_types(self):
        self.cell('fn f(): (while not host.exists("go"): sys.sleep(5ms)); '
                  "print(6 * 7)")
        self.cell("_ = spawn f()")
        self.gives("20 +", "m31> 20 +")
        (self.home / "go").touch()
        self.ends("\n42\nm31>" + ("" if type(self) is Dumb else " 20 +"))
        self.cell(" 3", "23")

    def test_control_c_stops_a_flood(self):
        self.cell("fn f(): while True: print(6 * 7)")
        # The flood begins when the prompt is back. What a cell prints while
        # it runs is no reason for a later Ctrl-C to stop any fibril.
        self.cell('fn g(): (while not host.exists("go"): sys.sleep(5ms)); f()')
        self.cell("_ = spawn g()")
        (self.home / "go").touch()
        self.shows("42 42 m31>")
        self.type("<C-c>")
        self.until(lambda: self.terminal.line("len(fibrils())")
                   or "\n1\n" in self.text())


class Dumb(AnyTerminal, ScreenTest):
    environment = "TERM=dumb"

    def test_blocks_and_no_escapes(self):
        self.gives("if True:<Enter>", "...>")
        self.gives("  print(6 * 7)<Enter><Enter>", "42\nm31>")
        self.cell("[{a: 1}]", "a\n1")
        self.assertNotIn("\x1b", self.terminal.tmux("capture-pane", "-pe"))


class Usual(AnyTerminal, ScreenTest):
    def test_lines_are_indented_and_recalled_as_one(self):
        self.gives("if False:<Enter>", "...>")
        self.gives("1<Enter>", "...>   1\n...>")
        self.gives("else:<Enter>", "...> else:\n...>")
        self.gives("2<Enter><Enter>", "\n2\nm31>")
        self.gives("<Up>", "m31> if False:\n...>   1\n...> else:\n...>   2")
        self.gives("<Left><Up><Up><Up><C-a><M-f> not<C-o>", "\n1\nm31>")

    def test_highlighting(self):
        self.type('not f("a")')
        if "NO_COLOR" in self.environment:
            self.styled(r'm31> not .*\x1b\[1m\)')
        else:
            self.styled(r'\x1b\[35mnot.*\[36m\(.*\[33m.*"a".*\[36m\)')

    def test_an_error_is_underlined_at_rest(self):
        self.type('wrods("a")')
        self.styled(r"\x1b\[4m(\x1b\[31m)?wrods\x1b")
        self.shows("is not known")
        self.gives("<C-c>", 'wrods("a")^C\nm31>')

    def test_kill_ring_undo_and_redo(self):
        self.gives("#a b<C-w>c<M-BSpace><C-y><M-y>", "m31> #a b")
        self.gives("<C-_>", "m31> #a c")
        self.gives("<M-_>", "m31> #a b")

    def test_keys_are_set_in_the_configuration(self):
        (self.home / "m31/config.m31").write_text(
            'shell.keymap("vi")\nshell.bind("f2", "submit")')
        self.open()
        self.gives("10 + 20<Escape>0cw5<Escape>$r7<F2>", "5 + 27\n32\nm31>")
        self.terminal.line(":keys")
        self.shows("ctrl-o f2 vi-enter submit")

    def test_paste(self):
        self.paste("m31> fn f():\n...>   7\nm31> f()\n7\n")
        self.ends("m31> fn f():\n...>   7\n...> f()")
        self.gives("<Enter>", "f()\n7\nm31>")

    def test_wide_and_combining_characters(self):
        self.gives('"日e\u0301本"<Left><Left><BSpace>', 'm31> "日本"')
        self.until(lambda: self.terminal.tmux(
            "display", "-p", "#{cursor_x}") == "8\n")

    def test_resizing(self):
        line = "1000 + 200 + 30 + 4 + 50000"
        self.gives(line, "m31> " + line)
        for columns in (16, 60):
            self.terminal.tmux("resize-window", "-x", str(columns))
            self.until(lambda: f"m31> {line}"[:columns - 1]
                       in self.terminal.screen().split("\n"))
        self.gives("<Enter>", "51234\nm31>")
        self.assertEqual(self.text().count("1000"), 1)

    def test_suggestion_prefix_and_search(self):
        self.cell("12 + 30", "42")
        self.cell("max(4, 5)", "\n5")
        self.type("12")
        self.styled(r"\x1b\[2m(\x1b\[39m)? \+ 30")
        self.gives("<C-f>0<Enter>", "312\nm31>")
        self.gives("m<Up><Enter>", "\n5\nm31>")
        self.gives("<C-r>1+3", "search: 1+3\n12 + 300\n12 + 30")
        self.gives("<C-r><Enter><Enter>", "42\nm31>")

    def completes(self, typed, *shown):
        self.type(typed + "<Tab>")
        for text in shown:
            self.shows(text)
        self.gives("<C-e><C-c>", "^C\nm31>")

    def test_completion(self):
        self.completes('"a".upp', '"a".upper', "(s: String)")
        self.completes("plot([1], tit", "title:")
        self.completes("import reg", "import regex")
        self.completes('files("sa', '"sales.csv')
        self.cell('fs.write("/b/c.txt", ""); '
                  'fs.addSpace({key: "word", value: {n: Int}})')
        self.completes('fs.read("/b/', 'read("/b/c.txt')
        self.completes('fs.space("', 'space("word')

    def test_columns(self):
        self.completes('files("sales.csv") | csv | map(r => r.ci', "r.city")
        self.cell('s = files("sales.csv") | csv | list')
        self.gives("s | map(.<Tab>", "city    String\namount  Int")
        self.gives("<Tab><Tab>)<Enter>", "[2, 1]\nm31>")
        self.type("s | map(.cty)")
        self.shows("no column `cty`")


@unittest.skipIf(SLOW > 1, "one size is enough for the sanitizers")
class Large(Usual):
    size = (200, 50)
    environment = "NO_COLOR=1"


@unittest.skipIf(SLOW > 1, "one size is enough for the sanitizers")
class Tiny(Usual):
    size = (20, 5)


if __name__ == "__main__":
    unittest.main()
