"""Python functions beside pandas alone, and tables beside CSV."""
import os
import pathlib
import statistics
import subprocess
import sys

import workflows

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import python_case  # noqa: E402
import site_models  # noqa: E402

TABLES = """import io, numpy, pandas
n = numpy.arange(1_000_000)
FRAME = pandas.DataFrame({"id": n, "amount": n * 7919 % 100_000 / 100,
    "count": n % 977, "city": [f"city {each % 1000}" for each in n]})
def make(): return FRAME
def make_csv(): return FRAME.to_csv(index=False)
def take(frame): return len(frame)
def take_csv(text): return len(pandas.read_csv(io.BytesIO(text)))
def agree(frame, text):
    return frame.equals(FRAME) and frame.equals(
        pandas.read_csv(io.BytesIO(text)))
"""
# Each line has the seconds of one round.
CROSSINGS = """fn f(name): python.function("tables.py", name, table: "pandas")
fn seconds(g): (began = clock.ticks(); _ = g(); (clock.ticks() - began) / 1s)
fn alone(g): sys.gather([spawn seconds(g)])[0]
make, makeCsv, give, giveCsv = f("make"), f("make_csv"), f("take"), \
f("take_csv")
fn throughCsv(): (text: String = makeCsv(); text | csv | list)
small = python.function("builtins", "abs")
rows: List[Any] = make()
assert rows == throughCsv() and f("agree")(rows, bytes(toCsv(rows)))
assert small(-1) == 1
for _ in 0..%d:
  print(seconds(() => give(rows)), seconds(() => giveCsv(bytes(toCsv(rows)))),
        alone(() => make()), alone(throughCsv),
        seconds(() => 0..5000 | map(small)) / 5000)
"""


def measure_models(bench, python):
    site_models.write_inputs(bench.folder, 2000)
    option = f'python: "{python}"'
    theirs, ours, _ = workflows.seconds_of(bench, {
        "20 models, pandas alone": [python, "-c", site_models.IN_PANDAS],
        "20 models, M31": [bench.shell, "-c", site_models.IN_M31 % option],
        "20 models, M31 with pure: True": [
            bench.shell, "-c", site_models.IN_M31 % f"pure: True, {option}"]})
    bench.goal("20 models, times pandas alone", ours / theirs, 1.2)


def measure_crossings(bench, python):
    pathlib.Path(bench.folder, "tables.py").write_text(TABLES)
    output = subprocess.check_output(
        [bench.shell, "-c", CROSSINGS % bench.rounds], cwd=bench.folder,
        env={**os.environ, "M31_PYTHON": python})
    *tables, small = map(statistics.median, zip(
        *(map(float, line.split()) for line in output.splitlines())))
    for way, ours, csv in ("to", *tables[:2]), ("from", *tables[2:]):
        print(f"  a million rows {way} pandas: {ours:.3f} s, CSV {csv:.3f} s")
        bench.goal(f"a table {way} pandas, times CSV", ours / csv, 0.2)
    bench.goal("microseconds for a small call", small * 1e6, 200)


def measure(bench):
    print("python: Debian's pandas, without pyarrow")
    measure_crossings(bench, sys.executable)
    if python_case.HAS_PACKAGES:
        print("python: conda-forge's pandas, with pyarrow")
        measure_crossings(bench, python_case.FULL_PYTHON)
        measure_models(bench, python_case.FULL_PYTHON)
