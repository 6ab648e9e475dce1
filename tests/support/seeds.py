"""The seed of every random choice in the tests in Python. seed.h is the same
for the C++ tests."""
import os
import random

# A constant unless M31_SEED is set, so that a test does the same on every run.
SEED = int(os.environ.get("M31_SEED") or 31)


def generator(*purpose):
    """Returns a new random generator. Each purpose has its own sequence."""
    return random.Random(repr((SEED, *purpose)))
