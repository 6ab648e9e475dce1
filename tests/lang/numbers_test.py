#!/usr/bin/python3
"""Numbers whose types are known only when the program runs are compared,
sorted, hashed and counted as Python has it: by their exact value, whichever of
Int and Float they are. Every way to find a value gives the same, for random
numbers near the limits of both.

  M31_BUILD_DIR=DIR [M31_SEED=N] numbers_test.py
"""
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from collections import Counter

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

M31SH = os.path.join(os.environ["M31_BUILD_DIR"], "m31sh")
SEED = seeds.SEED

PROGRAM = """
fn arm(x: Any) -> Int:
  match x:
%s
    _ => -1
fn ints(xs: List[Any]) -> List[Int]:
  found: List[Int] = []
  for x in xs:
    match x:
      i: Int => found.append(i)
      _ => None
  found
xs: List[Any] = json(host.read("keys"))
wanted: List[Any] = json(host.read("wanted"))
rows = host.read("rows")
fn stream(): rows | lines | spread | json
typed: Any = ints(xs)
places: Any = [x: 1 for x in ints(xs)]
seen: Map[Any, Int] = [:]
for x in xs: seen[x] = seen.get(x, 0) + 1
listed = stream() | list
for w in wanted:
  print(toJson([[x for x in xs if x == w] | count, seen.get(w, 0),
                stream() | count({k: w}), listed | count({k: w}),
                [x for x in xs if [x] == [w]] | count,
                listed | count(r => r.k == w)]))
  print(toJson([w in xs, xs | contains(w), {a: w} in [{a: x} for x in xs],
                w in typed, w in places]))
print(toJson([arm(x) for x in xs]))
print(toJson(xs | uniq))
print(toJson([xs[0] for xs in [[x] for x in xs] | uniq]))
fn named(x: Any) -> Any: if x == "1": "one" else: x
print(toJson(xs | map(named) | sort))
print(toJson([[k, n] for (k, n) in xs | freq | pairs]))
groups = xs | groupBy(x => x) | pairs
print(toJson([[k, count(each)] for (k, each) in groups]))
print(toJson([[k, n] for (k, n) in stream() | sumBy(.k, .n) | pairs]))
print(toJson([[k, n] for (k, n) in listed | sumBy(.k, .n) | pairs]))
numbers = [x for x in xs if x != "1"]
print(toJson([numbers | max, numbers | min]))
neighbours = zip(numbers, drop(numbers, 1))
print(toJson([[a < b, a <= b, a > b, a >= b] for (a, b) in neighbours]))
"""


def number(chance):
    """Small ones meet often; large ones have neighbours that a Float cannot
    tell apart."""
    power = 1 << chance.choice([53, 54, 62])
    whole = chance.choice([
        chance.randint(-3, 3),
        chance.choice([-1, 1]) * (power + chance.randint(-2, 2)),
        (1 << 63) - chance.randint(1, 3),
        -(1 << 63) + chance.randint(1, 2)])
    real = float(whole)
    return chance.choice([whole, whole, real, real, whole + 0.5, 1e300])


def keys_of(chance, count):
    return ["1" if chance.random() < 0.05 else number(chance)
            for _ in range(count)]


def order(value):
    return isinstance(value, str), value


def same(values):
    """With their types: 1 is not 1.0 here."""
    return [repr(value) for value in values]


def run_program(keys, wanted, literals):
    arms = "\n".join(f"    {json.dumps(each)} => {i}"
                     for i, each in enumerate(literals))
    rows = "".join(json.dumps({"k": key, "n": 1}) + "\n" for key in keys)
    files = {"keys": json.dumps(keys), "wanted": json.dumps(wanted),
             "rows": rows, "p.m31": PROGRAM % arms}
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            path = os.path.join(folder, name)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        homes = dict.fromkeys(["HOME", "XDG_DATA_HOME", "XDG_STATE_HOME",
                               "XDG_CONFIG_HOME"], folder)
        return subprocess.run([M31SH, "p.m31"], cwd=folder,
                              env=dict(os.environ, **homes),
                              capture_output=True, text=True,
                              timeout=300 * shell.PATIENCE,
                              check=False)


class Numbers(unittest.TestCase):
    def check(self, keys, wanted, literals):
        done = run_program(keys, wanted, literals)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        said = iter([json.loads(line) for line in done.stdout.splitlines()])
        ints = [key for key in keys if isinstance(key, int)]
        for each in wanted:
            self.assertEqual(next(said), [keys.count(each)] * 6, each)
            self.assertEqual(next(said),
                             [each in keys] * 3 + [each in ints] * 2, each)
        self.assertEqual(next(said), [literals.index(key) if key in literals
                                      else -1 for key in keys])
        once = list(dict.fromkeys(keys))
        self.assertEqual(same(next(said)), same(once))
        self.assertEqual(same(next(said)), same(once))
        # A string that spells a number cannot be sorted among numbers.
        self.assertEqual(same(next(said)), same(
            ["one" if key == "1" else key for key in sorted(keys, key=order)]))
        counts = Counter(keys)
        pairs = [[key, counts[key]] for key in sorted(counts, key=order)]
        self.assertEqual(next(said), pairs)
        for _ in range(3):
            found = sorted(next(said), key=lambda pair: order(pair[0]))
            self.assertEqual(found, pairs)
        numbers = [key for key in keys if key != "1"]
        self.assertEqual(same(next(said)), same([max(numbers), min(numbers)]))
        self.assertEqual(next(said), [[a < b, a <= b, a > b, a >= b]
                                      for a, b in zip(numbers, numbers[1:])])

    def test_as_python_has_it(self):
        chance = random.Random(SEED)
        for _ in range(5):
            keys = keys_of(chance, 60)
            wanted = chance.sample(keys, 10) + keys_of(chance, 10)
            literals = chance.sample(keys, 5) + keys_of(chance, 5)
            self.check(keys, wanted, list(dict.fromkeys(literals)))


if __name__ == "__main__":
    print(f"M31_SEED={SEED}", file=sys.stderr)
    unittest.main()
