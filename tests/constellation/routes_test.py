#!/usr/bin/python3
"""How machines find each other: relays, IPv6, a late network, and OpenSSH."""
import unittest

import agents
import machines
from machines import Machine

# For each line of its input, it prints the route by which a turn has run.
ROUTES = """fn old(): sys.agents() | filter(n => n.name == "old") | first
for _ in stdin:
  before = old().turns
  _ = sys.gather([spawn Int.incr(n, on: "old") for n in 0..4])
  print(if old().turns > before: old().address else: "none")"""


class Routes(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.laptop, self.big = Machine(self, "laptop"), Machine(self, "big")

    def test_a_cut_link_goes_through_a_relay_until_it_heals(self):
        self.big.start_agent()
        old = Machine(self, "old").join(self.big, "--listen", "0.0.0.0")
        self.laptop.join_as_shell(self.big)
        process = self.laptop.start("m31sh", "--connect", "big", "-c", ROUTES)

        def await_route(route):
            def is_used():
                print(file=process.stdin, flush=True)
                return process.stdout.readline().startswith(route)
            agents.eventually(is_used, route)

        await_route("m31://old")
        self.laptop.cut(old)
        await_route("via big")
        self.laptop.heal()
        await_route("m31://old")

    def test_a_name_that_has_only_an_ipv6_address(self):
        for number, machine in enumerate((self.laptop, self.big), 1):
            machines.sh("ip address flush dev eth0 scope global; ip address"
                        f" add fd31::{number}/64 dev eth0 nodad",
                        machine.as_root)
        with open(self.path("hosts"), "w") as hosts:
            hosts.write("fd31::1 laptop\nfd31::2 big\n")
        self.laptop.join_as_shell(self.big.start_agent())
        self.assertEqual(self.laptop.output(
            "m31sh", "--connect", "big", "-c", "sys.agents()[0].address"),
            "m31://big:3131")

    def test_an_agent_started_before_the_network_corrects_its_address(self):
        self.write("hosts", "127.0.1.1 big\n")
        machines.sh("ip address flush dev eth0 scope global", self.big.as_root)
        self.assertIn("127.0.0.1", self.big.start_agent().invite())
        machines.sh(f"ip address add {self.big.ip}/24 dev eth0",
                    self.big.as_root)
        agents.eventually(
            lambda: self.big.ip in self.big.output("m31d", "status"))

    def test_refusals_by_max_startups_are_retried(self):
        self.big.serve_ssh(self.laptop, "MaxStartups 2")
        with open(self.laptop.home / ".ssh/config", "a") as config:
            config.write("Host web*\nHostName big\n")
        self.assertEqual(self.laptop.run(
            "m31sh", "--connect", "ssh:web[1-4]:22", "-c",
            'sh.each("true") | count(r => r.state == "ok")'), (0, "4\n", ""))

    def test_the_users_configuration_of_ssh_does_no_harm(self):
        self.big.serve_ssh(self.laptop)
        with open(self.laptop.home / ".ssh/config", "a") as config:
            config.write("ControlMaster auto\nControlPath ~/master\n"
                         "RemoteCommand tmux\nRequestTTY yes\n")
        self.assertEqual(self.laptop.output(
            "m31sh", "--connect", "ssh://user@big:22", "-c",
            'print(sys.agents()[0].state, host.exists("~/master"))'),
            "ready False")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
