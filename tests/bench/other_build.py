"""The instructions that the benchmarks' programs take in this build and in the
one that M31_OTHER_SHELL names. Unlike times, they show a change of 1 %."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess

import generate
import oneliners
import texts_and_maps

HERE = pathlib.Path(__file__).resolve().parent
ROWS = 100_000
DURATION = re.compile(rb"[\d._]+(ns|us|\xc2\xb5s|ms|min|s) ?")


def cases(folder):
    """Yields a name, the arguments of m31sh, its input, and M31_JIT."""
    yield "start", ["-c", "1"], os.devnull, "on"
    texts_and_maps.prepare(folder)
    yield ("words", ["-c", "stdin | words | lower | freq"],
           folder / "books.txt", "on")
    for path in sorted(HERE.glob("strings/*.m31")):
        yield path.stem, [path], os.devnull, "on"
    paths = oneliners.write_inputs(folder, ROWS)
    for title, name, code, _ in oneliners.CASES:
        yield title, ["-c", code], paths[name], "on"
    module, groups = generate.module(10_000)
    (folder / "large.m31").write_text(
        module + "".join(f"print(use{i}(3, 4))\n" for i in range(groups)))
    yield "compile", [folder / "large.m31"], os.devnull, "on"
    for name in "fibrils", "messages":
        yield (name, ["--fibrils", "2000000", HERE / f"{name}.m31"],
               os.devnull, "on")
    for path in sorted(HERE.glob("interpreter/*.m31")):
        yield f"{path.stem}, interpreted", [path], os.devnull, "off"
        yield f"{path.stem}, compiled", [path], os.devnull, "on"


def count(bench, shell, case):
    """Returns the instructions, and the output without durations."""
    name, arguments, input_path, jit = case
    with open(input_path, "rb") as given:
        done = subprocess.run(
            ["valgrind", "--tool=cachegrind", "--cache-sim=no",
             "--cachegrind-out-file=/dev/null", shell, "--processors", "1",
             *arguments], env={**bench.environment, "M31_JIT": jit},
            cwd=bench.folder, stdin=given, capture_output=True, check=False)
    counted = re.search(rb"I +refs: +([\d,]+)", done.stderr)
    if done.returncode or not counted:
        raise SystemExit(f"{name}: {done.stderr.decode()[-1000:]}")
    return int(counted[1].replace(b",", b"")), DURATION.sub(b"", done.stdout)


def measure(bench):
    print("instructions: this build and M31_OTHER_SHELL, in millions")
    other = os.environ.get("M31_OTHER_SHELL")
    if not other or not shutil.which("valgrind"):
        print("  not measured: this needs valgrind and M31_OTHER_SHELL")
        return
    other, ratios = os.path.abspath(other), []
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for case in cases(pathlib.Path(bench.folder)):
            (ours, answer), (theirs, expected) = pool.map(
                count, [bench] * 2, [bench.shell, other], [case] * 2)
            if answer != expected:
                raise SystemExit(f"{case[0]}: the answers differ")
            ratios.append(ours / theirs)
            print(f"  {case[0]:50} {ours / 1e6:10.2f} {theirs / 1e6:10.2f}"
                  f" {100 * (ratios[-1] - 1):+6.2f} %", flush=True)
    bench.goal("the largest increase of instructions, in %",
               100 * (max(ratios) - 1), 3)
