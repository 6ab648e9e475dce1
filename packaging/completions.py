"""A command's completion scripts for bash, zsh and fish."""
import re
import shlex

from options import Command, Option

NOTE = "# Generated from the option table by packaging/generate.py."


def verbs(command: Command) -> list[str]:
    """The choices for its first operand: `check|stats FILE`."""
    found = re.match(r"[a-z]+(\|[a-z]+)+", command.operands)
    return found[0].split("|") if found else []


def deepest_first(program: Command) -> list[tuple[list[str], Command]]:
    return sorted(program.descendants(), key=lambda each: -len(each[0]))


def bash_arm(command: Command, words: list[str]) -> str:
    arms = ""
    for each in command.options:
        action = {"FILE": "_filedir; ", "DIR": "_filedir -d; "}.get(
            each.value, "")
        if each.choices:
            action = (f"mapfile -t COMPREPLY < <(compgen -W "
                      f"'{' '.join(each.choices)}' -- \"$cur\"); ")
        if each.value and not each.value.startswith("["):
            arms += f"        {'|'.join(each.names)}) {action}return ;;\n"
    flags = " ".join(name for each in command.options for name in each.names)
    names = " ".join([c.name for c in command.commands] + verbs(command))
    place = len(words) + 1
    pattern = (shlex.quote(" ".join(words) + " ") if words else "") + "*"
    return (f"    {pattern})\n"
            + (f"      case $prev in\n{arms}      esac\n" if arms else "")
            + (f"      ((cword == {place})) && names='{names}'\n"
               if names else "")
            + f"      flags='{flags}' files={int(command.takes_files)} ;;\n")


def bash(program: Command) -> str:
    arms = [bash_arm(each, words) for words, each in deepest_first(program)]
    return f"""{NOTE}
_{program.name}() {{
  local cur prev words cword split flags files names=
  _init_completion -s || return
  case "${{words[*]:1:cword-1}} " in
{"".join(arms)}{bash_arm(program, [])}  esac
  [[ $split == true ]] && return
  [[ $cur == -* ]] && names=$flags files=0
  mapfile -t COMPREPLY < <(compgen -W "$names" -- "$cur")
  ((files == 0)) || _filedir
}}
complete -F _{program.name} {program.name}
"""


def zsh_spec(name: str, option: Option) -> str:
    meaning = re.sub(r"([][:\\])", r"\\\1", option.meaning)
    described = f"[{meaning}]" if meaning else ""
    if not option.value:
        return name + described
    action = {"FILE": "_files", "DIR": "_files -/"}.get(option.value, " ")
    if option.choices:
        action = f"({' '.join(option.choices)})"
    colon = "::" if option.value.startswith("[") else ":"
    label = re.findall(r"\w+", option.value)[0]
    joined = "=" if name.startswith("--") else "+"
    return f"{name}{joined}{described}{colon}{label}:{action}"


def zsh_arguments(command: Command) -> str:
    specs = [zsh_spec(name, each)
             for each in command.options for name in each.names]
    if verbs(command):
        specs.append(f"1:command:({' '.join(verbs(command))})")
    if command.takes_files:
        specs.append("*:file:_files")
    return " \\\n      ".join(["_arguments", *map(shlex.quote, specs)])


def zsh_arm(command: Command, words: list[str]) -> str:
    names = " ".join(each.name for each in command.commands)
    return (f"  {shlex.quote(' '.join(words) + ' ')}*)\n"
            f"    shift {len(words)} words; ((CURRENT -= {len(words)}))\n"
            + (f"    ((CURRENT == 2)) && compadd {names}\n" if names else "")
            + f"    {zsh_arguments(command)} ;;\n")


def zsh(program: Command) -> str:
    names = "".join(f"  {shlex.quote(each.name + ':' + each.meaning)}\n"
                    for each in program.commands)
    arms = "".join(zsh_arm(each, words)
                   for words, each in deepest_first(program))
    return f"""#compdef {program.name}
{NOTE}
local -a names=(
{names})
case "${{words[2,CURRENT-1]}} " in
{arms}  *)
    ((CURRENT == 2)) && _describe command names
    {zsh_arguments(program)} ;;
esac
"""


def fish_words(command: Command) -> list[list[str]]:
    lines = [] if command.takes_files else [["-f"]]
    if verbs(command):
        lines.append(["-a", " ".join(verbs(command))])
    for each in command.options:
        words = []
        for name in each.names:
            words += ["-l" if len(name) > 2 else "-s", name.lstrip("-")]
        if each.value and not each.value.startswith("["):
            words.append("-rF" if each.value in ("FILE", "DIR") else "-x")
        if each.choices:
            words += ["-a", " ".join(each.choices)]
        lines.append(words + (["-d", each.meaning] if each.meaning else []))
    return lines


def fish(program: Command) -> str:
    seen = "__fish_seen_subcommand_from "
    names = " ".join(each.name for each in program.commands)
    before = ["-n", "not " + seen + names] if names else []
    lines = [before + words for words in fish_words(program)]
    for words, each in program.descendants():
        is_next = "__fish_is_first_arg" if len(words) == 1 else (
            f"{seen}{words[-2]}; and __fish_is_nth_token {len(words)}")
        is_chosen = "; and ".join(seen + word for word in words)
        lines.append(["-n", is_next, "-a", each.name, "-d", each.meaning])
        lines += [["-n", is_chosen, *rest] for rest in fish_words(each)]
    return NOTE + "\n" + "".join(
        f"complete -c {program.name} {shlex.join(line)}\n" for line in lines)
