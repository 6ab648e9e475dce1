"""The slowest ways of torment run a share of what there is: all of it takes half an hour.

`./m31 test all` sets M31_WHOLE and runs everything; M31_SEED=N takes another share."""
import os

import seeds


def share_of(items, one_in, what):
    """A random share of a list, in its order. Prints the seed."""
    if "M31_WHOLE" in os.environ:
        return items
    taken = set(seeds.generator().sample(range(len(items)), -(-len(items) // one_in)))
    print(f"{len(taken)} of {len(items)} {what} (M31_SEED={seeds.SEED}; M31_WHOLE=1: all)", flush=True)
    return [each for i, each in enumerate(items) if i in taken]
