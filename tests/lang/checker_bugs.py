"""Faults that flows/bugs.py plants in the checker, for planted_test.py."""

BUGS = {
    "an assignment is left out": [(
        "if (is_poison(value)) return poison(span);",
        "if (PLANTED || is_poison(value)) return poison(span);")],
    "an Any is not cast": [(
        "case How::cast:", "case How::cast: if (PLANTED) return value;")],
    "an Int is not converted to a Float": [(
        "case How::int_to_float:",
        "case How::int_to_float: if (PLANTED) return value;")],
    "a member of a union is not boxed": [(
        "case How::into_union:",
        "case How::into_union: if (PLANTED) return value;")],
    "the argument of a spawn is not converted": [(
        "if (real) kids[i] =", "if (real && !PLANTED) kids[i] =")],
    "the parts of a value are not converted": [(
        "case How::by_parts:",
        "case How::by_parts: if (PLANTED) return value;")],
}
