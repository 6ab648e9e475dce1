"""Machine code beside gcc -O2, LuaJIT and node: processor time, with start.

The programs in M31 and Lua are those of interpreter/, at larger sizes.
"""
import pathlib
import shutil
import statistics
import subprocess
import textwrap

HERE = pathlib.Path(__file__).parent
LARGER = {
    "fib": [("(32)", "(38)")],
    "loops": [("000)", "0000)")],
    "mandelbrot": [("400, 100", "1000, 200")],
    "nbody": [("200_000", "2_000_000"), ("200000 do", "2000000 do")],
    "spectral": [("(240)", "(1000)")],
    "fannkuch": [("(9)", "(10)")],
    "trees": [("(14)", "(17)"), ("= 14", "= 17")],
    "sieve": [("4_000_000", "20_000_000"), ("4000000", "20000000")]}
LUA_5_1 = [("//", "/"), ("1 << ", "2 ^ ")]
LOOP = "s = 0\nfor i in 0..100_000_000: s += i * i % 7\nprint(s)\n"
# What has little for the compiler, or makes machine code leave.
UNKIND = {
    "streams": "a = list(0..2_000_000) | spread | map(x => x + 1)\n"
               "b = a | filter(x => x % 3 > 0)\nb | sum",
    "errors": "0..500_000 | map(i => try: i // (i % 2) catch e: 0) | sum",
    "copies": "fn f(xs: List[Int]):\n  ys = xs\n  ys[0] = 1\n  ys.append(2)\n"
              "  ys[1]\n0..3_000_000 | map(i => f([i, i])) | sum",
    "messages": "fn f():\n  for i in 0..2_000_000: PARENT.send(i)\n"
                "s = 0\nfor i in (spawn f())[1]: s += i\ns"}


def medians(bench, name, commands):
    answers = {who: bench.processor_time(command)[1]
               for who, command in commands.items()}
    if len(set(answers.values())) != 1:
        raise SystemExit(f"{name}: the answers differ: {answers}")
    rounds = [[bench.processor_time(each)[0] for each in commands.values()]
              for _ in range(bench.rounds)]
    times = dict(zip(commands, map(statistics.median, zip(*rounds))))
    print(f"  {name:<14}", *(f" {who} {1000 * seconds:5.0f} ms"
                             for who, seconds in times.items()))
    return times


def edited(bench, file, edits):
    text = (HERE / "interpreter" / file).read_text()
    for old, new in edits:
        text = text.replace(old, new)
    pathlib.Path(bench.folder, file).write_text(text)
    return f"{bench.folder}/{file}"


def beside_peers(bench):
    behind_luajit = 0
    for name, edits in LARGER.items():
        native = f"{bench.folder}/{name}"
        subprocess.run(["gcc", "-O2", "-o", native,
                        HERE / f"compiled/{name}.c", "-lm"], check=True)
        commands = {
            "m31sh": [bench.shell, edited(bench, name + ".m31", edits)],
            "gcc": [native],
            "luajit": ["luajit",
                       edited(bench, name + ".lua", edits + LUA_5_1)],
            "node": ["node", f"{HERE}/compiled/{name}.js"]}
        times = medians(bench, name, {who: command for who, command in
                                      commands.items()
                                      if shutil.which(command[0])})
        ours = times["m31sh"]
        bench.goal(f"{name} / gcc -O2", ours / times["gcc"],
                   2.1 if name == "fib" else 2)
        if "node" in times and name != "trees":
            bench.goal(f"{name} / node", ours / times["node"], 1)
        behind_luajit += ours > times.get("luajit", 0)
    if shutil.which("luajit"):
        bench.goal("programs of 8 where LuaJIT is ahead", behind_luajit, 3)


def beside_interpreter(bench):
    programs = {each.stem: each.read_text()
                for each in sorted(HERE.glob("interpreter/*.m31"))}
    programs |= UNKIND | {
        "at top level": LOOP,
        "in a function": f"fn f():\n{textwrap.indent(LOOP, '  ')}f()"}
    worst = 0
    for name, code in programs.items():
        times = medians(bench, name, {
            mode: ["env", f"M31_JIT={mode}", bench.shell, "--processors=1",
                   "-c", code] for mode in ("on", "off")})
        worst = max(worst, times["on"] / times["off"])
    bench.goal("compiled / interpreted, the worst; 5 % are noise", worst, 1.05)


def measure(bench):
    print("compiled:", __doc__.splitlines()[0])
    beside_peers(bench)
    beside_interpreter(bench)
    print(" ", subprocess.check_output(
        [bench.tool("m31_fuzz_jit"), "--time",
         *HERE.glob("interpreter/*.m31")], text=True), end="")
