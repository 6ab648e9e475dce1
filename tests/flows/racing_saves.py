"""Writers that save one table again and again and are killed, and readers that
must only see whole versions of it."""
import concurrent.futures
import os
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

KILLS = int(os.environ.get("M31_TEST_ROUNDS") or 10)
# Version v has v rows. Its number of keys changes too, unless KEYS is fixed.
WRITER = """for v in FIRST..FIRST + 1000:
  0..v | map(n => {v, n, k: n % (KEYS)}) | SAVE
  print(v)"""
READER = """for _ in 0..5:
  try: print(READ | countBy(.v))
  catch e: print("refused:", e.message)"""
EXPLANATIONS = ("run the flow again|its delayed write has replaced"
                "|a save is still running or was interrupted")


def race(test, save, read, *options, keys="2 + v % 5", writer=WRITER):
    """Returns the number of refused reads."""
    writer = writer.replace("SAVE", save).replace("KEYS", keys)
    reader = READER.replace("READ", read)
    has_ended = threading.Event()

    def save_once():
        test.assert_ok(test.run_shell(
            *options, "-c", writer.replace("FIRST..FIRST + 1000", "[700]")))

    def keep_writing(number):
        rng = seeds.generator("racing saves", number)
        for _ in range(KILLS):
            process = test.start(*options, "-c", writer.replace(
                "FIRST", str(rng.randrange(1000, 3000))))
            process.stdout.readline()
            shell.let_time_pass(rng.uniform(0, 0.2))
            process.kill()
            test.assertEqual(process.communicate()[1], b"")

    def read_lines():
        return test.assert_ok(
            test.run_shell(*options, "-c", reader)).text.splitlines()

    def keep_reading():
        lines = read_lines()
        while not has_ended.is_set():
            lines += read_lines()
        return lines

    save_once()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        readers = [pool.submit(keep_reading) for _ in range(2)]
        try:
            list(pool.map(keep_writing, range(2)))
        finally:
            has_ended.set()
    lines = [line for each in readers for line in each.result()]
    for line in lines:
        test.assertRegex(line, rf"^\[(\d+): \1\]$|^refused.*({EXPLANATIONS})")
    save_once()
    test.assertEqual(set(read_lines()), {"[700: 700]"})
    refused = sum(line.startswith("refused") for line in lines)
    print(f"{read}: {len(lines) - refused} reads were whole, and {refused} "
          "were refused.")
    return refused
