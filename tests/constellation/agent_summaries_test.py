#!/usr/bin/python3
"""Summaries and joins print the same on agents, and the agents read nearly
all of their input. M31_TEST_ROUNDS sets the number of generated cases."""
import os
import re
import signal
import sys
import unittest

import flow_agents
import seeds
import shell
from flow_agents import mappers_of

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "flows"))
import partitions_test  # noqa: E402
import summaries_test  # noqa: E402

ROUNDS = int(os.environ.get("M31_TEST_ROUNDS")
             or (200 if shell.RELEASE else 12))
INPUT_BYTES = 100_000_000
UNITS = {"byte": 1, "bytes": 1, "kB": 1e3, "MB": 1e6, "GB": 1e9}


def benchmark_query(name):
    path = os.path.join(shell.SOURCE_DIR, "tests/bench/summaries", name)
    with open(path + ".m31", encoding="utf-8") as file:
        return file.read()


def bytes_read_by_agents(trace):
    """--trace=nodes rounds each size down, so this is a lower bound."""
    lines = "".join(re.findall(r"^nodes: in a flow, .*\n", trace, re.M))
    return sum(float(number) * UNITS[unit] for number, unit in
               re.findall(r" read ([\d.]+) (\w+) itself", lines))


class Generated(flow_agents.FlowAgentTest):
    def test_agents_change_nothing(self):
        for name in ("a", "b"):
            self.local(name)
        confined = self.without_login("c", cores=2).address
        constellations = ["local:a", confined, "local," + confined]

        # Only a file of more than 128 KiB is divided before it is opened.
        def compare(number):
            is_large = number % 7 == 6 and not shell.TORMENT
            return summaries_test.compare_generated(
                number, scale=100 if is_large else 1,
                M31_CONSTELLATION=constellations[number % 3],
                M31_PLACE="agents", XDG_RUNTIME_DIR=self.folder,
                XDG_STATE_HOME=self.environment["XDG_STATE_HOME"])

        summaries_test.check_generated(self, compare, ROUNDS)

    def test_agents_can_make_the_records_of_partitions(self):
        self.local("a")
        summaries_test.check_generated(
            self, lambda number: partitions_test.compare_generated(
                number, M31_CONSTELLATION="local:a", M31_PLACE="agents",
                XDG_RUNTIME_DIR=self.folder,
                XDG_STATE_HOME=self.environment["XDG_STATE_HOME"]), ROUNDS)


@unittest.skipUnless(shell.RELEASE, "its files are large")
class Shares(flow_agents.FlowAgentTest):
    def write_large(self, name, header, row):
        block = "".join(row() for _ in range(10_000))
        with open(self.path(name), "w", encoding="ascii") as file:
            file.write(header)
            while file.tell() < INPUT_BYTES:
                file.write(block)
            return file.tell()

    def run_while_killed(self, code, victim):
        """Returns the output and the trace of a run in which the victim had a
        mapper when it was killed. A run that ends too soon is repeated."""
        for _ in range(20):
            shell.eventually(lambda: not mappers_of(victim))
            process = self.start("--connect", "--place=agents",
                                 "--trace=nodes", "-c", code)

            def working():
                try:
                    return any(shell.process_s(pid) >= 0.05
                               for pid in mappers_of(victim))
                except OSError:
                    return False

            shell.eventually(lambda: working() or process.poll() is not None)
            process.send_signal(signal.SIGSTOP)
            is_in_time = process.poll() is None and mappers_of(victim)
            if is_in_time:
                victim.kill()
            process.send_signal(signal.SIGCONT)
            out, err = process.communicate(timeout=60 * shell.PATIENCE)
            if is_in_time:
                return shell.Done(process.returncode, out, err)
        self.fail("the agent never worked on the flow for long enough")

    def check_share(self, code, size):
        victim, _ = self.local("a"), self.local("b")
        alone = self.assert_ok(self.run_shell("--processors=1", "-c", code))
        for run in (lambda: self.on_agents(code),
                    lambda: self.run_while_killed(code, victim)):
            done = self.assert_ok(run())
            self.assertEqual(done.text, alone.text)
            self.assertGreaterEqual(bytes_read_by_agents(done.complaint),
                                    0.9 * size, done.complaint)

    def test_agents_read_the_input_of_a_summary(self):
        r = seeds.generator("lineitem")
        size = self.write_large(
            "lineitem.csv", "l_quantity,l_extendedprice,l_discount,l_tax,"
            "l_returnflag,l_linestatus,l_shipdate,l_comment\n",
            lambda: f"{r.randint(1, 50)},{r.uniform(900, 90_000):.2f},"
                    f"0.0{r.randint(0, 9)},0.0{r.randint(0, 8)},"
                    f"{r.choice('ANR')},{r.choice('OF')},"
                    f"{r.randint(1992, 1998)}-{r.randint(1, 12):02}-15,"
                    '"fragile, keep dry"\n')
        self.check_share(benchmark_query("tpch01"), size)

    def test_agents_read_the_input_of_a_model(self):
        r = seeds.generator("model")
        size = self.write_large(
            "x.csv", "y,x,kind\n", lambda: f"{r.gauss(0, 1)},"
            f"{r.expovariate(1e-9)},k{int(r.expovariate(1))}\n")
        self.check_share('m = files("x.csv") | csv | fit(.y, [.x, .kind])\n'
                         "print(toJson(m.terms))", size)

    def test_agents_read_the_input_of_a_join(self):
        r = seeds.generator("join")
        self.write("medium.csv", "id2,id4,v2\n" + "".join(
            f"{n},id{n % 10},{r.uniform(0, 100):.6f}\n"
            for n in range(200, 2200)))
        size = self.write_large(
            "x.csv", "id2,id4,id6,v1\n",
            lambda: f"{r.randrange(2000)},id{r.randrange(10)},"
                    f"id{r.randrange(10 ** 7)},{r.uniform(0, 100):.6f}\n")
        self.check_share(benchmark_query("join2"), size)


if __name__ == "__main__":
    unittest.main()
