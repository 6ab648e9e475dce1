#!/usr/bin/python3
"""Groups and joins print the same from partitions as from one table.
M31_TEST_ROUNDS sets the number of generated cases."""
import os
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import partition_cases  # noqa: E402
import seeds  # noqa: E402
import summaries_test  # noqa: E402
from summaries_test import report, run  # noqa: E402


def compare_generated(number):
    r = seeds.generator("partitions", number)
    files, code = partition_cases.case(r, r.choice([1, 1, 5]))
    ways = [(1, {"M31_TABLE_KEYS": "2"}),
            (2, {"M31_TABLE_KEYS": r.choice(["2", "2", "5", "30"]),
                 "M31_SPLIT_BYTES": r.choice(["30", "300", "1000"]),
                 "M31_SORT_BYTES": r.choice(["1024", "100000"])})]
    with tempfile.TemporaryDirectory() as folder:
        for name, data in files.items():
            with open(os.path.join(folder, name), "wb") as file:
                file.write(data)
        whole = run(folder, code, 1)
        for processors, environment in ways:
            parted = run(folder, code, processors, **environment)
            if parted != whole or whole[0] not in (0, 1, 2):
                return whole[0], report(f"case {number}, {environment}", code,
                                        whole=whole, parted=parted)
    return whole[0], None


class Generated(unittest.TestCase):
    def test_partitions_change_nothing(self):
        summaries_test.check_generated(self, compare_generated,
                                       summaries_test.ROUNDS)


if __name__ == "__main__":
    unittest.main()
