#!/usr/bin/python3
"""Advice can be followed as it stands, and names functions that exist."""
import glob
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
# A variable for each kind of argument in habits.def.
VARIABLES = {
    "s": '"a"', "i": "1", "x": "1.5", "y": 'bytes("a")', "d": "1s",
    "w": "time.now()", "l": "[1, 2]", "P": "[(1, 2)]",
    "N": "[[1]]",
    "m": "[1: 2]", "t": "Set([1])", "p": "k => k > 1", "a": "1",
    "g": "(j, k) => j + k", "S": "chan(Int, 1)[0]", "R": "chan(Int, 1)[1]",
    "F": "spawn Int.incr(1)"}
# Calls of this module are M31 input here, but determinism_test would take
# them for unseeded calls in Python.
RANDOM = "random"
BUILT_IN = {"print", "reflect", "Set", "True", "False", "None", "fn", "Point",
            "ValueError"}


def habits(form):
    """Returns the string arguments of each entry of one form."""
    with open(f"{ROOT}/kernel/checker/advice/habits.def",
              encoding="utf-8") as file:
        lines = [line for line in file if line.startswith(form + "(")]
    return [[re.sub(r"\\(.)", r"\1", text)
             for text in re.findall(r'"((?:\\.|[^"\\])*)"', line)]
            for line in lines]


def library():
    """Returns the text of each module of the standard library."""
    texts = {}
    for path in glob.glob(f"{ROOT}/share/m31/*.m31"):
        with open(path, encoding="utf-8") as file:
            texts[os.path.basename(path)[:-4]] = file.read()
    return texts


def defines(text, name):
    return re.search(rf"^(fn|type) {name}\b", text, re.MULTILINE)


class Habits(shell.ShellTest):
    def check(self, lines):
        path = self.write("habits.m31", "\n".join(lines) + "\n")
        done = self.run_shell("check", path, timeout_s=600)
        self.assert_ok(done)

    def test_every_rewrite_is_valid_code(self):
        lines = []
        for number, (_, kinds, code) in enumerate(habits("REWRITE")):
            for at, kind in enumerate(kinds):
                code = code.replace(f"${at + 1}", "v" + kind)
            used = [f"  v{kind} = {VARIABLES[kind]}"
                    for kind in sorted(set(kinds) - {"."})]
            lines += [f"fn habit{number}():", *used, f"  {code}"]
        self.assertGreater(len(lines), 300)
        self.check(lines)

    def test_every_synonym_exists(self):
        everything = "\n".join(library().values())
        for _, name in habits("SYNONYM"):
            is_parameter = re.search(rf"[(,] ?{name}(:| =)", everything)
            self.assertTrue(
                name in BUILT_IN or defines(everything, name) or is_parameter,
                name)

    def test_every_function_in_a_sentence_exists(self):
        modules = library()
        everything = "\n".join(modules.values())
        for _, text in (habits("CALL_ADVICE") + habits("NAME_ADVICE")
                        + habits("PREFIX")):
            for prefix, name in re.findall(r"(?:(\w+)\.)?(\w\w+)\(", text):
                if prefix == "PARENT" or name in BUILT_IN:
                    continue
                with self.subTest(name):
                    self.assertTrue(
                        defines(modules.get(prefix, everything), name))


class Following(shell.ShellTest):
    """Each case is a wrong expression and the value that its author meant."""

    def follow(self, cases, before=""):
        def program(codes):
            return "\n".join([before, *(f"print({code})" for code in codes)])

        done = self.code(program(cases))
        self.assert_refused(done)
        self.assertEqual(done.complaint.count(": error: "), len(cases),
                         done.complaint)
        advised = re.findall(r"try: write `(.*)`$", done.complaint, re.M)
        self.assertEqual(len(advised), len(cases), done.complaint)
        self.assert_prints(program(advised), "\n".join(cases.values()))

    def test_python(self):
        self.follow({
            'ord("a")': "97", "chr(96 + 1)": "a", '"7".zfill(3)': "007",
            'Map(zip(["a"], [1]))': '["a": 1]', '"abab".rfind("a")': "2",
            '"xxaxx".strip("x")': "a", '"aB".swapcase()': "Ab",
            "[5, 6].index(6)": "1", "[1, 2, 1].count(1)": "2",
            "math.factorial(5)": "120", "math.comb(5, 2)": "10",
            "math.log(8, 2)": "3.0", 'int("ff", 16)': "255",
            "heapq.nlargest(1, [1, 3, 2])": "[3]",
            're.sub("a+", "-", "baab")': "b-b",
            're.findall("a", "aba")': '["a", "a"]',
            'os.path.join("a", "b")': "a/b",
            'os.path.splitext("a.b")': '("a", ".b")',
            "functools.reduce((a, b) => a * b, [2, 3])": "6",
            "itertools.product([1], [2, 3])": "[(1, 2), (1, 3)]",
            '"a=b".partition("=")': '("a", "b")',
            f"{RANDOM}.randint(4, 4)": "4",
            '"#a".startsWith((";", "#"))': "True",
            '"ab".endsWith(["a", "c"])': "False",
            "product([1], [2, 3])": "[(1, 2), (1, 3)]",
            "(90min).total_seconds()": "5400.0"})

    def test_javascript(self):
        self.follow({
            '("a" + "bc").slice(1)': "bc", '"abc".substr(1, 1)': "b",
            '"abc".charCodeAt(1)': "98",
            "[1, 2].at(-1)": "2", "[4, 5].findIndex(x => x > 4)": "1",
            '["a"].entries()': '[(0, "a")]', "[1].concat([2])": "[1, 2]",
            "[5, 6].map((x, i) => x + i)": "[5, 7]",
            "Math.PI": "3.141592653589793",
            "[5, 6].filter((x, i) => i > 0)": "[6]", 'Number("1.5")': "1.5",
            'Object.fromEntries([("a", 1)])': '["a": 1]',
            '"a b".substring("a b".find("b") ?? 0)': "b",
            '"a".toString()': "a", "toJson([1], None, 1)": "[\n 1\n]",
            "String.fromCharCode(97)": "a"})

    def test_go(self):
        self.follow({
            'strings.Index("ab", "b")': "1", 'strconv.Atoi("12")': "12",
            'strings.EqualFold("a", "A")': "True", "time.Second": "1s",
            "time.Saturday": "6", '"a".String()': "a",
            "t.Sub(t)": "0s", "(2h).Hours()": "2.0", "rx.get()": "7",
        }, before="t = time.now(); tx, rx = chan(Int, 1); tx.send(7)")


class Sentences(shell.ShellTest):
    def advises(self, cases):
        for code, advice in cases.items():
            with self.subTest(code):
                done = self.code(code)
                self.assert_refused(done)
                self.assertEqual(done.complaint.count(": error: "), 1,
                                 done.complaint)
                self.assertIn(advice, done.complaint.partition("try: ")[2])

    def test_other_names(self):
        self.advises({
            '"a".ljust(2)': "`padRight`", '"a".isdigit()': "`isDigit`",
            "Counter([1])": "`freq`", "time.now().Weekday()": "`weekday`",
            'fmt.Println("a")': "`print(..)`",
            'strings.Fields("a")': "`split(..)`",
            "json.dumps([1])": "`toJson(..)`",
            f"{RANDOM}.shuffle([1])": "`shuffle(..)`",
            "time.sleep(1ms)": "sys.sleep(1ms)",
            "Promise.all([1])": "sys.gather",
            'raise Error("bad")': "ValueError",
            "import itertools": "delete the import",
            '["a"] | map(ord)': "x => codes(x)[0]", "sys.argv": "sys.args()",
            "requested = [1]\nrequests.append(1)": "`requested`"})

    def test_conversions(self):
        self.advises({
            '[1, 2] | join(" ")': "`[1, 2] | map(show)`",
            "len(12)": "`show(12)`",
            'sum(["1"])': ".map(Float.parse)", 'abs("1")': 'Float.parse("1")',
            "hex(1.5)": "round(1.5)"})

    def test_comparisons_that_are_never_true(self):
        self.advises({
            "tx, rx = chan(Int)\nn = rx.recv()\nprint(n == None)": "Ended",
            'm = ["a": 1]\nprint(m["b"] == None)': ".get(",
            "n = 1\nprint(n != None)": "delete the test",
            's = "1"\nprint(s == 1)': "Int.parse(s)"})

    def test_sorting(self):
        self.advises({
            "[{n: 1}].sort((a, b) => b.n - a.n)":
                "sortBy(.., b => b.n, descending: True)",
            "sort([1], key: x => -x, reverse: True)":
                "sortBy(.., x => -x, descending: True)"})

    def test_syntax(self):
        self.advises({
            "ls -la | grep txt": 'sh("ls -la | grep txt")',
            "ls -la": 'sh("ls -la")',
            'git commit -m "a $B"': r'sh("git commit -m \"a $B\"")',
            "sort -n a.txt | uniq -c": "sh(", "sort xs": "sort(..)",
            "cat = [1]\ncat | map len": "map(..)",
            "print(*[1])": "join(", "zip(*[(1, 2)])": "unzip([(1, 2)])",
            "@cache\nfn f(x): x": "no decorators",
            "fn f(x):\n  yield (x, 1)": "append the values",
            r"[1] | map(\x -> x + 1)": "`x => ..`",
            r"fold([1], 0, \a b -> a + b)": "`(a, b) => ..`"})

    def test_types(self):
        self.advises({
            "fn app(f: (Int) -> Int): f(1)": "`fn(Int) -> Int`",
            "type B = {f: (Int, Int) => Bool}": "`fn(Int, Int) -> Bool`",
            "f: () -> Int = () => 1": "`fn() -> Int`",
            "tx, rx = chan(int)": "write `Int`",
            "tx, rx = chan(str, 1)": "write `String`",
            "tx, rx = chan(5)": "write a type"})
        self.assert_prints("match (1, 2):\n  p: (Int, Int) => print(p)",
                           "(1, 2)")

    def test_a_lambda_with_too_few_parameters(self):
        self.advises({
            '[1] | parallel(x => x, on: "local")': "`(x, node) => ..`",
            "[1] | fold(0, x => x)": "`(x, _) => ..`"})

    def test_groups(self):
        self.advises({'m = ["a"]\nm.group(0)': "use `findAll`",
                      'm = ["a"]\nm.group(1)': "`m[0]`"})

    def test_the_pairs_of_a_map(self):
        loop = 'm = ["a": 1]\nfor i, (k, v) in {}: print(i, k, v)'
        self.advises({loop.format("enumerate(m)"): "`enumerate(pairs(m))`",
                      loop.format("m | enumerate"): "`pairs(m) | enumerate`"})
        self.assert_prints(loop.format("enumerate(pairs(m))"), "0 a 1")

    def test_go_statements(self):
        self.advises({"tx, rx = chan(Int, 1)\ntx <- 1 + 2": "tx.send(1 + 2)"})
        done = self.assert_ok(self.code('time.now().format("2006-01-02")'))
        self.assertIn("%Y-%m-%d", done.complaint)

    def test_go_errors_and_append(self):
        self.advises({
            "fn f(e: Error?): e": "`ValueError`",
            'fmt.Errorf("bad %d", 1)': "string interpolation",
            "s = {xs: [1]}\ns.xs = append(s.xs, 2)": "`s.xs.append(2)`",
            "m = [1: [1]]\nm[1] = m[1].append(2)": "`m[1].append(2)`"})

    def test_parameters(self):
        self.advises({
            "enumerate([1], start: 1)": "`from`",
            "product([1], repeat: 2)": "for a in xs for b in xs",
            "max([1], default: 0)": "isEmpty",
            '["a": 1s].get("b", 0)': "`0s`"})

    def test_collections(self):
        self.advises({
            "h = Heap([1])\nwhile h: h.pop()": "`count(h) > 0`",
            "s = Set([1])\nif s: print(1)": "`count(s) > 0`",
            '"a.b".split(".").pop()': "`last`",
            '["size": 1].size': '`["size"]`', "r = {}\nr.size": "`[:]`",
            '"a b".substring("a b".find("b"))': '"a b"[',
            "(a, b), c = 1, 2": "use a single name"})

    def test_an_error_has_no_false_consequences(self):
        self.advises({
            "fs = [1]\nfs[0]": "use a different name",
            "k = absent\nn = [1: 2].get(k) or 0\nprint(n + 1)": "assign",
            "m = [:]\nkey = None\nfor x in absent:\n  key = x.name\n"
            '  m[key] = 1\nprint(m["a"])': "assign"})

    def test_a_wrong_argument_does_not_select_a_rewrite(self):
        for code, advice in {"Promise.all(missing)": "sys.gather",
                             "Object.entries(missing)": "`pairs(..)`",
                             "Counter(missing)": "`freq`"}.items():
            with self.subTest(code):
                self.assertIn(advice, self.code(code).complaint)

    def test_native_functions_check_arguments_that_have_defaults(self):
        for code in ('exit("a")', 'shell.exit("a")', ':exit "a"', "exit(1.5)",
                     '["a", "b"].join(1)', 'top([1], "a")', "view(1, 5)",
                     'chan(Int, "a")'):
            with self.subTest(code):
                self.assert_refused(self.code(code))
        self.assert_prints('print(top([1, 2, 3], json("2")))', "[3, 2]")
        for value, status in {"None": 0, "False": 0, "True": 1,
                              'json("3")': 3}.items():
            self.assertEqual(self.code(f"exit({value})").status, status)

    def test_a_float_in_an_any_is_added_to_an_int(self):
        prices = 'prices = json("[1.5]")\n'
        for code in ("t = 0\nfor p in prices: t += p",
                     "t = 0\nfor p in prices: t = t + p",
                     "prices.fold(0, (t, p) => t + p)"):
            with self.subTest(code):
                self.assertIn("`0.0`", self.code(prices + code).complaint)
                self.assert_ok(self.code(prices + code.replace("0", "0.0")))

    def test_a_float_in_an_any_is_added_to_a_default(self):
        code = ('sums = [:]\nfor r in csv("k,v\\na,1.5\\na,2"):\n'
                "  sums[r.k] = sums.get(r.k, 0) + r.v\nprint(sums)")
        self.assertIn("pass `0.0` to `get`", self.code(code).complaint)
        self.assert_prints(code.replace("0", "0.0"), '["a": 3.5]')

    def test_the_entries_of_a_map_are_enumerated(self):
        loop = "\nfor i, (k, v) in enumerate({}): print(i, k, v)"
        for value in ('["ab": 1]', 'json(toJson({ab: 1}))'):
            with self.subTest(value):
                done = self.code("m = " + value + loop.format("m"))
                self.assertIn("pairs(m)", done.complaint)
                self.assert_prints("m = " + value + loop.format("pairs(m)"),
                                   "0 ab 1")

    def test_an_option_has_the_wrong_type(self):
        for code in ('sh("true", {stdin: "x"})', 'ask({stdin: "x"})',
                     'sh.run("true", {stdin: "x"})',
                     'host.env("A", {stdin: "x"})'):
            with self.subTest(code):
                done = self.code(code)
                self.assert_refused(done)
                self.assertIn("{stdin: String}", done.complaint)

    def test_joining_cells_that_look_like_numbers_is_refused(self):
        rows = 'rows = csv("a,b\\n1,2\\n3,4\\n007,007")\n'
        done = self.code(rows + "print(rows | map(r => r.a + r.b))")
        self.assert_fails(done, "TypeError", "Float.parse(a) + ")
        done = self.code(rows + "a, b = rows[0].a, rows[0].b\n"
                         'print(Float.parse(a) + Float.parse(b), "\\(a)\\(b)",'
                         ' a + "0", "\\(a)\\(rows[2].b)")')
        self.assertEqual((done.out, done.complaint),
                         (b"3.0 12 10 1007\n", ""))

    def test_a_producer_that_starts_too_late_is_reported(self):
        # The second channel ends only when no fibril can run, so the late
        # producer has failed by then.
        done = self.code("tx, rx = chan(Int)\nother, idle = chan(Int)\n"
                         "fn produce(out: Sender[Int]):\n"
                         "  out.send(1)\n  out.close()\n"
                         "spawn produce(tx)\nprint(rx | list)\n"
                         "spawn produce(tx)\nspawn produce(other)\n"
                         "print(rx | list, idle | list)")
        self.assertEqual((done.status, done.out), (1, b"[1]\n[] [1]\n"))
        self.assertIn("Closed: send: this channel has ended", done.complaint)
        self.assertIn("try: start all producers before", done.complaint)

    def test_a_fibril_that_sends_after_closing_fails(self):
        done = self.code("tx, rx = chan(Int)\n"
                         "fn late(out: Sender[Int]):\n"
                         "  out.close()\n  out.send(1)\n"
                         "spawn late(tx)\nprint(rx | list)")
        self.assertEqual((done.status, done.out), (1, b"[]\n"))
        self.assertIn("error: Closed", done.complaint)

    def test_built_in_values_are_documented(self):
        for name, text in {"stdin": "Standard input",
                           "PARENT": "PARENT.recv()"}.items():
            self.assertIn(text, self.run_shell("doc", name).text)


class HiddenModules(shell.ShellTest):
    def test_the_module_is_used_if_the_value_has_no_such_function(self):
        self.assert_prints(
            "fn f(path: String, random: Int):\n"
            '  print(path.ext(path), path.join(path, "c"), path | path.base)\n'
            "  print([path] | map(path.dir), path.upper(), random.int(4, 5))\n"
            'f("a/b.txt", 1)',
            '.txt a/b.txt/c b.txt\n["a"] A/B.TXT 4')

    def test_the_value_comes_first(self):
        self.assert_prints('path = ["a", "b"]\nprint(path.join("-"))', "a-b")
        self.assert_prints('path = {ext: "x"}\nprint(path.ext)', "x")


if __name__ == "__main__":
    unittest.main()
