#!/usr/bin/python3
"""Writes the TextMate grammar and the Vim syntax file in editors/.

Keywords, operators, units and escape characters are read from the lexer's
source. The lexer has no table for the forms of strings and numbers, so they
are repeated here, and tests/editors compares the result with its tokens.
"""
import dataclasses
import json
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parent.parent
NOTICE = "packaging/grammars.py generates this file. Run ./m31 generate."
BRACKETS = ("()", "[]", "{}")
PUNCTUATION = ("comma", "semicolon", "colon", "dot")
# The lexer treats these as names. They are keywords if an operand follows,
# which is any word other than an infix keyword.
CONTEXTUAL = "after|assert|test|uses|var"
INFIX = "and|catch|else|for|if|in|not in|or"

Rule = dict[str, object]


def find_all(file: str, pattern: str) -> list[str]:
    source = (ROOT / "kernel/syntax" / file).read_text()
    found = re.findall(pattern, source, re.MULTILINE)
    if not found:
        raise LookupError(f"nothing in kernel/syntax/{file} matches {pattern}")
    return found


def keywords() -> list[str]:
    return find_all("tokens.def", r'^WORD\(\w+, +"([a-z]\w*)"')


def constants() -> list[str]:
    return find_all("tokens.def", r'^WORD\(\w+, +"([A-Z]\w*)"')


def literal(text: str) -> str:
    return re.sub(r"(\W)", r"\\\1", text)


def any_of(spellings: list[str]) -> str:
    """Puts longer spellings first, because the first match wins."""
    return "|".join(map(literal, sorted(spellings, key=len, reverse=True)))


def operator() -> str:
    excluded = "|".join((*PUNCTUATION, r"foreign_\w+"))
    found = find_all("lexer.cc", rf'\{{"(\S+)", Tok::(?!(?:{excluded})\b)')
    return any_of([each.replace("\\", "") for each in found])


def number() -> str:
    duration, size = (
        any_of(find_all("lexer_number.cc", rf'\{{"(\w+)", [^,]+, {flag}\}}'))
        for flag in ("true", "false"))
    digits = "[0-9]+(?:_[0-9]+)*"
    return (r"0[xX][0-9a-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|"
            rf"{digits}(?:\.{digits})?(?:[eE][+-]?{digits})?"
            rf"(?:{size}|(?:{duration})"
            rf"(?: *[0-9]+(?:\.[0-9]+)?(?:{duration}))*)?")


def escape(in_bytes: bool) -> str:
    # The cases with a block of their own are those of \x and \u.
    single = "".join(find_all("lexer_string.cc", r"case '(.|\\\W)':$"))
    single = single.replace("\\'", "'")
    code_point = "" if in_bytes else r"|u\{[0-9a-fA-F]{1,6}\}"
    return rf"\\(?:[{single}]|x[0-9a-fA-F]{{2}}{code_point})"


@dataclasses.dataclass(frozen=True)
class StringForm:
    prefix: str
    quote: str

    @property
    def is_multiline(self) -> bool:
        return len(self.quote) == 3

    @property
    def contents(self) -> list[str]:
        """Names the rules that apply inside, in the order of priority."""
        if self.prefix == "r":
            return []
        if self.prefix == "b":
            return ["BytesEscape", "InvalidEscape"]
        inner = "Interpolation" if self.is_multiline else "LineInterpolation"
        return [inner, "Escape", "InvalidEscape"]


STRINGS = [StringForm(prefix, quote) for prefix in ("", "r", "b")
           for quote in ('"""', "'''", '"', "'")]


def includes(*names: str) -> list[Rule]:
    return [{"include": "#" + name} for name in names]


def scoped(scope: str, pattern: str) -> Rule:
    return {"name": scope + ".m31", "match": pattern}


def textmate_string(form: StringForm) -> Rule:
    kind = {'"': "double", "'": "single"}.get(form.quote, "triple")
    # Unlike `$`, this does not match after an escaped line break.
    line_end = "" if form.is_multiline else r"|(?=\n)"
    return {"name": f"string.quoted.{kind}.m31",
            "begin": form.prefix + form.quote, "end": form.quote + line_end,
            "patterns": includes(*form.contents)}


def textmate_interpolation(end: str) -> Rule:
    return {"name": "meta.embedded.line.m31", "begin": r"\\\(", "end": end,
            "captures": {"0": {"name": "punctuation.section.embedded.m31"}},
            "patterns": includes("Brackets", "Code")}


def textmate() -> str:
    word = r"(?<![^.]\.)(?<!^\.)(?:{})\b".format
    code = [
        scoped("comment.line.documentation", r"^\s*##.*"),
        scoped("comment.line.number-sign", "#.*"),
        *map(textmate_string, STRINGS),
        scoped("constant.numeric", number()),
        scoped("constant.language", word(any_of(constants()))),
        scoped("keyword.control", word(any_of(keywords()))),
        scoped("keyword.control", word(CONTEXTUAL)
               + rf"""(?= +(?!(?:{INFIX})\b)[\w"'(\[{{])"""),
        scoped("entity.name.type", r"_?[A-Z]\w*"),
        scoped("entity.name.function", r"\w+(?=\()|(?<=\bfn )\w+"),
        # This consumes whole names, so that no rule matches inside one.
        scoped("variable.other", r"\w+"),
        scoped("keyword.operator", operator())]
    repository = {
        "Code": {"patterns": code},
        "Brackets": {"patterns": [
            {"begin": literal(pair[0]), "end": literal(pair[1]),
             "patterns": includes("Brackets", "Code")} for pair in BRACKETS]},
        "Interpolation": textmate_interpolation(r"\)"),
        "LineInterpolation": textmate_interpolation(r"\)|(?=\n)"),
        "Escape": scoped("constant.character.escape",
                         escape(in_bytes=False) + r"|\\\n"),
        "BytesEscape": scoped("constant.character.escape",
                              escape(in_bytes=True) + r"|\\\n"),
        "InvalidEscape": scoped("invalid.illegal.escape", r"\\.")}
    return json.dumps({"comment": NOTICE, "name": "M31", "fileTypes": ["m31"],
                       "scopeName": "source.m31", "patterns": includes("Code"),
                       "repository": repository}, indent=2) + "\n"


VIM_COLOURS = {
    "Operator": "Operator", "Function": "Function", "Type": "Type",
    "Keyword": "Keyword", "Constant": "Constant", "Number": "Number",
    "String": "String", "Comment": "Comment", "DocComment": "SpecialComment",
    "Escape": "SpecialChar", "BytesEscape": "SpecialChar",
    "InvalidEscape": "Error", "InterpolationDelimiter": "Special"}


def vim_pattern(pattern: str) -> str:
    """In Vim's "very magic" mode, the shared patterns differ from
    Oniguruma's only in how a group begins."""
    return r"/\v" + pattern.replace("(?:", "%(") + "/"


def vim_match(group: str, pattern: str, *options: str) -> str:
    return " ".join([f"syntax match m31{group}", vim_pattern(pattern),
                     *options])


def vim_string(form: StringForm) -> str:
    line = (f"syntax region m31String start=/{form.prefix}{form.quote}/"
            f" end=/{form.quote}/")
    if not form.is_multiline:
        line += " end=/$/"
    if form.contents:
        line += r" skip=/\\\\\|\\$/ contains="
    return line + ",".join("m31" + name for name in form.contents)


def vim() -> str:
    word = r"%(\.@1<!\.)@1<!%({})\k@!".format
    # Of the rules that match at one position, Vim uses the last.
    code = [
        ("Operator", operator()),
        ("Name", r"\k+"),
        ("Function", r"<\k+\ze\(|%(<fn )@3<=\k+"),
        ("Type", r"_?\u\k*"),
        ("Keyword", word(CONTEXTUAL)
         + rf"""\ze +%(%({INFIX})>)@!%(\k|["'([{{])"""),
        ("Keyword", word(any_of(keywords()))),
        ("Constant", word(any_of(constants()))),
        ("Number", number()),
        ("Comment", "#.*"),
        ("DocComment", r"^\s*##.*")]
    groups = sorted({"String", "Brackets", *(group for group, _ in code)})
    inner = "contained contains=@m31Code"
    delimited = r"matchgroup=m31InterpolationDelimiter start=/\\(/ end=/)/"
    return "\n".join([
        f'" {NOTICE}',
        'if exists("b:current_syntax")', "  finish", "endif", "",
        "syntax iskeyword @,48-57,_,192-255",
        '" The same quotes open and close a multi-line string.',
        "syntax sync fromstart", "",
        *(vim_match(*each) for each in code), "",
        *map(vim_string, reversed(STRINGS)), "",
        vim_match("InvalidEscape", r"\\.", "contained"),
        vim_match("Escape", escape(in_bytes=False), "contained"),
        vim_match("BytesEscape", escape(in_bytes=True), "contained"),
        f"syntax region m31Interpolation {delimited} {inner}",
        f"syntax region m31LineInterpolation {delimited} excludenl end=/$/ "
        + inner,
        *(r"syntax region m31Brackets matchgroup=m31Bracket "
          rf"start=/\V{pair[0]}/ end=/\V{pair[1]}/ {inner}"
          for pair in BRACKETS),
        "syntax cluster m31Code contains="
        + ",".join("m31" + group for group in groups), "",
        *(f"highlight default link m31{group} {colour}"
          for group, colour in VIM_COLOURS.items()), "",
        'let b:current_syntax = "m31"', ""])


def generated() -> dict[pathlib.Path, str]:
    return {ROOT / "editors/vscode/m31.tmLanguage.json": textmate(),
            ROOT / "editors/vim/syntax/m31.vim": vim()}


if __name__ == "__main__":
    for path, content in generated().items():
        path.write_text(content)
