#!/usr/bin/python3
"""Sorts that go through a scratch file, compared with the sorts of lists."""
import json
import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

COUNT = 600 if shell.SHORT else 3_000 // shell.SLOW
# With so little memory there are hundreds of runs, and several passes.
SPILLING = {"M31_SORT_BYTES": "2000"}
WAYS = [{}, SPILLING, {**SPILLING, "M31_SPLIT_BYTES": "900"}]
COMPARE = """
fn shown(x): "\\(show(x)) \\(toCsv([{x: x}]))"
fn check(name: String, flow: List[String], whole: List[String]):
  if flow != whole or isEmpty(flow): print("wrong:", name)
"""


def comparisons(source, keys):
    """`list` makes the sort that follows it one of a list."""
    lines = [COMPARE]
    for key in keys:
        items, whole = f"{source} | map({key})", f"{source} | list"
        pairs = [
            (f"{source} | sortBy({key})", f"{whole} | sortBy({key})"),
            (f"{source} | sortBy({key}, descending: True)",
             f"{whole} | sortBy({key}, descending: True)"),
            (f"{items} | sort", f"{items} | list | sort"),
            (f"{items} | sort | uniq", f"{items} | list | sort | uniq"),
            (f"{items} | sort(descending: True)",
             f"{items} | list | sort(descending: True)")]
        lines += [f"check(r'{flow}', [shown(x) for x in {flow}], "
                  f"[shown(x) for x in {other}])" for flow, other in pairs]
    return "\n".join(lines) + '\nprint("done")'


class SameOrder(shell.ShellTest):
    def assert_same_order(self, source, keys, before=""):
        for way in WAYS:
            with self.subTest(way):
                self.assert_prints(before + comparisons(source, keys), "done",
                                   **way)

    def test_cells(self):
        """Some kinds appear so late that the sort has guessed otherwise."""
        chance = seeds.generator("cells")
        columns = {
            "numbers": (["1", "1.0", "1.00", "-3", "2e3", "", "NA"], []),
            "strings": (["a", "B", "ab", "", "NA", "é"], []),
            "codes": (["7", "10", "9"], ["007", "7"]),
            "labels": (["3.1", "3.10", "10", ""], ["3.9.2", "NA"]),
            "late": (["", "NA"], ["5", "-1"]),
            "filler": (["x" * 40], [])}
        rows = [[str(i)] + [chance.choice(usual + late * (i > COUNT * 0.9))
                            for usual, late in columns.values()]
                for i in range(COUNT)]
        self.write("t.csv", "".join(",".join(row) + "\n" for row in
                                    [["i", *columns], *rows]))
        keys = [f".{name}" for name in list(columns)[:-1]]
        self.assert_same_order('files("t.csv") | csv',
                               keys + ["r => (r.strings, r.numbers)"])

    def test_values_of_json(self):
        chance = seeds.generator("json")
        numbers = [0, -0.0, 1, 1.0, 0.5, -1, 2**53, 2**53 + 1, 2.0**53,
                   -2**53 - 1, 2**63 - 1, -2**63, 2.0**63, 1e300, None]
        texts = ["", "a", "a\0", "a\0b", "a\1", "x" * 30, "x" * 31, None]
        mixed = [*numbers[:5], *texts[:2], None, True, False, [], [1], [1.0],
                 [1, None], ["a"], {}, {"b": 1, "a": 2}, {"a": 2}, {"a": "x"}]
        self.write("t.jsonl", "".join(json.dumps({
            "i": i, "n": chance.choice(numbers), "s": chance.choice(texts),
            "m": chance.choice(mixed), "b": chance.choice([True, "s"])}) + "\n"
            for i in range(COUNT // 3)))
        self.assert_same_order('files("t.jsonl") | json',
                               [".n", ".s", ".m", ".b", "r => [r.m, r.s]"])

    def test_values_of_static_types(self):
        before = """
type Shape = Dot | Line(n: Int) | Named(s: String)
floats = [0.0, -0.0, 1.5, -2.0, Float.nan, Float.inf]
ints = [0, -1, 255, 256, -256, -257, Int.MAX, Int.MIN]
day = time.date(1969, 12, 30)
fn optional(i: Int) -> Int?: if i % 3 == 0: None else: i % 5
fn shape(i: Int) -> Shape: [Dot, Line(i % 4), Named(show(i % 11))][i % 3]
fn moment(i: Int) -> Any:
  if i % 2 == 0: return day + i % 5
  time.at(day + i % 5, i % 3 * 4, zone: ["UTC", "Asia/Tokyo"][i % 4 // 2])
"""
        self.assert_same_order(f"0..{COUNT // 3} | spread", [
            "i => floats[i % 6]", "i => ints[i % 8]", "optional", "shape",
            "moment", "i => {a: i % 2 == 0, b: bytes(show(i % 13))}",
            "i => (1s * (i % 7 - 3), list(0..i % 3), day + i % 2)"], before)

    def test_items_that_cannot_leave_the_heap(self):
        self.assert_prints(
            f"xs = 0..{COUNT} | spread | map(i => (i % 7, () => i))\n"
            "got = [f() for _, f in xs | sortBy(x => x[0])]\n"
            f"got == sortBy(0..{COUNT}, i => i % 7)", "True", **SPILLING)


class Lines(shell.ShellTest):
    def setUp(self):
        super().setUp()
        chance = seeds.generator("lines")
        parts = [b"", b"a", b"\0", b"\xff", b"\t", b"same beginning " * 3]
        self.lines = [b"z"] * 600 + [b"long" * 2000] + [
            b"".join(chance.choices(parts, k=5)) for _ in range(COUNT)]
        self.write("t.txt", b"\n".join(self.lines))
        self.sorted = b"".join(line + b"\n" for line in sorted(self.lines))

    def without_scratch(self, code):
        return self.code(code, TMPDIR=self.path("missing"), **SPILLING)

    def test_lines_are_sorted_by_their_bytes(self):
        for way in WAYS:
            done = self.code('files("t.txt") | sort', **way)
            self.assertEqual(self.assert_ok(done).out, self.sorted)

    def test_a_result_that_is_read_once_goes_through_the_scratch_file(self):
        sort = 'files("t.txt") | sort'
        for code in (sort, sort + ' | uniq | host.save("o.txt")',
                     f"for line in {sort} | map(len): None",
                     f"x = {sort} | take(2)", f"x = {sort} | first",
                     sort + " | enumerate | chunk(2) | last",
                     sort + " | uniq | take(2)", sort + " | sumBy(len)",
                     sort + " | summarizeBy(len, g => g.first())",
                     sort + " | each(print)", sort + ' | fs.save("/o.txt")'):
            with self.subTest(code):
                self.assert_fails(self.without_scratch(code), "IoError: sort:",
                                  self.path("missing"), "set TMPDIR")

    def test_any_other_result_is_still_a_list(self):
        sort = 'files("t.txt") | sort'
        for code in (f"x = {sort}; len(x)", f"({sort})[-1]",
                     sort + " | map(len) | any(n => n > 0)",
                     f"for line in {sort} | map(l => print(1)): None",
                     f"n = 0\nfor l in {sort} | filter(l => n < 1): n += 1"):
            with self.subTest(code):
                self.assert_ok(self.without_scratch(code))

    def test_a_sandbox_only_spills_if_it_may_write_any_file(self):
        def sort_in(grants):
            return self.without_scratch(
                f"sandbox({{{grants}}}).run(() => "
                f'files("{self.path("t.txt")}") | sort | take(1))')
        self.assert_fails(sort_in("host"), "set TMPDIR")
        self.assert_ok(sort_in("host: host.readonly()"))
        self.assert_ok(sort_in(f'host: host.only("{self.folder}/**")'))

    @unittest.skipIf(shell.TORMENT, "it would take hours")
    def test_more_than_the_memory_of_a_sandbox_can_be_sorted(self):
        code = ("box = sandbox({%s}, limits: {memory: 8mb})\n"
                "box.run(() => 0..10000 | spread | "
                'map(i => padLeft(show(i), 2000, "0")) | sort | first | len)')
        self.assert_prints(code % "host", "2000")
        self.assert_fails(self.code(code % ""), "LimitExceeded")

    def test_uniq_after_a_sort_keeps_no_table_of_all_items(self):
        self.assert_prints(
            "sandbox({host}, limits: {memory: 12mb}).run(() => 0..40000 "
            '| spread | map(i => padLeft(show(i % 20000), 1000, "0")) '
            "| sort | uniq | count)", "20000")

    def test_a_kill_leaves_no_scratch_file(self):
        os.mkdir(self.path("scratch"))
        self.environment.update(SPILLING, TMPDIR=self.path("scratch"))
        process = self.start("-c", "stdin | sort", stdin=subprocess.PIPE)
        process.stdin.write((b"x" * 9_999 + b"\n") * 1_500)
        process.stdin.flush()
        process.send_signal(signal.SIGKILL)
        process.wait()
        self.assertEqual(os.listdir(self.path("scratch")), [])

    def test_the_front_end_prints_what_it_prints_for_a_list(self):
        self.write("t.csv", "a,b\n2,x\n1,\n")
        rows = 'files("t.csv") | csv'
        for flags in ([], ["--csv"], ["--json"]):
            for items in (rows, rows + " | filter(r => r.a > 5)",
                          rows + " | map(.b)", 'files("t.csv")',
                          rows + ' | map(r => (r.a, ["k": r.b]))'):
                flow, whole = (
                    self.run_shell(*flags, "-c", f"{items} | {end}").out
                    for end in ("sort", "list | sort"))
                self.assertEqual(flow, whole, (flags, items))


class RadixOrder(shell.ShellTest):
    """Texts are sorted by seven bytes at a time, and few keys without
    counting their digits."""
    SIZES = 17, 24, 300, 400, COUNT

    def texts(self, count):
        chance = seeds.generator(f"texts {count}")
        starts = ["", "abcdef", "abcdefg", "abcdefgh", "/a/common/path",
                  "x" * 100]
        return [chance.choice(starts) + "".join(
            chance.choices("\0aé", k=chance.randrange(5)))
            for _ in range(count)]

    def result(self, items, code):
        self.write("items.json", json.dumps(items))
        return json.loads(self.assert_ok(self.code(
            f'items = json(host.read("items.json")); toJson({code})')).text)

    def test_equal_texts_keep_their_order(self):
        for texts in map(self.texts, self.SIZES):
            self.assertEqual(
                self.result(texts,
                            "list(0..len(items)) | sortBy(i => items[i])"),
                sorted(range(len(texts)), key=texts.__getitem__))

    def test_floats_that_differ_in_all_bits(self):
        chance = seeds.generator("floats")
        for count in self.SIZES:
            some = [chance.uniform(-1e9, 1e9) for _ in range(count // 2)]
            pairs = [[chance.choice(some), chance.randrange(3)]
                     for _ in range(count)]
            self.assertEqual(
                self.result(pairs, "list(0..len(items)) | "
                            "sortBy(i => (items[i][0], items[i][1]))"),
                sorted(range(count), key=pairs.__getitem__))

    def test_counts_are_in_the_order_of_their_keys(self):
        for texts in map(self.texts, self.SIZES):
            keys = [(len(text) % 3, text) for text in texts]
            expected = [[*key, keys.count(key)] for key in sorted(set(keys))]
            for items in "list(items)", "spread(list(items))":
                self.assertEqual(self.result(
                    texts, f"{items} | countBy(x => (len(x) % 3, x)) | "
                    "map((key, n) => (key[0], key[1], n))"), expected)


if __name__ == "__main__":
    unittest.main()
