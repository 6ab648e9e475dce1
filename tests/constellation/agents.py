"""What the tests of the constellation share: agents in a test's own
folders, and what can be seen of their processes."""
import glob
import os
import pathlib
import re
import subprocess
import sys
import tempfile

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, each)
             for each in ("support", "demo", "jupyter", "lang", "tables")]
import shell  # noqa: E402
from shell import eventually  # noqa: E402

AGENT = os.path.join(shell.BUILD_DIR, "m31d")
# A machine that was started a year ago, somewhere else.
FOREIGN = ["unshare", "--map-root-user", "--uts", "--time", "--kill-child",
           "--monotonic", "31000000", "--boottime", "31000000", "sh", "-c",
           'hostname far && cd / && TZ=Asia/Kathmandu LANG=C HOME=/none'
           ' exec "$@"', "sh"]
SPIN = "fn spin() -> Int:\n  n = 0\n  while n >= 0: n += 1\n  n\n"
# Computes for a time. True if no step of that was lost or done twice.
COUNT = """fn count(time: Duration) -> Bool:
  until = clock.ticks() + time
  n = 0
  total = 0
  while clock.ticks() < until:
    for _ in 0..1000:
      n += 1
      total = (total + n) % 1000003
  total == (n % 1000003) * ((n + 1) % 1000003) * 500002 % 1000003
"""


def status_of(pid, field):
    """The first word of a line of /proc/PID/status; "" of one that is gone."""
    try:
        text = pathlib.Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return ""
    return re.search(rf"^{field}:\s*(\S+)", text, re.M)[1]


def children_of(pid):
    found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True,
                           check=False)
    return [int(each) for each in found.stdout.split()]


def children_named(pid, name):
    return [each for each in children_of(pid)
            if status_of(each, "Name") == name]


def link_target(path):
    try:
        return os.readlink(path)
    except OSError:
        return ""


def runs_from(folder):
    """Returns whether a program in this folder is running."""
    return any(link_target(each).startswith(folder)
               for each in glob.glob("/proc/[0-9]*/exe"))


def turn_counts(trace):
    """(ran, held a stream, stayed, lost, bytes) as --trace=nodes tells."""
    line = re.search(r"^nodes: \d+ turns ran.*", trace, re.M)[0]
    return tuple(map(int, re.findall(r"\d+", line)))


def printed(kernel, code):
    """By a cell of a notebook."""
    messages = []
    kernel.client.execute_interactive(code, output_hook=messages.append,
                                      timeout=60 * shell.PATIENCE)
    return "".join(each["content"]["text"] for each in messages
                   if each["content"].get("name") == "stdout")


class Agent:
    """An m31d that is ready."""

    def __init__(self, environment, *arguments, prefix=()):
        self.file = tempfile.TemporaryFile("a+")
        self.process = subprocess.Popen(
            [*prefix, AGENT, *arguments], env=environment, stderr=self.file,
            stdin=subprocess.DEVNULL, stdout=self.file)
        self.pid = self.process.pid
        self.address = self.await_log(r"--connect (\S+)\n")[1]

    def __str__(self):
        return os.pread(self.file.fileno(), 1 << 24, 0).decode()

    def await_log(self, pattern):
        return eventually(lambda: re.search(pattern, str(self)), self)

    def computing(self):
        return [pid for pid in children_of(self.pid)
                if status_of(pid, "State") == "R"]

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.file.close()


class AgentTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.environment["XDG_RUNTIME_DIR"] = self.folder

    def agent(self, *arguments, prefix=(), **environment):
        agent = Agent({**self.environment, **environment},
                      *(arguments or ("--local", "1", "--cores", "1")),
                      prefix=prefix)
        self.addCleanup(agent.kill)
        return agent

    def m31d(self, *arguments, **environment):
        return subprocess.run(
            [AGENT, *arguments], env={**self.environment, **environment},
            stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=60 * shell.PATIENCE, check=False)

    def other_build(self, program):
        """A copy that has another build id."""
        own = self.m31d("-V").stdout[-13:-1].encode()
        image = pathlib.Path(shell.BUILD_DIR, program).read_bytes()
        os.chmod(self.write(program, image.replace(own, b"0" * 12)), 0o755)
        return self.path(program)

    def on_agents(self, code, place="agents", connect="local", **options):
        return self.run_shell("--connect", connect, "--place", place,
                              "--trace=nodes", "-c", code, **options)
