"""Three members with a shared store and a laptop, among which a durable
session can move, and the faults that make it move."""
import signal

import agents
import durable
import machines
import shared_store
import store_group

DURABLE = ("--attach", "work", "--durable", "--store", "shared")


class MovingTest(agents.AgentTest):
    settings = {}  # These are environment variables of all members.
    options = ()  # These are further options of their agents.

    def setUp(self):
        super().setUp()
        self.members = [store_group.Member(self, name)
                        for name in store_group.NAMES[:3]]
        for member in self.members:
            member.prefix += map("=".join, self.settings.items())
        self.first, *others = self.members
        self.first.start_agent("--listen", "0.0.0.0", *self.options)
        for each in others:
            each.join(self.first, "--listen", "0.0.0.0", "--allow-login",
                      *self.options)
        self.first.output("m31d", "store", "init")
        self.laptop = machines.Machine(self, "laptop").join_as_shell(
            self.first, "--login")
        self.shells = [self.laptop]
        self.await_voters()
        self.addCleanup(durable.signal_sessions, self.folder)

    def await_voters(self):
        shared_store.await_replicas(
            lambda: self.first.run("m31d", "store", "status")[1], 3)

    def shell_at(self, member, *arguments):
        return "m31sh", "--connect", member.name, *DURABLE, *arguments

    def stored(self, code):
        return self.laptop.run("m31sh", "--store", "shared", "--tsv", "-c",
                               code)[1]

    def signal_all(self, member, number):
        store_group.send(number, [
            member.agent.pid, *shared_store.descendants(member.agent.pid)])
        return durable.signal_sessions(str(member.home), number)

    # Each fault returns the function that repairs it.
    def kill(self, member):
        durable.await_end(self.signal_all(member, signal.SIGKILL))
        member.kill()
        return member.start_agent

    def stop(self, member):
        self.signal_all(member, signal.SIGSTOP)
        return lambda: self.signal_all(member, signal.SIGCONT)

    def cut_off(self, member):
        others = [each for each in (*self.members, *self.shells)
                  if each is not member]
        for each in others:
            member.cut(each)
            each.cut(member)
        return lambda: [each.heal() for each in (member, *others)]
