"""Runs programs in batches, judges the results, and reduces failures."""
import collections
import re
import subprocess

REFUSED = "refused"
FAULT = re.compile(r"internal error|Sanitizer|runtime error:|terminate called")
DIAGNOSTIC = re.compile(r"^\S*:\d+:\d+: error: (.*)", re.M)
MAX_REDUCTION_RUNS = 200

# `reason` is the first message of a refusal, without its names and types.
Failure = collections.namedtuple("Failure", "kind reason programs got errors")


def expected_of(programs):
    return "".join(each.expected() for each in programs)


def source_of(programs):
    return "".join(each.source() for each in programs)


def report(failure):
    first = failure.programs[0]
    return (f"{failure.kind}: program {first.number}, as {first.layout}\n"
            f"{source_of(failure.programs)}"
            f"--- expected\n{expected_of(failure.programs)}"
            f"--- got\n{failure.got}--- errors\n{failure.errors[:3000]}")


class Runner:
    def __init__(self, test):
        self.test = test

    def run(self, programs):
        """Runs the programs in one process. Returns a Failure or None."""
        is_cells = programs[0].layout == "cells"
        arguments = ("--no-config", "-i") if is_cells else ("-",)
        try:
            done = self.test.run_shell("--processors", "1", *arguments,
                                       stdin=source_of(programs).encode())
        except subprocess.TimeoutExpired:
            return Failure("timeout", "", programs, "", "")
        got, errors = done.text, done.complaint
        if is_cells:
            got = got.replace("m31> ", "")
        diagnostic, reason = DIAGNOSTIC.search(errors), ""
        if done.status not in (0, 1, 2):
            kind = "crash"
        elif FAULT.search(errors):
            kind = "internal error"
        elif diagnostic and (is_cells or done.status == 2):
            kind = REFUSED
            reason = " ".join(re.findall(
                r"\b[a-z]{2,}\b", re.sub(r"`.*?`", "", diagnostic[1])))
        elif done.status != 0:
            kind = "uncaught error"
        elif got != expected_of(programs):
            kind = "wrong answer"
        else:
            return None
        return Failure(kind, reason, programs, got, errors)

    def failures(self, programs):
        """Halves a failing batch. It is reported whole if both halves pass."""
        failure = self.run(programs)
        if not failure or len(programs) == 1:
            return [failure] if failure else []
        half = len(programs) // 2
        return (self.failures(programs[:half]) + self.failures(programs[half:])
                or [failure])

    def reduced(self, failure):
        """Removes statements as long as the program fails in the same way."""
        if len(failure.programs) > 1 or failure.kind == "timeout":
            return failure
        candidates = failure.programs[0].reductions()
        for _ in range(MAX_REDUCTION_RUNS):
            if not (smaller := next(candidates, None)):
                break
            result = self.run([smaller])
            if result and result[:2] == failure[:2]:
                failure, candidates = result, smaller.reductions()
        return failure
