#!/usr/bin/python3
"""Flows run in a durable session as in any other, and survive a restart."""
import collections
import pathlib
import re
import subprocess
import unittest

import durable
import exchanges
import shell

QUERIES = pathlib.Path(shell.SOURCE_DIR, "tests/bench/summaries")
TRIPS = exchanges.TRIPS
JOB = (f"{TRIPS} | joinBy({TRIPS}, .user) "
       "| summarizeBy(.user, g => {n: len(g), ids: g.sumBy(.id)}) "
       "| sortBy(.user)")


class FlowTest(durable.DurableTest):
    def start_with(self, *options, **environment):
        self.environment.update(environment)
        self.agent("--local", "1", "--cores", "2", *options,
                   prefix=("env", "-C", self.folder))

    def read(self, name):
        return pathlib.Path(self.path(name)).read_text(encoding="utf-8")


class Plans(FlowTest):
    def plain(self, code):
        return self.assert_ok(self.run_shell("--attach", "plain", "-c",
                                             code)).text.strip()

    @unittest.skipUnless(shell.HAS_DUCKDB and shell.RELEASE, "needs duckdb")
    def test_the_queries_of_the_benchmark_have_the_same_plans(self):
        self.start_with()
        subprocess.run([pathlib.Path(shell.BUILD_DIR, "m31-duck"),
                        "create macro row_count() as 40000",
                        (QUERIES / "data.sql").read_text()],
                       cwd=self.folder, check=True)
        for path in sorted(QUERIES.glob("*.m31")):
            with self.subTest(path.stem):
                *earlier, flow = re.split(r"\n(?=\S)",
                                          path.read_text().strip())
                for last in f"explain({flow})", flow:
                    code = "\n".join([*earlier, last])
                    self.assertEqual(self.output(code), self.plain(code))

    def test_only_a_flow_with_effects_keeps_its_data_in_the_heap(self):
        self.start_with(M31_SORT_BYTES="4096")
        self.write("t.csv", exchanges.trips(exchanges.ROWS))
        self.output("""fn ordered(rows): rows | sortBy(.user)
fn noted(row):
  if row.id == 5: host.append("calls", "5")
  row""")
        save = '| host.save("out.csv")'
        for before, flow, is_on_disk in [
                ("", f"{TRIPS} | ordered {save}", True),
                (f"rows = {TRIPS} | filter(r => r.id > 0)\n_ = sh('true')",
                 f"rows | sortBy(.km) {save}", True),
                ("", f"{TRIPS} | map(noted) | ordered {save}", False),
                (f"rows = {TRIPS} | map(noted)",
                 f"rows | sortBy(.km) {save}", False)]:
            with self.subTest(flow):
                code = f"{before}\nexplain({flow}, run: True)"
                report = self.output(code.replace("'", '"'))
                self.assertEqual("scratch data" in report, is_on_disk, report)

    def test_a_loaded_table_survives_a_restart(self):
        self.start_with()
        self.write("t.csv", exchanges.trips(100_000 // shell.SLOW))
        load = f"t = {TRIPS} | list\nu = t | filter(r => r.km > 9)"
        question = "u | sortBy(.km) | sumBy(.city, .id)"
        expected = self.plain(f"{load}\n{question}")
        self.assertEqual(self.output(f"{load}\n{question}"), expected)
        self.kill_session()
        self.assertEqual(self.output(question), expected)


class Restarts(FlowTest):
    def test_a_job_begins_again_in_each_phase(self):
        self.start_with(M31_SORT_BYTES="4096", M31_TABLE_KEYS="50")
        table = exchanges.trips(exchanges.ROWS)
        self.write("t.csv", table)
        ids = collections.defaultdict(list)
        for line in table.splitlines()[1:]:
            ids[line.split(",")[1]].append(int(line.split(",")[0]))
        expected = "user,n,ids\n" + "".join(
            f"{user},{len(own) ** 2},{sum(own) * len(own)}\n"
            for user, own in sorted(ids.items()))
        held = " | filter(r => waits(r.user))"
        for name, job in {
                "join": JOB.replace(", .user)", held + ", .user)"),
                "groups": JOB.replace(" | summ", held + " | summ"),
                "sort": JOB.replace(" | sortBy", held + " | sortBy"),
                "save": JOB + held}.items():
            with self.subTest(name):
                gate = durable.Gate(self.path(name))
                run = self.start(*self.arguments(f"""fn waits(user):
  user != "{sorted(ids)[len(ids) // 2]}" or host.read("{name}") == ""
host.append("calls", "{name} ")
{job} | host.save("{name}.csv")""", name))
                with gate:
                    self.kill_session()
                complaints = self.finish(run)[1]
                self.assertIn("was restarted", complaints)
                self.assertNotIn("cannot be saved", complaints)
                self.assertTrue(self.read(name + ".csv") == expected)
        self.assertEqual(self.read("calls"), "join groups sort save ")

    def test_other_fibrils_do_not_wait_for_a_flow(self):
        self.start_with(M31_SORT_BYTES="4096")
        self.write("t.csv", exchanges.trips(exchanges.ROWS))
        gate = durable.Gate(self.path("gate"))
        self.output(f"""fn job():
  rows = {TRIPS}
  PARENT.send(0)
  rows | filter(r => r.id != 8000 or host.read("gate") == "")
    | sortBy(.km) | host.save("out.csv")
  files("out.csv") | csv | count
_, results = spawn job()""")
        with gate:
            self.assertEqual(self.cell("results.recv()").complaint, "")
            self.kill_session()
        self.assertEqual(self.output("results.recv()"), str(exchanges.ROWS))


@unittest.skipUnless(shell.RELEASE, "sanitizers need much memory")
class LittleMemory(FlowTest):
    COUNT = 150_000

    def setUp(self):
        super().setUp()
        self.start_with("--memory", "130MB")
        self.rows = [f"u{i * 7919 % self.COUNT},n{i:01000}\n"
                     for i in range(self.COUNT)]
        self.write("t.csv", "user,note\n" + "".join(self.rows))

    def test_a_sort_that_is_saved(self):
        self.output(f'{TRIPS} | sortBy(.user) | host.save("out.csv")')
        self.assertTrue(self.read("out.csv")
                        == "user,note\n" + "".join(sorted(self.rows)))

    def test_a_loop_with_effects_uses_the_disk_as_a_last_resort(self):
        for stages, last in [
                ("sortBy(.user)", max(self.rows)), ("reverse", self.rows[0]),
                ('sortBy(.user) | renameColumns(["user": "user"])',
                 max(self.rows)),
                ("uniqBy(.note)", self.rows[-1]),
                (f"joinBy({TRIPS}, .user) | sortBy(.user)", max(self.rows)),
                ("summarizeBy(.note, g => {user: g.map(.user).max()})",
                 self.rows[-1])]:
            with self.subTest(stages):
                self.assertEqual(self.output(f"""n = 0
for row in {TRIPS} | {stages}:
  n += 1
  if n >= {self.COUNT}: print(row.user, len(row.note))"""),
                                 last.split(",")[0] + " 1001")

    def test_a_function_on_another_node_sorts_on_disk(self):
        self.assert_ok(self.run_shell("--connect", "local", "-c", f"""fn job():
  files("{self.folder}/t.csv") | csv | sortBy(.user)
    | host.save("{self.folder}/out.csv")
sys.on(sys.agents()[0].name, job)"""))
        self.assertTrue(self.read("out.csv")
                        == "user,note\n" + "".join(sorted(self.rows)))


if __name__ == "__main__":
    unittest.main()
