#!/usr/bin/python3
"""pip installs the package into a fresh virtual environment."""
import glob
import os
import shutil
import subprocess
import sys
import unittest

import python_case

FLOW = """import m31, pathlib
assert pathlib.Path(m31.__file__).with_name("py.typed").exists()
print(m31.connect().run('files("t.csv") | csv | filter(r => r.n > n)', n=1))"""
OFFLINE = "--no-index", "--no-build-isolation", "--disable-pip-version-check"


def run(*command, **environment):
    return subprocess.check_output(command, text=True,
                                   env={**os.environ, **environment})


@unittest.skipUnless(python_case.HAS_PACKAGES, "needs python-packages")
class Install(python_case.PythonTest):
    def setUp(self):
        super().setUp()
        shutil.copytree(
            python_case.ROOT, "checkout",
            ignore=shutil.ignore_patterns("build", ".git", "tests", "*.cc"))
        run(sys.executable, "-m", "venv", "fresh")
        self.write("t.csv", "n\n1\n2\n")

    def assert_runs_a_flow(self):
        self.assertEqual(run("fresh/bin/python", "-c", FLOW, M31_SHELL="",
                             PATH=python_case.shell.BUILD_DIR), "[{'n': 2}]\n")

    def test_from_a_wheel(self):
        run(sys.executable, "-m", "pip", "wheel", *OFFLINE, "./checkout")
        run("fresh/bin/pip", "install", *OFFLINE,
            *glob.glob("m31-*-py3-none-any.whl"))
        self.assert_runs_a_flow()

    def test_from_a_git_url(self):
        run("sh", "-ec", "cd checkout; git init -qb main; git add .; git -c "
            "user.name=test -c user.email=test@m31.invalid commit -qm test")
        # Without a network, the build has to borrow setuptools.
        run("fresh/bin/pip", "install", *OFFLINE,
            "git+file://" + self.path("checkout"), PYTHONPATH=glob.glob(
                sys.prefix + "/lib/python*/site-packages")[0])
        self.assert_runs_a_flow()


if __name__ == "__main__":
    python_case.restart_with_packages()
    unittest.main()
