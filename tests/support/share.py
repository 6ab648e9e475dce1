"""The slowest ways of torment run a share of what there is: all of it takes half an hour.

`./m31 test all` sets M31_WHOLE and runs everything; M31_SEED=N takes the share that a report names."""
import os
import random
import subprocess


def seed_of_commit():
    """Each commit has its own share, and the same one on every machine."""
    tree = subprocess.run(["git", "rev-parse", "HEAD^{tree}"], cwd=os.path.dirname(os.path.abspath(__file__)),
                          capture_output=True, text=True, check=False)
    return int(tree.stdout[:8], 16) if tree.returncode == 0 else 0


def share_of(items, one_in, what):
    """A random share of a list, in its order. Prints the seed."""
    if "M31_WHOLE" in os.environ:
        return items
    seed = int(os.environ.get("M31_SEED") or seed_of_commit())
    taken = set(random.Random(seed).sample(range(len(items)), -(-len(items) // one_in)))
    print(f"{len(taken)} of {len(items)} {what} (M31_SEED={seed}; M31_WHOLE=1: all)", flush=True)
    return [each for i, each in enumerate(items) if i in taken]
