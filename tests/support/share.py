"""The slowest ways of torment run a share of what there is: all of it takes half an hour.

`./m31 test all` sets M31_WHOLE and runs everything; M31_SEED=N takes another share."""
import os

import seeds


def first_name(item):
    return item if isinstance(item, str) else item[0]


def is_taken(name, one_in):
    return seeds.generator(name).randrange(one_in) == 0


def share_of(items, one_in, what, name_of=first_name):
    """Returns a random share of a list, in its order, and prints the seed.
    Only the seed and its name decide whether an item is taken, so that a new
    program does not bring up the faults of unrelated ones."""
    if "M31_WHOLE" in os.environ:
        return items
    taken = [each for each in items if is_taken(name_of(each), one_in)]
    print(f"{len(taken)} of {len(items)} {what} (M31_SEED={seeds.SEED}; M31_WHOLE=1: all)", flush=True)
    return taken
