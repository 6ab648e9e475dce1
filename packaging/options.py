"""The option tables of the programs, as their --help prints them."""
import dataclasses
import re
import subprocess


@dataclasses.dataclass
class Option:
    names: list[str]
    value: str  # "N", "[NAME]"; of a flag empty
    meaning: str
    choices: list[str] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Command:
    name: str
    meaning: str
    operands: str
    options: list[Option]
    commands: list["Command"] = dataclasses.field(default_factory=list)

    @property
    def takes_files(self) -> bool:
        return bool(re.search(r"\b(FILE|DIR|PATH)\b", self.operands))

    def descendants(self) -> list[tuple[list[str], "Command"]]:
        """Returns the commands below this one, each with the words that
        select it. A command comes before its own subcommands."""
        found = []
        for child in self.commands:
            found.append(([child.name], child))
            found += [([child.name, *words], each)
                      for words, each in child.descendants()]
        return found


def rows(text: str, heading: str) -> list[tuple[str, str]]:
    """The two columns below a heading; the second may be on the next line."""
    found = re.search(rf"^{heading}.*:\n((?:  .*\n)+)", text, re.M)
    return re.findall(r"^  (\S.*?)(?:  +|\n   +)(\S.*)$",
                      found[1] if found else "", re.M)


def option(left: str, meaning: str) -> Option:
    names, value, *_ = left.split(" Excludes:")[0].split() + [""]
    value, _, choices = value.partition(":{")
    return Option(names.split(","), value, meaning[0].lower() + meaning[1:],
                  re.findall(r"\w+", choices))


def tool(left: str, meaning: str) -> Command:
    """Of m31sh: its options stand in its line of usage."""
    name, _, usage = left.removeprefix("m31sh ").partition(" ")
    pattern = r"\[(--[\w-]+) ?(\w*)\] ?"
    options = [Option([flag], value, "") for flag, value
               in re.findall(pattern, usage + "[--help]")]
    return Command(name, meaning, re.sub(pattern, "", usage), options)


def read(words: list[str], name: str, meaning: str = "") -> Command:
    text = subprocess.check_output([*words, "--help"], text=True)
    usage = re.search(r"^Usage: .*\[OPTIONS\] ?(.*)", text, re.M)
    return Command(
        name, meaning,
        "[FILE [ARG...]]" if name == "m31sh" else usage[1] if usage else "",
        [option(*row) for row in rows(text, "Options")],
        [read([*words, row[0]], *row) for row in rows(text, "Subcommands")]
        + [tool(*row) for row in rows(text, "Tools")])
