#!/usr/bin/python3
"""The prompt as a Unix shell: its environment, its folder, the values of `!`,
and Ctrl-Z."""
import os
import shutil
import subprocess
import sys
import unittest

from screens import ScreenTest
from terminal import BUILD

ODD_NAME = "it's a \"file\" $HOME.txt"
# The shell makes this call between starting a program and lending it the
# terminal.
SLOW_TO_LEND = "strace -f -o /dev/null --inject=pidfd_open:delay_exit=300ms"


class ShellCase(ScreenTest):
    size = (120, 40)

    def shown_by(self, line):
        return "\n".join(self.terminal.run(line)[1])


class Environment(ShellCase):
    def test_a_python_environment_is_activated(self):
        subprocess.run([sys.executable, "-m", "venv", "--without-pip",
                        self.home / "my env"], check=True)
        self.assertEqual(self.shown_by("source 'my env/bin/activate'"), "")
        self.assertEqual(
            self.shown_by("!python -c 'import sys; print(sys.prefix)'"),
            str(self.home / "my env"))
        self.assertEqual(self.shown_by('print(trim(sh("command -v python")))'),
                         str(self.home / "my env/bin/python"))

    def test_export_and_unset(self):
        for line in ('value = "a b=\\n\'c"', r"export A=\(value) B=$((1 + 1))",
                     "unset TERM", 'eval "$(echo export C=3)"'):
            self.assertEqual(self.shown_by(line), "")
        self.assertEqual(
            self.shown_by('(host.env("A") == value, sh("printf $B$C$TERM"))'),
            '(True, "23")')
        self.assertIn("No such file", self.shown_by("source nowhere"))

    def test_a_name_of_the_session_comes_first(self):
        self.shown_by("source = 4")
        self.assertEqual(self.shown_by("source -1"), "3")

    def test_a_sandbox_cannot_change_it(self):
        self.shown_by("box = sandbox({print, host, sh})")
        self.shown_by(":enter box")
        for line in 'shell.env("A", "1")', "export A=1", "fg":
            self.assertIn("Denied", self.shown_by(line))
        self.assertEqual(self.shown_by('host.env("A")'), '""')

    def test_the_folder_is_logical_and_in_the_prompt(self):
        (self.home / "deep/down").mkdir(parents=True)
        (self.home / "link").symlink_to("deep/down")
        self.shown_by(f"export HOME={self.home}")
        self.shown_by("cd $HOME/link")
        self.assertEqual(self.terminal.run("!pwd"),
                         ("m31 ~/link>", [str(self.home / "link")]))
        self.shown_by("cd ..")
        self.assertEqual(self.terminal.run("pwd"),
                         ("m31>", [f'"{self.home}"']))
        self.assertIn("No such file", self.shown_by("cd $HOME/nowhere"))


class Values(ShellCase):
    def test_the_output_of_git_is_piped_into_a_program(self):
        (self.home / ODD_NAME).write_text("one\ntwo\n")
        self.shown_by("!git init -q . && git add -- *.txt")
        self.shown_by("changed = !git ls-files -z | tr '\\0' '\\n'")
        self.assertEqual(self.shown_by("print(changed[0])"), ODD_NAME)
        self.assertEqual(self.shown_by(r"!cat \(changed)"), "one\ntwo")
        self.assertEqual(
            self.shown_by(r"print((changed | !xargs -d '\n' wc -l) | last)"),
            "2 " + ODD_NAME)
        self.assertEqual(
            self.shown_by('len(!ls *.csv) + len(["b", "a"] | !sort | uniq)'),
            "3")

    def test_the_parentheses_of_the_shell_stay(self):
        for line, shown in [
                (r"!echo banana | grep -o '\(a\)n\1'", "ana"),
                (r"!find . \( -name '*.csv' -o -name x \)", "./sales.csv"),
                (r"!echo 'f(x' | grep -E '(\(|y)'", "f(x"),
                (r"print(!find . \( -name '*.csv' \))", '["./sales.csv"]'),
                ("!echo {1..3} $(echo ')')", "1 2 3 )")]:
            with self.subTest(line):
                self.assertEqual(self.shown_by(line), shown)

    def test_a_failure_raises(self):
        self.assertIn("ShellError", self.shown_by("x = !ls nowhere | sort"))
        self.assertIn("not found", self.shown_by("x = !nosuch -a"))
        self.assertEqual(self.shown_by("!exit 3"), "exit status 3")

    def test_negation_and_strings_are_not_commands(self):
        self.shown_by("ls = True")
        self.assertIn("not", self.shown_by("x = !ls"))
        self.assertEqual(self.shown_by('print("a = !cat", 1 != 2) # (!cat'),
                         "a = !cat True")


class Jobs(ShellCase):
    @unittest.skipUnless(shutil.which("vim"), "Vim is not installed")
    def test_an_editor_is_suspended_and_resumed(self):
        self.type("!vim -u NONE -N 'my notes.txt'<Enter>")
        self.terminal.wait("[New]")
        self.type("ione<Escape><C-z>")
        self.ends("[vim is stopped; `fg` resumes it]\nm31>")
        self.assertEqual(self.shown_by("1 + 1"), "2")
        self.type("fg<Enter>")
        self.terminal.wait("one\n~")
        self.type("a two<Escape>:wq<Enter>")
        self.ends("m31>")
        self.assertEqual((self.home / "my notes.txt").read_text(), "one two\n")
        self.assertIn("no stopped program", self.shown_by("fg"))

    def suspend(self, command):
        self.type(f"!{command}<Enter>")
        self.ends("\nready")
        self.type("<C-z>")
        self.ends("`fg` resumes it]\nm31>")

    def test_a_program_has_the_terminal_before_it_runs(self):
        self.environment = SLOW_TO_LEND
        self.open()
        # These fields are its process group and that of the terminal.
        self.assertEqual(self.shown_by(
            "!read -a stat </proc/$$/stat; echo $((stat[4] == stat[7]))"), "1")
        self.suspend("echo ready; sleep 600")

    def test_the_last_one_is_resumed_with_its_terminal_settings(self):
        self.suspend("echo ready; sleep 600")
        self.suspend("stty -echo; echo ready; read a; echo got ${#a}")
        self.type("fg<Enter>")
        self.until(self.is_lent)
        self.type("secret<Enter>")
        self.ends("m31> fg\ngot 6\nm31>")
        self.type("fg<Enter>")
        self.until(self.is_lent)
        self.type("<C-c>")
        self.shows("interrupted")

    def is_lent(self):
        pane = int(self.terminal.tmux("display", "-p", "#{pane_pid}"))
        with open(f"/proc/{pane}/stat", encoding="ascii") as stat:
            return int(stat.read().rpartition(")")[2].split()[5]) != pane

    def test_a_stopped_program_ends_with_the_session(self):
        self.suspend("echo $$ > pid; echo ready; sleep 600")
        self.type("exit<Enter>")
        self.shows("exit=0")
        process = "/proc/" + (self.home / "pid").read_text().strip() + "/cwd"
        self.until(lambda: not os.path.exists(process))


class OnNode(ShellCase):
    def connect(self, *options, wrapper=""):
        ssh = self.home / "ssh"
        ssh.write_text(f"echo m31:ready; WHERE=far exec {wrapper} "
                       f"'{BUILD}/m31d' --stdio")
        self.environment = (f"M31_SSH='/bin/sh {ssh}' "
                            f"XDG_RUNTIME_DIR={self.home}")
        self.open(" ".join([*options, "--connect ssh:far"]))

    def test_a_program_of_an_attached_session_is_suspended(self):
        self.connect("--attach", wrapper=SLOW_TO_LEND)
        self.type("!echo ready; read a; echo got $a<Enter>")
        self.ends("\nready")
        self.type("<C-z>")
        self.shows("`fg` resumes it]")
        self.type("fg<Enter>x<Enter>")
        self.shows("got x")

    def test_a_program_on_another_node_uses_this_terminal(self):
        self.connect()
        self.type('sh.interactive("echo $WHERE?; read a; exit $a", on: "far")'
                  "<Enter>")
        self.ends("\nfar?")
        self.type("3<Enter>")
        self.shows("ended with status 3")


if __name__ == "__main__":
    unittest.main()
