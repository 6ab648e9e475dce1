#!/usr/bin/python3
"""After a resize, the screen and its scrollback hold the cell once."""
import os
import unittest

from screens import ScreenTest, flat


class Resize(ScreenTest):
    size = (60, 20)

    def resize(self, line, *sizes):
        """The cursor is at the end of `line`, the cell's last line."""
        for columns, rows in sizes:
            self.terminal.tmux("resize-window", "-x", str(columns),
                               "-y", str(rows))
            tty = self.terminal.tmux("display", "-p", "#{pane_tty}").strip()
            self.until(lambda: size_of(tty) == (columns, rows))
            # A key that is shown proves that the new size was handled.
            self.type("~")
            self.shows(line + "~")
            self.type("<BSpace>")
            self.until(lambda: flat(line + "~") not in flat(self.text()))

    def write_cell(self, line):
        self.gives("fn f(x):<Enter>", "...>")
        self.type(line)
        self.shows(line)

    def assert_once(self, line):
        self.until(lambda: self.text().count("fn f(x):") == 1
                   and flat(self.text()).count(flat(line)[:12]) == 1)

    def narrower_and_wider(self, line):
        self.write_cell(line)
        self.resize(line, (40, 20), (30, 20), (80, 20), (17, 12), (60, 20))
        self.assert_once(line)

    def test_at_the_top_of_the_screen(self):
        self.gives("<C-l>", "m31>")
        self.narrower_and_wider('"' + "a long line, " * 5 + '"')

    def test_at_the_bottom_of_the_screen(self):
        self.cell("for i in 0..30: print(i)", "29")
        self.narrower_and_wider('"' + "a long line, " * 5 + '"')
        self.assertIn("\n".join(map(str, range(30))), self.text())

    def test_wide_characters(self):
        self.cell("for i in 0..30: print(i)", "29")
        self.narrower_and_wider('"a' + "日本語" * 12 + '"')
        self.assertIn("\n29\nm31> fn", self.text())

    def test_with_a_list_of_completions(self):
        self.size = (60, 30)
        self.open()
        self.cell("for i in 0..30: print(i)", "29")
        self.write_cell("x | s")
        self.type("<Tab>")
        self.shows("1 to 9 of")
        for columns in (35, 90):
            self.terminal.tmux("resize-window", "-x", str(columns))
            self.until(lambda: self.has_list_of_width(columns))
        self.assertEqual(self.text().count("1 to 9 of"), 1)
        self.assertIn("\n29\nm31> fn f(x):\n...>   x | s\n", self.text())

    def has_list_of_width(self, columns):
        rows = self.terminal.screen().split("x | s\n")[-1].splitlines()
        return max(map(len, rows), default=0) == columns - 1

    def test_a_wrapped_line_is_one_line_for_the_terminal(self):
        line = "#" + "0123456789" * 12
        self.type(line + "<BSpace>" * 70 + "<C-a>#")
        self.until(lambda: self.terminal.all_lines()[-1]
                   == "m31> #" + line[:-70])
        self.type("<C-e>" + line)
        self.until(lambda: self.terminal.all_lines()[-1]
                   == "m31> #" + line[:-70] + line)


def size_of(tty):
    descriptor = os.open(tty, os.O_RDONLY | os.O_NOCTTY)
    try:
        return tuple(os.get_terminal_size(descriptor))
    finally:
        os.close(descriptor)


if __name__ == "__main__":
    unittest.main()
