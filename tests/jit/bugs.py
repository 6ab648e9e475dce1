#!/usr/bin/python3
"""Writes the compiler with five bugs in it, as tests/sim/plant.py does."""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parent.parent / "sim"))
import plant  # noqa: E402

BUGS = {
    "an undo left out": [(
        "a_.jo(!is_in_place", "a_.jo(PLANTED || !is_in_place")],
    "a stale item address": [(
        "node.op == Op::list_set ||",
        "(node.op == Op::list_set && !PLANTED) ||")],
    "a home not saved across a call": [(
        "for_each_bit(node_->map.dirty,",
        "for_each_bit(node_->map.dirty"
        " & ~(PLANTED && node_->op == Op::call ? 4U : 0U),")],
    "an index one too far": [(
        "a_.jae(cold(",
        "a_.j(PLANTED ? CondCode::kA : CondCode::kAE, cold(")],
    "fuel not spent": [(
        "a_.sub(fuel_reg, 1);",
        "a_.sub(fuel_reg, PLANTED && advances(node_->op) ? 0 : 1);")],
}

if __name__ == "__main__":
    plant.main(*sys.argv[1:], bugs=BUGS, head="")
