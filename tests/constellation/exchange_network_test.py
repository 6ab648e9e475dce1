#!/usr/bin/python3
"""Exchanges between machines made of namespaces. The tests run at the same
time. With the name of a test, only that one runs."""
import filecmp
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
import shell
import slurm
from block_holders import LONG_GRACE_S, HolderTest
from exchanges import SLOW_GROUPS, depots_of, reducers_of, stages

SMALL = ["M31_TABLE_KEYS=50", "M31_SPLIT_BYTES=20000"]
# Each file fits in a block. The part of a row group that lies in the block of
# another member would come through the shell.
TRIPS = [f"""copy (select i as id, 'u' || hash(i) % 3000000 as user,
  (hash(i + 1) % 500)::int as km, (i % 1000)::int as stop, md5(i::text) as note
  from range({n} * 250000, {n + 1} * 250000) t(i))
  to 'corpus/{n:02}.parquet' (row_group_size 20000)""" for n in range(16)]
STOPS = """copy (select i as stop, i % 7 as zone from range(1000) t(i))
  to 'corpus/stops.csv'"""
STORED = 'fs.files("/corpus/*.parquet") | parquet'
# These are the same question in M31 and in SQL.
QUESTIONS = [
    (STORED + ' | joinBy(fs.files("/corpus/stops.csv") | csv, .stop)'
     " | summarizeBy(.user, g => {trips: len(g), km: g.sumBy(.km),"
     " zones: g.sumBy(.zone)})",
     "select user, count(*) as trips, sum(km) as km, sum(zone) as zones from"
     " 'corpus/*.parquet' join 'corpus/stops.csv' using (stop)"
     " group by user order by min(id)"),
    (STORED + " | sortBy(.user)",
     "from 'corpus/*.parquet' order by user, id")]


def ports_of_depots(machine):
    return re.findall(r"0\.0\.0\.0:(\d{4,})", machine.output("ss", "-ltn"))


@shared_store.needs_release
class Exchanges(HolderTest):
    def start_members(self, **options):
        first, *_ = self.create(LONG_GRACE_S, **options)
        self.laptop = machines.Machine(self, "laptop").join_as_shell(first)
        (first.home / "corpus").mkdir()
        return first

    def command(self, code):
        return ("m31sh", "--connect", "a", "--store", "shared",
                "--trace=nodes", "-c", code)

    def check_groups(self, machine, connect, has_come=lambda: True,
                     harm=lambda: None):
        """Returns the figures of the grouping."""
        (machine.home / "t.csv").write_text(exchanges.trips(exchanges.ROWS))
        expected = machine.output("m31sh", "--processors=1", "-c",
                                  SLOW_GROUPS.replace("0..steps", "0..0"))
        run = machine.start(*SMALL, "m31sh", "--connect", connect, "--place",
                            "agents", "--trace=nodes", "-c", SLOW_GROUPS)
        output, trace = exchanges.harm_when(run, has_come, harm)
        self.assertTrue(output.strip() == expected, trace)
        return stages(trace)["grouping"]

    def assert_direct(self, stage):
        """The shell reads the first 64 KiB of the 420 kB itself."""
        self.assertGreater(stage.direct, stage.size / 3)
        self.assertLess(stage.relayed, stage.size / 4)

    def assert_saved_like_duckdb(self, member, query):
        member.output("m31-duck", f"copy ({query}) to 'duck.csv'")
        member.output(
            "m31sh", "--store", "shared", "-c",
            'fs.files("/o.parquet") | parquet | host.save("m31.csv")')
        self.assertTrue(filecmp.cmp(member.home / "duck.csv",
                                    member.home / "m31.csv", shallow=False))

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_the_other_holders_repeat_the_work_of_a_dead_writer(self):
        a = self.start_members(**dict.fromkeys("abcd", ""))
        a.output("m31-duck", *TRIPS[:4], STOPS)
        a.store_files()
        victim = next(self.members[name].agent for name in a.holders()[0]
                      if name != "a")
        items, query = QUESTIONS[0]
        run = self.laptop.start(
            *self.command(items + ' | fs.save("/o.parquet", parts: True)'))
        _, trace = exchanges.harm_when(
            run, lambda: any(agents.children_named(depot, "m31-jail")
                             for depot in depots_of(victim.process.pid)),
            lambda: shared_store.crash(victim))
        self.assertEqual(run.returncode, 0, trace)
        self.assertEqual(
            [0 < each.repeated < 0.8 for each in stages(trace).values()],
            [True] * 3, trace)
        self.assert_saved_like_duckdb(a, query)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_the_shell_only_plans_and_commits(self):
        a = self.start_members(**dict.fromkeys("abcd", "--memory 256MB"))
        a.output("m31-duck", *TRIPS, STOPS)
        a.store_files()
        for items, query in QUESTIONS:
            before = self.laptop.network_bytes()
            status, report, trace = self.laptop.run(*self.command(
                f'explain({items} | fs.save("/o.parquet", parts: True),'
                " run: True)"))
            carried = self.laptop.network_bytes() - before
            self.assertEqual(status, 0, trace)
            size = sum(each.stat().st_size for each in a.home.glob("corpus/*"))
            peak_mb = float(re.search(r"(?m)^memory +(\S+)", report)[1])
            print(f"The shell needed {peak_mb} MB, and its link carried"
                  f" {carried} of {size} bytes.")
            self.assertLess(peak_mb, 150)
            self.assertLess(carried, size / 50, trace)
            self.assert_saved_like_duckdb(a, query)

    def test_a_rule_keeps_records_from_other_holders(self):
        a = self.start_members(a="--label safe", b="--label safe", c="")
        for name in "open", "secret":
            (a.home / f"corpus/{name}.csv").write_text(
                exchanges.trips(150_000))
        a.output(*self.command('fs.place("/corpus/open*", {failures: 2})\n'
                               'fs.place("/corpus/secret*", {on: "safe"})'))
        a.store_files()
        _, output, trace = self.laptop.run(*SMALL, *self.command(
            'fs.files("/corpus/*") | csv | countBy(.id) | count'))
        self.assertIn("c read", trace)
        self.assertEqual((output, stages(trace)["grouping"].agents),
                         ("150000\n", 2))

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
        a.cut(b)
        found = self.check_groups(laptop, "ssh:a,ssh:b")
        self.assertEqual((found.agents, found.direct), (2, 0))

    def test_a_port_admits_only_the_key_of_its_exchange(self):
        machine, keys = machines.Machine(self, "a"), zmq.curve_keypair()
        ours, theirs = map(self.enterContext, socket.socketpair())
        machine.start("sh", "-c", "exec m31d --depot 1 1000000 0 port 0 3<&0",
                      stdin=theirs)
        # This is a depot::Setup with the number 1, the key, and no cells.
        setup = b"\1\x40" + z85.decode(keys[1]).hex().encode() + b"\0\0"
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
        found = self.check_groups(slurm.Cluster(self), "slurm:2")
        self.assert_direct(found)


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(shared_store.run_tests_concurrently())
    machines.isolate()
    unittest.main()
