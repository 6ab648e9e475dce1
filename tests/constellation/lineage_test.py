#!/usr/bin/python3
"""The lineage of files that were made on agents and in durable sessions."""
import json
import unittest

import durable
import shared_store

ROWS = 30_000
STEPS = """
files("trips/*.csv") | csv | filter(r => r.fare != None)
  | fs.save("/clean.csv", parts: True)
fs.files("/clean.csv") | csv | map(r => {...r, fare: 2 * r.fare})
  | fs.save("/doubled.csv", parts: True)
fs.files("/doubled.csv") | csv | sumBy(.city, .fare) | fs.save("/sums.json")
"""
TASKS = """
for from, to in [("in", "one"), ("one", "two"), ("two", "three")]:
  sh.task("sort \\(from) > \\(to)", [from], [to], on: sys.agents())
_ = fs.import(files("three"))
"""
COPIES = """
fn copy(p: String): fs.write("/out" + p, fs.read(p) + fs.read("/in/0"))
fn copyAll() -> Bool:
  for p in ["/in/1", "/in/2", "/in/3"]: copy(p)
  True
sys.spawn(copyAll, [])[1].recv()"""


class Lineage(durable.DurableTest):
    def rows(self, path, *options):
        return json.loads(self.assert_ok(self.run_shell(
            *options, "-c", f'print(toJson(fs.lineage("{path}")))')).text)

    def on_agent(self, code, *options):
        return self.assert_ok(self.run_shell(
            "--connect", "local", "--place", "agents", *options, "-c", code))

    def assert_survives_a_backup(self, path, rows, *options):
        self.assert_ok(self.run_shell("store", "backup", *options, "all.mdb"))
        other = ("--store", self.path("other"))
        self.assert_ok(self.run_shell("store", "restore", *other, "all.mdb"))
        self.assertEqual(self.rows(path, *other), rows)

    @shared_store.needs_release
    def test_three_flows_on_agents_are_named_also_after_a_restore(self):
        self.start_agent()
        self.code('host.mkdir("trips")')
        for part in "ab":
            self.write(f"trips/{part}.csv", "city,fare\n" + "".join(
                f"c{i % 7},{'' if i % 11 == 0 else i}\n" for i in range(ROWS)))
        shared = ("--store", "shared")
        self.on_agent(STEPS + '_ = fs.remove("/clean.csv/*")', *shared)
        rows = self.rows("/sums.json", *shared)
        self.assertEqual(
            sorted({(row["source"], row["changed"]) for row in rows}),
            [("", False), ("-c:2", True), ("-c:4", False), ("-c:6", False)])
        self.assertEqual([row["path"] for row in rows[-2:]],
                         [self.path("trips/a.csv"), self.path("trips/b.csv")])
        self.assert_survives_a_backup("/sums.json", rows, *shared)

    def test_three_tasks_on_an_agent_are_named_also_after_a_restore(self):
        self.agent("--local", "1", "--cores", "1", "--name", "worker")
        self.write("in", "b\na\n")
        self.on_agent(TASKS)
        rows = self.rows("/three")
        self.assertEqual([row["code"] for row in rows[1:]], [
            "sort two > three", "sort one > two", "sort in > one", ""])
        self.assertRegex(rows[1]["author"], "@worker")
        self.assert_survives_a_backup("/three", rows)

    @shared_store.needs_release
    def test_files_that_a_turn_reads_on_its_node_are_inputs(self):
        self.start_agent()
        shared = ("--store", "shared")
        self.on_agent('fs.write("/seed", "x".repeat(500000))\n'
                      'for i in 0..4:\n'
                      '  fs.write("/in/\\(i)", fs.read("/seed"))', *shared)
        self.on_agent(COPIES, *shared)
        self.assertEqual(
            [(row["path"], row["version"], row["inputs"])
             for row in self.rows("/out/in/2", *shared)],
            [("/out/in/2", "1", [1, 2]), ("/in/2", "1", [3]),
             ("/in/0", "1", [3]), ("/seed", "1", [])])

    def test_a_variable_from_before_a_restart_is_an_unknown_input(self):
        self.start_agent()
        self.output('fs.write("/in", "x"); old = fs.read("/in")')
        self.output('fs.write("/before", old)')
        self.kill_session()
        self.output('new = fs.read("/in")')
        self.output('fs.write("/old", old); fs.write("/new", new)')
        self.assertEqual([self.rows(path)[1]["kind"]
                          for path in ("/before", "/old", "/new")],
                         ["stored", "unknown", "stored"])


if __name__ == "__main__":
    unittest.main()
