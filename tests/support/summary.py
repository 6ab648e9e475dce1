#!/usr/bin/python3
"""Sums up runs of `./m31 test`:  summary.py FOLDER..

A folder has ctest's JUnit file PRESET.xml or PRESET.STAGE.xml for each run,
which is empty if the build failed, and a file `provided` that names what the
tier has installed.
A case that is skipped because it "needs" one of those counts as a failure.
"""
import collections
import dataclasses
import pathlib
import re
import sys
from xml.etree import ElementTree


@dataclasses.dataclass
class Result:
    """The cases of one test of ctest in one build."""
    name: str
    seconds: float = 0
    passed: int = 0
    failed: int = 0
    skips: list = dataclasses.field(default_factory=list)
    remark: str = ""
    command: str = ""


def count_cases(output):
    """Returns the numbers of all cases and of the failed ones, from the last
    lines of unittest, Catch or a script. Other output counts as one case."""
    if found := re.findall(r"^Ran (\d+) tests? in .*\n\n(.*)", output, re.M):
        count, verdict = found[-1]
        failures = re.findall(r"\b(?:failures|errors)=(\d+)", verdict)
        return int(count), sum(map(int, failures))
    if found := re.search(r"^All tests passed .* (\d+) test c", output, re.M):
        return int(found[1]), 0
    if found := re.search(r"^test cases: +(\d+).* (\d+) failed", output, re.M):
        return int(found[1]), int(found[2])
    if found := re.findall(r"^(\d+) passed, (\d+) failed$", output, re.M):
        passed, failed = map(int, found[-1])
        return passed + failed, failed
    return 1, 0


def read_test(test, preset, provided):
    output = test.findtext("system-out", "")
    count, failed = count_cases(output)
    # The exit status decides, because a test can crash after its last line.
    failed = 0 if test.get("status") == "run" else max(failed, 1)
    skips = [reason for _, reason in re.findall(
        r"(?:^|\.\.\. )skipped (['\"])(.*)\1$", output, re.M)]
    wrong = [each for each in skips if each.removeprefix("needs ") in provided]
    return Result(
        f"{test.get('name')} ({preset})", float(test.get("time", 0)),
        passed=max(count - failed - len(skips), 0), failed=failed + len(wrong),
        skips=[each for each in skips if each not in wrong],
        remark=f"it {wrong[0]}, which this tier provides" if wrong else "",
        command=f"./m31 test {preset} {test.get('name')}")


def read_folder(folder):
    provided = (folder / "provided").read_text().split()
    for path in sorted(folder.glob("*.xml")):
        preset = path.name.split(".")[0]
        try:
            tests = ElementTree.parse(path).findall("testcase")
        except ElementTree.ParseError:
            tests = []
        if not tests:
            yield Result(preset, failed=1, command=f"./m31 build {preset}",
                         remark="the build failed, or no test ran")
        yield from (read_test(each, preset, provided) for each in tests)


def print_list(heading, lines):
    if lines:
        print(heading, *lines, sep="\n  ")


def main():
    results = [result for folder in sys.argv[1:]
               for result in read_folder(pathlib.Path(folder))]
    slowest = sorted(results, key=lambda each: -each.seconds)[:10]
    print_list("The slowest tests:", [f"{each.seconds:6.1f} s  {each.name}"
                                      for each in slowest if each.seconds])
    skips = collections.Counter(
        f"{each.name}: {reason}" for each in results for reason in each.skips)
    print_list("Skipped:",
               [f"{count:3}  {what}" for what, count in skips.items()])
    print_list("To repeat what failed:",
               [each.command for each in results if each.failed])
    print_list("Failed:", [each.name + (each.remark and f": {each.remark}")
                           for each in results if each.failed])
    passed = sum(each.passed for each in results)
    failed = sum(each.failed for each in results)
    print(f"{passed} passed, {failed} failed, {skips.total()} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
