#!/usr/bin/python3
"""A summary or a join prints the same whether it is fused or plain, and
whether it is split or not. M31_TEST_ROUNDS sets the number of cases."""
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
import summary_cases  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (200 if shell.RELEASE else 20))


def run(folder, code, processors, **environment):
    inherited = {name: value for name, value in os.environ.items()
                 if name != "M31_SPLIT_BYTES"}
    if processors == 1:
        environment["M31_TYPED"] = "off"
    done = subprocess.run(
        [shell.SHELL, "--processors", str(processors), "-c", code],
        stdin=subprocess.DEVNULL, capture_output=True, cwd=folder, check=False,
        env={**inherited, "XDG_CONFIG_HOME": folder, **environment},
        timeout=60 * shell.PATIENCE)
    return done.returncode, done.stdout, done.stderr


def without_unused_columns(err, code):
    """As in any flow, the reader only warns about late strings and absent
    columns if the program uses the column."""
    def is_used(name):
        return re.search(rb"\.%b\b" % name.strip(b"`"), code.encode())

    def late_strings(found):
        return found[0] if is_used(found[1]) else b""

    def absent_columns(found):
        names = b", ".join(filter(is_used, found[2].split(b", ")))
        return names and found[1] + names + found[3]

    err = re.sub(rb"(?m)^warning: .*(?:is a (?:string|code): the cells of|"
                 rb"there are (?:strings|codes like \S+) in) `(\w+)`.*\n",
                 late_strings, err)
    return re.sub(rb"(?m)^(warning: .* there is no column )(.*)"
                  rb"(, unlike in earlier files.*\n)", absent_columns, err)


def comparable(result, code, keeps_position):
    """Removes what may differ between the two forms of a program. They call
    different functions of the library, so their stack traces differ, and so
    does the note that says where a lambda is used."""
    status, out, err = result
    err = re.sub(rb"(?m)^  in .*\n", b"", without_unused_columns(err, code))
    err = re.sub(rb"(?m)^.*: note: in a lambda .*\n.*\n.*\n", b"", err)
    if not keeps_position:
        err = re.sub(rb"(?m)^-c:\d+:\d+: |^ +\d* \| .*\n", b"", err)
    return status, out, err


def report(title, code, **results):
    lines = [title, code]
    for name, (status, out, err) in results.items():
        out, err = (re.sub(rb"(\w)\1{40,}", rb"\1..", text)[:1500].decode(
            errors="replace") for text in (out, err))
        lines.append(f"-- {name}: status {status}\n{out}{err}")
    return "\n".join(lines)


def without_line(result):
    status, out, err = result
    return status, out, re.sub(rb"  while reading .*\n(  if only .*\n)?\Z",
                               b"", err)


def compare(folder, case, **environment):
    """Returns the exit status of the plain form, and a description of how
    another run differs from it, or None. The environment is that of the run
    with two processors."""
    plain, fused = run(folder, case.plain, 1), run(folder, case.fused, 1)
    # An error outside the program's own functions points at the start of the
    # pipeline, which is a variable in the plain form.
    keeps_position = b"<cell>.<lambda" in plain[2]
    expected, actual = (comparable(each, case.fused, keeps_position)
                        for each in (plain, fused))
    # A reader that has been collected cannot report its line.
    is_same = expected in (actual, without_line(actual))
    if plain[0] not in (0, 1, 2) or not is_same:
        return plain[0], report("the fused form differs", case.fused,
                                plain=plain, fused=fused)
    split = run(folder, case.fused, 2, **environment)
    if split != fused:
        return plain[0], report("the split run differs", case.fused,
                                sequential=fused, split=split)
    return plain[0], None


def compare_generated(number, scale=1, **environment):
    r = seeds.generator("summaries", number)
    case = summary_cases.case(r, scale)
    size = r.choice([1, 30, 100, 300, 1000]) * min(scale, 30)
    with tempfile.TemporaryDirectory() as folder:
        for name, data in case.files.items():
            with open(os.path.join(folder, name), "wb") as file:
                file.write(data)
        status, found = compare(folder, case, M31_SPLIT_BYTES=str(size),
                                **environment)
    return status, found and f"case {number}, {size} bytes: {found}"


def check_generated(test, compare_one, rounds):
    with ThreadPoolExecutor(2) as pool:
        statuses, differences = zip(*pool.map(compare_one, range(rounds)))
    found = [each for each in differences if each]
    test.assertFalse(len(found), "\n\n".join(found[:5]))
    # Programs that all fail in the same way would prove nothing.
    if rounds >= 100:
        test.assertGreater(statuses.count(0), rounds / 2)
        test.assertGreater(statuses.count(1), 0)
        test.assertLess(statuses.count(2), rounds / 10)


class Generated(unittest.TestCase):
    def test_fusing_and_splitting_change_nothing(self):
        check_generated(self, compare_generated, ROUNDS)


class Written(shell.ShellTest):
    """Fusing moves the functions of a chain to an earlier time. These programs
    would notice that, or give a familiar name another meaning."""

    def check(self, cases, key=".k"):
        self.write("t.csv", "k,a,p\n" + f"0,1,{summary_cases.PADDING}\n" * 2
                   + "".join(f"{n % 3},{n},x\n" for n in range(60)))
        for prelude, end in cases:
            forms = summary_cases.two_forms(
                f'files("t.csv") | csv | groupBy({key})', end)
            case = summary_cases.Case(
                {}, *(f"{prelude}\n{form}" for form in forms))
            with self.subTest(end):
                status, found = compare(self.folder, case,
                                        M31_SPLIT_BYTES="50")
                self.assertFalse(found, found)
                self.assertEqual(status, 0)

    def test_effects_keep_their_order(self):
        self.check([
            ("", "mapValues(g => g.sumBy(r => (print(r.a); r.a)))"),
            ("fn loud(x): (print(x); x)",
             "mapValues(g => g.map(r => loud(r.a)).max())")])
        self.check([("", "mapValues(g => (print(len(g)); g.sumBy(.a)))")],
                   key="r => (print(r.a); r.k)")

    def test_a_chain_may_read_the_names_of_the_function(self):
        self.check([("", each) for each in (
            "map((k, g) => g.sumBy(r => r.a * k))",
            "mapValues(g => (n = len(g); g.sumBy(r => r.a / n)))",
            "mapValues(g => [g.count(r => r.a > n) for n in [5, 50]])",
            "map((k, g) => g.topBy(.a, k + 1).map(.a))",
            "mapValues(g => g.topBy(.a, len(g) // 10).map(.a))")])

    def test_a_named_function_means_what_it_means_where_it_is_defined(self):
        self.write("stats.m31", "N = 2\nfn twice(r): r.a * N\n"
                   "fn total(g): g.sumBy(twice)")
        self.check([
            ("fn s(g: List[Any]):\n  if len(g) > 20: return 0\n  len(g)",
             "mapValues(s)"),
            ("fn s(k, g): (k, g.sumBy(.a))", "map(s)"),
            ("n = 5\nfn s(g): (n = len(g); n)", "mapValues(s)"),
            ("import stats\nfn twice(r): 0\nN = 9", "mapValues(stats.total)")])
        for local in "n = 9; _ = n", "fn f(r): 0":
            self.assert_prints(
                "n = 2\nfn f(r): r * n\n"
                "fn s(g): g.sumBy(f) + g.sumBy(r => r * n)\n"
                f"fn main():\n  {local}\n  [1, 2] | spread | summarize(s)\n"
                "main()", "12")

    def test_summarize_without_rows_gets_an_empty_list(self):
        none = "[1] | spread | drop(1) | summarize"
        self.assert_prints(none + "(g => show((len(g), sum(g))))", "(0, 0)")
        self.assert_fails(self.code(none + "(g => g.max())"), "empty list")

    def test_a_late_code_does_not_change_the_order_of_top(self):
        """As a string, the dropped 9 would be the largest of all."""
        numbers = "k,v\na,9\n" + "".join(
            f"a,{10 + n % 80}\n" for n in range(20_000))
        self.write("code.csv", numbers + "a,007\n")
        self.write("word.csv", numbers + "a,none\n")
        for end in ("map(.v) | top(2)", "topBy(.v, 2)",
                    "summarizeBy(.k, g => {best: g.topBy(.v, 2)})"):
            for name in "code.csv", "word.csv":
                for processors in 1, 2:
                    with self.subTest(end=end, name=name, cores=processors):
                        status, out, err = run(
                            self.folder, f'files("{name}") | csv | {end}',
                            processors, M31_SPLIT_BYTES="4000")
                        if name == "word.csv":
                            self.assertEqual(status, 1)
                            self.assertIn(b'missing: ["none"]', err)
                        else:
                            self.assertEqual((out.count(b"89"), err), (2, b""))

    def test_the_group_may_be_hidden_or_passed_on(self):
        self.check([("", each) for each in (
            "mapValues(g => (len(g), [[1], [2, 3]].map(g => len(g))))",
            "mapValues(g => (len(g), [len(g) for g in [[1], [2, 3]]]))",
            "mapValues(g => g.sumBy(g => g.a))",
            "mapValues(g => (rows = g; rows.sumBy(.a)))",
            "mapValues(g => () => g.sumBy(.a)) | values | map(f => f())",
            "map(pair => (pair[0], len(pair[1])))")])

    def test_functions_of_the_user_are_called(self):
        self.check([
            ("fn len(xs: List[Any]) -> Int: 7", "mapValues(g => len(g))"),
            ("fn sum(xs: List[Any]) -> Int: 7",
             "mapValues(g => g.map(.a).sum())"),
            ("fn meanBy(xs, f): 7", "mapValues(g => g.meanBy(.a))"),
            ("fn filter(xs, f): xs",
             "mapValues(g => g.filter(r => r.a > 9).count())"),
            ("fn mapValues(m, f): [f(m[0] + m[1])]", "mapValues(g => len(g))"),
            ("fn groupBy(xs, f): [0: list(xs)]", "mapValues(g => len(g))")])
        self.assert_prints(
            "fn summarizeBy(xs, key, f): count(xs)\n"
            'files("t.csv") | csv | summarizeBy(.k, g => {n: len(g)})', "62")


if __name__ == "__main__":
    unittest.main()
