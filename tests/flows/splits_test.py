"""Flows that are split: what runs where, and how they end."""
import collections
import gzip
import json
import os
import random
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TINY = {"M31_SPLIT_BYTES": "40"}
NUMBERS = 'files("n.txt") | map(l => Int.parse(l))'
SPIN = "fn spin(n: Int) -> Int:\n  while n >= 0: None\n  n\n"


def mapper_count(process):
    tasks = f"/proc/{process.pid}/task"
    count = 0
    for task in os.listdir(tasks):
        with open(f"{tasks}/{task}/comm", encoding="ascii") as name:
            count += name.read().strip() == "m31-mapper"
    return count


class Splits(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.environment.pop("M31_SPLIT_BYTES", None)
        self.write("n.txt", "".join(f"{i}\n" for i in range(2000)))

    def flow(self, code, processors=2, **options):
        return self.run_shell("--processors", str(processors), "-c", code,
                              **options)

    def same_as_in_sequence(self, code, **environment):
        whole, cut = self.flow(code, 1), self.flow(code, **environment)
        self.assertEqual((cut.status, cut.out, cut.err),
                         (whole.status, whole.out, whole.err))
        return cut

    def mappers_after(self, flow):
        """Returns how many threads have run mappers when the flow is done."""
        code = f"print({flow})\nfor line in stdin: None"
        process = self.start("--processors", "2", "-c", code,
                             stdin=subprocess.PIPE)
        self.assertTrue(process.stdout.readline())
        return mapper_count(process)

    def test_a_large_file_is_read_to_its_end_after_it_is_replaced(self):
        for name in "a.log", "b.log":
            self.write(name, "\n".join(f"{i:<999}" for i in range(14_000)))
        done = self.flow(
            'total = 0\nfor n in files("?.log") | map(l => Int.parse(trim(l)))'
            ':\n  if n == 1500 and total < 2_000_000: '
            'host.save(["1"], "a.log")\n  total += n\ntotal',
            M31_SPLIT_BYTES="200000")
        self.assertEqual(int(self.assert_ok(done).text), 14_000 * 13_999)

    def test_the_first_of_two_errors_is_raised(self):
        done = self.same_as_in_sequence(
            f"{NUMBERS} | map(n => [1][n // 1500] // (n - 700)) | sum", **TINY)
        self.assert_fails(done, "DivideByZero")

    def test_a_function_that_never_returns_after_an_error_or_a_hit(self):
        spins = f"{SPIN}{NUMBERS} | map(n => if n > 705: spin(n) else: n)"
        done = self.flow(f"{spins} | map(n => 1 // (n - 700)) | sum", **TINY)
        self.assert_fails(done, "DivideByZero")
        for end, result in (("find(n => n > 700)", "701"),
                            ("take(703) | last", "702")):
            done = self.assert_ok(self.flow(f"{spins} | {end}", **TINY))
            self.assertEqual(done.text.strip(), result)

    def test_a_running_total_overflows_as_in_sequence(self):
        big = 2 ** 62
        rows = [1] * 200 + [big] + [0] * 200 + [big, -big, -big] + [1] * 200
        self.write("n.txt", "".join(f"{n}\n" for n in rows))
        for end in ("sum", "sumBy(n => 0, n => n)"):
            done = self.same_as_in_sequence(f"{NUMBERS} | {end}", **TINY)
            self.assert_fails(done, "Overflow")

    def test_a_loop_may_assign_a_name_that_the_filter_reads(self):
        done = self.same_as_in_sequence(
            f"least = 0\nfor n in {NUMBERS} | filter(n => n > least):\n"
            "  print(n)\n  least = 2 * n", **TINY)
        self.assertEqual(done.text.split()[-2:], ["511", "1023"])

    def test_mappers_see_globals_and_captured_values(self):
        done = self.same_as_in_sequence(
            "odd = toSet(range(1, 2000, 2))\nfn total(step: Int) -> Int:\n"
            f"  {NUMBERS} | filter(n => n in odd) | map(n => n * step) | sum\n"
            "total(3)", **TINY)
        self.assertEqual(done.text.strip(), "3000000")

    def test_a_function_may_read_a_stream_that_it_has_captured(self):
        done = self.same_as_in_sequence(
            'others = [files("n.txt")]\n'
            f"{NUMBERS} | count(n => n == 900 and count(others[0]) > 5)",
            **TINY)
        self.assertEqual(done.text.strip(), "1")

    def test_a_function_in_the_middle_may_count_words_too(self):
        self.same_as_in_sequence(
            'files("n.txt") | map(l => show(chars(l) | spread | freq)) | freq',
            **TINY)

    def test_a_reader_goes_on_after_an_error_that_was_caught(self):
        self.write("t.csv", "n\n" + "".join(f"{i}\n" for i in range(2000)))
        done = self.same_as_in_sequence(
            'held = [files("t.csv") | csv]\n'
            "try: held[0] | sumBy(r => 1 // (r.n - 700)) catch e: None\n"
            "count(held[0])", **TINY)
        self.assertEqual(done.text.strip(), "1299")

    def test_a_small_file_starts_no_mapper_and_a_large_one_does(self):
        # By default, the torment build splits every input.
        self.environment["M31_SPLIT_BYTES"] = "0"
        self.write("few.txt", "a b\n" * 100)
        self.assertEqual(self.mappers_after('files("few.txt") | count'), 0)
        self.write("n.txt", "12345\n" * (4_000_000 // shell.SLOW))
        self.assertGreater(self.mappers_after(f"{NUMBERS} | sum"), 0)
        self.assertGreater(self.mappers_after(
            f'sandbox({{host}}).run(() => {NUMBERS} | sum)'), 0)

    def test_many_small_tables_are_split_too(self):
        for number in range(300 // shell.SLOW):
            self.write(f"t{number}.csv", "a,b\n" + "1,2\n" * 5000)
        flow = 'files("t*.csv") | csv | sumBy(r => r.a, r => r.b)'
        self.assertGreater(self.mappers_after(flow), 0)

    def test_packed_files_among_plain_ones(self):
        for number in range(12):
            text = "".join(f"{number}\n" for _ in range(500)).encode()[:-1]
            packs = number not in (0, 6)
            self.write(f"f{number:02}" + (".gz" if packs else ".txt"),
                       gzip.compress(text) if packs else text)
        done = self.same_as_in_sequence('files("f*") | freq | values', **TINY)
        self.assertEqual(done.text.split(), ["500"] * 12)

    def test_a_line_of_a_pipe_is_answered_before_the_next_one_comes(self):
        self.environment.update(TINY)
        process = self.start("--processors", "2", "-c",
                             'stdin | filter(l => "x" in l)',
                             stdin=subprocess.PIPE)
        for burst in (1, 3000, 1, 50):
            process.stdin.write(b"a\n" * burst + b"x\n")
            process.stdin.flush()
            self.assertEqual(process.stdout.readline(), b"x\n")

    def test_ctrl_c_ends_mappers_that_never_return(self):
        self.environment.update(TINY)
        process = self.start(
            "--processors", "2", "-c",
            f"{SPIN}{NUMBERS} | map(n => if n > 700: spin(n) else: n) | sum")
        shell.eventually(lambda: mapper_count(process) > 0
                         and shell.process_s(process.pid) > 0.2)
        _, took_s = shell.interrupt(process)
        self.assertIn(process.returncode, (130, -2))
        self.assertLess(took_s, shell.PATIENCE)

    def test_explain_says_how_a_flow_is_split_or_why_not(self):
        self.write("e.json", '{"a": 1, "b": 2, "c": 3}\n' * 200_000)
        for stages, processors, line in [
                ("filter(r => r.a == 1) | sumBy(.b, .a)", 2,
                 "json | filter(..) | sumBy(..): on 2 cores here; read: a, b"),
                ("sumBy(.b, .a)", 2, "json | sumBy(..): on 2 cores here"),
                ("map(.a) | Set", 2, "json | map(..) | Set: on 2 cores here"),
                ("map(.c) | sort", 2, "json | map(..): on 2 cores here"),
                ("map(r => print(r)) | count", 2, "none: map(..) uses print"),
                ("take(3)", 2, "none: take(..) takes the items in order"),
                ("count", 1, "none: a flow is not split with one processor")]:
            done = self.flow(f'explain(files("e.json") | json | {stages})',
                             processors)
            self.assertIn("\nsplits   " + line, self.assert_ok(done).text)

    def test_explain_counts_no_splits_for_a_typed_loop_on_one_core(self):
        self.write("e.csv", "a,b\n" + "1,2\n" * 20_000)
        done = self.flow(
            'explain(files("e.csv") | csv | filter(r => r.a > 0) | sumBy(.b),'
            " run: True)", 1, M31_SPLIT_BYTES="2000")
        self.assertRegex(self.assert_ok(done).text,
                         r"\ntyped .*\nnodes    no splits")

    def test_nested_json_of_many_shapes_has_the_values_of_python(self):
        rows = [{"n": i, "tags": ["\u00e9\n"] * (i % 7),
                 "user": {"id": i % 5, "x": [i / 3, None, {"y": True}]}}
                for i in range(20_000 // shell.SLOW)]
        self.write("e.json", "".join(
            json.dumps(row, sort_keys=i % 3 == 0) + "\n"
            for i, row in enumerate(rows)))
        for stages, expected in [
                ("", rows), ("| map(.n)", [row["n"] for row in rows]),
                ("| map(r => [r.user, r.tags])",
                 [[row["user"], row["tags"]] for row in rows])]:
            done = self.flow(f'files("e.json") | json {stages} | toJson')
            self.assertEqual(json.loads(self.assert_ok(done).text), expected)

    def write_books(self):
        """Returns their words. One book is empty, and one is compressed."""
        draw, books = random.Random(1), []
        words = [f"w{n}" * (1 + n % 7) for n in range(9000)]
        for number in range(48 // min(shell.SLOW, 4)):
            books.append(draw.choices(words + [f"only{number}"], k=60_000))
            text = "\n".join(" ".join(books[-1][at:at + 10])
                             for at in range(0, 60_000, 10))
            self.write(f"book{number:02}.txt", text)
        self.write("book07a.txt", "")
        with gzip.open(self.path("book09a.txt.gz"), "wt") as packed:
            packed.write("packed\n")
        return [word for book in books for word in book] + ["packed"]

    def test_many_threads_count_words_as_python_does(self):
        expected = sorted(collections.Counter(self.write_books()).items())
        for sizes in {}, {"M31_SPLIT_BYTES": "600000"}:
            for end in "freq", "map(w => [w]) | countBy(w => w[0])":
                done = self.flow(f'files("book*") | split | {end} | toJson',
                                 64, **sizes)
                found = json.loads(self.assert_ok(done).text)
                self.assertTrue(list(found.items()) == expected, (sizes, end))

    def test_an_error_in_one_of_many_small_files_has_its_line(self):
        for number in range(200 // shell.SLOW):
            self.write(f"t{number:03}.csv", "k,v\n" + "".join(
                f"key{n * 7 % 9000},{n}\n" for n in range(9000)))
        self.write(f"t{number - 2:03}.csv", "v,k\n1,a\n0,b\nx,c\n")
        code = ('files("t*.csv") | csv | countBy(r => [r.k, r.v * 0 + 1])'
                ' | keys | max')
        one, many = self.flow(code, 1), self.flow(code, 64)
        self.assertIn(b"line 4", one.err)
        self.assertEqual((many.status, many.err), (one.status, one.err))


if __name__ == "__main__":
    unittest.main()
