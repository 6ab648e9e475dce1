#!/usr/bin/python3
"""library.md is up to date, and documents all that m31sh knows."""
import os
import re
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
sys.path.insert(0, os.path.join(HERE, "..", "..", "packaging"))
import library_page  # noqa: E402
import shell  # noqa: E402

FENCED = re.compile(r"^```\n(.*?)^```$", re.DOTALL | re.MULTILINE)


def doc(*names):
    return subprocess.run(
        [shell.SHELL, "doc", *names], stdin=subprocess.DEVNULL, check=True,
        stdout=subprocess.PIPE, encoding="utf-8",
        timeout=60 * shell.PATIENCE).stdout


def public_names():
    """Yields (module, name) for each name that `m31sh doc` lists."""
    overview = doc()
    for module in re.findall(r"^  ([a-z_]+) +[A-Z]", overview, re.MULTILINE):
        text = doc(module)
        # For `text`, m31sh shows the function of that name instead.
        if module in library_page.INTERNAL or not re.search(
                rf"^module {module}$", text, re.MULTILINE):
            continue
        members = text.rstrip().split("\n\n")[-1]
        for name in re.findall(r"^  ([^_\s]\S*)(?:  |$)", members, re.M):
            yield module, name
    in_scope = [name for name in overview.split(":\n")[-1].split()
                if not name.startswith("_")]
    modules = re.findall(r"^in module (\w+)$", doc(*in_scope), re.MULTILINE)
    yield from zip(modules, in_scope, strict=True)


def page_by_module():
    """Returns the entries before those with the same name are merged."""
    return "\n\n".join(
        "\n\n".join([f"## Module {module.name}", *(
            block for entry in module.entries
            for block in library_page.entry_blocks(entry))])
        for module in library_page.read_library()) + "\n"


def section_of(page, module, name):
    """Returns the heading and text of a name's section, or None."""
    found = re.search(rf"^## Module {module}\n(.*?)(?=^## |\Z)", page,
                      re.DOTALL | re.MULTILINE)
    title = (rf"(type )?`(\w+\.)?{re.escape(name)}`" if name[0].isalpha()
             else "Operators")
    for section in found[1].split("\n### ")[1:] if found else []:
        if re.match(title, section):
            return section.split("\n", 1)
    return None


def problem_of(page, module, name):
    section = section_of(page, module, name)
    if not section:
        return "is not on the page"
    heading, text = section
    if not re.search(r"^[A-Z`].* .*\.\"?$", FENCED.sub("", text), re.M):
        return "has no sentence"
    if heading.startswith("type "):
        return None
    # Signatures come before a description, and examples after it.
    examples = "".join(re.findall(r"[^`\n]`?\n\n```\n(.*?)^```$", text,
                                  re.DOTALL | re.MULTILINE))
    code = re.sub(r"  # (=>|raises) .*", "", examples)
    mention = rf"\b{name}\b" if name[0].isalpha() else re.escape(name)
    return None if re.search(mention, code) else "has no example that uses it"


class LibraryPage(unittest.TestCase):
    def setUp(self):
        self.page = library_page.PAGE.read_text("utf-8")

    def test_the_page_is_what_the_generator_writes(self):
        self.assertTrue(self.page == library_page.page(),
                        "run ./m31 generate")

    def test_every_public_name_has_a_sentence_and_an_example(self):
        names = set(public_names())
        self.assertGreater(len(names), 400)
        self.assertFalse({("host", "read"), ("text", "words")} - names)
        # `m31sh doc` does not list operators and built-in functions.
        names |= {(module.name, re.split(r"[(\[]", each)[0].split(".")[-1])
                  for module in library_page.read_library()
                  for entry in module.entries if entry.kind != "type"
                  for comment in entry.comments
                  for each in comment.declarations}
        self.assertIn(("fs", "put"), names)
        page = page_by_module()
        problems = [f"{module}: `{name}` {problem}"
                    for module, name in sorted(names)
                    if (problem := problem_of(page, module, name))]
        self.assertFalse(problems, "\n" + "\n".join(problems))

    def test_the_page_has_every_description(self):
        for module in library_page.read_library():
            for entry in module.entries:
                for block in library_page.entry_blocks(entry):
                    self.assertTrue(block in self.page or entry.name in
                                    library_page.UNLISTED, block)
        for name in library_page.UNLISTED:
            self.assertNotIn(name, self.page)

    def test_each_heading_has_an_anchor_of_its_own(self):
        anchors = [library_page.anchor(each) for each in re.findall(
            r"(?m)^#+ (.*)", FENCED.sub("", self.page))]
        self.assertIn("count", anchors)
        self.assertEqual([a for a in set(anchors) if anchors.count(a) > 1], [])

    def test_private_functions_are_left_out(self):
        self.assertNotRegex(self.page, r"(?m)^### (type )?`(\w+\.)?_")

    def test_the_rule_can_fail(self):
        start = "## Module m\n\n### `m.f`\n\n```\nm.f()\n```\n\n"
        for rest, problem in [
                ("Returns one.\n\n```\nm.f()\n```\n", None),
                ("```\nm.f()\n```\n", "has no sentence"),
                ("Returns one.\n", "has no example that uses it"),
                ("Returns one.\n\n```\ng()  # => f\n```\n",
                 "has no example that uses it")]:
            self.assertEqual(problem_of(start + rest, "m", "f"), problem)
        self.assertEqual(problem_of(start, "m", "g"), "is not on the page")


if __name__ == "__main__":
    unittest.main()
