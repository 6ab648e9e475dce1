"""Every way to add up Floats gives the sum that Python's math.fsum gives. For
cells that are short decimals, it is the sum of Python's `decimal`."""
import math
import os
import sys
import unittest
from decimal import Decimal
from fractions import Fraction

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
from shell import SLOW, ShellTest  # noqa: E402

# Each line of the input is a list of numbers, and gets a line of sums.
PROGRAM = """
for line in stdin:
  xs = [Float.parse(word) for word in split(line)]
  cells: List[Any] = [x for x in xs]
  sums: List[Any] = [
    sum(xs), xs | map(x => x * 1.0) | sum, xs | spread | sum,
    sumBy(xs, x => 0, x => x)[0], sumBy(spread(xs), x => 0, x => x)[0],
    sum(cells), cells | spread | sum, sumBy(cells, x => 0, x => x)[0],
    sumBy(spread(cells), x => 0, x => x)[0]]
  print(sums | map(show) | join(" "))
"""
LARGEST = sys.float_info.max


def lists_of_numbers():
    r = seeds.generator("sums")
    kinds = [lambda: r.randrange(100_000) / 100,
             lambda: r.gauss(0, 1) * 10.0 ** r.randint(-20, 20),
             lambda: r.uniform(-1, 1) * 2.0 ** r.randint(-1074, 1000),
             lambda: r.randint(-9, 9) * 5e-324,
             lambda: r.choice([1.0, -1.0]) * 2.0 ** r.choice([0, -53, -200])]
    for turn in range(300 // SLOW):
        xs = [kinds[turn % len(kinds)]() for _ in range(r.randint(1, 40))]
        if r.random() < 0.5:
            xs += [-x for x in xs[1:]]
        r.shuffle(xs)
        yield xs


def sum_of_cells(xs, binary):
    terms = [Decimal(repr(x)).normalize() for x in xs]
    if not all(x.is_finite() and len(x.as_tuple().digits) <= 15
               and abs(x) < 10**15 and x.as_tuple().exponent >= -22
               for x in terms):
        return binary
    return float(sum(terms)) + 0.0


class ExactSums(ShellTest):
    def check(self, cases, **environment):
        text = "".join(" ".join(map(repr, xs)) + "\n" for xs, _ in cases)
        done = self.assert_ok(
            self.code(PROGRAM, stdin=text.encode(), **environment))
        lines = done.text.splitlines()
        self.assertEqual(len(lines), len(cases))
        for line, (xs, expected) in zip(lines, cases):
            sums = line.replace("Float.", "").split()
            self.assertEqual(
                [repr(float(each)) for each in sums],
                [repr(expected)] * 5 + [repr(sum_of_cells(xs, expected))] * 4,
                xs)

    def test_sums_equal_fsum_interpreted_and_compiled(self):
        cases = [(xs, math.fsum(xs) + 0.0) for xs in lists_of_numbers()]
        for mode in ("off", "now"):
            self.check(cases, M31_JIT=mode)

    def test_long_lists_are_added_by_the_block(self):
        r = seeds.generator("blocks")
        lists = []
        for size in 31, 32, 2047, 2049, 6200:
            xs = [r.uniform(-1e6, 1e6) for _ in range(size)]
            odd = r.randrange(size)
            for x in 0.5, 1e-200, 1e300, LARGEST, math.inf:
                lists.append(xs[:odd] + [x] + xs[odd + 1:])
        self.check([(xs, math.fsum(xs)) for xs in lists])

    def test_a_running_total_may_exceed_the_largest_float(self):
        lists = [[LARGEST, LARGEST, -LARGEST], [1e308] * 9 + [-1e308] * 9,
                 [-LARGEST, -LARGEST, 0.5, LARGEST, LARGEST]]
        self.check([(xs, float(sum(map(Fraction, xs)))) for xs in lists])

    def test_infinities_and_nan(self):
        self.check([([LARGEST, LARGEST], math.inf),
                    ([1.0, -math.inf, LARGEST, LARGEST], -math.inf),
                    ([math.inf, 1.0, -math.inf], math.nan),
                    ([1.0, math.nan], math.nan)])

    def test_columns_of_a_table(self):
        r = seeds.generator("table")
        rows = [(r.randrange(3), r.choice([r.randrange(99), r.random() * 1e9]))
                for _ in range(4000 // SLOW)]
        self.write("t.csv", "k,n\n" + "".join(f"{k},{n}\n" for k, n in rows))
        groups = {k: [n for key, n in rows if key == k] for k, _ in rows}
        for word, divides in (("sumBy", False), ("meanBy", True)):
            done = self.code(f'files("t.csv") | csv | {word}(.k, .n) | values')
            self.assertEqual(
                [float(each) for each in self.assert_ok(done).text.split()],
                [math.fsum(ns) / (len(ns) if divides else 1)
                 for ns in groups.values()])


if __name__ == "__main__":
    unittest.main()
