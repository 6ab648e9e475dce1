#!/usr/bin/python3
"""The check of the typed core finds each fault that is planted in the checker,
and the cell does not start."""
import os
import subprocess
import sys
import unittest

import checker_bugs

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PLANTED = os.path.join(shell.BUILD_DIR, "m31sh_planted")
# Each program comes with the operation in which the fault shows.
PROGRAMS = {
    "an assignment is left out": [
        ("none", "fn f(): {xs: []}\nr = {xs: [1]}\nr = f()")],
    "an Any is not cast": [
        ("list.insert", 'xs = [1]\nxs.insert(0, json("2"))'),
        ("contains.string", 'print(json(\'"a"\') in "abc")')],
    "an Int is not converted to a Float": [
        ("chan.send", "s, r = chan(Float, 1)\nn = 1\ns.send(n)")],
    "a member of a union is not boxed": [
        ("set_local", "fn f(n: Int):\n  x: Int? = n\n  for i in 0..n: print(x)"
         "\nf(1)")],
    "the argument of a spawn is not converted": [
        ("spawn", "fn f(x: Float): 0\n_ = spawn f(1)")],
    "the parts of a value are not converted": [
        ("make_list",
         "r = {b: 1.5, a: 1}\nrs: List[{a: Int, b: Float}] = [r]")],
}


def run(program, bug):
    return subprocess.run(
        [PLANTED, "-c", 'print("started")\n' + program], capture_output=True,
        text=True, env=dict(os.environ, M31_PLANTED=bug), check=False,
        stdin=subprocess.DEVNULL, timeout=60 * shell.PATIENCE)


@unittest.skipUnless(shell.RELEASE, "only the release build has bugs")
class Planted(unittest.TestCase):
    def test_each_fault_is_found(self):
        for bug in checker_bugs.BUGS:
            for operation, program in PROGRAMS[bug]:
                with self.subTest(bug=bug, operation=operation):
                    right, wrong = run(program, ""), run(program, bug)
                    self.assertEqual(right.returncode, 0, right.stderr)
                    self.assertEqual((wrong.returncode, wrong.stdout), (1, ""))
                    self.assertRegex(wrong.stderr,
                                     f"internal error: .*`{operation}`")


if __name__ == "__main__":
    unittest.main()
