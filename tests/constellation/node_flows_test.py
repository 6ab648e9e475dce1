#!/usr/bin/python3
"""Flows over the files of several nodes: files(pattern, on: nodes)."""
import gzip
import os
import subprocess
import unittest

import agents
import seeds
import shell

NAMES = ["a", "b", "c"]
ON = 'on: ["a", "b", "c"]'
# All of these are reduced at the nodes.
REDUCTIONS = [
    "count", "words | lower | freq", 'filter(l => "7" in l) | len', "last(3)",
    "map(len) | mean", "map(l => len(l) / 7) | sum", "max", "words | toSet",
    'any(l => "Lima" in l)', 'all(l => l != "")', 'find(l => "Lima" in l)',
    'contains("none")', "isEmpty", "map(l => (len(l), l)) | toMap",
    "csv | count", "csv | sumBy(.city, .amount)", "csv | countBy(.city)",
    "csv | filter(r => r.n > limit) | sumBy(.city, .amount)",
    "csv | meanBy(r => r.n % 3, .amount)", "csv | topBy(.amount, 4)",
    "csv | minBy(.amount)", "csv | map(.amount) | sum", "csv | map(.n) | top",
    "csv | map(.amount) | countBy(x => x)", "csv | map(.city) | Set",
    "csv | summarizeBy(.city, g => {n: len(g), most: g.map(.amount).max()})",
    "csv | sumBy(r => (r.city, r.n % 2), r => (r.amount, 1))"]
OTHERS = [
    "take(3) | list", "csv | filter(r => r.n == 7) | list", "first",
    "csv | map(.amount) | sort | take(5)", "words | freq | top(3)",
    "csv | groupBy(.city) | len", "words | uniq | count",
    'filter(l => "x" not in l) | words | countBy(len)',
    "csv | summarizeBy(.city, g => {n: g[len(g) // 2].n})",
    # Lists cannot be merged, so the items are sent after all.
    "csv | sumBy(.city, r => [r.n]) | values | map(len)"]


class NodeFlows(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.nodes = {}
        for name in NAMES:
            os.mkdir(self.path(name))
            self.start_node(name)
        self.environment["M31_CONSTELLATION"] = "local"

    def start_node(self, name):
        self.nodes[name] = self.agent(
            "--local", "1", "--cores", "2", "--name", name, "--label", "web",
            prefix=["env", "-C", self.path(name)])

    def write_tables(self):
        r = seeds.generator("tables of nodes")
        for name, cities in zip(NAMES, ("Oslo Rome", "Rome Lima", "Oslo")):
            for number in range(2):
                table = "city,n,amount\n" + "".join(
                    f"{r.choice(cities.split())},{n},"
                    f"{r.randrange(1, 99)}.{r.randrange(10)}0\n"
                    for n in range(r.randrange(10, 60)))
                self.write(f"{name}/{number}.csv",
                           gzip.compress(table.encode()) if number else table)

    def printed(self, source, flows):
        code = "limit = 4\n" + "".join(f"print({source} | {flow})\n"
                                       for flow in flows)
        return self.assert_ok(self.code(code)).text.splitlines()

    def test_a_flow_prints_what_the_files_of_one_machine_give(self):
        self.write_tables()
        flows = REDUCTIONS + OTHERS
        self.assertEqual(self.printed(f'files("*.csv", {ON})', flows),
                         self.printed('files("?/*.csv")', flows))

    def test_reductions_send_no_items(self):
        """If the shell needed the items, the pipe would be opened again."""
        for flow in REDUCTIONS:
            plan = self.assert_ok(self.code(
                f'limit = 4; explain(files("*.csv", {ON}) | {flow})')).text
            self.assertNotIn("sent: Stream", plan)
        # Each flow has its own pipe. A node whose flow stops early may still
        # have the pipe open when the shell ends, and would take the next text.
        for number, flow in enumerate(REDUCTIONS):
            os.mkfifo(self.path(f"a/once{number}"))
            process = self.start(
                "-c", f'limit = 4; files("once{number}", {ON}) | {flow}')
            self.write(f"a/once{number}", "city,n,amount\nOslo,5,1.5\n")
            self.assertEqual(process.wait(30 * shell.PATIENCE), 0, flow)

    def test_a_sum_overflows_only_where_the_sequential_one_does(self):
        self.write("a/n", f"{5 << 60}\n")
        self.write("b/n", f"{-5 << 60}\n{5 << 60}\n")
        flow = f'files("n", {ON}) | map(Int.parse) | sum'
        self.assert_prints(flow, str(5 << 60))
        self.write("c/n", f"{5 << 60}\n{-5 << 60}\n")
        self.assert_fails(self.code(flow), "Overflow")

    def test_all_nodes_work_at_once_and_give_items_in_order(self):
        for name in NAMES:
            os.mkfifo(self.path(name + "/pipe"))
        for flow, expected in [('upper | join("")', "ABC"), ("last", "c")]:
            process = self.start(
                "-c", f'files("pipe", on: sys.nodes("web") | sortBy(.name))'
                f" | {flow}", text=True)
            for name in reversed(NAMES):
                self.write(name + "/pipe", name)
            self.assertEqual(process.stdout.read(), expected + "\n")

    def test_nodes_without_such_files_are_passed_over_unless_all_are(self):
        self.write("b/x", "1\n")
        self.write("x", "2\n")
        for flow, expected in [("count", "2"), ('join("")', "12")]:
            self.assert_prints(
                f'files("x", on: ["a", "b", "here"]) | {flow}', expected)
        self.assert_fails(self.code(f'files("y*", {ON}) | count'),
                          'NotFound: no file matches "y*" on a, b, c')

    def test_a_flow_uses_the_capabilities_that_files_declares(self):
        self.write("b/x", "1\n")
        self.assert_prints(
            f'fn n(p: String) uses {{host, sys}}: files(p, {ON}) | len\n'
            'n("x")', "1")

    def test_the_error_is_that_of_the_first_node(self):
        for name, text in zip(NAMES, ("1", "bad", "worse")):
            self.write(name + "/x", text)
        done = self.code(f'files("x", {ON}) | map(Int.parse) | sum')
        self.assert_fails(done, "on b: ", "bad")
        self.assert_prints(f'files("x", {ON}) | any(l => Int.parse(l) == 1)',
                           "True")

    def begin_and_lose_b(self, timeout):
        self.write("a/x", "1\n")
        os.mkfifo(self.path("b/x"))
        process = self.start(
            "-c", f'files("x", {ON}, timeout: {timeout})'
            " | map(Int.parse) | sum", text=True)
        with open(self.path("b/x"), "w"):
            self.nodes["b"].kill()
            os.remove(self.path("b/x"))
            self.write("b/x", "20\n")
            self.await_no_reader()
        return process

    def await_no_reader(self):
        def is_read():
            found = subprocess.run(
                ["find", "/proc", "-maxdepth", "3", "-path", "/proc/*/fd/*",
                 "-not", "-path", f"/proc/{os.getpid()}/*",
                 "-lname", self.path("b/x") + "*"], capture_output=True)
            return found.stdout
        agents.eventually(lambda: not is_read())

    def test_a_node_that_comes_back_is_asked_again(self):
        process = self.begin_and_lose_b("1h")
        self.start_node("b")
        self.assertEqual(process.communicate()[0], "21\n")

    def test_a_node_that_stays_away_fails_the_flow(self):
        process = self.begin_and_lose_b(f"{3 * shell.PATIENCE}s")
        out, err = process.communicate()
        self.assertEqual(out, "")
        self.assertIn("IoError: the files on b cannot be read", err)


if __name__ == "__main__":
    unittest.main()
