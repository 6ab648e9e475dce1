#!/usr/bin/python3
"""`:debug` shows the variables of a failed call wherever it ran, and
`breakpoint()` pauses a cell."""
import unittest

import agents
import durable

FUNCTIONS = """fn dist(p: List[Int], i: Int, scale: Int) -> Int:
  total = scale
  for _ in 0..2: total += p[i]
  total

fn assign(points: List[List[Int]], k: Int) -> List[Int]:
  found = []
  for point in points: found.append(dist(point, k + 5, 3))
  print(k)
  found

"""
POINTS = "[[1, 2, 3]]"


class PromptTest(agents.AgentTest):
    def typed(self, cells, *arguments, start=FUNCTIONS):
        """Returns what the cells print after the marker `print("--")`."""
        text = start + "\n".join(cells) + "\n"
        self.done = self.run_shell(*arguments, "-i", stdin=text.encode())
        self.assertEqual(self.done.status, 0, self.done.complaint)
        shown = self.done.text.partition("--\n")[2]
        return [line.rpartition("> ")[2] for line in shown.splitlines()
                if line.rpartition("> ")[2]]


class Failures(PromptTest):
    def assert_shows_dist(self, failing, *arguments):
        shown = self.typed([*failing, ":debug", ":up", ":down", 'print("--")',
                            "print((sum(p), i))", ":up", "k * 10"], *arguments)
        self.assertEqual((shown[0], shown[-1]), ("(6, 7)", "20"),
                         self.done.complaint)

    def test_a_cell(self):
        self.assert_shows_dist([f"assign({POINTS}, 2)"])
        self.assertIn("in dist ([1]:3): for _ in 0..2: total += p[i]\n"
                      "  p = [1, 2, 3]\n  i = 7\n", self.done.text)

    def test_a_fibril_and_parallel(self):
        for failing in (f"(spawn assign({POINTS}, 2))[1].recv()",
                        f"[2] | parallel(k => assign({POINTS}, k)) | list",
                        f"try: assign({POINTS}, 2) finally: print(0)"):
            with self.subTest(failing):
                self.assert_shows_dist([failing])

    def test_a_fibril_on_an_agent(self):
        agent = self.agent("--name", "far", "--cores", "1")
        self.assert_shows_dist(
            [f'sys.spawn(assign, [{POINTS}, 2], on: "far")[1].recv()'],
            "--connect", agent.address)
        self.assert_shows_dist([f"assign({POINTS}, 2)"], "--place", "away",
                               "--connect", agent.address)

    def test_a_resident_whose_node_is_gone(self):
        agent = self.agent()
        self.assert_shows_dist(
            [f"fn step(n: Int, k: Int): (n, assign({POINTS}, k))",
             "shard = sys.resident(step, state: 0, on: sys.agents()[0].name)",
             "shard.call(2)",
             f'_ = sh("kill -9 {agent.pid}", jail: False)'],
            "--connect", agent.address)

    def test_a_row_of_a_split_flow(self):
        rows = [f"{n},1" for n in range(40_000)]
        rows[30_000] = '"two\nlines",0'
        self.write("a.csv", "name,qty\n" + "\n".join(rows) + "\n")
        self.environment["M31_SPLIT_BYTES"] = "20000"
        flow = 'files("a.csv") | csv | map(r => 6 // r.qty) | sum'
        self.assertEqual(
            self.typed([flow, ":debug", 'print("--")', "print([input])"])[-1],
            r'["\"two\nlines\",0"]')
        self.assertEqual(
            self.typed([":debug " + flow, 'print("--")', "r.qty"]), ["0"])

    def test_an_inlined_function(self):
        self.assertEqual(self.typed(
            ["fn item(xs, i, why): xs[i]", "data = [4, 5]",
             'item(data, 7, "a")', ":debug", 'print("--")',
             "print((xs, i, why))"]),
            ['([4, 5], 7, "a")'])

    def test_an_expression_keeps_all_variables(self):
        shown = self.typed([
            "fn f(n: Int):\n  unused = [n]\n  if n < 0: never = 1\n"
            "  for i in 0..n: last = i\n  1 // (n - n)\n",
            ":debug f(300_000)", 'print("--")', "print((unused, last))",
            "never"])
        self.assertEqual(shown, ["([300000], 299999)"])
        self.assertIn("`never` was not kept", self.done.complaint)

    def test_a_lambda_is_not_mistaken_for_its_captures(self):
        self.typed(["fn f(g, xs): g(xs[1])", ":debug f(x => x, [1])", "g"])
        self.assertIn("  g = <fn>\n", self.done.text)
        self.assertIn("`g` was not kept", self.done.complaint)

    def test_the_variables_of_the_session_are_not_disturbed(self):
        shown = self.typed([
            "i, scale = 100, 200", "fn twice(): 2 * i",
            f"assign({POINTS}, 2)", ":debug", 'print("--")',
            "print((i, twice()))", "scale", "i = 1", "[1][5]",
            "kept = map(p, x => x + i)", ":leave", "print((i, scale, kept))"])
        self.assertEqual(shown, ["(7, 200)", "(100, 200, [8, 9, 10])"])
        self.assertIn("`scale` was not kept", self.done.complaint)
        self.assertIn("cannot be changed", self.done.complaint)

    def test_a_large_value_is_only_kept_within_the_cell(self):
        large = "dist(list(0..3_000_000), 3_000_000, 1)"
        self.assertEqual(
            self.typed([large, ":debug", 'print("--")', "p[-1]"]), ["2999999"])
        self.assertEqual(self.typed([f"(spawn {large})[1].recv()", ":debug",
                                     'print("--")', "i", "p[-1]"]),
                         ["3000000"])
        self.assertIn("more than 16 MiB", self.done.complaint)

    def test_secrets_stay_sealed(self):
        self.environment["TOKEN"] = "hunter2hunter2"
        self.typed(["fn f(key, xs): (print(xs[1]); key)",
                    'f(sys.secretEnv("TOKEN"), [1])', ":debug", "key"])
        self.assertIn("  key = ", self.done.text)
        self.assertNotIn("hunter2", self.done.text + self.done.complaint)

    def test_sandboxes_hide_their_variables_and_those_outside(self):
        self.typed(["fn f(xs: List[Int]): for _ in 0..2: _ = xs[1]",
                    "sandbox({clock}).spawn(f, [[4321 + 1]])[1].recv()",
                    ":debug", "xs", ":leave", "f([8765 + 1])",
                    "box = sandbox({print})", ":enter box, variables: False",
                    ":debug", "xs"])
        self.assertNotRegex(self.done.text + self.done.complaint, "4322|8766")
        self.assertIn("no cell has failed here", self.done.complaint)


class Breakpoints(PromptTest):
    LOOP = ("fn total(xs):\n  t = 0\n  for x in xs:\n    t += x\n"
            "    breakpoint()\n  t\n\n")

    def test_the_cell_pauses_and_continues(self):
        shown = self.typed(
            ["rate = 1", 'rate = 2.5; result = total([3, 4])', ":continue",
             'print("--")', "print((xs, x, t, rate))", "extra = t + 1",
             "extra", ":continue", "result", "extra"], start=self.LOOP)
        self.assertEqual(shown, ["([3, 4], 4, 7, 2.5)", "8", "7"])
        self.assertIn("`extra` is not known", self.done.complaint)

    def test_a_variable_that_the_cell_has_yet_to_set_is_not_misread(self):
        shown = self.typed(["a = 1", 'total([3]); a = "text"', 'print("--")',
                            "len(a)", ":leave", "a + 1"], start=self.LOOP)
        self.assertEqual(shown, ["2"])
        self.assertIn("before it has a value", self.done.complaint)

    def test_fibrils_pause_one_after_the_other_also_on_agents(self):
        for arguments in [], ["--connect=exec:far=env", "--place=agents"]:
            shown = self.typed(
                ["[[1], [2]] | parallel(total) | sum", 'print("--")', "x",
                 ":continue", "x", ":continue"], *arguments, start=self.LOOP)
            self.assertEqual(sorted(filter(str.isdigit, shown)),
                             ["1", "2", "3"])

    def test_the_session_can_end_at_a_breakpoint(self):
        self.typed(['try: total([1]) finally: host.write("cleaned", "")'],
                   start=self.LOOP)
        self.assertIn("paused", self.done.complaint)

    def test_an_attached_script_does_not_pause(self):
        agent = self.agent()
        self.write("a.m31", self.LOOP + "print(total([3]))")
        for attach in ["--attach"], ["--attach", "work"]:
            done = self.assert_ok(self.run_shell(
                *attach, "--connect", agent.address, "a.m31"))
            self.assertEqual(done.text, "3\n")

    def test_a_script_prints_the_variables(self):
        done = self.assert_ok(self.code(self.LOOP + "total([3])"))
        self.assertEqual(done.text, "3\n")
        self.assertEqual(done.complaint, "breakpoint in total (-c:5)\n"
                         "  xs = [3]\n  t = 3\n  x = 3\n")


class Durable(durable.DurableTest):
    def setUp(self):
        super().setUp()
        self.start_agent()

    def test_what_was_taken_from_a_call_outlives_the_process(self):
        self.output(FUNCTIONS)
        self.cell(f"assign({POINTS}, 2)")
        for code in ":debug", "kept = p + [i]", ":leave", "breakpoint()":
            self.output(code)
        self.kill_session()
        self.assertEqual(self.output("print(kept)"), "[1, 2, 3, 7]")

    def test_a_service_logs_the_calls_of_its_errors(self):
        self.output("fn ratio(n: Int) -> Int: 6 // n\n"
                    's = net.service("ratio", ratio)')
        self.assertIn("DivideByZero", self.cell("s.call(0)").complaint)
        self.assertRegex(self.run_shell("sessions", "--log", "work").text,
                         r"ratio has raised DivideByZero in ratio ")

    def test_the_environment_outlives_the_process(self):
        self.output('shell.env("COLOUR", "red"); shell.env("HOME", None)')
        self.kill_session()
        self.assertEqual(self.output('print(sh("printf $COLOUR$HOME"))'),
                         "red")


if __name__ == "__main__":
    unittest.main()
