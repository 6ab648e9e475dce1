"""The agents of the demo. They run on this machine with one core each."""
import contextlib
import glob
import os
import re
import subprocess
import threading

DISK_MB = 100


class Cluster:
    def __init__(self, build, environment):
        self.program = os.path.join(build, "m31d")
        self.environment = environment
        self.agents = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for name in list(self.agents):
            self.kill(name)

    def start(self, name):
        agent = self.agents[name] = subprocess.Popen(
            [self.program, "--local", "1", "--name", name, "--cores", "1",
             "--disk", f"{DISK_MB}MB"],
            env=self.environment, stdin=subprocess.DEVNULL,
            stderr=subprocess.PIPE, text=True)
        if "is ready" not in (line := agent.stderr.readline()):
            raise SystemExit(f"FAILED: the agent did not start: {line}")
        threading.Thread(target=agent.stderr.read, daemon=True).start()

    def kill(self, name):
        agent = self.agents.pop(name)
        agent.kill()
        agent.wait()

    def computing(self):
        """Returns the names of the agents whose processes are running."""
        states = []
        for path in glob.glob("/proc/[0-9]*/stat"):
            with contextlib.suppress(OSError), open(path, "rb") as file:
                states.append(file.read().rpartition(b")")[2].split()[:2])
        return [name for name, agent in self.agents.items()
                if [b"R", b"%d" % agent.pid] in states]


def reported(trace, pattern):
    """Returns the groups of the line of --trace=nodes that matches."""
    found = re.search("^nodes: " + pattern, trace, re.M)
    if not found:
        raise SystemExit(f"FAILED: no agent has done any work:\n{trace}")
    return found.groups()
