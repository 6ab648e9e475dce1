#!/usr/bin/python3
"""Unusual keys, characters of several code points, and Tab in commands."""
import unittest

from screens import ScreenTest

FLAGS = "🇩🇪🇫🇷🇮🇹"
FAMILY = "👨\u200d👩\u200d👧"


class Keys(ScreenTest):
    def send(self, text):
        self.terminal.tmux("send-keys", "-H",
                           *(f"{byte:02x}" for byte in text.encode()))

    def test_escape_sequences_type_nothing(self):
        self.type("6")
        self.send("\x1b[[B\x1b[[E\x1b[12~\x1b[23$\x1b[14^\x1b[M #!"
                  "\x1b[?2004;1$y\x1b]11;rgb:00/00/00\a")
        self.gives(" * 7<Enter>", "m31> 6 * 7\n42\nm31>")

    def test_f1_of_the_linux_console_and_of_rxvt(self):
        for f1 in ("\x1b[[A", "\x1b[11~"):
            self.type("sqrt")
            self.send(f1)
            self.shows("in module numbers")
            self.gives("<C-c>", "m31> sqrt^C\nm31>")

    def test_a_grapheme_cluster_is_one_character(self):
        for text, keys, left in [
                (FLAGS, "<BSpace>", FLAGS[:4]),
                (FLAGS, "<Left><Left><DC><C-e>", FLAGS[:2] + FLAGS[4:]),
                ("a" + FAMILY, "<BSpace>", "a"),
                (FAMILY + "👍🏽b", "<Left><Left><Left><Right><DC><C-e>",
                 FAMILY + "b")]:
            self.type('codes("')
            self.send(text)
            self.gives(keys + '")<Enter>', f"{[ord(c) for c in left]}\nm31>")


class Completion(ScreenTest):
    environment = "PATH=bin:$PATH"

    def completes(self, typed, line):
        self.type(typed)
        self.until(lambda: "m31> " + line in self.terminal.all_lines(), line)
        self.gives("<C-e><C-c>", "^C\nm31>")

    def test_programs(self):
        (self.home / "bin").mkdir()
        (self.home / "bin/zebracount").touch(0o755)
        (self.home / "bin/zebra.txt").touch(0o644)
        (self.home / "bin/zebras").mkdir()
        (self.home / "zebu.csv").touch()
        for before in ("!", "!cat a|", "!a; ", "!a && ", "!sudo -E ",
                       "!A=1 ", "!echo $(", "ls | "):
            self.completes(before + "zeb<Tab>", before + "zebracount")
        for before in ("!cat ", "!cat <", "!a 2>&1 ", "!sudo cat "):
            self.completes(before + "zeb<Tab>", before + "zebu.csv")
        self.completes("!./bin/zebrac<Tab>", "!./bin/zebracount")

    def test_inside_a_word(self):
        (self.home / "sales.txt").touch()
        (self.home / "my data").mkdir()
        left = "<Left>"
        self.completes('f("sal.csv")' + left * 6 + "<Tab>", 'f("sales.csv")')
        self.completes('f("my/a")' + left * 4 + "<Tab>", 'f("my data/a")')
        self.completes("!cat sal.txt x" + left * 6 + "<Tab>",
                       "!cat sales.txt x")
        self.completes("printLne" + left * 2 + "<Tab>", "printLine")
        # What no choice contains is another word.
        self.completes("sqrxs" + left * 2 + "<Tab>", "sqrtxs")

    def test_several_choices_inside_a_word(self):
        (self.home / "salt.csv").touch()
        typed = 'files("sal.csv")' + "<Left>" * 6 + "<Tab>"
        self.gives(typed, "sales.csv\nsalt.csv")
        self.gives("<Tab><Tab>", 'files("salt.csv")\nsales.csv\nsalt.csv')
        self.gives("<C-g>", 'm31> files("sal.csv")')


if __name__ == "__main__":
    unittest.main()
