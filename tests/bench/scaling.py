"""How the time of loops grows with their length, and how the memory of
streaming operations does not."""
import os
import subprocess
import time

SIZES = (10**4, 10**5, 10**6)
CELLS = (10**3, 10**4, 10**5)
NUMBERS = "xs = [i * 2654435761 % 1000003 for i in 0..n]"
TEXT = 's = repeat("ä", n)'
# name: what is made before, the loop, what must hold afterwards
LOOPS = {
    's += "x"': ('s = ""', 'for i in 0..n: s += "x"', "len(s) == n"),
    "r.out += line": ('r = {out: ""}', 'for i in 0..n: r.out += "ä line\\n"',
                      "len(r.out) == 7 * n"),
    "s[i] beyond ASCII": (
        TEXT, 'for i in 0..n: if s[i * 7919 % n] == "ä": k += 1', "k == n"),
    "len(s) beyond ASCII": (TEXT, "while k < len(s): k += 1", "k == n"),
    "s = s[1..]": (TEXT, "while len(s) > 0: s = s[1..]", 's == ""'),
    "[x, ...rest]": (
        NUMBERS + "\nfn walk(xs: List[Int], k: Int) -> Int: "
        "match xs: [] => k; [x, ...rest] => walk(rest, k + 1)",
        "k = walk(xs, 0)", "k == n"),
    "drop(1)": (NUMBERS, "while len(xs) > 0: ys = xs.drop(1); xs = ys",
                "xs == []"),
    "drop(1), append": (
        NUMBERS, "for i in 0..n: xs = xs.drop(1); xs.append(i)",
        "xs == list(0..n)"),
    "xs += [x]": ("xs = [0]", "for i in 0..n: xs += [i]", "len(xs) == n + 1"),
    "insert(0)": ("xs = [0]", "for i in 0..n: xs.insert(0, i)",
                  "xs[0] == n - 1"),
    "removeAt(0)": (NUMBERS, "for i in 0..n: xs.removeAt(0)", "xs == []"),
    "sort": (NUMBERS, "ys = sort(xs)", "ys[-1] == max(xs)"),
    "groupBy": (NUMBERS, "m = xs | groupBy(x => x % (n // 10))",
                "sumBy(values(m), len) == n"),
}
ROWS = (10**6, 10**7)
AMOUNTS = "map(.amount) | "
# name: the form of the output, what follows `csv`, the end of the output
STREAMS = {
    "topBy": ("--tsv", "topBy(.id, 3) | map(.amount)", "999\n998\n997\n"),
    "maxBy": ("--tsv", "maxBy(.amount) | (r => r.id)", "999\n"),
    "minBy": ("--tsv", "minBy(r => -r.amount) | (r => r.id)", "999\n"),
    "stdev": ("--tsv", AMOUNTS + "stdev | round", "289\n"),
    "deltas": ("--tsv", AMOUNTS + "deltas | min", "-999\n"),
    "window": ("--tsv", AMOUNTS + "window(3) | map(sum) | max", "2994\n"),
    "meanBy": ("--tsv", "meanBy(r => 1, .amount)", "499.5\n"),
    "correlation": ("--tsv", "correlation(.id, .id)", "1.0\n"),
    "--csv, a copy": ("--csv", "filter(r => True)", ",999\n"),
    "--csv, a new column": ("--csv", "map(r => {...r, n: 1})", ",999,1\n"),
    "--json": ("--json", "filter(r => True)", ":999}]\n"),
}


def stream_mb(bench, path, stream):
    """Returns the peak memory and the seconds of one run."""
    form, words, ending = stream
    report = os.path.join(bench.folder, "peak")
    # A child of this process would start with its peak memory.
    command = ["/usr/bin/time", "-o", report, "-f", "%M %e", bench.shell,
               form, "-c", f'files("{path}") | csv | {words}']
    tail = b""
    with subprocess.Popen(command, env=bench.environment,
                          stdout=subprocess.PIPE) as process:
        while part := process.stdout.read(1 << 20):
            tail = (tail + part)[-100:]
    assert process.returncode == 0 and tail.endswith(ending.encode()), tail
    with open(report, encoding="ascii") as file:
        kilobytes, seconds = file.read().split()
    return int(kilobytes) / 1024, float(seconds)


def measure_streams(bench):
    print(f"  peak MB and seconds for a CSV file of {ROWS} rows:")
    if not os.path.exists("/usr/bin/time"):
        print("  not measured: this needs the package time")
        return
    paths = [os.path.join(bench.folder, f"{count}.csv") for count in ROWS]
    for path, count in zip(paths, ROWS):
        with open(path, "w", encoding="ascii") as file:
            file.write("id,name,amount\n")
            file.writelines(f"{i},n{i},{i % 1000}\n" for i in range(count))
    most = 0
    for name, stream in STREAMS.items():
        runs = [stream_mb(bench, path, stream) for path in paths]
        most = max(most, *(mb for mb, _ in runs))
        print(f"  {name:22}" + "".join(
            f"{mb:10.1f}{seconds:8.2f}" for mb, seconds in runs), flush=True)
    bench.goal("the most memory of a streaming operation, in MB", most, 40)


def loop_ms(shell, environment, loop, size):
    before, timed, holds = loop
    code = (f"n = {size}\nk = 0\n{before}\nbegan = clock.ticks()\n{timed}\n"
            f"took = clock.ticks() - began\nassert {holds}\ntook / 1ms")
    return float(subprocess.check_output([shell, "-c", code], env=environment))


def prompt_ms(shell, environment, count):
    cells = "".join(f"fn f{i}(x): x + {i}\n" for i in range(count))
    began = time.monotonic()
    said = subprocess.check_output([shell, "-i"], env=environment, text=True,
                                   input=cells + "print(f7(1000))\n")
    assert "1007" in said, said[-200:]
    return (time.monotonic() - began) * 1000


def row(name, sizes, measure):
    times = [min(measure(size) for _ in range(3)) for size in sizes]
    cells = "".join(f"{each:10.2f}" for each in times)
    print(f"  {name:22}{cells}   x{times[-1] / times[-2]:.1f}")


def measure(bench):
    shell, environment = bench.shell, bench.environment
    print(f"scaling: ms for {SIZES} items, best of three; the last step")
    for name, loop in LOOPS.items():
        row(name, SIZES, lambda n: loop_ms(shell, environment, loop, n))
    print(f"  for {CELLS} cells:")
    row("functions at a prompt", CELLS,
        lambda n: prompt_ms(shell, environment, n))
    measure_streams(bench)
