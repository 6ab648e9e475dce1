#!/usr/bin/python3
"""Runs a test of tests/cli or tests/lang with every shell attached.

    attached_test.py cli/ask_test [ARGUMENT..]

Each shell gets an agent of its own, as by ssh, so that the session has the
folder and the environment that the test has chosen.
"""
import os
import pathlib
import subprocess
import sys
import tempfile

import agents
import shell

WRAPPER = f"""#!/bin/sh
case $1 in check|doc|fmt|lsp|store|test) exec '{shell.SHELL}' "$@";; esac
export M31_SSH="/bin/sh -c 'echo m31:ready; exec \\"{agents.AGENT}\\" --stdio'"
exec '{shell.SHELL}' --attach --connect ssh:far "$@"
"""


def main():
    script = os.path.join(agents.TESTS, sys.argv[1] + ".py")
    with tempfile.TemporaryDirectory(os.path.basename(shell.BUILD_DIR)) as to:
        os.chmod(to, 0o755)
        for each in pathlib.Path(shell.BUILD_DIR).iterdir():
            if each.name != "m31sh":
                pathlib.Path(to, each.name).symlink_to(each)
        pathlib.Path(to, "m31sh").write_text(WRAPPER)
        pathlib.Path(to, "m31sh").chmod(0o755)
        return subprocess.call(
            [sys.executable, script, *sys.argv[2:]],
            env={**os.environ, "M31_BUILD_DIR": to, "M31_TEST_ATTACHED": "1"})


if __name__ == "__main__":
    sys.exit(main())
