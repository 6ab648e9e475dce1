#!/usr/bin/python3
"""Writes parts of a durable session with bugs in them, for the tests to
find. $M31_PLANTED names the one that is on.

    durable_bugs.py OUTPUT SOURCE...
"""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "sim"))
import plant  # noqa: E402

# name: (what stands in the source, what takes its place)
BUGS = {
    "a write that is not held": [(
        "if (Journal* const journal = pending->processor->journal()) {",
        "if (Journal* const journal = pending->processor->journal();"
        "    journal && !PLANTED) {")],
    "a receiver that is not marked": [(
        "    checkpoints_.changed(*receiver);",
        "if (!PLANTED) checkpoints_.changed(*receiver);")],
}

if __name__ == "__main__":
    # The processes for turns have no environment.
    plant.SWITCH = plant.SWITCH.replace(
        'std::getenv("M31_PLANTED")',
        'std::getenv("M31_PLANTED") ? std::getenv("M31_PLANTED") : ""')
    plant.main(*sys.argv[1:], bugs=BUGS, head="")
