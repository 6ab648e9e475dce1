#!/usr/bin/python3
"""The examples in the help texts of the standard library are correct.

The comment before a function (`## ...`) holds examples. Each starts a line or follows two spaces, and runs to the end of the line:

  ## Converts to upper case.  upper("ab") gives "AB"   the result is the value after `gives`
  ## xs = [1]; xs.append(2); xs gives [1, 2]           statements can precede the expression
  ## Int.parse("x") raises ValueError                  the example fails with this type of error
  ## Waits.  as in sys.sleep(250ms)                    the result is not stated; library_examples_test.py runs these

A function whose name begins with `_` is private. library_page_test.py requires an example for every other function.
"""
import glob
import os
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import shell  # noqa: E402

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
EXAMPLE = re.compile(r"^##(.* (gives|raises) .|( |.*  )as in \S)", re.MULTILINE)


def run(m31sh, *paths):
    """The lines of m31sh test that say what is wrong, and how many examples it ran."""
    with tempfile.TemporaryDirectory() as home:
        env = dict(os.environ, XDG_DATA_HOME=home, XDG_STATE_HOME=home, XDG_CONFIG_HOME=home, TZ="UTC")
        done = subprocess.run([m31sh, "test", *paths], env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=550 * shell.PATIENCE)
    *said, last = done.stdout.decode(errors="replace").rstrip("\n").split("\n")
    counts = re.fullmatch(r"(\d+) passed, (\d+) failed", last)
    if not counts or (done.returncode and not said):
        return said + [last, f"m31sh test ended with {done.returncode}"], 0
    return said, int(counts[1]) + int(counts[2])


def main():
    m31sh, wrong, examples_of_all = os.path.join(os.environ["M31_BUILD_DIR"], "m31sh"), [], 0
    paths = sorted(glob.glob(ROOT + "/share/m31/*.m31"))
    for path in paths:
        with open(path, encoding="utf-8") as file:
            paragraphs = file.read().split("\n\n", 1)
        # The first paragraph is the module's summary, unless it includes definitions.
        if all(line.startswith("#") for line in paragraphs[0].splitlines()):
            del paragraphs[0]
        examples_of_all += len(EXAMPLE.findall("\n".join(paragraphs)))
    said, count = run(m31sh, *paths)
    if not jail.is_here(m31sh):
        print("skipped 'needs namespaces'")
        reports = re.split(r"\n(?! )", "\n".join(said))
        said = [each for each in reports if each and not jail.is_wanted(each) and jail.REFUSAL not in each]
    wrong += said
    if count != examples_of_all:
        wrong.append(f"m31sh test ran {count} examples of {examples_of_all}")
    # The test can fail.
    with tempfile.NamedTemporaryFile("w", suffix=".m31") as file:
        file.write("## One more.  f(1) gives 3\n## f(1) raises ValueError\nfn f(n: Int): n + 1\n## as in nosuch()\nfn g(): 1\n")
        file.flush()
        said, count = run(m31sh, file.name)
        assert count == 3 and sum("FAILED" in line for line in said) == 3, said
    print("\n".join(wrong + [f"{examples_of_all} examples, {len(wrong)} lines about what is wrong"]))
    return 1 if wrong or not examples_of_all else 0


if __name__ == "__main__":
    sys.exit(main())
