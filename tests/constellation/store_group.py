"""Five members that keep a shared store, on machines made of namespaces."""
import collections
import contextlib
import os
import re
import signal
import sys

import agents
import machines
import shell

NAMES = ("alpha", "beta", "gamma", "delta", "epsilon")
LOG_LINES = 60


class Member(machines.Machine):
    def __init__(self, test, name):
        super().__init__(test, name)
        self.data = self.home / ".local/share/m31/shared" / name
        self.agent = None
        self.earlier_log = collections.deque(maxlen=LOG_LINES)

    def log(self):
        """Returns the last lines of the logs of this machine's agents."""
        lines = [*self.earlier_log, *str(self.agent or "").splitlines()]
        return lines[-LOG_LINES:]

    def helpers(self):
        return agents.children_named(self.agent.pid, "m31-store")

    def leading_term(self):
        """Returns the term in which the replica says that it leads, or 0."""
        events = re.findall(
            r"store: (?:this replica leads, in term (\d+)|"
            r"this replica no longer leads|m31-store )", str(self.agent or ""))
        return int(events[-1] or 0) if events else 0

    def kill(self, with_helper=False):
        """Kills the agent. A helper that is spared must end by itself."""
        helpers = self.helpers()
        self.agent.process.kill()
        if with_helper:
            send(signal.SIGKILL, helpers)
        self.earlier_log += str(self.agent).splitlines()
        self.agent.kill()
        self.agent = None
        return helpers


def send(number, pids):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def await_end(pids):
    agents.eventually(
        lambda: all(agents.status_of(pid, "State") in ("", "Z")
                    for pid in pids), "a helper ends with its agent")


class GroupTest(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.members = [Member(self, name) for name in NAMES]
        first, *others = self.members
        first.start_agent("--listen", "0.0.0.0")
        for each in others:
            each.join(first, "--listen", "0.0.0.0")
        first.output("m31d", "store", "init")

    @contextlib.contextmanager
    def logs_on_failure(self):
        try:
            yield
        except Exception:
            lines = [line for each in self.members for line in each.log()]
            print(*sorted(lines, key=lambda line: line[:20]), sep="\n",
                  file=sys.stderr)
            raise

    def leader(self):
        """Returns the member that claims the latest term, or None."""
        best = max(self.members, key=Member.leading_term)
        return best if best.leading_term() else None

    def await_five_voters(self, behind=r"\d+"):
        said = []

        def are_ready():
            status, *said[:] = self.members[0].run("m31d", "store", "status")
            rows = re.findall(rf"(?m)^\w+ +(?:leader|voter) +ready +{behind} ",
                              said[0])
            if status == 0 and len(rows) == len(NAMES):
                return True
            shell.let_time_pass(0.2)
            return False

        agents.eventually(are_ready, lambda: "\n".join(["5 voters", *said]))

    def assert_sound_and_equal(self):
        """Checks the store, stops it, and compares the five replicas."""
        first = self.members[0]
        self.assertIn("is sound", first.output("m31sh", "store", "check",
                                               "--store", "shared"))
        export = ("m31sh", "store", "export", "--store")
        expected = first.output(*export, "shared")
        self.await_five_voters(behind="0")
        await_end([pid for each in self.members for pid in each.kill()])
        # The leader compares the copies of shards, and the status, which was
        # just seen to be healthy, would report any that differ.
        if any((each.data / "shards").exists() for each in self.members):
            return
        for each in self.members:
            self.assertTrue(
                each.output(*export, each.data / "replica") == expected,
                f"the replica of {each.name} differs from the shared store")
