#!/usr/bin/python3
"""Amounts are rounded and added as Python's `decimal` does it."""
import collections
import os
import sys
import unittest
from decimal import ROUND_HALF_UP, Decimal

from parquet_test import seeds, shell

sys.path.insert(0, os.path.join(shell.SOURCE_DIR, "tests", "constellation"))
from agents import AgentTest  # noqa: E402

COUNT = int(os.environ.get("M31_TEST_ROUNDS") or 1_000_000 // shell.SLOW ** 2)
ROWS = 'files("a.csv") | csv'
SUMS = f"""print({ROWS} | sumBy(.x))
print({ROWS} | list | map(.x) | sum)
print({ROWS} | sumBy(.k, .x) | pairs | sort | map(p => p[1]) | toJson)
print({ROWS} | summarizeBy(.k, g => {{s: g.sumBy(.x)}}) | sortBy(.k) |
  map(.s) | toJson)"""


class Decimals(AgentTest):
    def test_sums_on_one_core_on_several_and_on_agents(self):
        chance, sums = seeds.generator("sums"), collections.Counter()
        rows = [(chance.randrange(50), chance.randrange(-10**5, 10**7))
                for _ in range(COUNT)]
        self.write("a.csv", "k,x\n" + "".join(
            f"{key},{cents / 100:.2f}\n" for key, cents in rows))
        for key, cents in rows:
            sums[key] += Decimal(cents) / 100
        total = float(sum(sums.values()))
        groups = str([float(sums[key]) for key in sorted(sums)])
        expected = f"{total}\n{total}\n{groups}\n{groups}\n".replace(" ", "")
        self.agent("--local", "2", "--cores", "1")
        for options, environment in [
                (["--processors=1"], {}),
                (["--processors=2"], {"M31_TABLE_KEYS": "7"}),
                (["--connect", "local", "--place", "agents"], {})]:
            done = self.run_shell(*options, "-c", SUMS, **environment)
            self.assertEqual(self.assert_ok(done).text, expected, options)

    def test_all_functions_round_alike(self):
        chance = seeds.generator("halves")
        cases = [(Decimal(chance.randrange(-10**size, 10**size) * 5).scaleb(
            -chance.randrange(6)), chance.randrange(5))
            for size in range(1, 14) for _ in range(200)]
        done = self.assert_ok(self.code("""for line in stdin:
  x, n = Float.parse(split(line)[0]), Int.parse(split(line)[1])
  print(round(x, n), fixed(x, n), thousands(x, n, ""), percent(x / 100.0, n))
""", stdin="".join(f"{x:f} {n}\n" for x, n in cases).encode()))
        for (x, n), line in zip(cases, done.text.splitlines(), strict=True):
            rounded = x.quantize(Decimal(1).scaleb(-n), ROUND_HALF_UP) + 0
            if len(rounded.as_tuple().digits) <= 15:
                text = f"{rounded:f}"
                self.assertEqual(line, f"{float(text)} {text} {text} {text}%")

    def test_arithmetic_refuses_to_lose_cents(self):
        self.write("a.csv", "k,x\n1,0.02\n1,12345678901234567.89\n")
        for flow in ["sumBy(.x)", "sumBy(.k, .x)", "meanBy(.x)",
                     "map(r => r.x + 0.01) | list", "list | map(.x) | sum",
                     "summarizeBy(.k, g => {s: g.sumBy(.x)})"]:
            self.assert_fails(self.code(f"{ROWS} | {flow}"), "`toFloat(x)`")
        self.assert_prints(f"{ROWS} | sumBy(r => toFloat(r.x))",
                           "1.2345678901234568e16")
        self.assert_prints(f"{ROWS} | map(.x) | max", "12345678901234567.89")


if __name__ == "__main__":
    unittest.main()
