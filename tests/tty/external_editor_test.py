#!/usr/bin/python3
"""A cell is edited in $VISUAL or $EDITOR."""
import unittest

from screens import ScreenTest


class ExternalEditor(ScreenTest):
    environment = "VISUAL= EDITOR='sh editor 7' TMPDIR=."

    def editor_does(self, script):
        """The script's arguments are 7 and the name of the file."""
        (self.home / "editor").write_text(script)

    def test_each_key_opens_the_cell_and_undo_restores_it(self):
        self.editor_does('sed -i "s/$/ + $1/" "$2"')
        self.gives("1<M-e>", "m31> 1 + 7")
        self.gives("<C-x><C-e>", "m31> 1 + 7 + 7")
        self.gives("<C-_>", "m31> 1 + 7")
        self.gives("<Enter>", "m31> 1 + 7\n8\nm31>")
        self.assertEqual(self.text().count("1 + 7"), 1)
        self.cell('shell.keymap("vi")')
        self.gives("2<Escape>v", "m31> 2 + 7")
        self.type("<Enter>")
        self.ends("\n9\nm31>")

    def test_the_file_is_private_and_removed(self):
        self.editor_does('echo "# $(stat -c %a "${2%/*}") ${2##*.}" > "$2"')
        self.gives("<M-e>", "m31> # 700 m31")
        self.assertEqual(list(self.home.glob("m31-edit*")), [])

    def test_a_block_runs_with_one_enter(self):
        self.editor_does(r'printf "if True:\r\n  print(42)\r\n\n" > "$2"')
        self.gives("<M-e>", "m31> if True:\n...>   print(42)")
        self.gives("<Enter>", "\n42\nm31>")

    def test_tabs_become_spaces_except_in_strings(self):
        self.editor_does('cp edited "$2"')
        edited = self.home / "edited"
        edited.write_text('if True:\n\tif True:\n\t\tprint(42)\n')
        self.gives("<M-e>", "...>   if True:\n...>     print(42)")
        self.gives("<Enter>", "\n42\nm31>")
        edited.write_text('if True:\n\ts = """\na\n\tb\n"""\n'
                          '        print(count(s, "\\t") + 6)\n')
        self.gives("<M-e>", '+ 6)')
        self.gives("<Enter>", "\n7\nm31>")

    def test_the_command_opens_the_previous_cell(self):
        self.editor_does('sed -i "s/1/$1/" "$2"')
        self.cell("6 * 1", "6")
        self.gives(":edit<Enter>", "m31> 6 * 7")
        self.gives("<Enter>", "\n42\nm31>")
        self.environment += " TERM=dumb"
        self.open()
        self.cell("5 * 1", "5")
        self.cell(":edit", "m31> 5 * 7\n35")

    def test_a_failure_leaves_the_cell_and_the_terminal_unchanged(self):
        self.editor_does('echo 0 > "$2"; stty raw -echo; exit 3')
        self.type("6 * 7<M-e>")
        self.shows("ended with status 3; the cell is unchanged")
        self.gives("<Enter>", "m31> 6 * 7\n42\nm31>")
        self.editor_does('rm "$2"')
        self.type("1<M-e>")
        self.shows("cannot read the edited file")

    def test_visual_comes_first_and_may_be_missing(self):
        self.environment += " VISUAL=no-such-editor"
        self.open()
        self.type("6 * 7<M-e>")
        self.shows("cannot run the editor `no-such-editor`")
        self.gives("<Enter>", "\n42\nm31>")

    def test_the_editor_has_the_keyboard_and_control_c(self):
        self.editor_does("trap 'echo caught' INT; echo ready\n"
                         'until read line; do :; done; echo "$line" > "$2"')
        self.type("<M-e>")
        self.shows("ready")
        self.type("<C-c>")
        self.shows("caught")
        self.gives("6 * 7<Enter>", "m31> 6 * 7")
        self.gives("<Enter>", "\n42\nm31>")

    def test_it_is_listed(self):
        self.terminal.line(":keys")
        self.shows("alt-e ctrl-x,ctrl-e edit")
        self.terminal.line("help")
        self.shows(":edit")


if __name__ == "__main__":
    unittest.main()
