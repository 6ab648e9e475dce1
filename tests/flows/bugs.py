#!/usr/bin/python3
"""Writes FlowRun with bugs in it, for cuts_test.py to find. $M31_PLANTED
names the one that is on.

    bugs.py OUTPUT SOURCE...
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "sim"))
import plant  # noqa: E402

BUGS = {
    "the state of the reader is not compared": [(
        "return attempt.entry == state_ ||",
        "return PLANTED || attempt.entry == state_ ||")],
    "the lines of a split are not counted": [(
        "take_over(*outcome.exit, outcome.counts);",
        "take_over(*outcome.exit,"
        " PLANTED ? ReadCounts() : outcome.counts);")],
    "the warnings of a mapper are lost": [(
        "vm::warn(fibril, warning);",
        "if (!PLANTED) vm::warn(fibril, warning);")],
}

if __name__ == "__main__":
    plant.main(*sys.argv[1:], bugs=BUGS, head="")
