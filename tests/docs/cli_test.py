"""cli.md lists every option, command and environment variable."""
import functools
import os
import pathlib
import re
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROOT = pathlib.Path(shell.SOURCE_DIR)
sys.path.insert(0, str(ROOT / "packaging"))
import completions  # noqa: E402
import options  # noqa: E402

PAGE = (ROOT / "docs/reference/cli.md").read_text()
PROGRAMS = ("m31sh", "m31d", "m31-kernel")
FOLDERS = ("agent", "jupyter", "kernel", "runtime", "shell", "store")
OPTION = re.compile(r"(?<![\w-])--?[A-Za-z][\w-]*")
LITERAL_READ = re.compile(r'(?:getenv|_variable|host\.env)\("(\w+)"')
SHELL_READ = re.compile(r"\$\{([A-Z0-9_]+):-")
NAME = re.compile(r'"([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+|[a-z]+_proxy)"')


@functools.cache
def help_of(program):
    return options.read([os.path.join(shell.BUILD_DIR, program)], program)


def flags(command):
    return {name for option in command.options for name in option.names}


def all_flags(command):
    """Returns the options of a command and of the commands below it."""
    return flags(command).union(*map(all_flags, command.commands))


def entries(program):
    """Returns the code in the first column of a program's tables."""
    section = re.search(rf"(?ms)^## {program}\n(.*?)^## ", PAGE)[1]
    return [code for cell in re.findall(r"(?m)^\| (.*?) \|", section)
            for code in re.findall(r"`(.*?)`", cell)]


def listed_options(program, command=""):
    start = f"{program} {command} " if command else "-"
    return {flag for entry in entries(program)
            if (entry + " ").startswith(start)
            for flag in OPTION.findall(entry)}


@functools.cache
def variables():
    """Returns the environment variables that the sources read.

    Some names reach getenv through a wrapper, so in a file that calls it,
    every string that looks like the name of a variable counts.
    """
    found = {"ALL_PROXY", "HTTPS_PROXY", "NO_PROXY"}  # libcurl reads these.
    paths = subprocess.check_output(
        ["grep", "-rlIE", r"getenv|(aws|environment)_variable\(|host\.env\(",
         *FOLDERS, "share/m31"],
        cwd=ROOT, text=True)
    for path in paths.splitlines():
        code = re.sub(r"(?m)^\s*(//|##).*", "", (ROOT / path).read_text())
        found.update(LITERAL_READ.findall(code))
        if re.search("getenv|(aws|environment)_variable\\(", code):
            found.update(NAME.findall(code))
    # The library also reads variables in the commands that it gives to `sh`.
    for path in (ROOT / "share/m31").glob("*.m31"):
        found.update(SHELL_READ.findall(path.read_text()))
    return found


def named_in(text):
    return set(re.findall(r"`\$?(\w+)[`=]", text))


class Reference(unittest.TestCase):
    def test_every_option_is_listed(self):
        for program in PROGRAMS:
            with self.subTest(program):
                wanted = flags(help_of(program))
                self.assertIn("--help", wanted)
                self.assertEqual(wanted - listed_options(program), set())

    def test_no_listed_option_is_unknown(self):
        for program in PROGRAMS:
            with self.subTest(program):
                top = help_of(program)
                known = all_flags(top)
                self.assertEqual(listed_options(program) - known, set())

    def test_the_commands_are_those_of_the_help(self):
        for program in ("m31sh", "m31d"):
            with self.subTest(program):
                self.assertEqual(
                    {entry.split()[1] for entry in entries(program)
                     if entry.startswith(program + " ")},
                    {each.name for each in help_of(program).commands})

    def test_each_command_is_listed_with_its_options(self):
        for program in PROGRAMS:
            listed = {tuple(each.split()[1:3]) for each in entries(program)}
            for words, command in help_of(program).descendants():
                name = " ".join(words)
                with self.subTest(f"{program} {name}"):
                    self.assertEqual(listed_options(program, name),
                                     all_flags(command) - {"-h", "--help"})
                    for verb in completions.verbs(command) + [
                            each.name for each in command.commands]:
                        self.assertIn((command.name, verb), listed)

    def test_every_environment_variable_is_listed(self):
        self.assertLessEqual({"M31_PATH", "AWS_REGION", "M31_DUCKDB", "HOME"},
                             variables())
        testing = "".join((ROOT / page).read_text()
                          for page in ("docs/internals/testing.md",
                                       "tests/README.md"))
        listed = named_in(PAGE) | named_in(testing)
        self.assertEqual(variables() - listed, set())

    def test_every_listed_variable_is_read(self):
        section = re.search(r"(?ms)^## Environment variables\n(.*?)^## ", PAGE)
        cells = re.findall(r"(?m)^\| (`.*?) \|", section[1])
        listed = {name for name in named_in(" ".join(cells)) if name.isupper()}
        self.assertEqual(listed - variables(), set())


if __name__ == "__main__":
    unittest.main()
