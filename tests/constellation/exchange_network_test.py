#!/usr/bin/python3
"""Exchanges between machines made of namespaces. The tests run at the same
time. With the name of a test, only that one runs."""
import re
import socket
import struct
import sys
import unittest

import zmq
from zmq.utils import monitor, z85

import agents
import exchanges
import machines
import shared_store
import slurm
from block_holders import LONG_GRACE_S, HolderTest, shared
from exchanges import SLOW_GROUPS, depots_of, reducers_of, stages

SMALL = ["M31_TABLE_KEYS=50", "M31_SPLIT_BYTES=20000"]


def ports_of_depots(machine):
    return re.findall(r"0\.0\.0\.0:(\d{4,})", machine.output("ss", "-ltn"))


@shared_store.needs_release
class MembersTest(HolderTest):
    def start_members(self, **options):
        first, *_ = self.create(LONG_GRACE_S, **options)
        self.laptop = machines.Machine(self, "laptop").join_as_shell(first)
        (first.home / "corpus").mkdir()
        return first

    def command(self, code):
        return ("m31sh", "--connect", "a", "--store", "shared",
                "--trace=nodes", "-c", code)


class Exchanges(MembersTest):
    def check_groups(self, machine, connect, has_come=lambda: True,
                     harm=lambda: None, code=SLOW_GROUPS):
        """Returns the figures of the grouping."""
        (machine.home / "t.csv").write_text(exchanges.trips(exchanges.ROWS))
        expected = machine.output("m31sh", "--processors=1", "-c",
                                  code.replace("0..steps", "0..0"))
        run = machine.start(*SMALL, "m31sh", "--connect", connect, "--place",
                            "agents", "--trace=nodes", "-c", code)
        output, trace = exchanges.harm_when(run, has_come, harm)
        self.assertTrue(output.strip() == expected, trace)
        self.assertEqual("joining" in stages(trace), "joinBy" in code, trace)
        return stages(trace)["grouping"]

    def assert_direct(self, stage):
        """The shell reads the first 64 KiB of the 420 kB itself."""
        self.assertGreater(stage.direct, stage.size / 3)
        self.assertLess(stage.relayed, stage.size / 4)

    def start_with_secret_file(self):
        a = self.start_members(a="--label safe", b="--label safe", c="")
        for name in "open", "secret":
            (a.home / f"corpus/{name}.csv").write_text(
                exchanges.trips(250_000))
        a.output(*self.command('fs.place("/corpus/open*", {failures: 2})\n'
                               'fs.place("/corpus/secret*", {on: "safe"})'))
        a.store_files()
        return a

    def test_a_rule_keeps_records_from_other_holders(self):
        self.start_with_secret_file()
        _, output, trace = self.laptop.run(*SMALL, *self.command(
            'fs.files("/corpus/*") | csv | countBy(.id) | count'))
        self.assertIn("c read", trace)
        self.assertEqual((output, stages(trace)["grouping"].agents),
                         ("250000\n", 2))

    def test_a_rule_for_either_table_of_a_join_holds_for_both(self):
        a = self.start_with_secret_file()
        for tables in ("open", "secret"), ("secret", "open"):
            first, second = (f'fs.files("/corpus/{name}.csv") | csv'
                             for name in tables)
            code = f"{first} | joinBy({second}, .id) | sumBy(.km2)"
            _, output, trace = self.laptop.run(*SMALL, *self.command(code))
            self.assertEqual(output.strip(), a.output(*shared(code)))
            if tables[0] == "open":
                self.assertNotIn("c read", trace)
            else:
                self.assertIn("c has left an exchange: it may not", trace)

    def test_a_member_is_cut_off_in_each_phase(self):
        a = self.start_members(**dict.fromkeys("abc", "--memory 128MB"))
        c = self.members["c"]
        others, pid = (a, self.members["b"], self.laptop), c.agent.process.pid
        for has_come in exchanges.PHASES_OF_JOIN.values():
            found = self.check_groups(
                self.laptop, "a", lambda: has_come(pid),
                lambda: list(map(c.cut, others)), exchanges.SLOW_JOIN)
            self.assertLess(found.repeated, 0.7)
            agents.eventually(lambda: not depots_of(pid))
            c.heal()

    def test_members_survive_a_cut_and_leave_out_an_untrusted_one(self):
        a = self.start_members(a="", b="", c="")
        machines.Machine(self, "guest").start_agent(
            "--listen", "0.0.0.0", "--join", a.invite("--untrusted"))
        found = self.check_groups(self.laptop, "a")
        self.assertEqual(found.agents, 3)
        self.assert_direct(found)
        c = self.members["c"]
        found = self.check_groups(
            self.laptop, "a", lambda: reducers_of(c.agent.process.pid),
            lambda: [c.cut(other)
                     for other in (a, self.members["b"], self.laptop)])
        self.assertTrue(0 < found.repeated < 0.7, found)
        agents.eventually(lambda: not depots_of(c.agent.process.pid))

    def test_agents_from_ssh_use_a_port_or_the_shell(self):
        laptop, a, b = (machines.Machine(self, name)
                        for name in ("laptop", "a", "b"))
        for each in a, b:
            each.serve_ssh(laptop)
        found = self.check_groups(laptop, "ssh:a,ssh:b",
                                  lambda: ports_of_depots(a))
        self.assert_direct(found)
        agents.eventually(lambda: not ports_of_depots(a))
        self.check_groups(laptop, "ssh:a,ssh:b", code=exchanges.SLOW_JOIN)
        a.cut(b)
        self.check_groups(laptop, "ssh:a,ssh:b", code=exchanges.SLOW_JOIN)
        found = self.check_groups(laptop, "ssh:a,ssh:b")
        self.assertEqual((found.agents, found.direct), (2, 0))

    def start_members_without_ports(self):
        a = machines.Machine(self, "a").start_agent()
        return a, *(machines.Machine(self, name).join(a) for name in "bcd")

    def test_members_without_ports_open_one_for_an_exchange(self):
        a, b, c, d = self.start_members_without_ports()
        laptop = machines.Machine(self, "laptop").join_as_shell(a)
        found = self.check_groups(laptop, "a", lambda: ports_of_depots(b))
        self.assert_direct(found)
        agents.eventually(lambda: not ports_of_depots(b))
        self.check_groups(laptop, "a", code=exchanges.SLOW_JOIN)
        b.cut(c), b.cut(d), c.cut(d)
        relayed = self.check_groups(laptop, "a")
        self.assertEqual(relayed.agents, 4)
        self.assertGreater(relayed.direct, 0)
        self.assertGreater(relayed.relayed, found.relayed)

    def assert_no_port_opens(self, laptop, member):
        pid, ports = member.agent.process.pid, []
        found = self.check_groups(
            laptop, "a", lambda: reducers_of(pid),
            lambda: ports.extend(ports_of_depots(member)))
        self.assertEqual((found.agents, ports), (4, []))

    def test_no_port_opens_against_the_owner_or_for_a_guest(self):
        a, b, c, _ = self.start_members_without_ports()
        laptop = machines.Machine(self, "laptop").join_as_shell(a)
        for options in ["--no-exchange-port"], []:
            b.agent.kill()
            b.start_agent(*options).agent.await_log("nodes: a is ready")
        self.assert_no_port_opens(laptop, b)
        guest = machines.Machine(self, "guest")
        self.assert_no_port_opens(guest.join_as_shell(a, "--only", "run"), c)

    def test_a_port_admits_only_the_key_of_its_exchange(self):
        machine, keys = machines.Machine(self, "a"), zmq.curve_keypair()
        ours, theirs = map(self.enterContext, socket.socketpair())
        machine.start("sh", "-c", "exec m31d --depot 1 1000000 0 port 0 3<&0",
                      stdin=theirs)
        # This is a depot::Setup with the number 1 and the key.
        setup = b"\1\x40" + z85.decode(keys[1]).hex().encode() + b"\0"
        ours.sendall(struct.pack("<I", len(setup)) + setup)
        port, = agents.eventually(lambda: ports_of_depots(machine))
        context = self.enterContext(zmq.Context())
        outcomes = {zmq.EVENT_HANDSHAKE_SUCCEEDED: keys,
                    zmq.EVENT_HANDSHAKE_FAILED_AUTH: zmq.curve_keypair()}
        for expected, own_keys in outcomes.items():
            with context.socket(zmq.DEALER) as client, \
                    client.get_monitor_socket(sum(outcomes)) as events:
                client.curve_publickey, client.curve_secretkey = own_keys
                client.curve_serverkey = keys[0]
                client.connect(f"tcp://{machine.ip}:{port}")
                self.assertEqual(monitor.recv_monitor_message(events)["event"],
                                 expected)
                client.disable_monitor()

    def test_agents_from_slurm_reach_each_other(self):
        cluster = slurm.Cluster(self)
        self.assert_direct(self.check_groups(cluster, "slurm:2"))
        self.check_groups(cluster, "slurm:2", code=exchanges.SLOW_JOIN)


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
