"""Whether this machine gives a jail for `sh`. Tests of programs that want one hold where there is none, too: then they are refused."""
import functools
import re
import subprocess
import unittest

import shell

REFUSAL = "no jail can be created here"
WITHOUT = "`sh(\"..\", jail: False)` runs this program without one"


@functools.cache
def is_here(m31sh):
    done = subprocess.run([m31sh, "-c", 'sh("true")'], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          timeout=120 * shell.PATIENCE, check=False)
    said = done.stderr.decode(errors="replace")
    if done.returncode == 0:
        return True
    assert REFUSAL in said and WITHOUT in said, f"neither a jail nor a refusal: {said}"
    return False


def require():
    """Skips the running test, class or module unless there is a jail."""
    if not is_here(shell.SHELL):
        raise unittest.SkipTest("needs namespaces")


def is_wanted(text):
    """Whether a program runs others in a jail."""
    return any("jail: False" not in line for line in text.splitlines() if re.search(r"\b(sh(\.(run|start|lines|task|map|each|follow))?|python\.function)\(", line))
