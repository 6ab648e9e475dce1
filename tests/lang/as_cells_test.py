#!/usr/bin/python3
"""The programs of tests/lang and of the manual print the same as cells.

  M31_BUILD_DIR=DIR [M31_SEED=N] [M31_SHORT=1] as_cells_test.py

Each program is cut into one cell for each statement, and into random groups.
If it keeps no state outside its variables, the groups also run a second time,
as "Run all" does in a notebook. M31_SHORT takes one program in eight. One that
says `# not as cells: WHY` is left out."""
import concurrent.futures
import os
import pathlib
import re
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import cell_runs  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNSUITED = re.compile(
    r"^\s*# (error|fails|stdin|heavy|not as cells):|://"
    r"|\b(http|net|sh|python|stdin|duck|ask\w*|exit|comm|serve|connect)\b",
    re.M)
STATEFUL = re.compile(r"\b(fs|host|spawn|chan|random|clock|sys|sandbox)\b")
STRINGS = re.compile(r'"""[\s\S]*?"""|"(?:\\\([^\n]*?\)(?=[^()]*")|\\.|'
                     r'''[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|#[^\n]*''')


def all_programs():
    for path in sorted(ROOT.glob("tests/lang/*/*.m31")):
        parts = re.split(r"^# program: *(.*)\n", path.read_text(
            errors="replace"), flags=re.M)
        for name, text in zip(["", *parts[1::2]], parts[::2]):
            yield f"{path.name}: {name}", text
    for path in sorted(ROOT.glob("docs/*/*.md")):
        blocks = re.findall(r"^```m31\n(.*?)^```", path.read_text(),
                            re.M | re.S)
        for number, text in enumerate(blocks):
            yield f"{path.name}: block {number + 1}", text


def statements_of(text):
    """Cuts before each line that starts a statement in the first column."""
    bare = STRINGS.sub(lambda found: (" " if found[0][0] == "#" else "_")
                       * len(found[0]), text)
    starts = []
    for line in re.finditer(r"^(?!(else|elif|catch|finally)\b)[^\s|.)\]}]",
                            bare, re.M):
        before = bare[:line.start()].rstrip()
        depth = sum(map(before.count, "([{")) - sum(map(before.count, ")]}"))
        if depth == 0 and not re.search(r"([|=,]|\band|\bor)\Z", before[-4:]):
            starts.append(line.start())
    return [text[a:b] for a, b in zip(starts, starts[1:] + [len(text)])]


def in_groups(statements, chance):
    cells = statements[:1]
    for statement in statements[1:]:
        if chance.random() < 0.4:
            cells.append("")
        cells[-1] += statement
    return cells


def run(cells):
    with tempfile.TemporaryDirectory() as home:
        return cell_runs.printed_by(cells, home)


def needs_later_cell(error, cells):
    """A script knows the functions of its later lines, and a cell does not."""
    unknown = re.match(r"cell(\d+):.* `(\w+)` is not known", error)
    return unknown and re.search(rf"\bfn {unknown[2]}\b|\b{unknown[2]}: ",
                                 "".join(cells[int(unknown[1]):]))


def differences(name, text):
    statements = statements_of(text)
    whole = run([text])
    if len(statements) < 2 or whole.error or run([text]) != whole:
        return None
    groups = in_groups(statements, seeds.generator("groups", name))
    ways = [(statements, 1), (groups, 1)]
    if not STATEFUL.search(text):
        ways.append((groups, 2))
    found = []
    for cells, times in ways:
        got = run(cells * times)
        if needs_later_cell(got.error, cells):
            continue
        if got.error or got.text != whole.text * times:
            found.append(f"{name}, in {len(cells)} cells, {times} time(s):\n"
                         f"{got.error or got.text}")
    return found


class AsCells(unittest.TestCase):
    def test_cells_print_what_the_whole_program_prints(self):
        programs = [(name, text) for name, text in all_programs()
                    if not UNSUITED.search(text)]
        if "M31_SHORT" in os.environ or shell.SLOW > 1:
            programs = seeds.generator("sample").sample(programs,
                                                        len(programs) // 8)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            results = [each for each in pool.map(differences, *zip(*programs))
                       if each is not None]
        self.assertGreater(len(results), len(programs) // 3)
        print(f"{len(results)} programs", file=sys.stderr)
        if found := sum(results, []):
            self.fail("\n".join(found))


if __name__ == "__main__":
    unittest.main()
