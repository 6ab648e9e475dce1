#!/usr/bin/python3
"""Writes share/completions, and OPTIONS and COMMANDS of share/man.

usage: packaging/generate.py BUILD_DIR
"""
import pathlib
import re
import sys

import completions
import options

SHARE = pathlib.Path(__file__).resolve().parent.parent / "share"


def roff(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("~", r"\(ti")
    return r"\&" + re.sub(r"`(.*?)`", r"\\fB\1\\fR", text)


def item(term: str, rest: str, meaning: str) -> str:
    return f".TP\n{roff(f'`{term}` {rest}'.strip())}\n{roff(meaning)}\n"


def option_items(listed: list[options.Option]) -> str:
    return "".join(item(", ".join(o.names), "|".join(o.choices) or o.value,
                        o.meaning) for o in listed)


def command_item(words: list[str], command: options.Command) -> str:
    own = [o for o in command.options if "--help" not in o.names]
    usage = [f"[{(o.names[0] + ' ' + o.value).strip()}]" for o in own]
    text = item(" ".join(words), " ".join([*usage, command.operands]),
                command.meaning)
    described = option_items([o for o in own if o.meaning])
    return text + (f".RS\n{described}.RE\n" if described else "")


def with_section(page: str, name: str, body: str) -> str:
    return re.sub(rf"(?ms)(?<=^\.SH {name}\n).*?(?=^\.SH)", lambda _: body,
                  page, count=1)


def generated(build: str) -> dict[pathlib.Path, str]:
    files = {}
    for name in ("m31sh", "m31d", "m31-kernel"):
        program = options.read([f"{build}/{name}"], name)
        files[SHARE / f"completions/{name}.bash"] = completions.bash(program)
        files[SHARE / f"completions/_{name}"] = completions.zsh(program)
        files[SHARE / f"completions/{name}.fish"] = completions.fish(program)
        path = SHARE / f"man/{name}.1"
        page = with_section(path.read_text(), "OPTIONS",
                            option_items(program.options))
        files[path] = with_section(
            page, "COMMANDS",
            "".join(command_item(*each) for each in program.descendants()))
    return files


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    for file, content in generated(sys.argv[1]).items():
        file.write_text(content)
