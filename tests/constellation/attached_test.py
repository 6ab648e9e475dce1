#!/usr/bin/python3
"""The tests of tests/cli and tests/lang, with every shell attached.

Each shell gets an agent of its own, as by ssh, so that the session has the
folder and the environment that the test has chosen. Arguments name scripts.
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


def passes(script, build):
    done = subprocess.run(
        [sys.executable, script], capture_output=True, text=True, check=False,
        env={**os.environ, "M31_BUILD_DIR": build, "M31_TEST_ATTACHED": "1"})
    said = done.stdout + done.stderr
    print(script.name, said if done.returncode else said.splitlines()[-3:],
          flush=True)
    return done.returncode == 0


def main():
    tests = pathlib.Path(agents.TESTS)
    names = sys.argv[1:] or (["cli/*", "lang/*"] if shell.RELEASE
                             else ["cli/ask", "cli/sh_terminal"])
    with tempfile.TemporaryDirectory(os.path.basename(shell.BUILD_DIR)) as to:
        os.chmod(to, 0o755)
        for each in pathlib.Path(shell.BUILD_DIR).iterdir():
            if each.name != "m31sh":
                pathlib.Path(to, each.name).symlink_to(each)
        pathlib.Path(to, "m31sh").write_text(WRAPPER)
        pathlib.Path(to, "m31sh").chmod(0o755)
        return not all([passes(script, to) for name in names
                        for script in sorted(tests.glob(name + "_test.py"))])


if __name__ == "__main__":
    sys.exit(main())
