"""What the black-box tests of m31sh share: the binary under test, a folder of its own, runs and what they left.

The binary is the one in $M31_BUILD_DIR (build/release when unset); the same tests run against every build. A torment or
sanitized build is slow on purpose: tests choose smaller inputs by SLOW, and multiply every timeout by PATIENCE.
"""
import os
import re
import resource
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections import Counter

SOURCE_DIR = os.environ.get("M31_SOURCE_DIR") or os.path.dirname(os.path.dirname(os.path.dirname(
    os.path.abspath(__file__))))
BUILD_DIR = os.environ.get("M31_BUILD_DIR") or os.path.join(SOURCE_DIR, "build", "release")
SHELL = os.path.join(BUILD_DIR, "m31sh")

# No test may ask a cloud for the role of this machine, also if it is started without ./m31.
NO_METADATA = {"AWS_EC2_METADATA_DISABLED": "true"}
for inherited in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[inherited]
os.environ.update(NO_METADATA)


def cached(name):
    try:
        with open(os.path.join(BUILD_DIR, "CMakeCache.txt"), encoding="utf-8") as file:
            found = re.search(rf"^{name}:[A-Z]+=(.*)$", file.read(), re.MULTILINE)
            return found[1] if found else ""
    except OSError:
        return ""


TORMENT = cached("TORMENT") == "ON"
SANITIZED = cached("SANITIZE") != ""
RELEASE = cached("CMAKE_BUILD_TYPE") == "Release" and not SANITIZED and not TORMENT
HAS_DUCKDB = os.path.exists(os.environ.get("M31_DUCKDB") or os.path.join(BUILD_DIR, "libduckdb.so"))
ATTACHED = "M31_TEST_ATTACHED" in os.environ      # by tests/constellation/attached_test.py
SLOW = 20 if TORMENT else 5 if SANITIZED or not RELEASE else 1
PATIENCE = SLOW * int(os.environ.get("M31_PATIENCE") or 1)
# tests/tiers.cmake sets this for the tests that it shortens. `./m31 test ci` runs them in full.
SHORT = "M31_SHORT" in os.environ
long_case = unittest.skipIf(SHORT, "it is long, so `./m31 test ci` runs it")


def one_in(count, items):
    """Returns a list of the items. A shortened test gets only the first of every `count`."""
    return list(items)[::count if SHORT else 1]


def let_time_pass(seconds):
    """Sleeps where time is an input of the test: to choose the moment of a kill, or to give something that must not happen the chance
    to happen. The test must pass however long this takes, and however little the others get done meanwhile."""
    time.sleep(seconds)


def eventually(condition, what=""):
    """Gives the first true value of `condition`. Fails after a time that only a broken program needs.
    `what` describes the event for that message, or is a function that does."""
    deadline = time.monotonic() + 30 * PATIENCE
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"in vain: {what() if callable(what) else what}")
        time.sleep(0.01)
    return value


def children_s():
    """Returns the processor time of the child processes that have ended. Unlike wall time, other programs do not stretch it."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def process_s(pid):
    """Returns the processor time that a running process has used so far."""
    with open(f"/proc/{pid}/stat", encoding="ascii") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def charged_s(limits):
    """Returns the processor time that was charged to a sandbox, and the time that its flows have spent on discarded work.
    `limits` is that field of its row in `sys.sandboxes()`."""
    def seconds(pattern):
        found = re.search(r"([\d.]+) (m?s) of [\d.]+ m?s " + pattern, limits)
        return found and float(found[1]) / (1000 if found[2] == "ms" else 1)
    used_s = seconds("of processor time")
    assert used_s is not None, limits
    return used_s, seconds("for discarded work") or 0


def interrupt(process):
    """Presses Ctrl-C and waits for the end. Returns the standard error, and the processor time that the process took to end."""
    before_s = children_s() + process_s(process.pid)
    process.send_signal(signal.SIGINT)
    _, err = process.communicate(timeout=60 * PATIENCE)
    return err, children_s() - before_s


class Done:
    """How a run ended: status (negative: the signal), out and err as bytes."""

    def __init__(self, status, out, err):
        self.status, self.out, self.err = status, out, err

    @property
    def text(self):
        return self.out.decode("utf-8", "replace")

    @property
    def complaint(self):
        return self.err.decode("utf-8", "replace")


class ShellTest(unittest.TestCase):
    """Each test gets a folder with its own XDG directories, removed afterwards."""

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="m31-cli-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.environment = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
        for name in ("DATA", "CONFIG", "STATE", "CACHE"):
            self.environment[f"XDG_{name}_HOME"] = os.path.join(self.folder, name.lower())
        self.environment.pop("M31_CONSTELLATION", None)

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, data):
        with open(self.path(name), "wb") as file:
            file.write(data if isinstance(data, bytes) else data.encode())
        return self.path(name)

    def run_shell(self, *arguments, stdin=b"", timeout_s=60, **environment):
        """Runs m31sh to its end. stdin: bytes, or an open file."""
        given = {"input": stdin} if isinstance(stdin, bytes) else {"stdin": stdin}
        done = subprocess.run([SHELL, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, cwd=self.folder,
                              env={**self.environment, **environment}, timeout=timeout_s * PATIENCE, check=False, **given)
        return Done(done.returncode, done.stdout, done.stderr)

    def code(self, code, **options):
        return self.run_shell("-c", code, **options)

    def start(self, *arguments, **options):
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options}
        process = subprocess.Popen([SHELL, *arguments], cwd=self.folder, env=self.environment, **options)
        self.addCleanup(end, process)
        return process

    def await_end_of_sessions(self):
        """An attached session outlives its killed shell by a moment."""
        def works_here(pid):
            try:
                return os.path.samefile(f"/proc/{pid}/cwd", self.folder)
            except OSError:
                return False
        if ATTACHED:
            eventually(lambda: not any(map(works_here, filter(str.isdigit, os.listdir("/proc")))), "a session ends with its shell")

    def assert_ok(self, done):
        self.assertEqual(done.status, 0, f"status {done.status}\n{done.complaint[-2000:]}")
        return done

    def assert_prints(self, code, expected, **options):
        done = self.assert_ok(self.code(code, **options))
        self.assertEqual(done.text.rstrip("\n"), expected)

    def assert_clean(self, done):
        """No sign of an error of ours in what a run said: no sanitizer report, no failed ENSURE, no crash."""
        self.assertNotRegex(done.complaint, r"ERROR: \w+Sanitizer|runtime error:|internal error|terminate called")
        self.assertNotIn(done.status, (-signal.SIGSEGV, -signal.SIGABRT, -signal.SIGBUS, -signal.SIGILL))

    def assert_refused(self, done, *said):
        """Refused before anything ran: status 2, a caret, and each of `said`."""
        self.assert_clean(done)
        self.assertEqual(done.status, 2, done.complaint[-2000:])
        self.assertEqual(done.out, b"")
        self.assertIn("^", done.complaint)
        for text in said:
            self.assertIn(text, done.complaint)

    def assert_fails(self, done, *said):
        """The program's own error: status 1, and each of `said`."""
        self.assert_clean(done)
        self.assertEqual(done.status, 1, done.complaint[-2000:])
        for text in said:
            self.assertIn(text, done.complaint)


def end(process):
    if process.poll() is None:
        process.kill()
    process.communicate()


ORACLE_PIPELINE = r"tr -cs A-Za-z '\n' | tr A-Z a-z | grep . | sort | uniq -c"


def letters_oracle(data):
    """Counter of the lower-cased maximal runs of ASCII letters, by the classical pipeline."""
    output = subprocess.run(["sh", "-c", ORACLE_PIPELINE], input=data, stdout=subprocess.PIPE, check=False,
                            env={**os.environ, "LC_ALL": "C"}).stdout
    table = Counter()
    for line in output.split(b"\n"):
        if line:
            count, word = line.split()
            table[word] += int(count)
    return table


def table_of(output):
    """Counter of lines of word, tab, count; a word must not come twice."""
    table = Counter()
    for line in output.split(b"\n"):
        if line:
            word, _, count = line.rpartition(b"\t")
            assert word not in table, f"{word!r} comes twice"
            table[word] = int(count)
    return table


def ascii_books():
    """(name, bytes) of some ASCII texts: $M31_CORPUS if set, else licences, which every Debian has."""
    folder = os.environ.get("M31_CORPUS") or "/usr/share/common-licenses"
    for name in sorted(os.listdir(folder)):
        path = os.path.join(folder, name)
        if os.path.isfile(path):
            with open(path, "rb") as file:
                data = file.read()
            if data.isascii() and data:
                yield name, data
