#!/usr/bin/python3
"""Agents decode the row groups of Parquet files."""
import os
import pathlib
import re
import signal
import unittest

import agents
import parquet_test
import seeds
import shell
import wide_table
from flow_agents import FlowAgentTest, bytes_that_agents, mappers_of, traffic

ROWS = 300_000 // shell.SLOW
TABLE = 'files("t.parquet") | parquet'
SUMS = 'files("t.parquet")' + wide_table.SUMS
SLOW_SUM = f"""fn work(n: Int) -> Int:
  total = 0
  for i in 0..1500: total = (total + i) % 1000003
  n + total // 1000003
{TABLE} | map(r => work(r.n)) | sum"""


def is_reading(mapper):
    """Starting takes a mapper far less than a tenth of a second."""
    return shell.process_s(mapper) >= 0.1


class ParquetFlows(parquet_test.WithDuckDB, FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.size = wide_table.write(self.path("t.parquet"), ROWS, 4096)

    def same_as_alone(self, code, place="agents", cores="2", connect="local",
                      **options):
        """Returns the trace. Output, warnings and errors must be equal."""
        alone = self.run_shell("--processors=1", "-c", code, M31_TYPED="off")
        done = self.run_shell("--connect", connect, "--place", place,
                              "--processors", cores, "--trace=nodes", "-c",
                              code, **options)
        self.assertEqual(
            (done.status, re.sub(r"(?m)^nodes: .*\n", "", done.complaint)),
            (alone.status, alone.complaint), code)
        self.assertTrue(done.text == alone.text, code)
        return done.complaint

    def assert_done_by_agents(self, trace):
        self.assertGreater(bytes_that_agents("read|decoded", trace),
                           0.9 * self.size, trace)

    def test_agents_read_nearly_all_of_shared_files(self):
        self.local("a")
        self.local("b")
        for code in [SUMS, TABLE + " | count",
                     TABLE + " | filter(r => r.n == 7777) | map(show)",
                     f"fn rows(): {TABLE}\nrows() | countBy(.m)",
                     f"sandbox({{host}}).run(() => {SUMS})",
                     TABLE + " | joinBy([{m, z: m * m} for m in 0..7], .m)"
                     " | sumBy(.z)"]:
            trace = self.same_as_alone(code)
            self.assert_done_by_agents(trace)
            self.assertEqual(traffic(trace)[1], set())

    def test_each_row_is_read_once_wherever_the_ranges_end(self):
        self.local("a", cores=2)
        chance = seeds.generator("row ranges")
        for number, rows in enumerate([9000, 0, 1, 20_000, 300, 2048]):
            wide_table.write(self.path(f"p{number}.parquet"), rows,
                             chance.choice([2048, 6144, 100_000]))
        self.write("_SUCCESS", "")
        self.duck("copy (select i n, 'k' k, 1 m, -i file_row_number "
                  "from range(30000) t(i)) to 'p33.parquet'")
        for end in ["map(.n)", "sumBy(.k, .n)", "map(.n) | enumerate | last",
                    "filter(r => r.m == 3) | withFile | map(show)",
                    "map(.n) | take(12345) | sum", "map(.n) | chunk(999)",
                    "map(r => 1 // (r.n - 15000)) | sum",
                    "filter(r => r.n > 100) | sumBy(r => 1 // (r.n - 15000))"]:
            for place, cores in ("agents", "2"), ("auto", "1"):
                self.same_as_alone(
                    'files("[p_]*") | parquet | ' + end, place, cores,
                    M31_SPLIT_BYTES=str(chance.randrange(20_000, 400_000)))

    def test_files_with_other_columns_warn_as_on_one_core(self):
        self.local("a")
        for number, names in enumerate(["x", "x", "xy", "xy", "z", "z"]):
            self.duck(f"copy (select {', '.join('i ' + n for n in names)} "
                      f"from range(9000) t(i)) to 'p{number}.parquet'")
        for name in "xyzw":
            self.same_as_alone(
                f'files("p*") | parquet | count(r => r.{name} != None)',
                M31_SPLIT_BYTES="20000")

    def test_a_stream_is_read_on_after_a_flow_has_ended_early(self):
        self.local("a")
        done = self.on_agents(
            f"held = [{TABLE}]\n"
            "_ = try: held[0] | sumBy(r => 1 // (r.n - 9000)) catch _: 0\n"
            "held[0] | count", M31_SPLIT_BYTES="100000")
        self.assertEqual(int(self.assert_ok(done).text), ROWS - 9001)
        self.assertEqual(traffic(done.complaint)[0], {"a"})

    def test_damage_is_reported_by_the_shell(self):
        self.local("a")
        with open(self.path("t.parquet"), "r+b") as file:
            file.seek(self.size // 2)
            file.write(bytes(self.size // 4))
        self.assertIn("cannot read t.parquet", self.same_as_alone(SUMS))

    def test_a_file_that_was_saved_again_since_it_was_listed(self):
        self.local("a")
        done = self.on_agents(f'rows = {TABLE}\n[{{n: 5}}] | '
                              'host.save("t.parquet")\nrows | sumBy(.n)')
        self.assertEqual(self.assert_ok(done).text, "5\n")

    def test_an_agent_without_a_login_is_sent_only_the_used_columns(self):
        far = self.without_login("far")
        # Each range is sent the row groups that it touches, so this turns off
        # the tiny ranges of the torment build.
        trace = self.same_as_alone(SUMS, connect=far.address,
                                   M31_SPLIT_BYTES="0")
        self.assert_done_by_agents(trace)
        self.assertLess(bytes_that_agents("was sent", trace), self.size / 8)

    def test_rows_from_a_pipe_are_sent_to_agents(self):
        self.local("a")
        done = self.on_agents(
            "stdin" + wide_table.SUMS, M31_SPLIT_BYTES="5000",
            stdin=pathlib.Path(self.path("t.parquet")).read_bytes())
        self.assertEqual(int(self.assert_ok(done).text), sum(range(ROWS)))
        self.assertEqual(traffic(done.complaint), (set(), {"a"}))

    def test_without_a_login_the_mapper_that_decodes_is_confined(self):
        far = self.without_login("far")
        run = self.start("--connect", far.address, "--trace=nodes",
                         "--place=agents", "-c", SLOW_SUM)
        mapper, = agents.eventually(
            lambda: list(filter(is_reading, mappers_of(far))))
        if not shell.SANITIZED:
            self.assertEqual(agents.status_of(mapper, "Seccomp"), "2")
        self.assertEqual(agents.status_of(mapper, "NoNewPrivs"), "1")
        output, trace = run.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(int(output), sum(range(ROWS)))
        self.assert_done_by_agents(trace.decode())

    def test_a_mapper_or_its_agent_may_be_killed(self):
        victim = self.local("a")
        self.local("b")
        for kills_agent in False, True:
            run = self.start("--connect", "--trace=nodes", "--place=agents",
                             "-c", SLOW_SUM)
            mapper, = agents.eventually(
                lambda: list(filter(is_reading, mappers_of(victim))))
            self.assertEqual(parquet_test.descendants(mapper), {})
            os.kill(victim.pid if kills_agent else mapper, signal.SIGKILL)
            output, trace = run.communicate(timeout=60 * shell.PATIENCE)
            self.assertEqual(int(output), sum(range(ROWS)))
            self.assert_done_by_agents(trace.decode())
            agents.eventually(lambda: not mappers_of(victim) and
                              agents.status_of(mapper, "State") in ("", "Z"))

    def test_an_agent_needs_no_duckdb(self):
        self.local("a", M31_DUCKDB="/none.so")
        self.assert_done_by_agents(self.same_as_alone(SUMS))

    def test_duckdb_is_not_copied_to_a_launched_agent(self):
        trace = self.same_as_alone(SUMS, connect="exec:far=env")
        self.assert_done_by_agents(trace)
        copy, = pathlib.Path(self.path("cache/m31")).glob("m31d-*")
        self.assertEqual(list(copy.glob("libduckdb*")), [])


if __name__ == "__main__":
    unittest.main()
