#!/usr/bin/python3
"""More members than can all be connected to each other."""
import unittest

import agents
import machines
from machines import Machine

WITH_PORTS, WITHOUT_PORTS = 20, 2
EACH = f"""ready = () => sys.agents() | count(n => n.state == "ready")
while ready() < {WITH_PORTS + WITHOUT_PORTS}: sys.sleep(50ms)
sys.gather([spawn Int.incr(0, on: n.name) for n in sys.agents()]) | sum"""


def list_file(machine):
    return machine.home / ".local/state/m31/constellation/members"


def connections_of(machine):
    return machine.output("ss", "-Htn", "state", "established").count("\n") + 1


class ManyMembers(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.first = Machine(self, "first").start_agent()
        self.laptop = Machine(self, "laptop").join_as_shell(self.first)
        self.members = [self.first]
        for number in range(1, WITH_PORTS):
            self.add(f"open{number}", "--listen", "0.0.0.0")
        for number in range(WITHOUT_PORTS):
            self.add(f"closed{number}")
        self.await_agreement()

    def add(self, name, *options):
        self.members.append(Machine(self, name).start_agent(
            "--join", self.first.invite(), *options))

    def await_agreement(self):
        agents.eventually(lambda: len(
            {list_file(each).read_text() for each in self.members}) == 1)

    def test_few_links_carry_each_change_while_members_die(self):
        agents.eventually(lambda: sum(map(connections_of, self.members))
                          < 10 * len(self.members))
        dead, self.members = self.members[::2], self.members[1::2]
        for each in dead:
            each.agent.kill()
        self.members[0].run("m31d", "remove", "laptop")
        self.members += [each.start_agent() for each in dead[:3]]
        for each in self.members:
            each.agent.await_log("members: laptop .*: removed")
        self.await_agreement()

    def test_a_shell_reaches_all_through_any_one_member(self):
        """Members without a port wait at the eight with the lowest keys."""
        gateway = max(self.members[1:WITH_PORTS],
                      key=lambda each: each.output("m31d", "key"))
        self.laptop.output("m31d", "status")
        for each in self.members:
            if each is not gateway:
                machines.sh(f"ip route add unreachable {each.ip}",
                            self.laptop.as_root)
        self.assertEqual(
            self.laptop.output("m31sh", "--connect", gateway.name, "-c", EACH),
            str(len(self.members)))


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
