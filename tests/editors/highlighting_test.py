#!/usr/bin/python3
"""Both grammars classify each character as the lexer does."""
import itertools
import pathlib
import re
import unittest

from editor_case import EXAMPLES, HERE, ROOT, EditorCase, needs_neovim

NODE_MODULES = ROOT / "build/textmate/node_modules"

# Each class has a letter, a TextMate scope and a highlight group of Vim.
CLASSES = [
    ("d", "comment.line.documentation", "SpecialComment"),
    ("c", "comment", "Comment"),
    ("s", "string", "String"),
    ("e", "constant.character.escape", "SpecialChar"),
    ("!", "invalid", "Error"),
    ("i", "punctuation.section.embedded", "Special"),
    ("n", "constant.numeric", "Number"),
    ("v", "constant.language", "Constant"),
    ("o", "keyword.operator", "Operator"),
    ("k", "keyword", "Keyword"),
    ("t", "entity.name.type", "Type"),
    ("f", "entity.name.function", "Function"),
    (".", "", "")]

TRICKY = [
    r'''"a \(f("b \((1 + 2) * 3) )", ')')) c \({a: [1]}.a)" + 1''',
    r'''"# text" + '"' + "'" + "" + '' # a "comment" \(1)''',
    r'''"\\" + "\"" + "\\(1)" + "\\\(1)\(2)" + '\'' + 1''',
    r'''r"\" + r'\(1)' + b"\x00\"" + b'\\' + 1 or"\(1)" + ab"\(1)"''',
    '"""\n  " "" \\""" # text\n  ## text\n  \\(1 + # )\n 2) if\n  """ + 1',
    "'''a\n\\('''b\n''')''' + r'''\n\\''' + b'''\n\\n''' + '''''' + 1",
    '"""\n' + "if\n" * 600 + '""" + 1',
    '"a\\\nb" + 1\n"a\\\n\n1',
    '"\\(f(1,\n 2)) \\([1,\n 2]) a" + 1',
    '"open\n1 + r"open\\\n2 + "open\\\\\n3',
    'x = """\r\n a\r\n """ # c\r\n"a\\\r\nb" + 1\r',
    "#!/usr/bin/env m31sh\n## doc\n  ## doc\nx ## plain\n#\n##",
    "1_000 0xfF 0X_1 0b10 0o17 1.5e-3 1E+9 1..2 1..=2 1.abs() 1.0.abs() x1",
    "1ns, 1us, 1ms, 1s, 1.5min, 1d, 1h30min, 1h 30min 1.5s, 1e3ms, 1 s",
    "1kb 1mb 1gb 1.5tb 1kib 1mib 1gib 1tib",
    "iffy notin _if if_ if1 Nonesuch éif ifé 名if if名 名1 '😀' if x",
    "... ..= .. ?. ?? ? => == = +%= -%= *%= **= //= += -= *= /= %=",
    "+% -% *% -> ** // + - * / % | <= >= < > != , ; : .",
    "x.type x?.select(1) 0..if a: 1 else: 2",
    " ".join(re.findall(r'^WORD\(\w+, +"(\w+)"',
                        (ROOT / "kernel/syntax/tokens.def").read_text(),
                        re.M))]

# The tokens do not show these distinctions. The classes follow each line.
ANNOTATED = r'''
"\n\t\r\0\e\x41\u{1F600}\q\x4" b"\n\u{1}\(1)" r"\n"
seeeeeeeeeeeeeeeeeeeeeee!!!!ss ssee!!sss!!sss sssss
fn first[T](var xs: List[T]) uses io: g(xs)
kk fffff.t..kkk ... tttt.t.. kkkk ... f....
test "a": assert not after
kkkk sss. kkkkkk kkk .....
test = [var for var in uses if test not in x]
.... o .... kkk ... kk .... kk .... kkk kk ..
after 1s => "open \(1 + "b \(x
kkkkk nn oo sssss iin o ss ii.
if x: 1
kk .. n
'''.strip().split("\n")


def classes_of_token(kind, text, previous_kind):
    if kind in ("int_number", "float_number", "duration"):
        return "n"
    if re.fullmatch(r"[][(){},;:.]", text):
        return "."
    if not re.match(r"\w", text):
        return "o"
    if previous_kind in ("dot", "safe_dot"):
        return ".ft"
    if text in ("after", "assert", "test", "uses", "var"):
        return ".fk"
    if kind == "name":
        return ".ft"
    return "v" if text[0].isupper() else "k"


def classes_of_string(kind, text, open_strings):
    """The dump has only the start of each token, so `text` also has the
    comments that follow it."""
    if kind in ("string_middle", "string_close"):
        classes = ["i"]
    else:
        open_strings.append(re.match(r'''([rb]?)("{3}|'{3}|"|')''', text))
        classes = ["s"] * open_strings[-1].end()
    rest = text[len(classes):]
    if kind in ("string_open", "string_middle"):
        size = re.match(r"(\\[^(]|[^\\])*", rest).end()
        return classes + ["se"] * size + ["i", "i"]
    prefix, quote = open_strings.pop().groups()
    character = "." if prefix == "r" else r"\\.|[^\\]"
    end = quote if len(quote) == 3 else quote + "|\n"
    size = re.match(f"({character})*?({end})", rest, re.S).end()
    return classes + ["s" if prefix == "r" else "se"] * size


def allowed_classes(source, dump):
    """Returns the classes that each character of the source may have."""
    starts = [0, *(each.end() for each in re.finditer("\n", source))]
    tokens = [(starts[int(line) - 1] + int(column) - 1, kind)
              for line, column, kind
              in re.findall(r"^(\d+):(\d+) .(\w+)", dump, re.M)]
    allowed = ["c"] * len(source)
    for doc in re.finditer(r"^[ \t]*##.*", source, re.M):
        allowed[doc.start():doc.end()] = "d" * len(doc[0])
    open_strings, previous_kind = [], None
    for (begin, kind), (end, _) in itertools.pairwise(tokens):
        text = source[begin:end]
        if kind.startswith(("string", "bytes")):
            classes = classes_of_string(kind, text, open_strings)
        else:
            text = text.partition("#")[0].rstrip()
            classes = [classes_of_token(kind, text, previous_kind)] * len(text)
        allowed[begin:begin + len(classes)] = classes
        previous_kind = kind
    return allowed


class Cases:
    """`classify` returns a string of classes for each line of each file."""

    def assert_classes(self, source, lines, allowed):
        allowed = iter(allowed)
        for line, found in zip(source.split("\n")[:-1], lines, strict=True):
            for column, character in enumerate(line + "\n"):
                expected = next(allowed)
                if not character.isspace():
                    self.assertIn(found[column], expected,
                                  f"\n{line}\n{found}\n{' ' * column}^")

    def assert_agrees_with_lexer(self, paths):
        self.assertTrue(paths)
        for path, lines in zip(paths, self.classify(*paths), strict=True):
            with self.subTest(path):
                source = pathlib.Path(path).read_text()
                dump = self.run_shell("--dump", "tokens", path).text
                self.assert_classes(source, lines,
                                    allowed_classes(source, dump))

    def test_examples(self):
        self.assert_agrees_with_lexer(EXAMPLES)

    def test_tricky_cases(self):
        self.assert_agrees_with_lexer([
            self.write(f"{index}.m31", source + "\n")
            for index, source in enumerate(TRICKY)])

    def test_escapes_names_and_contextual_keywords(self):
        source = "\n".join(ANNOTATED[::2]) + "\n"
        lines, = self.classify(self.write("a.m31", source))
        self.assert_classes(source, lines, "\n".join(ANNOTATED[1::2]) + "\n")


@unittest.skipUnless(NODE_MODULES.exists(), "needs vscode-textmate")
class TextMate(Cases, EditorCase):
    def classify(self, *paths):
        def letter_of(scope):
            return next(letter for letter, prefix, _ in CLASSES
                        if scope.startswith(prefix))

        files = self.json_from("node", HERE / "scopes.js",
                               ROOT / "editors/vscode", *paths,
                               NODE_PATH=str(NODE_MODULES))
        return [["".join(map(letter_of, line)) for line in file]
                for file in files]


@needs_neovim
class Vim(Cases, EditorCase):
    def classify(self, *paths):
        letters = {group: letter for letter, _, group in CLASSES}
        return [["".join(map(letters.get, line)) for line in file]
                for file in self.in_neovim("return highlights()", *paths)]


if __name__ == "__main__":
    unittest.main()
