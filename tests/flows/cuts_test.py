"""The output of a flow does not depend on where its input is cut, nor on
which fields are read. M31_TEST_ROUNDS sets the number of cases."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402
import untidy  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (1500 if shell.RELEASE else 40))
KNOWN_HARD = [
    16,  # A mapper counts the files while the reader begins the next one.
    504,  # An odd cell follows a commit, while a column is not read.
    34057, 34522]  # The numbers of a column become labels within a split.


def run(folder, case, processors, program=shell.SHELL, **environment):
    if processors == 1:
        environment["M31_TYPED"] = "off"
    name = os.path.join(folder, case.stdin) if case.stdin else os.devnull
    with open(name, "rb") as stdin:
        done = subprocess.run(
            [program, "--processors", str(processors), "-c", case.code],
            stdin=stdin, capture_output=True, cwd=folder, check=False,
            env={**os.environ, "XDG_CONFIG_HOME": folder, **environment},
            timeout=60 * shell.PATIENCE)
    return done.returncode, done.stdout, done.stderr


def difference(number, program=shell.SHELL, scale=1, **environment):
    """Describes how a split run differs from the sequential one, if at all."""
    r = seeds.generator("cuts", number)
    case = untidy.case(r, scale)
    size = str(r.choice([1, 7, 20, 50, 120, 400, 2000]) * min(scale, 30))
    with tempfile.TemporaryDirectory() as folder:
        for name, data in case.files.items():
            with open(os.path.join(folder, name), "wb") as file:
                file.write(data)
        whole = run(folder, case, 1)
        cut = run(folder, case, r.choice([2, 3]), program,
                  M31_SPLIT_BYTES=size, **environment)
        if whole[0] not in (0, 1) or cut != whole:
            return f"case {number}, {size} bytes: {case.code}\n{whole}\n{cut}"
        # A row that passes through a list is made with all of its fields.
        code = re.sub(r"\| (csv|tsv|json) \| (filter|map)",
                      r"| \1 | map(r => [r][0]) | \2", case.code)
        if code == case.code:
            return None
        rows = run(folder, case._replace(code=code), 1)
    # It lacks the columns of later files, so using one is an error.
    if b"if only later files have this column" in rows[2]:
        return None
    if b"there are more warnings" in rows[2]:
        whole, rows = [(status, out, b"") for status, out, _ in (whole, rows)]
    if messages_of(rows, case.code) != messages_of(whole, case.code):
        return f"case {number}, whole rows: {case.code}\n{whole}\n{rows}"
    return None


def messages_of(result, code):
    """Late strings are only reported in columns that the program may use."""
    def is_about_unused(message):
        late = re.search(rb"(?:is a string: the cells of|there are strings in)"
                         rb" `(.*?)`", message)
        return late and b"." + late[1] not in code.encode()
    status, out, err = result
    return status, out, [each for each in
                         re.findall(rb"(?:error|warning): .*", err)
                         if not is_about_unused(each)]


class Cuts(unittest.TestCase):
    def test_splits_change_nothing(self):
        numbers = [*range(ROUNDS), *KNOWN_HARD * 4]
        with ThreadPoolExecutor(2) as pool:
            found = [each for each in pool.map(difference, numbers) if each]
        self.assertFalse(len(found), "\n\n".join(found[:5]))


if __name__ == "__main__":
    unittest.main()
