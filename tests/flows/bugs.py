#!/usr/bin/python3
"""Writes FlowRun, Shuffle and parts of the checker with bugs in them, for
planted_test.py here and in lang/.
$M31_PLANTED names the one that is on.

    bugs.py OUTPUT SOURCE...
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "sim"))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "lang"))
import checker_bugs  # noqa: E402
import plant  # noqa: E402

BUGS = {
    "the state of the reader is not compared": [(
        "return attempt.entry == state_ ||",
        "return PLANTED || attempt.entry == state_ ||")],
    "the lines of a split are not counted": [(
        "take_over(*outcome.exit, outcome.counts);",
        "take_over(*outcome.exit,"
        " PLANTED ? words::ReadCounts() : outcome.counts);")],
    "the warnings of a mapper are lost": [(
        "vm::warn(fibril, warning);",
        "if (!PLANTED) vm::warn(fibril, warning);")],
}
SEND = "if (order.lot != 0) send(placed.depot, order);"
COUNT = "  count(order.number, placed);"
SOURCES = "sources.push_back({lot, depot, depots_[depot].route});"
EXCHANGE_BUGS = {
    "a parcel is forgotten": [(
        COUNT, "if (PLANTED && order.number == 5) return;" + COUNT)],
    "a parcel is not committed": [(
        SEND, "if (PLANTED && order.number == 5) return;" + SEND)],
    "a parcel is committed twice": [(
        SEND, "if (PLANTED && order.ticket == 0) send(placed.depot, order);"
        + SEND)],
    "the tasks skip a lot": [(
        SOURCES, SOURCES + "if (PLANTED) sources.pop_back();")],
    "the tasks read a lot twice": [(
        SOURCES, SOURCES + "if (PLANTED) sources.push_back(sources[0]);")],
}

if __name__ == "__main__":
    plant.main(*sys.argv[1:], bugs=BUGS | EXCHANGE_BUGS | checker_bugs.BUGS,
               head="")
