"""What a reveal costs beyond its functions, and what authors cost a write."""
import os
import shutil
import statistics

import processes

REVEALS = """
fn micros(f) -> Float:
  began = clock.ticks()
  for _ in 0..1000: _ = f()
  (clock.ticks() - began) / 1ms
fn total(numbers: List[Int]) -> Int: fold(numbers, 0, (a, b) => (a + b) % 7919)
numbers = list(0..100_000)
one, many = sys.secret(len(numbers)), sys.secret(numbers)
assert many.map(total).reveal("a test") == total(numbers)
rounds = [(micros(() => one.map(n => n + 1).reveal("a test")),
           micros(() => many.map(total).reveal("a test"))
           / micros(() => total(numbers))) for _ in 0..5]
print(median(rounds | map((a, _) => a)), median(rounds | map((_, b) => b)))
"""
WRITES = """
fs.addSpace({key: {id: Int}, value: {n: Int}, opts: {versioning: VERSIONING}})
for i in 0..300_000: fs.invoke({id: i * 7919 % 200_000, n: Int.incr})
print(fs.count("id"))
"""


def writing_s(bench, shell, code):
    done = processes.once(bench, [shell, "-c", code])
    shutil.rmtree(bench.environment["XDG_DATA_HOME"] + "/m31/store")
    assert done.output.split() == ["200000"], done.output
    return done.seconds


def measure(bench):
    print("secrets: reveals, and the authors of versions")
    done = processes.once(bench, [bench.shell, "-c", REVEALS])
    small_us, ratio = map(float, done.output.split())
    bench.goal("a map and a reveal of an Int, µs", small_us, 20)
    print(f"  a fold over 100,000 sealed Ints: {ratio:.2f} times a plain one")
    other = os.environ.get("M31_OTHER_SHELL")
    for versioning in ("False", "True") if other else ():
        code = WRITES.replace("VERSIONING", versioning)
        ratio = statistics.median(
            writing_s(bench, bench.shell, code) / writing_s(bench, other, code)
            for _ in range(bench.rounds))
        print(f"  300,000 increments with versioning {versioning}: "
              f"{ratio:.2f} times the time of M31_OTHER_SHELL")
