#!/usr/bin/python3
"""A file means the same in its batch as it does alone.

The compiler reports most clashes of file-local names. But if two functions
have the same name and different parameters, it silently picks the better
overload, even if that is private to an earlier file of the batch."""
import collections
import os
import pathlib
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

FOLDERS = ("kernel", "store", "runtime", "shell", "agent", "jupyter")


def functions_in(text):
    """Yields the namespace and name of each free function, and whether it is
    file-local. Only those begin in the first column."""
    namespace, is_local = "", False
    for line in text.splitlines():
        if opened := re.match(r"namespace ([\w:]*) ?\{$", line):
            namespace, is_local = opened[1] or namespace, not opened[1]
        elif line.startswith("}  // namespace"):
            is_local = False
        elif found := re.match(r"[\w\[][^(=]* (\w+)\(", line):
            yield namespace, found[1], is_local or line.startswith("static ")


def captured_calls(texts, batches):
    functions = {path: set(functions_in(text)) for path, text in texts.items()}
    public = {(namespace, name) for each in functions.values()
              for namespace, name, is_local in each if not is_local}
    for batch in batches:
        earlier = collections.defaultdict(list)
        for path in filter(texts.__contains__, batch):
            own = {each[:2] for each in functions[path] if each[2]}
            for name in set(re.findall(r"(?<![\w.>:])(\w+)\(", texts[path])):
                for namespace, owner in earlier[name]:
                    if (namespace, name) in own or (namespace, name) in public:
                        yield f"{name} of {owner} is visible in {path}"
            for namespace, name in own:
                earlier[name].append((namespace, path))


class Names(unittest.TestCase):
    def test_an_overload_of_an_earlier_file_is_reported(self):
        texts = {"a.h": "namespace n {\nbool is_near(View host);\n",
                 "b.cc": "namespace n {\nnamespace {\nbool is_near(Text t) {",
                 "c.cc": "namespace n {\nbool f(Text t) { is_near(t); }"}
        self.assertEqual(list(captured_calls(texts, [["b.cc", "c.cc"]])),
                         ["is_near of b.cc is visible in c.cc"])
        self.assertFalse(list(captured_calls(texts, [["b.cc"], ["c.cc"]])))

    def test_no_file_sees_an_overload_that_is_local_to_another(self):
        root = pathlib.Path(shell.SOURCE_DIR)
        texts = {str(path.relative_to(root)): path.read_text()
                 for folder in FOLDERS for ending in ("h", "cc")
                 for path in (root / folder).rglob(f"*.{ending}")}
        units = pathlib.Path(shell.BUILD_DIR).glob("generated/batches/*.cc")
        batches = [re.findall('"(.*)"', unit.read_text()) for unit in units]
        found = sorted(captured_calls(texts, batches))
        if found:
            self.fail("rename these functions:\n" + "\n".join(found))


if __name__ == "__main__":
    unittest.main()
