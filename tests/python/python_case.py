"""What the tests of Python functions and of the package `m31` share."""
import contextlib
import os
import pathlib
import sys
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/support"), str(ROOT / "python")]
import m31  # noqa: E402
import shell  # noqa: E402

# It has pandas, pyarrow, Polars, scikit-learn, Ray and Dask.
FULL_PYTHON = str(ROOT / "build/python-packages/bin/python")
HAS_PACKAGES = os.path.exists(FULL_PYTHON)
MODULE = """import ctypes, os, pathlib, time
calls = 0
WORKER = str(time.monotonic_ns())
def same(x): return x
def shown(*unnamed, **named): return repr((unnamed, named))
def count(_=None):
    global calls
    calls += 1
    return calls
def inner(x): return 1 / x
def outer(x): return inner(x)
def crash(): ctypes.string_at(0)
def loop():
    try:
        print("looping")
        while True: pass
    finally:
        print("cleaned up")
def stuck():
    print("looping")
    sum(range(10**18))
def meet(number):
    pathlib.Path(f"arrived-{number}").touch()
    while not os.path.exists(f"arrived-{number ^ 1}"): time.sleep(0.01)
    return WORKER
"""


def restart_with_packages(*prefix):
    if HAS_PACKAGES and sys.executable != FULL_PYTHON:
        command = [*prefix, FULL_PYTHON, *sys.argv]
        os.execvp(command[0], command)


def function(name, options=""):
    return f'python.function("model.py", "{name}", {options})'


def processes(folder, word):
    """Returns those with the word in their command that belong to a test."""
    found = []
    for each in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (word in (each / "cmdline").read_bytes()
                    and folder.encode() in (each / "environ").read_bytes()):
                found.append(int(each.name))
    return found


class PythonTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.environment.update(
            M31_PYTHON=sys.executable, M31_SHELL=shell.SHELL,
            HOME=self.folder)
        self.enterContext(
            mock.patch.dict(os.environ, self.environment, clear=True))
        self.enterContext(contextlib.chdir(self.folder))
        self.write("model.py", MODULE)

    def connect(self, *agents, **options):
        return self.enterContext(m31.connect(*agents, **options))

    def await_no(self, word=b"run_m31_worker"):
        shell.eventually(lambda: not processes(self.folder, word),
                         f"all processes with {word} end")

    def error_of(self, session, code, **variables):
        with self.assertRaises(m31.Error) as caught:
            session.run(code, **variables)
        return str(caught.exception)
